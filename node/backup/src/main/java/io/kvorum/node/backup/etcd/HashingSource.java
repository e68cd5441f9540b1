package io.kvorum.node.backup.etcd;

import io.kvorum.node.backup.bolt.BoltFile;
import org.jspecify.annotations.Nullable;

/// Hashes a backup while its pages are read, on another thread. The hash advances as fast as the
/// reader, so a file whose pages are in order comes from the disk only once.
public final class HashingSource implements BoltFile.Source, AutoCloseable {
  private static final int PIECE_BYTES = 256 << 10;

  private final BackupFile file;
  private final BackgroundHash hash = new BackgroundHash();
  private byte @Nullable [] found;
  private long readBytes;
  private long hashedBytes;

  public HashingSource(BackupFile file) {
    this.file = file;
  }

  @Override
  public long sizeBytes() {
    return file.sizeBytes();
  }

  @Override
  public void read(long offset, byte[] into) {
    readBytes += into.length;
    hashUpTo(Math.min(readBytes, sizeBytes()));
    file.read(offset, into);
  }

  private void hashUpTo(long end) {
    while (hashedBytes < end) {
      var piece = new byte[(int) Math.min(PIECE_BYTES, sizeBytes() - hashedBytes)];
      file.read(hashedBytes, piece);
      hash.update(piece, piece.length);
      hashedBytes += piece.length;
    }
  }

  /// Hashes the rest, and returns the hash of the database.
  public byte[] hash() {
    hashUpTo(sizeBytes());
    found = found == null ? hash.finish() : found;
    return found;
  }

  @Override
  public void close() {
    hash.close();
  }
}
