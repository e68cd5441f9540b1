package io.kvorum.node.datadir;

import io.kvorum.node.config.ExitCode;
import io.kvorum.node.config.StartFailure;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.zip.CRC32C;

/// The owner of a data directory. It is written before the log, so a directory with a log always
/// has one.
///
/// @param stage how far the first start has progressed
public record StoredIdentity(long clusterId, long memberId, Stage stage) {

  public enum Stage {
    /// The log may still be missing, and no peer has heard from this member.
    FORMING,
    /// The log exists, and peers may have heard from this member.
    OPENED,
    /// The member has joined its cluster, and restarts from the directory alone.
    FORMED
  }

  String encode() {
    String body =
        "cluster-id: %s\nmember-id: %s\nstage: %s\n"
            .formatted(
                MemberIds.text(clusterId),
                MemberIds.text(memberId),
                stage.name().toLowerCase(Locale.ROOT));
    return body + "crc32c: " + checksum(body) + "\n";
  }

  static StoredIdentity decode(Path file, String text) {
    List<String> lines = text.lines().toList();
    int end = text.indexOf("crc32c: ");
    if (lines.size() != 4
        || end < 0
        || !lines.get(3).equals("crc32c: " + checksum(text.substring(0, end)))) {
      throw new StartFailure(ExitCode.DAMAGED_STATE, file + " is damaged: checksum mismatch");
    }
    return new StoredIdentity(
        Long.parseUnsignedLong(value(lines.get(0)), 16),
        Long.parseUnsignedLong(value(lines.get(1)), 16),
        Stage.valueOf(value(lines.get(2)).toUpperCase(Locale.ROOT)));
  }

  private static String value(String line) {
    return line.substring(line.indexOf(": ") + 2);
  }

  private static String checksum(String body) {
    var crc = new CRC32C();
    crc.update(body.getBytes(StandardCharsets.UTF_8));
    return Long.toHexString(crc.getValue());
  }
}
