package io.kvorum.node.datadir.offline;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.node.config.ExitCode;
import io.kvorum.node.etcdformat.BackupFile;
import io.kvorum.node.net.json.JsonTrees;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/// One offline command that has run in this process.
public record OfflineRun(ExitCode exitCode, ObjectNode result) {
  public static OfflineRun of(Object... words) {
    var line = new ArrayList<>(Arrays.stream(words).map(String::valueOf).toList());
    line.add("--result-file=-");
    var output = new ByteArrayOutputStream();
    var stream = new PrintStream(output, true, StandardCharsets.UTF_8);
    ExitCode code = OfflineCommands.run(line, stream, stream);
    List<String> results =
        output
            .toString(StandardCharsets.UTF_8)
            .lines()
            .filter(text -> text.startsWith("{"))
            .toList();
    return new OfflineRun(code, JsonTrees.parseObject(results.getLast()));
  }

  public ObjectNode success() {
    assertThat(exitCode).as(result.toString()).isEqualTo(ExitCode.GRACEFUL);
    return result;
  }

  public long number(String field) {
    return JsonTrees.number(success(), field);
  }

  public void assertFailed(String reason, String message) {
    assertThat(exitCode).as(result.toString()).isEqualTo(ExitCode.FATAL);
    JsonNode error = JsonTrees.object(result, "error");
    assertThat(JsonTrees.text(error, "message")).contains(message);
    assertThat(JsonTrees.text(error, "reason")).as(result.toString()).isEqualTo(reason);
  }

  /// Every name in a tree with its content's hash and the time of its inode's last change.
  public static Map<Path, String> fingerprint(Path tree) throws IOException {
    var found = new TreeMap<Path, String>();
    try (Stream<Path> paths = Files.walk(tree)) {
      for (Path path : paths.toList()) {
        String content = Files.isDirectory(path) ? "" : sha256(path);
        found.put(path, Files.getAttribute(path, "unix:ctime") + content);
      }
    }
    return found;
  }

  static String sha256(Path file) throws IOException {
    return HexFormat.of().formatHex(BackupFile.sha256().digest(Files.readAllBytes(file)));
  }
}
