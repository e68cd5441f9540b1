package io.kvorum.node.datadir.offline;

import io.kvorum.node.config.Version;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.datadir.BackupImage;
import io.kvorum.node.datadir.StateDirectory;
import io.kvorum.node.etcdformat.BackupFile;
import io.kvorum.node.etcdformat.SyncingOutput;
import io.kvorum.node.etcdformat.bolt.BoltImage;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.MessageDigest;
import java.util.HexFormat;
import java.util.Set;

/// A backup file that was written from a view.
///
/// @param sha256 of the whole file, as `sha256sum` prints it
public record SavedBackup(long sizeBytes, String sha256) {

  /// Writes the file, which appears only when it is whole and durable. Only its owner can read it.
  static SavedBackup write(ReadView view, Path file, OfflineProgress progress) {
    progress.begin("measuring the backup");
    BoltImage image = BackupImage.of(view, Version.ETCD_CLUSTER);
    progress.begin("writing the backup", image.sizeBytes());
    Path part = file.resolveSibling(file.getFileName() + ".part");
    try {
      // A leftover file may have other permissions.
      Files.deleteIfExists(part);
      try {
        SavedBackup saved = write(image, part, progress);
        Files.move(part, file, StandardCopyOption.ATOMIC_MOVE);
        StateDirectory.sync(file.toAbsolutePath().resolveSibling(""));
        return saved;
      } finally {
        Files.deleteIfExists(part);
      }
    } catch (IOException e) {
      throw failure(part, e);
    }
  }

  private static SavedBackup write(BoltImage image, Path part, OfflineProgress progress)
      throws IOException {
    MessageDigest ofFile = BackupFile.sha256();
    FileChannel channel =
        FileChannel.open(
            part,
            Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE),
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
    try (var out = SyncingOutput.to(channel)) {
      BoltImage.Sink sink =
          (bytes, length) -> {
            ofFile.update(bytes, 0, length);
            append(out, bytes, length, part);
            progress.advance(length);
          };
      image.writeTo(sink);
      sink.accept(hashSoFar(ofFile), BackupFile.HASH_BYTES);
      return new SavedBackup(channel.size(), HexFormat.of().formatHex(ofFile.digest()));
    }
  }

  private static byte[] hashSoFar(MessageDigest digest) {
    try {
      return ((MessageDigest) digest.clone()).digest();
    } catch (CloneNotSupportedException e) {
      throw new IllegalStateException("cannot copy the state of SHA-256", e);
    }
  }

  private static void append(SyncingOutput out, byte[] bytes, int length, Path part) {
    try {
      out.write(bytes, 0, length);
    } catch (IOException e) {
      throw failure(part, e);
    }
  }

  private static UncheckedIOException failure(Path file, IOException e) {
    return new UncheckedIOException("cannot write " + file + ": " + e, e);
  }
}
