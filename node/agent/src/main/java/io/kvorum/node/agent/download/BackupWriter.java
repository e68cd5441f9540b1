package io.kvorum.node.agent.download;

import com.google.protobuf.ByteString;
import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.client.compat.ExitStatus;
import io.kvorum.node.etcdformat.BackgroundHash;
import io.kvorum.node.etcdformat.BackupFile;
import io.kvorum.node.etcdformat.DamagedBackupException;
import io.kvorum.node.etcdformat.PortableFiles;
import io.kvorum.node.etcdformat.SyncingOutput;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.Set;

/// Writes a snapshot to a temporary file, and renames it once it is complete, verified and synced.
/// Only the owner can read it, because it contains all keys and password hashes.
final class BackupWriter implements AutoCloseable {

  private final Path file;
  private final Path part;
  private final FileChannel channel;
  private final SyncingOutput out;
  private final BackgroundHash hash = new BackgroundHash();
  private final byte[] tail = new byte[BackupFile.HASH_BYTES];
  private long bytes;

  BackupWriter(Path file) throws ClientFailure, IOException {
    this.file = file;
    part = file.resolveSibling(file.getFileName() + ".part");
    try {
      // A leftover file may have other permissions.
      Files.deleteIfExists(part);
      channel =
          FileChannel.open(
              part,
              Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE),
              PortableFiles.mode(part, "rw-------"));
    } catch (NoSuchFileException e) {
      throw ClientFailure.of(
          ExitStatus.INTERRUPTED,
          "could not open %s (open %s: no such file or directory)".formatted(part, part));
    }
    out = SyncingOutput.to(channel);
  }

  /// Writes a chunk. The last bytes may be the hash, so they are not digested until more arrive.
  void write(ByteString chunk) throws IOException {
    int before = (int) Math.min(bytes, tail.length);
    byte[] all = new byte[before + chunk.size()];
    System.arraycopy(tail, 0, all, 0, before);
    chunk.copyTo(all, before);
    int settled = Math.max(0, all.length - tail.length);
    hash.update(all, settled);
    System.arraycopy(all, settled, tail, 0, all.length - settled);
    bytes += chunk.size();
    out.write(all, before, chunk.size());
  }

  void finish() throws ClientFailure, IOException {
    if (!BackupFile.endsWithHash(bytes)) {
      throw ClientFailure.of(
          ExitStatus.INTERRUPTED, "sha256 checksum not found [bytes: %d]".formatted(bytes));
    }
    try {
      BackupFile.requireEqual(tail, hash.finish());
    } catch (DamagedBackupException e) {
      throw ClientFailure.of(ExitStatus.INTERRUPTED, String.valueOf(e.getMessage()));
    }
    out.close();
    Files.move(part, file, StandardCopyOption.ATOMIC_MOVE);
    PortableFiles.maybeSyncDirectory(file.toAbsolutePath().resolveSibling("."));
  }

  @Override
  public void close() throws IOException {
    hash.close();
    channel.close();
    Files.deleteIfExists(part);
  }
}
