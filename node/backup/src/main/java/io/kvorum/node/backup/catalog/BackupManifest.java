package io.kvorum.node.backup.catalog;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.util.DefaultIndenter;
import com.fasterxml.jackson.core.util.DefaultPrettyPrinter;
import com.fasterxml.jackson.core.util.Separators;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.cfg.JsonNodeFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.node.backup.ArchiveException;
import io.kvorum.node.backup.ArchiveException.Reason;
import io.kvorum.node.etcdformat.BackupFile;
import io.kvorum.node.net.json.JsonTrees;
import java.io.UncheckedIOException;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Describes one backup. It is written last and never replaced: a backup counts once it is there.
///
/// @param predecessor the backup that a delta continues
public record BackupManifest(
    int format,
    String name,
    String kind,
    String time,
    long sizeBytes,
    String sha256,
    Contents contents,
    Origin store,
    Labels labels,
    Notes notes,
    @Nullable Predecessor predecessor,
    @Nullable Verification verification) {

  /// The newest format that this program knows.
  static final int FORMAT = 1;

  private static final String CHECKSUM = "checksum";
  private static final Pattern STRING_OR_SPACE =
      Pattern.compile("(\"(?:[^\"\\\\]|\\\\.)*+\")|\\s+");
  private static final JsonMapper JSON =
      JsonMapper.builder()
          .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
          // A component that is null gets no field.
          .disable(JsonNodeFeature.READ_NULL_PROPERTIES)
          .defaultPrettyPrinter(
              new DefaultPrettyPrinter(
                      Separators.createDefaultInstance()
                          .withObjectFieldValueSpacing(Separators.Spacing.AFTER)
                          .withArrayEmptySeparator(""))
                  .withArrayIndenter(DefaultIndenter.SYSTEM_LINEFEED_INSTANCE))
          .build();

  /// What is in the data object.
  ///
  /// @param afterRevision see [BackupName]
  /// @param stateRevision the revision at which the leases and accounts were read. It is above
  ///   `revision` for a delta that was cut at the size bound.
  /// @param stateSha256 the hash of the leases and accounts
  /// @param authRevision starts at 1, and rises with each change of a user or role
  /// @param hasUnmanagedUsers null if the program that saved the backup could not tell
  /// @param lastChanges marks of the last few changes, by which most forks of etcd are found
  /// @param v2 the tree of API v2 at `stateRevision`. Null if it was never written to, or if the
  ///   member or the program that saved the backup could not tell.
  public record Contents(
      long afterRevision,
      long revision,
      long compactRevision,
      long stateRevision,
      String stateSha256,
      long authRevision,
      String accountsSha256,
      @Nullable Boolean hasUnmanagedUsers,
      List<String> lastChanges,
      @Nullable V2Tree v2) {

    /// The hash of the tree of API v2; empty if it has none.
    public String v2Sha256() {
      return v2 == null ? "" : v2.sha256();
    }

    private boolean hasWritesOf(Contents next) {
      return revision == next.revision
          && authRevision == next.authRevision
          && accountsSha256.equals(next.accountsSha256)
          && v2Sha256().equals(next.v2Sha256());
    }

    /// Whether the leases and accounts are those of `revision`.
    public boolean hasOwnState() {
      return stateRevision == revision;
    }
  }

  /// A tree of API v2, as in `V2Summary`.
  ///
  /// @param savedBytes 0 if a delta leaves the tree out, because the backups before it have it
  public record V2Tree(long index, String sha256, long savedBytes) {}

  /// The store that a backup comes from. Unknown texts are empty, and an unknown level is 0.
  ///
  /// @param version the version of etcd's API
  /// @param members the members' names
  /// @param position null for etcd
  /// @param lease the ID of a lease that etcd granted after it had all data of the backup. Null for
  ///   a store with epochs, and if there is none.
  public record Origin(
      String clusterID,
      String version,
      String kvorumVersion,
      int featureLevel,
      List<String> members,
      @Nullable Position position,
      @Nullable Long lease) {

    public Origin at(@Nullable Position end, @Nullable Long granted) {
      return new Origin(clusterID, version, kvorumVersion, featureLevel, members, end, granted);
    }
  }

  /// A place in the store's log. The backup has no later entry.
  ///
  /// @param epoch the ID of the leader's epoch, in hexadecimal
  public record Position(String epoch, long index) {}

  /// What the timeline knew when it saved this backup.
  ///
  /// @param firstAuthRevision that of the timeline's first backup
  /// @param lastChange the sequence number of the earlier backup since which no key or account has
  ///   changed. Null if there is none, or if the program that saved the backup could not tell.
  public record Notes(long firstAuthRevision, @Nullable Long lastChange) {

    /// The notes of the backup that follows `last`.
    static Notes after(Optional<BackupManifest> last, Contents next) {
      return new Notes(
          last.map(each -> each.notes().firstAuthRevision()).orElse(next.authRevision()),
          last.filter(each -> each.contents().hasWritesOf(next))
              .map(BackupManifest::lastChange)
              .orElse(null));
    }
  }

  /// Whose backup it is, and which command made it. Both may be empty.
  public record Labels(String owner, String id) {}

  public record Predecessor(String name, String sha256) {}

  /// A restored store had the same HashKV as the living one.
  public record Verification(long revision, String time, double restoreSeconds, long hash) {}

  public BackupName backup() {
    return BackupName.parse(name).orElseThrow();
  }

  /// The sequence number of the last backup up to this one that saved a write.
  long lastChange() {
    return Objects.requireNonNullElseGet(notes.lastChange(), () -> backup().sequence());
  }

  /// The JSON text, with a checksum of its other fields.
  String toJson() {
    ObjectNode fields = JSON.valueToTree(this);
    // Kvorum 0.1.0 rejects a manifest without these lists.
    ObjectNode branches = fields.withObjectProperty("notes").putObject("branches");
    branches.putArray("outlived");
    branches.putArray("living");
    fields.put(CHECKSUM, checksum(JsonTrees.write(fields)));
    try {
      return JSON.writerWithDefaultPrettyPrinter().writeValueAsString(fields) + "\n";
    } catch (JsonProcessingException e) {
      throw new UncheckedIOException(e);
    }
  }

  /// Parses a manifest. Empty if it is damaged: it is no JSON, or its checksum is wrong.
  ///
  /// @throws ArchiveException if it is intact but cannot be read. Its backup may be sound, so it
  ///   must not count as damaged: retention would delete it.
  static Optional<BackupManifest> parse(String text, String uri) {
    return intactFields(text).map(fields -> read(fields, uri));
  }

  /// Fails if the text is an intact manifest of a later format, whatever else it has or lacks.
  static void requireKnownFormat(String text, String uri) {
    intactFields(text).ifPresent(fields -> requireKnownFormat(fields, uri));
  }

  private static void requireKnownFormat(ObjectNode fields, String uri) {
    long format = fields.path("format").asLong();
    if (format > FORMAT) {
      throw new ArchiveException(
          Reason.INVALID_ARGUMENT,
          "%s has format %s, and this ctl reads up to %d; use a newer ctl"
              .formatted(uri, format, FORMAT));
    }
  }

  private static Optional<ObjectNode> intactFields(String text) {
    try {
      ObjectNode fields = JsonTrees.parseObject(text);
      String stated = JsonTrees.text(fields, CHECKSUM);
      fields.remove(CHECKSUM);
      // Another library may spell numbers and escapes differently, so the text itself counts too.
      String asWritten =
          STRING_OR_SPACE
              .matcher(text)
              .replaceAll("$1")
              .replace(",\"%s\":\"%s\"".formatted(CHECKSUM, stated), "");
      boolean intact =
          stated.equals(checksum(asWritten)) || stated.equals(checksum(JsonTrees.write(fields)));
      return intact ? Optional.of(fields) : Optional.empty();
    } catch (IllegalArgumentException _) {
      return Optional.empty();
    }
  }

  private static BackupManifest read(ObjectNode fields, String uri) {
    try {
      requireKnownFormat(fields, uri);
      requireComplete(fields, BackupManifest.class, "$");
      return JSON.treeToValue(fields, BackupManifest.class);
    } catch (JsonProcessingException | IllegalArgumentException e) {
      throw new ArchiveException(
          Reason.INVALID_ARGUMENT,
          "cannot read %s: %s; put back the original if it was edited, or use a newer ctl"
              .formatted(uri, e.getMessage()),
          e);
    }
  }

  /// Jackson would take a missing or mistyped field as null or 0.
  private static void requireComplete(JsonNode json, Type type, String path) {
    if (json instanceof ObjectNode fields && type instanceof Class<?> record && record.isRecord()) {
      for (RecordComponent part : record.getRecordComponents()) {
        String name = part.getName();
        if (fields.has(name) || !part.getAnnotatedType().isAnnotationPresent(Nullable.class)) {
          requireComplete(fields.path(name), part.getGenericType(), path + "." + name);
        }
      }
    } else if (json instanceof ArrayNode items && type instanceof ParameterizedType list) {
      items.forEach(item -> requireComplete(item, list.getActualTypeArguments()[0], path + "[]"));
    } else if (!isScalarOf(json, type)) {
      throw new IllegalArgumentException(path + " is missing or invalid");
    }
  }

  private static boolean isScalarOf(JsonNode json, Type type) {
    if (json.isTextual()) {
      return type.equals(String.class) || (type instanceof Class<?> named && named.isEnum());
    }
    if (json.isBoolean()) {
      return type.equals(Boolean.class);
    }
    if (type.equals(double.class)) {
      return json.isNumber();
    }
    return json.isIntegralNumber()
        && List.<Type>of(long.class, Long.class, int.class).contains(type);
  }

  private static String checksum(String json) {
    byte[] compact = json.getBytes(StandardCharsets.UTF_8);
    return HexFormat.of().formatHex(BackupFile.sha256().digest(compact));
  }
}
