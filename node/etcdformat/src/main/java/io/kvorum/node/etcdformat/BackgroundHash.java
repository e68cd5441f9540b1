package io.kvorum.node.etcdformat;

import java.security.MessageDigest;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;

/// Computes a backup's SHA-256 on a thread of its own, while the caller produces the next bytes.
/// Without SHA instructions, the hash costs as much as all else.
public final class BackgroundHash implements AutoCloseable {

  /// The caller waits once this many chunks do. A leaf of 256 KiB is two chunks.
  private static final int MAX_WAITING = 8;

  /// The JVM uses its fastest SHA-256 only after thousands of calls, however long each is. Whole
  /// chunks would be hashed at half the speed until then.
  private static final int SLICE_BYTES = 4 << 10;

  private final MessageDigest digest = BackupFile.sha256();
  private final Semaphore room = new Semaphore(MAX_WAITING);
  private final ExecutorService hasher =
      Executors.newSingleThreadExecutor(Thread.ofPlatform().name("backup-hash").daemon().factory());

  /// Completes when all chunks so far are hashed, or fails if one of them has.
  private CompletableFuture<?> hashed = CompletableFuture.completedFuture(null);

  /// Adds the first `length` bytes of an array, which must not change afterwards.
  public void update(byte[] bytes, int length) {
    room.acquireUninterruptibly();
    hashed =
        hashed
            .thenRunAsync(() -> digest(bytes, length), hasher)
            .whenComplete((_, _) -> room.release());
  }

  private void digest(byte[] bytes, int length) {
    for (int from = 0; from < length; from += SLICE_BYTES) {
      digest.update(bytes, from, Math.min(SLICE_BYTES, length - from));
    }
  }

  /// Waits for all chunks, and returns their hash.
  public byte[] finish() {
    hashed.join();
    return digest.digest();
  }

  @Override
  public void close() {
    hasher.shutdown();
  }
}
