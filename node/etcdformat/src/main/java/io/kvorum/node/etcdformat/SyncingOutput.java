package io.kvorum.node.etcdformat;

import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/// Writes a large file, and syncs it in chunks meanwhile. Otherwise the kernel would write
/// gigabytes at once, and stall the log of a member that shares the disk. Closing syncs the rest.
public final class SyncingOutput extends FilterOutputStream {
  static final int CHUNK_BYTES = 8 << 20;

  private final Sync sync;
  private long unsyncedBytes;
  private CompletableFuture<?> running = CompletableFuture.completedFuture(null);

  /// Makes what was written durable.
  interface Sync {
    void run() throws IOException;
  }

  SyncingOutput(OutputStream out, Sync sync) {
    super(out);
    this.sync = sync;
  }

  /// Writes to a channel, and closes it at the end.
  public static SyncingOutput to(FileChannel file) {
    return new SyncingOutput(Channels.newOutputStream(file), () -> file.force(true));
  }

  /// Writes a file that does not exist yet.
  public static SyncingOutput to(Path file) throws IOException {
    return to(FileChannel.open(file, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE));
  }

  @Override
  public void write(byte[] bytes, int from, int length) throws IOException {
    out.write(bytes, from, length);
    unsyncedBytes += length;
    if (unsyncedBytes >= CHUNK_BYTES) {
      startSync();
    }
  }

  private void startSync() throws IOException {
    awaitSync();
    unsyncedBytes = 0;
    running =
        CompletableFuture.runAsync(
            () -> {
              try {
                sync.run();
              } catch (IOException e) {
                throw new CompletionException(e);
              }
            },
            Thread::startVirtualThread);
  }

  /// A later sync would not report the failure of this one. The exception is new, because `close`
  /// may throw after `write`, and none can suppress itself.
  private void awaitSync() throws IOException {
    try {
      var _ = running.join();
    } catch (CompletionException e) {
      Throwable cause = Objects.requireNonNullElse(e.getCause(), e);
      throw new IOException(cause.getMessage(), cause);
    }
  }

  @Override
  public void close() throws IOException {
    try (var _ = out) {
      awaitSync();
      sync.run();
    }
  }
}
