package io.kvorum.node.server.cluster.raftsnapshot;

import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.kvorum.node.core.disk.DiskBudget.Disk;
import io.kvorum.node.core.kv.apply.FeatureLevelException;
import io.kvorum.node.core.kv.model.NewerFormatException;
import io.kvorum.node.core.raft.LogPosition;
import io.kvorum.node.core.raft.Snapshot;
import io.kvorum.node.core.replica.Lineage;
import io.kvorum.node.core.replica.SnapshotOffer;
import io.kvorum.node.datadir.StateDirectory;
import io.kvorum.node.datadir.StateHolder;
import io.kvorum.node.net.background.Timers;
import io.kvorum.node.proto.peer.CloseSnapshotRequest;
import io.kvorum.node.proto.peer.OpenSnapshotRequest;
import io.kvorum.node.proto.peer.PeerGrpc;
import io.kvorum.node.proto.peer.SnapshotFile;
import io.kvorum.node.proto.peer.SnapshotManifest;
import io.kvorum.node.server.cluster.peer.PeerNetwork;
import io.kvorum.node.server.pipeline.RaftStage;
import io.kvorum.node.server.status.MemberCounters;
import io.kvorum.node.storage.disk.DiskReserve;
import io.kvorum.node.storage.rocksdb.StoreFailure;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Fetches the leader's state file by file into a separate directory, where it stays until Raft
/// installs it. The next fetch continues an interrupted one, see [SnapshotFiles].
public final class SnapshotFetch {
  private static final Logger LOG = LoggerFactory.getLogger(SnapshotFetch.class);
  private static final String PREFIX = "fetched-";

  private static final String UNFINISHED = PREFIX + "partly-";

  /// An unfinished snapshot is deleted if no fetch has continued it for this long.
  private static final long KEEP_MINUTES = 10;

  /// Each attempt costs the leader a flush, so a snapshot that does not fit pauses this often.
  private static final int MAX_PAUSES = 150;

  private static final long OPEN_SECONDS = 60;

  private final StateHolder holder;
  private final Path directory;
  private final DiskReserve reserve;
  private final PeerNetwork network;
  private final RaftStage raftStage;
  private final MemberCounters counters;
  private final Consumer<Throwable> onFailure;
  private final Map<Snapshot, Path> fetched = new ConcurrentHashMap<>();

  /// The snapshot that was taken last. Its installation may still be running.
  private @Nullable Path taken;

  private volatile @Nullable Thread worker;
  private volatile boolean closing;

  public SnapshotFetch(
      StateHolder holder,
      Path directory,
      DiskReserve reserve,
      PeerNetwork network,
      RaftStage raftStage,
      MemberCounters counters,
      Consumer<Throwable> onFailure) {
    this.holder = holder;
    this.directory = directory;
    this.reserve = reserve;
    this.network = network;
    this.raftStage = raftStage;
    this.counters = counters;
    this.onFailure = onFailure;
    boolean hasRoom = DiskReserve.diskOf(directory).ampleBytes() > 0;
    clear(name -> hasRoom && name.startsWith(UNFINISHED));
    discardLater();
  }

  private void discardLater() {
    Thread last = worker;
    Timers.after(
        raftStage.loop(),
        KEEP_MINUTES,
        TimeUnit.MINUTES,
        () -> {
          if (Objects.equals(worker, last) && !closing) {
            Thread.ofVirtual().name("snapshot-discard").start(this::discardUnfinished);
          }
        });
  }

  /// Deletes what an interrupted fetch has left for the next one.
  public synchronized void discardUnfinished() {
    if (!isFetching()) {
      delete(path -> path.getFileName().toString().startsWith(UNFINISHED));
    }
  }

  /// Deletes the leftovers of earlier fetches. It keeps the snapshot being installed and the newest
  /// waiting one; Raft has rejected the older ones.
  private synchronized void clear(Predicate<String> keptNames) {
    fetched.keySet().stream()
        .max(Comparator.comparingLong(snapshot -> snapshot.position().index()))
        .ifPresent(newest -> fetched.keySet().retainAll(Set.of(newest)));
    Set<Path> wanted = new HashSet<>(fetched.values());
    if (taken != null) {
      wanted.add(taken);
    }
    delete(path -> !wanted.contains(path) && !keptNames.test(path.getFileName().toString()));
  }

  private void delete(Predicate<Path> which) {
    try (var entries = Files.list(directory)) {
      entries
          .filter(path -> path.getFileName().toString().startsWith(PREFIX))
          .filter(which)
          .toList()
          .forEach(StateDirectory::delete);
    } catch (IOException failure) {
      throw new UncheckedIOException("cannot list " + directory, failure);
    }
  }

  /// Starts a fetch. Runs on the Raft loop, and posts the result to it.
  public void start(SnapshotOffer offer) {
    Optional<ManagedChannel> channel = network.openChannel(offer.from());
    if (channel.isEmpty()) {
      raftStage.post(replica -> replica.snapshotFailed(offer));
      return;
    }
    Thread next =
        Thread.ofVirtual().name("snapshot-fetch").unstarted(() -> fetchAll(offer, channel.get()));
    worker = next;
    next.start();
  }

  private void fetchAll(SnapshotOffer offer, ManagedChannel channel) {
    try {
      Fetched content = fetch(offer, channel);
      counters.peer(offer.from().value()).snapshotsReceived.increment();
      LOG.info(
          "fetched a snapshot at {} from member {}", content.snapshot().position(), offer.from());
      raftStage.post(
          replica -> replica.snapshotFetched(offer, content.snapshot(), content.lineage()));
    } catch (IOException | RuntimeException failure) {
      counters.peer(offer.from().value()).snapshotsLost.increment();
      if (isOfNewerProgram(failure)) {
        network.reportUnreadableSnapshot(offer.from(), String.valueOf(failure.getMessage()));
        onFailure.accept(failure);
      } else if (!closing) {
        LOG.warn("a snapshot could not be fetched from member {}", offer.from(), failure);
        discardLater();
        raftStage.post(replica -> replica.snapshotFailed(offer));
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    } finally {
      channel.shutdownNow();
    }
  }

  /// Whether this binary is too old for its cluster, so that a retry would fail too.
  private static boolean isOfNewerProgram(Exception failure) {
    return failure instanceof FeatureLevelException
        || failure instanceof NewerFormatException
        || (failure instanceof StoreFailure store
            && store.kind() == StoreFailure.Kind.NEWER_FORMAT);
  }

  private Fetched fetch(SnapshotOffer offer, ManagedChannel channel)
      throws IOException, InterruptedException {
    PeerGrpc.PeerBlockingStub leader = PeerGrpc.newBlockingStub(channel);
    LOG.info(
        "fetching a snapshot at {} or later from member {}",
        offer.snapshot().position(),
        offer.from());
    SnapshotManifest manifest =
        leader
            .withDeadlineAfter(OPEN_SECONDS, TimeUnit.SECONDS)
            .openSnapshot(
                OpenSnapshotRequest.newBuilder()
                    .setMinIndex(offer.snapshot().position().index())
                    .build());
    if (manifest.getFormat() != SnapshotSender.FORMAT) {
      throw new StoreFailure(
          StoreFailure.Kind.NEWER_FORMAT,
          "the leader's snapshot has format %d, but this version supports format %d; run the leader's version"
              .formatted(manifest.getFormat(), SnapshotSender.FORMAT),
          null);
    }
    String name = UNFINISHED + Long.toHexString(manifest.getOrigin());
    // A leader that names no origin cannot be told from another.
    clear(other -> other.equals(name) && manifest.getOrigin() != 0);
    var files = new SnapshotFiles(directory.resolve(name), manifest, leader::readFile);
    List<SnapshotFile> missing = files.prepare();
    LOG.info(
        "the snapshot has {} files, of which {} are missing",
        manifest.getFilesCount(),
        missing.size());
    long bytes = missing.stream().mapToLong(SnapshotFile::getSize).sum();
    long room = roomBytes();
    if (bytes > room) {
      closeSession(leader, manifest.getSnapshotId());
      for (int i = 0; i < MAX_PAUSES && bytes > roomBytes() && reserve.awaitRoom(); i++) {
        // The member is out of room meanwhile.
      }
      throw new IOException(
          "the snapshot needs %d bytes, but the disk of %s has room for %d; enlarge the volume, or replace the member"
              .formatted(bytes, directory, room));
    }
    Path target = directory.resolve(PREFIX + Long.toHexString(manifest.getSnapshotId()));
    reserve.makeRoomFor(bytes);
    files.fetch(missing);
    // RocksDB adds tables of its own to what it opens. No crash may leave them to be reused.
    Files.move(files.directory(), target, StandardCopyOption.ATOMIC_MOVE);
    StateDirectory.sync(directory);
    closeSession(leader, manifest.getSnapshotId());
    return checked(offer, target);
  }

  private long roomBytes() {
    Disk disk = DiskReserve.diskOf(directory);
    return disk.plus(reserve.bytes() - disk.floorBytes()).freeBytes();
  }

  private static void closeSession(PeerGrpc.PeerBlockingStub leader, long snapshotId) {
    try {
      var _ =
          leader
              .withDeadlineAfter(OPEN_SECONDS, TimeUnit.SECONDS)
              .closeSnapshot(CloseSnapshotRequest.newBuilder().setSnapshotId(snapshotId).build());
    } catch (StatusRuntimeException unheard) {
      LOG.info(
          "cannot release the snapshot on the leader, where it will expire: {}",
          unheard.getStatus());
    }
  }

  private record Fetched(Snapshot snapshot, Lineage lineage) {}

  private Fetched checked(SnapshotOffer offer, Path target) throws IOException {
    StateHolder.Content content = holder.inspect(target);
    long wanted = offer.snapshot().position().index();
    if (content.appliedIndex() < wanted) {
      throw new IOException(
          "the snapshot holds entries up to %d, not up to %d"
              .formatted(content.appliedIndex(), wanted));
    }
    var snapshot =
        new Snapshot(
            new LogPosition(content.appliedTerm(), content.appliedIndex()),
            content.cluster().membership());
    fetched.put(snapshot, target);
    return new Fetched(snapshot, content.lineage());
  }

  /// The directory of a fetched snapshot, for its installation.
  public synchronized Path takeFetched(Snapshot snapshot) {
    Path path = fetched.remove(snapshot);
    if (path == null) {
      throw new IllegalStateException("no snapshot at %s was fetched".formatted(snapshot));
    }
    taken = path;
    return path;
  }

  private boolean isFetching() {
    Thread running = worker;
    return running != null && running.isAlive();
  }

  /// Aborts a running fetch.
  public void close() {
    closing = true;
    Thread running = worker;
    if (running != null) {
      running.interrupt();
    }
  }
}
