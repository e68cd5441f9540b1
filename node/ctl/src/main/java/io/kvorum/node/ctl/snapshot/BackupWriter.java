package io.kvorum.node.ctl.snapshot;

import com.google.protobuf.ByteString;
import io.kvorum.node.backup.etcd.BackgroundHash;
import io.kvorum.node.backup.etcd.BackupFile;
import io.kvorum.node.backup.etcd.DamagedBackupException;
import io.kvorum.node.ctl.console.CtlFailure;
import io.kvorum.node.ctl.console.ExitStatus;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/// Writes a snapshot to a temporary file, and renames it once it is complete, verified and synced.
/// Only the owner can read it, because it contains all keys and password hashes.
final class BackupWriter implements AutoCloseable {

  private static final FileAttribute<Set<PosixFilePermission>> PRIVATE =
      PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------"));

  /// The disk works while the download runs. One large sync at the end would also stall a member
  /// that shares the disk.
  private static final long SYNC_BYTES = 8 << 20;

  private final Path file;
  private final Path part;
  private final FileChannel channel;
  private final BackgroundHash hash = new BackgroundHash();
  private final byte[] tail = new byte[BackupFile.HASH_BYTES];
  private long bytes;
  private long bytesAtSync;
  private CompletableFuture<?> sync = CompletableFuture.completedFuture(null);

  BackupWriter(Path file) throws CtlFailure, IOException {
    this.file = file;
    part = file.resolveSibling(file.getFileName() + ".part");
    try {
      // A leftover file may have other permissions.
      Files.deleteIfExists(part);
      channel =
          FileChannel.open(
              part, Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE), PRIVATE);
    } catch (NoSuchFileException e) {
      throw CtlFailure.of(
          ExitStatus.INTERRUPTED,
          "could not open %s (open %s: no such file or directory)".formatted(part, part));
    }
  }

  /// Writes a chunk. The last bytes may be the hash, so they are not digested until more arrive.
  void write(ByteString piece) throws IOException {
    int before = (int) Math.min(bytes, tail.length);
    byte[] all = new byte[before + piece.size()];
    System.arraycopy(tail, 0, all, 0, before);
    piece.copyTo(all, before);
    int settled = Math.max(0, all.length - tail.length);
    hash.update(all, settled);
    System.arraycopy(all, settled, tail, 0, all.length - settled);
    bytes += piece.size();
    for (ByteBuffer buffer : piece.asReadOnlyByteBufferList()) {
      while (buffer.hasRemaining()) {
        channel.write(buffer);
      }
    }
    if (bytes - bytesAtSync >= SYNC_BYTES) {
      awaitSync();
      bytesAtSync = bytes;
      sync = CompletableFuture.runAsync(this::force, Thread::startVirtualThread);
    }
  }

  private void force() {
    try {
      channel.force(false);
    } catch (IOException e) {
      throw new CompletionException(e);
    }
  }

  /// A later sync would not report the failure of this one.
  private void awaitSync() throws IOException {
    try {
      sync.join();
    } catch (CompletionException e) {
      throw e.getCause() instanceof IOException failure ? failure : new IOException(e);
    }
  }

  void finish() throws CtlFailure, IOException {
    if (!BackupFile.endsWithHash(bytes)) {
      throw CtlFailure.of(
          ExitStatus.INTERRUPTED, "sha256 checksum not found [bytes: %d]".formatted(bytes));
    }
    try {
      BackupFile.requireEqual(tail, hash.finish());
    } catch (DamagedBackupException e) {
      throw CtlFailure.of(ExitStatus.INTERRUPTED, String.valueOf(e.getMessage()));
    }
    awaitSync();
    channel.force(true);
    channel.close();
    Files.move(part, file, StandardCopyOption.ATOMIC_MOVE);
    try (FileChannel folder = FileChannel.open(file.toAbsolutePath().getParent())) {
      folder.force(true);
    }
  }

  @Override
  public void close() throws IOException {
    hash.close();
    channel.close();
    Files.deleteIfExists(part);
  }
}
