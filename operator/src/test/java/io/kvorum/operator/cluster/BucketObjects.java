package io.kvorum.operator.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.cfg.JsonNodeFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.node.backup.catalog.ArchiveListing;
import io.kvorum.node.backup.catalog.ArchiveWriter;
import io.kvorum.node.backup.catalog.BackupManifest;
import io.kvorum.node.backup.catalog.BackupName;
import io.kvorum.node.backup.catalog.Timeline;
import io.kvorum.node.backup.destination.Destination;
import io.kvorum.node.backup.destination.DestinationException;
import io.kvorum.node.backup.destination.StoredObject;
import io.kvorum.node.etcdformat.BackupFile;
import io.kvorum.node.net.json.JsonTrees;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/// The objects that a [FakeBucket] stands for, so that the real code can list and read them.
final class BucketObjects implements Destination {
  private static final JsonMapper JSON =
      JsonMapper.builder().disable(JsonNodeFeature.READ_NULL_PROPERTIES).build();

  final FakeBucket bucket;
  private final String uri;
  private final Map<String, byte[]> objects = new TreeMap<>();

  BucketObjects(String uri, FakeBucket bucket) {
    this.uri = uri;
    this.bucket = bucket;
  }

  /// Lists the present backups, and the records of where they continue.
  ArchiveListing list() {
    objects.keySet().removeIf(name -> !name.contains("/continued/"));
    Map<String, byte[]> records = Map.copyOf(objects);
    objects.clear();
    var listing = new ArchiveListing(this);
    bucket.ancestry().timelines().forEach(timeline -> add(listing, timeline));
    objects.putAll(records);
    var listed = new ArchiveListing(this);
    assertThat(listed.ancestry().saved().map(BucketObjects::facts))
        .as("the timelines that the real code reads")
        .containsExactlyInAnyOrderElementsOf(
            bucket.ancestry().saved().map(BucketObjects::facts).toList());
    return listed;
  }

  /// A listing has the ancestors in the order of their names.
  private static List<Object> facts(Timeline timeline) {
    return List.of(
        timeline.id(),
        timeline.site(),
        timeline.isDrill(),
        timeline.backups(),
        timeline.contents(),
        Set.copyOf(timeline.ancestors()));
  }

  private void add(ArchiveListing listing, Timeline timeline) {
    var purpose = timeline.isDrill() ? ArchiveWriter.Purpose.DRILL : ArchiveWriter.Purpose.UNSTATED;
    String directory =
        listing
            .open(timeline, purpose, timeline.ancestors())
            .directory()
            .uri("")
            .replace(uri(""), "");
    for (BackupName name : timeline.backups()) {
      objects.put(directory + name.dataObject(), new byte[(int) name.sizeBytes()]);
      objects.put(directory + name.manifestObject(), signed(manifest(timeline, name)));
    }
  }

  private static BackupManifest manifest(Timeline timeline, BackupName name) {
    long revision = name.revision();
    return new BackupManifest(
        1,
        name.toString(),
        name.isFull() ? "Full" : "Delta",
        name.time().toString(),
        name.sizeBytes(),
        "",
        new BackupManifest.Contents(
            name.afterRevision(),
            revision,
            0,
            revision,
            "",
            1,
            "",
            false,
            timeline.contents().isWritten() ? List.of("a write") : List.of(),
            null),
        new BackupManifest.Origin(timeline.clusterId(), "", "", 0, List.of(), null, null),
        new BackupManifest.Labels(FakeBucket.OWNER, ""),
        new BackupManifest.Notes(1, timeline.contents().lastChange()),
        null,
        null);
  }

  private static byte[] signed(BackupManifest manifest) {
    ObjectNode fields = JSON.valueToTree(manifest);
    byte[] checksum = BackupFile.sha256().digest(JsonTrees.write(fields).getBytes(UTF_8));
    fields.put("checksum", HexFormat.of().formatHex(checksum));
    return JsonTrees.write(fields).getBytes(UTF_8);
  }

  @Override
  public String uri(String name) {
    return uri + "/" + name;
  }

  @Override
  public boolean create(String name, InputStream content) {
    try {
      byte[] bytes = content.readAllBytes();
      return Arrays.equals(objects.computeIfAbsent(name, _ -> bytes), bytes);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public InputStream read(String name) {
    byte[] bytes = objects.get(name);
    if (bytes == null) {
      throw new DestinationException(DestinationException.Kind.MISSING, uri(name), null);
    }
    return new ByteArrayInputStream(bytes);
  }

  @Override
  public List<StoredObject> list(String prefix) {
    return objects.entrySet().stream()
        .filter(object -> object.getKey().startsWith(prefix))
        .map(object -> new StoredObject(object.getKey(), object.getValue().length, Instant.EPOCH))
        .toList();
  }

  @Override
  public List<String> directories() {
    return objects.keySet().stream()
        .filter(name -> name.contains("/"))
        .map(name -> name.substring(0, name.indexOf('/')))
        .distinct()
        .toList();
  }

  @Override
  public boolean delete(String name) {
    objects.remove(name);
    return true;
  }

  @Override
  public void abortUploads(String prefix, Duration olderThan) {}

  @Override
  public void close() {}
}
