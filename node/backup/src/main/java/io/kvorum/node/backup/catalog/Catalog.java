package io.kvorum.node.backup.catalog;

import io.kvorum.node.backup.ArchiveException;
import io.kvorum.node.backup.ArchiveException.Reason;
import io.kvorum.node.backup.ProgressStream;
import io.kvorum.node.backup.destination.DestinationException;
import io.kvorum.node.backup.destination.StoredObject;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// What one listing of a cluster's directory shows, and what this run has learned or added since.
/// Manifests are read only when they are asked for.
public final class Catalog {

  /// The directory of the objects that take sequence numbers.
  public static final String SEQUENCE = "sequence/";

  /// The directory of the notes that end a chain.
  public static final String ENDED = "ended/";

  /// The directory of the claims. The one with the highest number names the owner.
  public static final String OWNER = "owner/";

  /// The object that names the only writer, and on a second line its site. It may be empty.
  public static final String WRITER = "writer";

  /// The empty object that marks the timeline as a drill.
  private static final String DRILL = "drill";

  private static final Pattern NUMBERED = Pattern.compile("[a-z]+/(\\d{8,18})\\b");

  private final ClusterDirectory directory;
  private final NavigableMap<String, StoredObject> objects = new TreeMap<>();
  private final List<BackupName> backups = new ArrayList<>();
  private final Map<BackupName, BackupManifest> manifests = new HashMap<>();
  private final Map<BackupName, String> damage = new HashMap<>();
  private final Set<BackupName> noted = new HashSet<>();

  /// The backups whose manifest was read, and is of no later format.
  private final Set<BackupName> ofKnownFormat = new HashSet<>();

  private long lastSequence;
  private @Nullable String writer;
  private @Nullable DestinationException denial;

  private final List<Ancestor> ancestors = new ArrayList<>();
  private boolean isDrill;

  Catalog(ClusterDirectory directory, List<StoredObject> listed) {
    this.directory = directory;
    for (StoredObject object : listed) {
      objects.put(object.name().substring(directory.name().length() + 1), object);
    }
    for (String object : objects.keySet()) {
      lastSequence = Math.max(lastSequence, object.startsWith(OWNER) ? 0 : number(object));
      if (object.startsWith("manifests/") && object.endsWith(".json")) {
        backupOf(object).ifPresent(this::check);
      } else if (object.startsWith("damaged/")) {
        backupOf(object).ifPresent(noted::add);
      } else {
        Ancestor.parse(object).ifPresent(ancestors::add);
      }
    }
    backups.sort(BackupName.ORDER);
    isDrill = objects.containsKey(DRILL);
  }

  /// The backup that an object belongs to.
  public static Optional<BackupName> backupOf(String object) {
    int start = object.indexOf('/') + 1;
    int end = object.lastIndexOf('.');
    return end > start ? BackupName.parse(object.substring(start, end)) : Optional.empty();
  }

  /// The number that an object's name starts with, or 0.
  public static long number(String object) {
    Matcher numbered = NUMBERED.matcher(object);
    return numbered.lookingAt() ? Long.parseLong(numbered.group(1)) : 0;
  }

  private void check(BackupName name) {
    backups.add(name);
    StoredObject data = objects.get(name.dataObject());
    if (data == null) {
      found(name, name.dataObject(), "is missing");
    } else if (data.size() != name.sizeBytes()) {
      foundSize(name, data.size());
    }
  }

  public ClusterDirectory directory() {
    return directory;
  }

  /// The listed objects by name.
  public SortedMap<String, StoredObject> objects() {
    return objects;
  }

  /// All backups that have a manifest, in [BackupName#ORDER].
  public List<BackupName> backups() {
    return List.copyOf(backups);
  }

  public Optional<BackupName> newest() {
    return backups.isEmpty() ? Optional.empty() : Optional.of(backups.getLast());
  }

  public BackupChain chain(long number) {
    return new BackupChain(backups.stream().filter(name -> name.chain() == number).toList());
  }

  /// The chains, oldest first.
  public List<BackupChain> chains() {
    return BackupChain.split(backups);
  }

  /// The backups whose data is there without a manifest.
  public List<BackupName> orphans() {
    Set<String> known = backups.stream().map(BackupName::dataObject).collect(Collectors.toSet());
    return objects.keySet().stream()
        .filter(object -> object.startsWith("full/") || object.startsWith("delta/"))
        .filter(object -> !known.contains(object))
        .flatMap(object -> backupOf(object).stream())
        .filter(name -> objects.containsKey(name.dataObject()))
        .filter(name -> !objects.containsKey(name.manifestObject()))
        .toList();
  }

  /// The backup with the latest writes, even if it has no manifest or chain.
  public Optional<BackupName> lastUpload() {
    return Stream.concat(backups.stream(), orphans().stream())
        .max(
            Comparator.comparingLong(BackupName::revision).thenComparingLong(BackupName::sequence));
  }

  /// A backup's manifest, or else the draft that took its number. That has no hash.
  public Optional<BackupManifest> manifestOrDraft(BackupName name) {
    // A store that continues a survivor's copy outside the chains may still lack their writes.
    if (name.chain() == BackupName.NO_CHAIN
        && Stream.concat(backups.stream(), orphans().stream())
            .anyMatch(other -> other.chain() != BackupName.NO_CHAIN)) {
      return Optional.empty();
    }
    Optional<BackupManifest> found = backups.contains(name) ? manifest(name) : Optional.empty();
    String draft = ClusterDirectory.numbered(SEQUENCE, name.sequence());
    return found.isEmpty() && objects.containsKey(draft)
        ? BackupManifest.parse(directory.readText(draft), directory.uri(draft))
        : found;
  }

  /// Whether a run has taken a sequence number after the last backup's, or left later writes.
  public boolean hasLaterNumber() {
    return backups.stream().allMatch(name -> name.sequence() < lastSequence)
        || orphans().stream().anyMatch(name -> name.isAfter(backups.getLast()));
  }

  /// Reads a manifest. Empty if it is damaged, which [#damage] then says.
  public Optional<BackupManifest> manifest(BackupName name) {
    if (damage.containsKey(name)) {
      // The listing misses the data of a later format if that names it otherwise.
      requireKnownFormat(name);
    } else if (!manifests.containsKey(name)) {
      try {
        BackupManifest.parse(
                directory.readText(name.manifestObject()), directory.uri(name.manifestObject()))
            .ifPresentOrElse(
                manifest -> accept(name, manifest),
                () -> found(name, name.manifestObject(), "is truncated or altered"));
      } catch (DestinationException e) {
        if (e.kind() != DestinationException.Kind.MISSING) {
          throw e;
        }
        found(name, name.manifestObject(), "is missing");
      }
      ofKnownFormat.add(name);
    }
    return Optional.ofNullable(manifests.get(name));
  }

  /// Fails if a later release has written the backup. Only such a release knows what needs it.
  public void requireKnownFormat(BackupName name) {
    if (manifests.containsKey(name) || ofKnownFormat.contains(name)) {
      return;
    }
    try {
      BackupManifest.requireKnownFormat(
          directory.readText(name.manifestObject()), directory.uri(name.manifestObject()));
    } catch (DestinationException e) {
      // Another run may have deleted it since the listing.
      if (e.kind() != DestinationException.Kind.MISSING) {
        throw e;
      }
    }
    ofKnownFormat.add(name);
  }

  private void accept(BackupName name, BackupManifest manifest) {
    if (manifest.name().equals(name.toString())
        && manifest.store().clusterID().equals(directory.clusterId())) {
      manifests.put(name, manifest);
    } else {
      found(name, name.manifestObject(), "describes another backup or cluster");
    }
  }

  /// Notes that an object of a backup is damaged.
  public void found(BackupName name, String object, String how) {
    damage.putIfAbsent(name, directory.uri(object) + " " + how);
  }

  /// Notes that a backup's data has the wrong size.
  public void foundSize(BackupName name, long sizeBytes) {
    found(
        name,
        name.dataObject(),
        "is truncated or altered: it has %d bytes, not %d".formatted(sizeBytes, name.sizeBytes()));
  }

  /// The damage that this run has seen in a backup.
  public Optional<String> damage(BackupName name) {
    return Optional.ofNullable(damage.get(name));
  }

  /// Whether this run has seen no damage in a backup. A restore tries every such backup.
  public boolean isIntact(BackupName name) {
    return !damage.containsKey(name);
  }

  /// The damage that this run or an earlier verification has seen.
  public Optional<String> doubt(BackupName name) {
    return isIntact(name) && noted.contains(name)
        ? Optional.of("a verification found %s damaged".formatted(directory.uri(name.dataObject())))
        : damage(name);
  }

  /// Whether no run has seen damage in a backup. Only such a backup counts, or is continued.
  public boolean isSound(BackupName name) {
    return doubt(name).isEmpty();
  }

  /// Tells later runs of the damage that this one has seen.
  public void recordDamage() {
    damage.forEach((name, how) -> {
      if (!noted.contains(name)) {
        var _ = directory.createText(name.damageObject(), how + "\n");
      }
    });
  }

  /// Tells later runs that a chain must not be continued.
  public void recordEnd(long chain, String why) {
    var _ = directory.createText(ClusterDirectory.numbered(ENDED, chain), why + "\n");
  }

  /// Why a verification has ended a chain.
  public Optional<String> end(long chain) {
    String object = ClusterDirectory.numbered(ENDED, chain);
    return objects.containsKey(object)
        ? Optional.of(directory.readText(object).strip())
        : Optional.empty();
  }

  /// The timeline. One that has lost its manifests still counts, or another would be restored in
  /// its place. One that is not for us to read has no site.
  public Timeline timeline() {
    Optional<BackupManifest> last = Optional.empty();
    try {
      if (writer == null) {
        writer = objects.containsKey(WRITER) ? directory.readText(WRITER) : "";
      }
      last = lastManifest(Comparator.comparingLong(BackupName::sequence));
    } catch (DestinationException e) {
      if (e.kind() != DestinationException.Kind.ACCESS_DENIED) {
        throw e;
      }
      denial = e;
    }
    String[] lines = (Objects.requireNonNullElse(writer, "") + "\n").split("\n", -1);
    return new Timeline(
        directory.clusterId(),
        directory.number(),
        lines[0],
        lines[1],
        backups.isEmpty()
            ? orphans().stream().filter(BackupName::isFull).sorted(BackupName.ORDER).toList()
            : backups(),
        List.copyOf(ancestors),
        isDrill,
        TimelineContents.of(
            last,
            backups.stream().mapToLong(BackupName::sequence).max().orElse(0),
            Stream.concat(backups.stream(), lastUpload().stream())
                .mapToLong(BackupName::revision)));
  }

  /// Fails if [#timeline] was denied a part of its answer.
  void requireReadable() {
    if (denial != null) {
      throw denial;
    }
  }

  /// The last manifest that is not damaged.
  public Optional<BackupManifest> lastManifest(Comparator<BackupName> order) {
    return backups.stream()
        .sorted(order.reversed())
        .map(this::manifest)
        .filter(Optional::isPresent)
        .findFirst()
        .flatMap(found -> found);
  }

  /// Prepares to publish. Of two writers that begin the same timeline, one fails here.
  void open(Timeline own, ArchiveWriter.Purpose purpose, List<Ancestor> newAncestors) {
    if (objects.isEmpty()) {
      String newWriter = own.writer().isEmpty() ? "" : own.writer() + "\n" + own.site();
      directory.requireCreated(directory.createText(WRITER, newWriter), WRITER);
      writer = newWriter;
    }
    if (purpose == ArchiveWriter.Purpose.DRILL && !isDrill) {
      var _ = directory.createText(DRILL, "");
      isDrill = true;
    } else if (purpose == ArchiveWriter.Purpose.PRODUCTION && isDrill) {
      if (!directory.delete(DRILL)) {
        throw new ArchiveException(
            Reason.ACCESS_DENIED,
            "%s is locked, so the timeline stays a drill; use another destination"
                .formatted(directory.uri(DRILL)));
      }
      isDrill = false;
    }
    for (Ancestor ancestor : newAncestors) {
      var _ = directory.createText(ancestor.object(), "");
      ancestors.add(ancestor);
    }
  }

  /// Uploads a backup.
  public BackupManifest publish(BackupDraft draft, Consumer<String> progress) {
    Optional<BackupManifest> last = lastManifest(Comparator.comparingLong(BackupName::sequence));
    BackupManifest manifest =
        directory.publish(
            draft,
            lastSequence,
            BackupManifest.Notes.after(last, draft.contents()),
            ProgressStream.begin(progress, "uploading revision " + draft.contents().revision()));
    lastSequence = manifest.backup().sequence();
    manifests.put(manifest.backup(), manifest);
    backups.add(manifest.backup());
    backups.sort(BackupName.ORDER);
    return manifest;
  }

  /// Forgets a backup whose manifest was deleted.
  public void forget(BackupName name) {
    backups.remove(name);
  }

  /// Finds the newest sound backup that a command with this ID has finished.
  public Optional<BackupManifest> finished(String id) {
    String tag = BackupName.tag(id);
    return backups.reversed().stream()
        .filter(name -> !id.isEmpty() && name.idTag().equals(tag) && isSound(name))
        .flatMap(name -> manifest(name).stream())
        .filter(manifest -> manifest.labels().id().equals(id))
        .findFirst();
  }

  /// Makes `owner` the directory's owner, or fails if it has another.
  public void claim(String owner, boolean takeOver) {
    long last = lastClaim();
    if (last > 0 && owner(last).equals(owner)) {
      return;
    }
    if (last > 0 && !takeOver) {
      throw inUse(last);
    }
    if (!directory.createText(ClusterDirectory.numbered(OWNER, last + 1), owner)) {
      throw inUse(last + 1);
    }
  }

  public void requireNoOtherOwner(String owner) {
    long last = lastClaim();
    if (last > 0 && !owner(last).equals(owner)) {
      throw inUse(last);
    }
  }

  private long lastClaim() {
    return objects.keySet().stream()
        .filter(object -> object.startsWith(OWNER))
        .mapToLong(Catalog::number)
        .max()
        .orElse(0);
  }

  private String owner(long claim) {
    return directory.readText(ClusterDirectory.numbered(OWNER, claim));
  }

  private ArchiveException inUse(long claim) {
    return new ArchiveException(
        Reason.DESTINATION_IN_USE,
        ("%s belongs to \"%s\", as %s says; use another destination, or take this one over"
                + " (--adopt) if that owner is gone")
            .formatted(
                directory.uri(),
                owner(claim),
                directory.uri(ClusterDirectory.numbered(OWNER, claim))));
  }
}
