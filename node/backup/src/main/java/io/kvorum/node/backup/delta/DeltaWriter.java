package io.kvorum.node.backup.delta;

import io.kvorum.node.backup.ArchiveException;
import io.kvorum.node.proto.archive.ChangesResponse;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.zip.Deflater;
import java.util.zip.GZIPOutputStream;

/// Writes a delta: the answers to one `Archive.Changes` call, each after its length, in gzip.
public final class DeltaWriter implements AutoCloseable {

  static final int BUFFER_BYTES = 64 << 10;

  private final Path file;
  private final OutputStream out;

  public DeltaWriter(Path file) {
    this.file = file;
    try {
      out = new FastGzip(Files.newOutputStream(file));
    } catch (IOException e) {
      throw ArchiveException.of(file, e);
    }
  }

  public void write(ChangesResponse message) {
    try {
      message.writeDelimitedTo(out);
    } catch (IOException e) {
      throw ArchiveException.of(file, e);
    }
  }

  @Override
  public void close() {
    try {
      out.close();
    } catch (IOException e) {
      throw ArchiveException.of(file, e);
    }
  }

  private static final class FastGzip extends GZIPOutputStream {
    FastGzip(OutputStream out) throws IOException {
      super(out, BUFFER_BYTES);
      def.setLevel(Deflater.BEST_SPEED);
    }
  }
}
