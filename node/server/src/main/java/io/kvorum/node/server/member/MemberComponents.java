package io.kvorum.node.server.member;

import io.kvorum.node.core.lease.Lessor;
import io.kvorum.node.core.replica.Replica;
import io.kvorum.node.core.replica.ReplicaEvents;
import io.kvorum.node.net.background.Timers;
import io.kvorum.node.net.limits.HeapGrowth;
import io.kvorum.node.server.api.lease.LeaseDriver;
import io.kvorum.node.server.cluster.peer.PeerPort;
import io.kvorum.node.server.cluster.revisionclock.ArchiveDriver;
import io.kvorum.node.server.config.MemberConfig;
import io.kvorum.node.server.listener.ClientListeners;
import io.kvorum.node.server.pipeline.ApplyProgress;
import io.kvorum.node.server.pipeline.ApplyStage;
import io.kvorum.node.server.pipeline.MemberEvents;
import io.kvorum.node.server.pipeline.RaftStage;
import io.kvorum.node.transport.limits.ClientMemory;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// The wiring of a member: creates, starts and closes its subsystems in order. Each subsystem uses
/// those before it. [RunningMember] decides when they start and stop.
///
/// Threads: the Raft loop (which also carries the peer connections), the log stage, the apply stage
/// and its readers, compaction, the watch hub and its reader, the slow and the disk readers,
/// housekeeping and the space guard. Client connections run on the event loops of the client ports.
/// On a small machine, the Raft loop is one of those.
final class MemberComponents {

  private final MemberConfig config;
  private final PeerPort port;
  private final StorageComponents storage;
  final LocalComponents local;
  final PeerComponents peers;
  private final ApiComponents api;
  private final PipelineComponents pipeline;
  private final HeapGrowth heap;
  private final ScheduledExecutorService housekeeping =
      Executors.newSingleThreadScheduledExecutor(
          Thread.ofPlatform().name("housekeeping").daemon().factory());

  /// @param failed called when a part fails, from any thread
  /// @param removed called when a peer reports that this member was removed
  MemberComponents(
      MemberConfig config,
      PeerPort port,
      ClientListeners listeners,
      MemberEvents events,
      Consumer<Throwable> failed,
      Runnable removed) {
    this.config = config;
    this.port = port;
    var raftStage = new RaftStage(port.loops().next(), config.timing().tickMillis(), failed);
    storage = new StorageComponents(config, failed);
    ClientMemory memory = listeners.memory();
    local = new LocalComponents(config, raftStage, storage, memory, this::apply, events, failed);
    peers = new PeerComponents(config, storage, local, port, listeners, failed, removed);
    api = new ApiComponents(config, storage, local, peers, this::freeSpace, failed);
    pipeline = new PipelineComponents(config, storage, local, peers, api, events, failed);
    heap = HeapGrowth.ofProcess(() -> memory.usage().reserved());
  }

  // ---- Calls to a later subsystem. None is made before the start.

  private ApplyStage apply() {
    return pipeline.apply;
  }

  private void freeSpace() {
    peers.snapshotSender.endIdleSessions();
    peers.snapshotFetch.discardUnfinished();
    pipeline.compaction.checkHolds();
  }

  // ---- Life cycle

  /// Whether the recovered state says that this member was removed.
  boolean wasRemoved() {
    return storage.recovered.cluster().isRemoved(local.self);
  }

  /// Starts everything but the client ports.
  ///
  /// @param ticker creates the task that runs at each of Raft's ticks
  void start(ReplicaEvents events, Supplier<Runnable> ticker) {
    Replica replica = pipeline.replica(events);
    // Even the first call to a peer must name the epochs that only the log has.
    local.raft.publish(replica.lineage());
    peers.start();
    pipeline.log.start();
    pipeline.apply.start();
    pipeline.compaction.start();
    local.hub.start();
    Timers.every(
        housekeeping,
        1,
        TimeUnit.SECONDS,
        () -> {
          heap.poll();
          pipeline.logTrimmer.poll();
          local.authentication.table().sweep();
        });
    Runnable ticked = ticker.get();
    var progress =
        new ApplyProgress(pipeline.apply::busyThread, () -> storage.stateHolder.current().store());
    local.raftStage.start(
        new RaftStage.Running(
            replica,
            pipeline.log.gauges(),
            progress::obstacle,
            pipeline.apply::appliedIndex,
            local.backend::publish,
            pipeline::flush,
            () -> {
              ticked.run();
              api.space.maybeWake(api.admission, pipeline.log.gauges());
            }));
    startTimers();
  }

  /// Tasks with the same period share a timer, because each timer wakes an idle member.
  private void startTimers() {
    var loop = local.raftStage.loop();
    var leaseDriver =
        new LeaseDriver(
            local.raftStage,
            local.lessor,
            local.ids,
            storage.views,
            local.backend,
            api.space::whenCharged,
            local.authentication::isClosed);
    Runnable v2 = api.v2.periodicTask(local.backend);
    Timers.every(
        loop,
        Lessor.TICK_NANOS,
        TimeUnit.NANOSECONDS,
        () -> {
          leaseDriver.tick();
          v2.run();
        });
    long progressMillis =
        Math.clamp(config.timing().watchProgressInterval().toMillis() / 10, 10, 10_000);
    Timers.every(loop, progressMillis, TimeUnit.MILLISECONDS, local.hub::notifyProgress);
    var archive =
        new ArchiveDriver(local.raft, storage.views, local.backend, peers.network.peerClient());
    Timers.every(
        loop,
        1,
        TimeUnit.SECONDS,
        () -> {
          peers.network.keepAlive();
          local.hub.sweep();
          local.authentication.sweepWaitingCalls();
          peers.tokenPoll.readAll();
          archive.poll();
          peers.comparison.poll();
        });
    AutoCompactor.start(
        config.limits().retention(), local.raft, storage.views, local.backend, loop);
    api.space.start(api.admission, pipeline.log.gauges());
  }

  long appliedIndex() {
    return storage.stateHolder.current().kv().appliedIndex();
  }

  /// Opens the client ports.
  void serve(ClientListeners listeners) {
    listeners.open(
        api.services(pipeline.compaction), api.v2, local.backend, local.authentication::isRoot);
  }

  /// Answers all pending requests with a timeout.
  void timeOutRequests() {
    api.admission.timeOutAll();
    local.raftStage.post(Replica::timeOutAll);
    pipeline.apply.timeOutAll();
  }

  /// Begins a stop.
  void drain() {
    api.space.close();
    api.admission.drain();
  }

  /// Closes the parts. A graceful close flushes the state, so that the next start replays less.
  void close(boolean graceful) {
    storage.reserve.close();
    local.raftStage.close();
    peers.network.close();
    housekeeping.shutdownNow();
    peers.snapshotFetch.close();
    pipeline.log.close();
    pipeline.apply.close();
    pipeline.compaction.close();
    local.hub.close();
    local.slowReaders.close();
    local.diskReaders.close();
    api.listings.close();
    peers.hashes.close();
    local.authentication.close();
    local.watchReader.shutdownNow();
    port.close();
    storage.close(graceful);
  }
}
