package io.kvorum.node.server.member;

import io.kvorum.node.config.NodeConfig;
import io.kvorum.node.core.kv.apply.AppliedBatch;
import io.kvorum.node.core.kv.apply.Compaction;
import io.kvorum.node.core.kv.apply.KvStateMachine;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.core.raft.Raft;
import io.kvorum.node.core.raft.RaftConfig;
import io.kvorum.node.core.raft.Snapshot;
import io.kvorum.node.core.replica.ApplyWork;
import io.kvorum.node.core.replica.LogWork;
import io.kvorum.node.core.replica.MemberRecord;
import io.kvorum.node.core.replica.Replica;
import io.kvorum.node.core.replica.ReplicaConfig;
import io.kvorum.node.core.replica.ReplicaEvents;
import io.kvorum.node.core.replica.SnapshotOffer;
import io.kvorum.node.core.replica.Stages;
import io.kvorum.node.datadir.StateHolder;
import io.kvorum.node.net.limits.HeapBudget;
import io.kvorum.node.server.api.auth.OpenPeerPortWarning;
import io.kvorum.node.server.api.lease.LeaseObserver;
import io.kvorum.node.server.cluster.revisionclock.ArchiveDriver;
import io.kvorum.node.server.config.MemberConfig;
import io.kvorum.node.server.pipeline.ApplyStage;
import io.kvorum.node.server.pipeline.CompactionStage;
import io.kvorum.node.server.pipeline.LogStage;
import io.kvorum.node.server.pipeline.MemberEvents;
import io.kvorum.node.server.pipeline.StateObserver;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/// The replica, and the stages behind it: log, apply and compaction.
final class PipelineComponents {

  /// A learner or follower that is a few seconds behind at full load is not sent a snapshot.
  private static final int MAX_PENDING_REQUESTS = 20_000;

  private static final int MAX_UNAPPLIED_ENTRIES = 20_000;

  /// How long a connection must be up to count as healthy for membership changes.
  private static final int HEALTH_MILLIS = 5_000;

  /// At this rate, the next append to each of two followers comes within a few milliseconds.
  private static final int BUSY_APPENDS_PER_SECOND = 500;

  private final MemberConfig config;
  private final StorageComponents storage;
  private final LocalComponents local;
  private final PeerComponents peers;
  final ApplyStage apply;
  final LogStage log;
  final CompactionStage compaction;
  final LogTrimmer logTrimmer;

  PipelineComponents(
      MemberConfig config,
      StorageComponents storage,
      LocalComponents local,
      PeerComponents peers,
      ApiComponents api,
      MemberEvents events,
      Consumer<Throwable> failed) {
    this.config = config;
    this.storage = storage;
    this.local = local;
    this.peers = peers;
    apply =
        new ApplyStage(
            storage.stateHolder.current().kv(),
            storage.recovered.cluster(),
            new ApplyStage.Wiring(
                local.raftStage,
                storage.views,
                this::restore,
                new LeaseObserver(local.lessor, local.backend.counters(), config.machine()),
                observers(api),
                events,
                local.backend.counters().applyCpuNanos),
            failed);
    log =
        new LogStage(
            storage.recovered.log().log(),
            number -> local.raftStage.post(replica -> replica.synced(number)),
            new Restores(),
            local.pace,
            events,
            failed);
    compaction =
        new CompactionStage(
            this::newCompaction,
            storage.stateHolder::retireReplaced,
            storage.stateHolder::requestFlush,
            apply,
            failed);
    logTrimmer =
        new LogTrimmer(
            storage.stateHolder,
            local.raftStage,
            apply::appliedIndex,
            () ->
                storage.disk.excess(
                    storage.recovered.log().log(), storage.views.stats().bytesInUse()),
            failed);
  }

  private Compaction newCompaction() {
    return new Compaction(
        storage.stateHolder.current().store(),
        () -> Math.max(0, storage.budget.usable().spareBytes()),
        hold -> ArchiveDriver.reportBroken(hold, local.backend.counters()));
  }

  private List<StateObserver> observers(ApiComponents api) {
    var observers = new ArrayList<StateObserver>(List.of(local.hub));
    observers.addAll(local.authentication.observers());
    if (config.peers().isOpen()) {
      observers.add(new OpenPeerPortWarning());
    }
    observers.add(api.v2.observer());
    observers.add(new Observers());
    return observers;
  }

  /// Creates the replica, which reports to `events`.
  Replica replica(ReplicaEvents events) {
    NodeConfig.Timing timing = config.timing();
    NodeConfig.Limits limits = config.limits();
    HeapBudget heap = config.machine().heap();
    var consensus =
        new Raft(
            RaftConfig.standard(local.self, timing.electionTicks(), 1)
                .within(heap.raftBytes(), heap.applyBytes(), heap.raftCacheBytes()),
            storage.recovered.restored(),
            storage.recovered.log().log(),
            new SplittableRandom(new SecureRandom().nextLong()),
            new SecureRandom().nextLong());
    if (storage.recovered.cluster().membership().voters().equals(List.of(local.self))) {
      consensus.campaign();
    }
    var replicaConfig =
        new ReplicaConfig(
            local.self,
            new ReplicaConfig.Timing(
                timing.tickMillis(),
                ticks(timing.requestTimeoutMillis()),
                timing.electionTicks(),
                timing.hastensFirstElection(),
                ticks(HEALTH_MILLIS),
                BUSY_APPENDS_PER_SECOND * timing.tickMillis() / 1_000),
            new ReplicaConfig.Backlog(
                MAX_PENDING_REQUESTS, heap.raftBytes(), MAX_UNAPPLIED_ENTRIES),
            new ReplicaConfig.Reconfiguration(limits.maxLearners(), limits.strictReconfiguration()),
            limits.catchUpEntries());
    var attributes =
        new MemberRecord.Attributes(
            config.identity().name(),
            config.advertiseClientUrls(),
            config.versions().api(),
            offeredFeatureLevel(limits.maxFeatureLevel()));
    return new Replica(
        replicaConfig,
        consensus,
        local.ids,
        new Replica.Start(
            storage.recovered.cluster(),
            storage.recovered.lineage(),
            storage.recovered.featureLevel(),
            attributes),
        new Replica.Ports(
            new StagePorts(), peers.network.outbox(), local.raftStage.answers(), events));
  }

  /// The feature level that this member publishes. The cluster uses the minimum of all members.
  private static int offeredFeatureLevel(int limit) {
    return limit == 0
        ? KvStateMachine.MAX_FEATURE_LEVEL
        : Math.min(limit, KvStateMachine.MAX_FEATURE_LEVEL);
  }

  private int ticks(long millis) {
    return (int) Math.ceilDiv(millis, (long) config.timing().tickMillis());
  }

  /// Connects the replica to the other stages.
  private final class StagePorts implements Stages {
    @Override
    public void log(LogWork work) {
      log.accept(work);
      if (work instanceof LogWork.Persist persist) {
        apply.expect(persist.entries());
      }
    }

    @Override
    public void apply(ApplyWork work) {
      apply.accept(work);
    }

    @Override
    public void fetch(SnapshotOffer offer) {
      peers.snapshotFetch.start(offer);
    }
  }

  /// Forwards the apply stage's events to stages that are created after it.
  private final class Observers implements StateObserver {
    @Override
    public void applied(AppliedBatch applied) {
      compaction.applied(applied);
    }

    @Override
    public void restored(ReadView view) {
      compaction.restored(view);
    }
  }

  private ApplyStage.Restored restore(Snapshot snapshot) {
    Path received = peers.snapshotFetch.takeFetched(snapshot);
    StateHolder.Opened opened = storage.stateHolder.replaceBy(received, snapshot.position());
    try (ReadView view = opened.kv().view()) {
      return new ApplyStage.Restored(opened.kv(), StateHolder.cluster(view));
    }
  }

  /// Coordinates the log and the state when a snapshot replaces both.
  private final class Restores implements LogStage.Restores {
    @Override
    public CompletableFuture<?> restored(Snapshot snapshot) {
      return apply.restored(snapshot);
    }

    @Override
    public void logFollows(Snapshot snapshot) {
      storage.stateHolder.logFollows(snapshot.position());
    }
  }

  /// Ends a run of the Raft stage.
  void flush() {
    peers.network.flush();
    apply.flush();
  }
}
