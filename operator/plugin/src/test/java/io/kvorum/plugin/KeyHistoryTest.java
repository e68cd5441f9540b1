package io.kvorum.plugin;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.testkit.Golden;
import io.kvorum.testkit.ProjectRoot;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

/// What `audit` finds in the members' lines.
final class KeyHistoryTest {

  /// Each case has a key. Each of its lines has a second, and the fields that follow `msg`. `LONG`
  /// stands for 512 bytes.
  @Test
  void lines_showWhatTheScriptSays() throws Exception {
    String longKey = "k".repeat(512);
    Golden.script(
        ProjectRoot.find().resolve("operator/plugin/src/test/resources/audit.txt"),
        search -> {
          var history =
              new KeyHistory(
                  LoggedKey.parse(search.args().getFirst().replace("LONG", longKey)).bytes());
          for (String line : search.input().replace("LONG", longKey).lines().toList()) {
            String[] parts = line.split(" ", 2);
            history.add(line(Integer.parseInt(parts[0]), parts[1]));
          }
          return history.view(List.of()).text().replace(longKey, "LONG");
        });
  }

  /// `AuditIT` compares this file with the log of a real member.
  @Test
  void linesOfARealMember_areUnderstood() throws IOException {
    assertThat(inRealLines("/app/b"))
        .containsExactly(" put", "alice deleted with the prefix /app/ (2 keys)");
    assertThat(inRealLines("l/a"))
        .containsExactly(
            " put with lease 000000000000000a",
            " deleted when its lease 000000000000000a was revoked");
    assertThat(inRealLines("/other")).containsExactly("alice denied: put");
    assertThat(inRealLines("/none")).isEmpty();
  }

  private static List<String> inRealLines(String key) throws IOException {
    var history = new KeyHistory(ByteString.copyFromUtf8(key));
    List<String> lines =
        Files.readAllLines(
            ProjectRoot.find().resolve("e2e/store/src/test/resources/audit/writes.txt"));
    for (int i = 0; i < lines.size(); i++) {
      history.add(line(i, lines.get(i).substring(1, lines.get(i).length() - 1)));
    }
    return history.view(List.of()).changes().stream()
        .map(change -> change.user() + " " + change.what())
        .toList();
  }

  /// A whole line, as `LineEncoder` writes it.
  static String line(int second, String fields) {
    String time = Instant.parse("2026-01-02T03:04:00Z").plusSeconds(second).toString();
    return "{\"level\":\"info\",\"ts\":\"%s\",\"logger\":\"audit\",\"msg\":\"audit\",%s}"
        .formatted(time.replace("Z", ".123456Z"), fields);
  }
}
