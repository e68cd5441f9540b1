package io.kvorum.suite.day;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.LongStream;

/// Checks the audit lines of all members' processes. The day kills none before this, so each has
/// written all its lines.
final class AuditCheck {
  static final String FLAG = "--audit-level=writes";

  /// A password, a value, a hash, a simple token.
  private static final String SECRET = "secret of|vvvv|\\$2[ab]\\$|\"[A-Za-z]{16}\\.\\d+\"";

  private AuditCheck() {}

  static boolean isAudit(String line) {
    return line.contains("\"logger\":\"audit\"");
  }

  /// Each revision has one line. Only a call whose outcome its member never learned may lack it.
  static void check(List<String> log, long lastRevision) throws IOException {
    var json = new ObjectMapper();
    var revisions = new ArrayList<Long>();
    int unknown = 0;
    for (String text : log) {
      if (isAudit(text)) {
        assertThat(text).doesNotContainPattern(SECRET);
        JsonNode line = json.readTree(text);
        assertThat(line.has("lost")).as(text).isFalse();
        if (line.has("revision")) {
          revisions.add(line.get("revision").asLong());
        } else if (line.get("result").asText().equals("unknown")
            && (line.has("keys") || line.has("lease"))) {
          unknown++;
        }
      }
    }
    System.out.printf(
        "audit: %d lines with a revision, %d unknown, last revision %d%n",
        revisions.size(), unknown, lastRevision);
    Set<Long> explained = Set.copyOf(revisions);
    assertThat(revisions).hasSameSizeAs(explained).isNotEmpty();
    assertThat(LongStream.rangeClosed(2, lastRevision).filter(each -> !explained.contains(each)))
        .as("revisions without a line")
        .hasSizeLessThanOrEqualTo(unknown);
  }
}
