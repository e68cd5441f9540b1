package io.kvorum.node.datadir;

import io.kvorum.node.config.ExitCode;
import io.kvorum.node.config.StartFailure;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The file DAMAGED of a data directory. It has three lines: the version that found damage, its
/// exit code, and its words.
///
/// A start does not read all data. Without this file, a member would serve again until a client
/// reads the damaged block. The file binds only the version that wrote it, because another one may
/// be able to read what this one took for damage.
public final class DamageRecord {
  private static final Logger LOG = LoggerFactory.getLogger(DamageRecord.class);
  private static final List<ExitCode> CODES = List.of(ExitCode.DAMAGED_LOG, ExitCode.DAMAGED_STATE);

  private final Path file;
  private final String version;

  public DamageRecord(DataDirectory directory, String version) {
    this.file = directory.path().resolve("DAMAGED");
    this.version = version;
  }

  /// Records the failure if it is damage. The disk may reject that, which must not hide the damage.
  public void maybeWrite(StartFailure failure) {
    if (CODES.contains(failure.exitCode())) {
      try {
        AtomicFile.write(
            file, version + "\n" + failure.exitCode().code() + "\n" + failure.getMessage() + "\n");
      } catch (IOException e) {
        LOG.warn("cannot record the damage in {}", file, e);
      }
    }
  }

  /// Fails as the earlier run did, if this version has found damage. Deletes any other record.
  public void check() throws IOException {
    if (!Files.exists(file)) {
      return;
    }
    String[] lines = new String(Files.readAllBytes(file), StandardCharsets.UTF_8).split("\n", 3);
    for (ExitCode code : CODES) {
      if (lines.length == 3 && lines[0].equals(version) && lines[1].equals("" + code.code())) {
        throw new StartFailure(code, lines[2].strip());
      }
    }
    forget();
  }

  public void forget() throws IOException {
    if (Files.deleteIfExists(file)) {
      LOG.warn("an earlier run found damaged data; the member stops again if it meets the damage");
    }
  }
}
