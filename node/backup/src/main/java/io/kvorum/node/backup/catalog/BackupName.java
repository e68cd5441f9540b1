package io.kvorum.node.backup.catalog;

import io.kvorum.node.etcdformat.BackupFile;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// The name of a backup. It holds all that planning needs, so one listing shows the whole archive.
///
/// @param sequence its place among the cluster's backups, which no clock affects
/// @param afterRevision a delta has the changes after this revision; for a full backup, `revision`
/// @param chain the sequence number of the first backup of the same history
/// @param ownerTag the [#tag] of its owner
/// @param idTag the [#tag] of its ID
public record BackupName(
    long sequence,
    Kind kind,
    long afterRevision,
    long revision,
    Instant time,
    long chain,
    long sizeBytes,
    String ownerTag,
    String idTag) {

  /// What a backup holds. `VERIFIED` is a full backup that was restored and compared.
  public enum Kind {
    FULL,
    VERIFIED,
    DELTA
  }

  /// The chain of backups that belong to no history. Nothing continues them.
  public static final long NO_CHAIN = 0;

  /// The order of the states that backups restore, oldest first.
  public static final Comparator<BackupName> ORDER =
      Comparator.comparingLong(BackupName::chain)
          .thenComparingLong(BackupName::revision)
          .thenComparingLong(BackupName::sequence);

  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss.SSS'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);

  private static final Pattern FORM =
      Pattern.compile(
          "(\\d{8,18})-(full|verified|delta-(\\d{1,19}))-(\\d{1,19})-(\\d{8}T\\d{6}\\.\\d{3}Z)"
              + "-c(\\d{1,18})-s(\\d{1,18})-([0-9a-f]{8})-([0-9a-f]{8})");

  /// Parses a name. Empty if it is not one.
  public static Optional<BackupName> parse(String text) {
    Matcher parts = FORM.matcher(text);
    if (!parts.matches()) {
      return Optional.empty();
    }
    String after = parts.group(3);
    try {
      var name =
          new BackupName(
              Long.parseLong(parts.group(1)),
              after != null ? Kind.DELTA : Kind.valueOf(parts.group(2).toUpperCase(Locale.ROOT)),
              Long.parseLong(after != null ? after : parts.group(4)),
              Long.parseLong(parts.group(4)),
              Instant.from(TIME.parse(parts.group(5))),
              Long.parseLong(parts.group(6)),
              Long.parseLong(parts.group(7)),
              parts.group(8),
              parts.group(9));
      return Optional.of(name).filter(parsed -> parsed.toString().equals(text));
    } catch (NumberFormatException | DateTimeParseException _) {
      return Optional.empty();
    }
  }

  /// Shortens any text to eight hex digits. They are zeros for the empty text.
  public static String tag(String text) {
    return text.isEmpty()
        ? "00000000"
        : HexFormat.of()
            .formatHex(BackupFile.sha256().digest(text.getBytes(StandardCharsets.UTF_8)), 0, 4);
  }

  /// The name that it would have after so many other backups.
  public BackupName shifted(long offset) {
    return new BackupName(
        sequence + offset,
        kind,
        afterRevision,
        revision,
        time,
        chain == NO_CHAIN ? chain : chain + offset,
        sizeBytes,
        ownerTag,
        idTag);
  }

  public boolean isFull() {
    return kind != Kind.DELTA;
  }

  public boolean isAfter(BackupName other) {
    return ORDER.compare(this, other) > 0;
  }

  /// The object with the data, relative to the cluster's directory.
  public String dataObject() {
    return isFull() ? "full/" + this + ".db" : "delta/" + this + ".gz";
  }

  public String manifestObject() {
    return "manifests/" + this + ".json";
  }

  /// The object that says that a verification found this backup damaged.
  public String damageObject() {
    return "damaged/" + this + ".txt";
  }

  @Override
  public String toString() {
    String number = Long.toString(sequence);
    return String.join(
        "-",
        "0".repeat(Math.max(0, 8 - number.length())) + number,
        isFull() ? kind.name().toLowerCase(Locale.ROOT) : "delta-" + afterRevision,
        Long.toString(revision),
        TIME.format(time),
        "c" + chain,
        "s" + sizeBytes,
        ownerTag,
        idTag);
  }
}
