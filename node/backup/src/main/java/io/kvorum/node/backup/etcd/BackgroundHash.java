package io.kvorum.node.backup.etcd;

import java.security.MessageDigest;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;

/// Computes a backup's SHA-256 on a thread of its own, while the caller produces the next bytes.
/// Without SHA instructions, the hash costs as much as all else.
public final class BackgroundHash implements AutoCloseable {

  /// The caller waits once this many pieces do. A leaf of 256 KiB is two pieces.
  private static final int MAX_WAITING = 8;

  private final MessageDigest digest = BackupFile.sha256();
  private final Semaphore room = new Semaphore(MAX_WAITING);
  private final ExecutorService hasher =
      Executors.newSingleThreadExecutor(Thread.ofPlatform().name("backup-hash").daemon().factory());

  /// Completes when all pieces so far are hashed, or fails if one of them has.
  private CompletableFuture<?> hashed = CompletableFuture.completedFuture(null);

  /// Adds the first `length` bytes of an array, which must not change afterwards.
  public void update(byte[] bytes, int length) {
    room.acquireUninterruptibly();
    hashed =
        hashed
            .thenRunAsync(() -> digest.update(bytes, 0, length), hasher)
            .whenComplete((_, _) -> room.release());
  }

  /// Waits for all pieces, and returns their hash.
  public byte[] finish() {
    hashed.join();
    return digest.digest();
  }

  @Override
  public void close() {
    hasher.shutdown();
  }
}
