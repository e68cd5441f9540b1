package io.kvorum.node.backup.catalog;

import io.kvorum.node.backup.ArchiveException;
import io.kvorum.node.backup.ArchiveException.Reason;
import io.kvorum.node.backup.ProgressStream;
import io.kvorum.node.backup.destination.Destination;
import io.kvorum.node.etcdformat.BackupFile;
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
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.function.IntConsumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// The objects of one [Timeline] in a destination. Names of objects are relative to it.
public record ClusterDirectory(Destination destination, String clusterId, int number) {

  /// No manifest or note is longer.
  private static final int MAX_TEXT_BYTES = 1 << 20;

  /// Each attempt that fails is another writer's success.
  private static final int MAX_ATTEMPTS = 1_000;

  /// The directory of a timeline. A cluster ID stands for its first.
  public static Optional<ClusterDirectory> parse(Destination destination, String timeline) {
    return Optional.of(Timeline.NAME.matcher(timeline))
        .filter(Matcher::matches)
        .map(parts ->
            new ClusterDirectory(
                destination,
                parts.group(1),
                Integer.parseInt(Objects.requireNonNullElse(parts.group(2), "1"))));
  }

  public String timeline() {
    return clusterId + "-" + number;
  }

  String name() {
    return number == 1 ? clusterId : timeline();
  }

  public String uri(String object) {
    return destination.uri(name() + "/" + object);
  }

  public String uri() {
    return destination.uri(name());
  }

  /// The number of this cluster's timeline that has an address, if any.
  public Optional<Integer> numberOf(String uri) {
    return Optional.of(
            Pattern.compile(Pattern.quote(destination.uri(clusterId)) + "(?:-(\\d{1,6}))?")
                .matcher(uri))
        .filter(Matcher::matches)
        .map(parts -> Integer.parseInt(Objects.requireNonNullElse(parts.group(1), "1")));
  }

  /// Another timeline of this cluster.
  public ClusterDirectory withNumber(int other) {
    return new ClusterDirectory(destination, clusterId, other);
  }

  public Catalog list() {
    return new Catalog(this, destination.list(name() + "/"));
  }

  public InputStream read(String object) {
    return destination.read(name() + "/" + object);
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
        name() + "/" + object, new ByteArrayInputStream(text.getBytes(StandardCharsets.UTF_8)));
  }

  /// Deletes an object, unless it is locked.
  public boolean delete(String object) {
    return destination.delete(name() + "/" + object);
  }

  /// Removes what killed writers left in this directory. Other programs may use the rest of a
  /// bucket.
  public void abortUploads(Duration olderThan) {
    destination.abortUploads(name() + "/", olderThan);
  }

  /// Takes the next free sequence number after `lastSequence`, then uploads the data, then the
  /// manifest.
  BackupManifest publish(
      BackupDraft draft, long lastSequence, BackupManifest.Notes notes, IntConsumer percent) {
    MessageDigest digest = BackupFile.sha256();
    try (var data = new DigestInputStream(Files.newInputStream(draft.file()), digest)) {
      if (Files.size(draft.file()) > destination.maxObjectBytes()) {
        throw new ArchiveException(
            Reason.DESTINATION_FULL,
            "the backup is over %d GiB, the limit of an object in %s; use a directory instead"
                .formatted(destination.maxObjectBytes() >> 30, uri()));
      }
      BackupName name = takeName(draft, lastSequence, notes);
      var counted = new ProgressStream(data, name.sizeBytes(), percent);
      requireCreated(
          destination.create(name() + "/" + name.dataObject(), counted), name.dataObject());
      BackupManifest manifest =
          draft.manifest(name, HexFormat.of().formatHex(digest.digest()), notes);
      requireCreated(createText(name.manifestObject(), manifest.toJson()), name.manifestObject());
      return manifest;
    } catch (IOException e) {
      throw ArchiveException.of(draft.file(), e);
    }
  }

  private BackupName takeName(BackupDraft draft, long lastSequence, BackupManifest.Notes notes)
      throws IOException {
    // Equal content would count as this writer's own.
    String token = UUID.randomUUID().toString();
    for (long sequence = lastSequence + 1; sequence <= lastSequence + MAX_ATTEMPTS; sequence++) {
      BackupName name = draft.name(sequence, Files.size(draft.file()));
      String intent = draft.manifest(name, token, notes).toJson();
      if (createText(numbered(Catalog.SEQUENCE, sequence), intent)) {
        return name;
      }
    }
    throw new ArchiveException(
        Reason.DESTINATION_UNAVAILABLE,
        "others took %d numbers in %s meanwhile; try again".formatted(MAX_ATTEMPTS, uri()));
  }

  void requireCreated(boolean created, String object) {
    if (!created) {
      throw new ArchiveException(
          Reason.DESTINATION_UNAVAILABLE,
          "another writer created %s meanwhile; try again".formatted(uri(object)));
    }
  }

  static String numbered(String directory, long number) {
    return String.format(Locale.ROOT, "%s%08d", directory, number);
  }
}
