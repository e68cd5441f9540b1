package io.kvorum.node.archive.catalog;

import io.kvorum.node.archive.ArchiveException;
import io.kvorum.node.archive.ArchiveException.Reason;
import io.kvorum.node.archive.destination.Destination;
import io.kvorum.node.backup.etcd.BackupFile;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.security.DigestInputStream;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.HexFormat;
import java.util.Locale;
import java.util.UUID;

/// The objects of one cluster in a destination. Names of objects are relative to it.
public record ClusterFolder(Destination destination, String clusterId) {

  /// No manifest or note is longer.
  private static final int MAX_TEXT_BYTES = 1 << 20;

  /// Each attempt that fails is another writer's success.
  private static final int MAX_ATTEMPTS = 1_000;

  public String uri(String object) {
    return destination.uri(clusterId + "/" + object);
  }

  /// The address of the folder. It also names the store's hold for this archive.
  public String uri() {
    return destination.uri(clusterId);
  }

  /// Lists the folder.
  public Catalog list() {
    return new Catalog(this, destination.list(clusterId + "/"));
  }

  public InputStream read(String object) {
    return destination.read(clusterId + "/" + object);
  }

  String readText(String object) {
    try (InputStream in = read(object)) {
      return new String(in.readNBytes(MAX_TEXT_BYTES), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new ArchiveException(
          Reason.DESTINATION_UNAVAILABLE, "cannot read %s: %s".formatted(uri(object), e), e);
    }
  }

  /// Creates an object, unless the name is taken.
  boolean createText(String object, String text) {
    return destination.create(
        clusterId + "/" + object, new ByteArrayInputStream(text.getBytes(StandardCharsets.UTF_8)));
  }

  /// Deletes an object, unless it is locked.
  public boolean delete(String object) {
    return destination.delete(clusterId + "/" + object);
  }

  /// Removes what killed writers left in this folder. Other programs may use the rest of a bucket.
  public void abortUploads(Duration olderThan) {
    destination.abortUploads(clusterId + "/", olderThan);
  }

  /// Takes the next free sequence number after `lastSequence`, then uploads the data, then the
  /// manifest.
  BackupManifest publish(BackupDraft draft, long lastSequence) {
    MessageDigest digest = BackupFile.sha256();
    try (var data = new DigestInputStream(Files.newInputStream(draft.file()), digest)) {
      BackupName name = draft.name(takeSequence(lastSequence), Files.size(draft.file()));
      requireCreated(
          destination.create(clusterId + "/" + name.dataObject(), data), name.dataObject());
      BackupManifest manifest = draft.manifest(name, HexFormat.of().formatHex(digest.digest()));
      requireCreated(createText(name.manifestObject(), manifest.toJson()), name.manifestObject());
      return manifest;
    } catch (IOException e) {
      throw ArchiveException.of(draft.file(), e);
    }
  }

  private long takeSequence(long lastSequence) {
    // Equal content would count as this writer's own.
    String token = UUID.randomUUID() + "\n";
    for (long sequence = lastSequence + 1; sequence <= lastSequence + MAX_ATTEMPTS; sequence++) {
      if (createText(numbered(Catalog.SEQUENCE, sequence), token)) {
        return sequence;
      }
    }
    throw new ArchiveException(
        Reason.DESTINATION_UNAVAILABLE,
        "others took %d numbers in %s meanwhile; try again".formatted(MAX_ATTEMPTS, uri()));
  }

  private void requireCreated(boolean created, String object) {
    if (!created) {
      throw new ArchiveException(
          Reason.DESTINATION_UNAVAILABLE,
          "another writer created %s meanwhile; try again".formatted(uri(object)));
    }
  }

  static String numbered(String folder, long number) {
    return String.format(Locale.ROOT, "%s%08d", folder, number);
  }
}
