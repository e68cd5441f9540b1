package io.kvorum.node.backup;

import com.google.protobuf.ByteString;
import io.kvorum.node.backup.ModelState.Change;
import io.kvorum.node.backup.catalog.BackupManifest;
import io.kvorum.node.backup.catalog.ClusterDirectory;
import io.kvorum.node.backup.save.EpochHistory;
import io.kvorum.node.backup.save.LiveStore;
import io.kvorum.node.proto.archive.ChangesEnd;
import io.kvorum.node.proto.archive.ChangesRequest;
import io.kvorum.node.proto.archive.ChangesResponse;
import io.kvorum.node.proto.archive.ClockSample;
import io.kvorum.node.proto.etcd.ResponseHeader;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;

/// A store that follows the Archive service's contract, and forgets nothing that a test may ask.
final class ModelStore implements LiveStore {

  static final String CLUSTER_ID = "c1";

  private static final AtomicLong EPOCH_IDS = new AtomicLong();

  final SortedSet<Long> leases = new TreeSet<>();
  final SortedSet<String> users = new TreeSet<>();

  /// When each revision was written.
  final NavigableMap<Long, Long> writtenMillis = new TreeMap<>();

  /// Runs before each call.
  Runnable atCall = () -> {};

  List<Change> history = new ArrayList<>();
  long compactRevision = -1;
  long authRevision = 1;
  long v2Index;
  long heldFrom;
  int heldTimeline = 1;
  String clusterId = CLUSTER_ID;

  boolean isEtcd;
  boolean isCorrupt;

  /// Whether it grants no lease.
  boolean isFull;

  /// Whether its deltas say nothing of API v2, as those of 0.1.0.
  boolean hidesV2;

  /// How many of the next hashes are from before the compaction, as etcd caches them.
  int cachedHashes;

  private final InstantSource clock;
  private final List<EpochHistory.Start> epochs = new ArrayList<>();

  /// The TTLs of the leases that backups have granted, as they were at the end of each revision.
  private final NavigableMap<Long, Map<Long, Duration>> backupLeases =
      new TreeMap<>(Map.of(0L, Map.of()));

  private Instant started = Instant.EPOCH;
  private boolean hashesSnapshots;
  private Map<Long, KvHash> snapshotHashes = Map.of();

  ModelStore(InstantSource clock) {
    this.clock = clock;
    elect();
  }

  ModelState state() {
    return new ModelState(
        List.copyOf(history),
        compactRevision,
        new TreeSet<>(leases),
        new TreeSet<>(users),
        authRevision,
        v2Index);
  }

  /// Writes keys in one revision. The empty value deletes them.
  void write(List<String> keys, String value, long lease) {
    long revision = revision() + 1;
    for (int i = 0; i < keys.size(); i++) {
      history.add(new Change(revision, i, keys.get(i), value, lease));
    }
    writtenMillis.put(revision, clock.millis());
  }

  /// A new leader begins, as after each restart.
  void elect() {
    started = clock.instant();
    epochs.add(new EpochHistory.Start(EPOCH_IDS.incrementAndGet(), appliedIndex() + 1));
  }

  /// Rises with each write and each change of accounts.
  private long appliedIndex() {
    return 1_000 * revision() + authRevision;
  }

  /// Starts on a copy of another store's volumes.
  void startFrom(ModelStore other) {
    history = new ArrayList<>(other.history);
    compactRevision = other.compactRevision;
    heldFrom = other.heldFrom;
    heldTimeline = other.heldTimeline;
    users.addAll(other.users);
    authRevision = other.authRevision;
    v2Index = other.v2Index;
    isEtcd = other.isEtcd;
    backupLeases.clear();
    backupLeases.putAll(other.backupLeases);
    epochs.clear();
    epochs.addAll(other.epochs);
    elect();
  }

  /// Starts on a restore of its own state, which has no epochs.
  void restoreWithTheSameId() {
    epochs.clear();
    elect();
  }

  void revoke(long lease) {
    List<String> keys =
        state().keysAt(revision()).values().stream()
            .filter(change -> change.lease() == lease)
            .map(Change::key)
            .toList();
    if (leases.remove(lease) && !keys.isEmpty()) {
      write(keys, "", 0);
    }
  }

  /// Goes back to an earlier revision with the same cluster ID, as old volumes do.
  void forkAt(long revision) {
    history = new ArrayList<>(state().left(revision, -1));
    writtenMillis.tailMap(revision, false).clear();
    backupLeases.tailMap(revision, false).clear();
    state().keysAt(revision).values().forEach(change -> leases.add(change.lease()));
    leases.remove(0L);
    compactRevision = Math.min(compactRevision, revision);
    heldFrom = 0;
    epochs.removeIf(epoch -> epoch.firstIndex() > appliedIndex() + 1);
    elect();
  }

  @Override
  public BackupManifest.Origin origin() {
    return new BackupManifest.Origin(clusterId, "3.6.0", "", 0, List.of("a"), null, null);
  }

  @Override
  public EpochHistory epochs() {
    atCall.run();
    return isEtcd ? EpochHistory.NONE : new EpochHistory(List.copyOf(epochs), appliedIndex());
  }

  @Override
  public Optional<Duration> uptime() {
    return Optional.of(Duration.between(started, clock.instant())).filter(_ -> isEtcd);
  }

  Map<Long, Duration> backupLeases() {
    return backupLeases.lastEntry().getValue();
  }

  @Override
  public void grantLease(long id, Duration ttl) {
    atCall.run();
    var next = new TreeMap<>(backupLeases());
    if (isFull || next.put(id, ttl) != null) {
      throw new ArchiveException(ArchiveException.Reason.STORE_UNAVAILABLE, "no lease");
    }
    backupLeases.put(revision(), next);
  }

  @Override
  public void revokeLease(long id) {
    atCall.run();
    var next = new TreeMap<>(backupLeases());
    next.remove(id);
    backupLeases.put(revision(), next);
  }

  @Override
  public long revision() {
    return Math.max(compactRevision, history.isEmpty() ? 1 : history.getLast().revision());
  }

  @Override
  public void saveSnapshot(Path file) {
    atCall.run();
    state().write(file, backupLeases());
    snapshotHashes = hashesSnapshots ? Map.of(revision(), hashOf(revision())) : Map.of();
  }

  @Override
  public void hashSnapshots() {
    hashesSnapshots = !isEtcd;
  }

  @Override
  public ChangesOutcome changes(ChangesRequest request, Predicate<ChangesResponse> receiver) {
    long first = request.getFirstRevision();
    long maxBytes = request.getMaxBytes();
    atCall.run();
    if (isEtcd) {
      return ChangesOutcome.UNSUPPORTED;
    }
    if (first > revision() + 1) {
      return ChangesOutcome.FUTURE;
    }
    if (!isReadable(first)) {
      return ChangesOutcome.COMPACTED;
    }
    var header = ResponseHeader.newBuilder().setRevision(revision());
    var messages = new ArrayList<>(List.of(ChangesResponse.newBuilder().setHeader(header).build()));
    long last = first - 1;
    long bytes = 0;
    for (Change change : history) {
      if (change.revision() >= first
          && (change.revision() == last || maxBytes == 0 || bytes <= maxBytes)) {
        last = change.revision();
        bytes += change.row().getSerializedSize();
        messages.add(ChangesResponse.newBuilder().addRows(change.row()).build());
      }
    }
    // A member ends with an empty row if its revision is above all changes.
    if (last < compactRevision && !history.isEmpty() && last >= history.getLast().revision()) {
      last = compactRevision;
      var key = ByteString.copyFrom(ByteBuffer.allocate(17).putLong(last).put((byte) '_').array());
      messages.add(
          ChangesResponse.newBuilder()
              .addRows(history.getLast().row().toBuilder().setKey(key).clearValue())
              .build());
    }
    var end = ChangesResponse.newBuilder().addAllRows(state().leasesAndUsers());
    writtenMillis
        .subMap(first - 1, true, last, true)
        .forEach((revision, millis) ->
            end.addClock(ClockSample.newBuilder().setRevision(revision).setUnixMillis(millis)));
    end.setEnd(
        ChangesEnd.newBuilder()
            .setLastRevision(last)
            .setCompactRevision(compactRevision)
            .setUnixMillis(clock.millis()));
    if (request.hasKnownV2Sha256() && !hidesV2) {
      end.getEndBuilder().setV2Index(v2Index).setV2Sha256(state().v2Sha256());
      if (!request.getKnownV2Sha256().equals(state().v2Sha256())) {
        state().v2Nodes().forEach(node -> end.addV2Nodes(ByteString.copyFrom(node)));
      }
    }
    messages.add(end.build());
    var _ = messages.stream().allMatch(receiver);
    return ChangesOutcome.SENT;
  }

  private boolean isReadable(long first) {
    return first >= compactRevision || (heldFrom > 0 && heldFrom <= first);
  }

  @Override
  public Optional<KvHash> hash(long revision) {
    atCall.run();
    if (cachedHashes-- > 0) {
      return Optional.of(new KvHash(state().compactedAt(-1).hash(revision), -1));
    }
    return revision < compactRevision
        ? Optional.ofNullable(snapshotHashes.get(revision))
        : Optional.of(hashOf(revision));
  }

  private KvHash hashOf(long revision) {
    return new KvHash(state().hash(revision) + (isCorrupt ? 1 : 0), compactRevision);
  }

  @Override
  public Map<Integer, Long> holds(ClusterDirectory directory) {
    return heldFrom == 0 ? Map.of() : Map.of(heldTimeline, heldFrom);
  }

  @Override
  public void hold(ClusterDirectory directory, long firstRevision, long maxBytes) {
    atCall.run();
    if (!isReadable(firstRevision)) {
      throw new ArchiveException(ArchiveException.Reason.STORE_UNAVAILABLE, "compacted");
    }
    heldFrom = isEtcd ? 0 : firstRevision;
    heldTimeline = directory.number();
  }
}
