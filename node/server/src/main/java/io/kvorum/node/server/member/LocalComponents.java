package io.kvorum.node.server.member;

import io.kvorum.node.config.NodeConfig;
import io.kvorum.node.core.health.HealthState;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.core.lease.LeaseSettings;
import io.kvorum.node.core.lease.Lessor;
import io.kvorum.node.core.raft.MemberId;
import io.kvorum.node.core.replica.RequestIds;
import io.kvorum.node.server.api.OpenStreams;
import io.kvorum.node.server.api.Readers;
import io.kvorum.node.server.api.auth.Authentication;
import io.kvorum.node.server.api.lease.LeaseService;
import io.kvorum.node.server.api.watch.WatchHub;
import io.kvorum.node.server.config.MemberConfig;
import io.kvorum.node.server.pipeline.ApplyStage;
import io.kvorum.node.server.pipeline.MemberEvents;
import io.kvorum.node.server.pipeline.RaftStage;
import io.kvorum.node.server.pipeline.TransferThrottle;
import io.kvorum.node.server.status.RaftStatus;
import io.kvorum.node.transport.limits.ClientMemory;
import java.security.SecureRandom;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// The parts that serve from this member's own state: its status, readers, watches, tokens and
/// lease clocks. It also holds what the later subsystems share.
final class LocalComponents {

  /// How many large ranges and hashes run at once. Each occupies a core.
  private static final int SLOW_READERS = 2;

  /// How many small reads wait for the disk at once.
  private static final int DISK_READERS = 4;

  private static final int FRAGMENT_OVERHEAD_BYTES = 512 << 10;

  final RequestIds ids = new RequestIds(new SecureRandom().nextLong());
  final OpenStreams streams = new OpenStreams();
  final TransferThrottle pace = new TransferThrottle(System.nanoTime());
  final MemberId self;
  final RaftStage raftStage;
  final Readers slowReaders;
  final Readers diskReaders;
  final ExecutorService watchReader;
  final RaftStatus raft;
  final MemberBackend backend;
  final WatchHub hub;
  final Authentication authentication;
  final Lessor lessor;

  /// @param apply the apply stage, which is created later
  LocalComponents(
      MemberConfig config,
      RaftStage raftStage,
      StorageComponents storage,
      ClientMemory memory,
      Supplier<ApplyStage> apply,
      MemberEvents events,
      Consumer<Throwable> failed) {
    this.raftStage = raftStage;
    self = new MemberId(config.identity().memberId());
    NodeConfig.Timing timing = config.timing();
    slowReaders = new Readers("slow-reader-", SLOW_READERS);
    diskReaders = new Readers("disk-reader-", DISK_READERS);
    watchReader =
        Executors.newSingleThreadExecutor(
            Thread.ofPlatform().name("watch-reader").daemon().factory());
    raft = new RaftStatus(config.identity().clusterId(), self, () -> apply.get().cluster());
    backend =
        new MemberBackend(
            config,
            raft,
            new MemberBackend.Parts(
                raftStage,
                storage.views,
                storage.disk,
                ids,
                memory,
                slowReaders,
                diskReaders,
                () -> apply.get().appliedIndex(),
                this::authentication,
                events));
    long fragmentBytes = config.limits().maxRequestBytes() + (long) FRAGMENT_OVERHEAD_BYTES;
    hub =
        new WatchHub(
            backend,
            watchReader,
            backend.counters(),
            new WatchHub.Settings(timing.watchProgressInterval().toNanos(), fragmentBytes, memory),
            failed);
    try (ReadView view = storage.views.retain()) {
      authentication =
          new Authentication(
              storage.views,
              backend,
              config.auth(),
              timing.requestTimeoutMillis(),
              view.appliedIndex(),
              this::drainsClients);
      lessor =
          new Lessor(
              LeaseSettings.standard(timing.tickMillis(), timing.electionTicks()),
              view,
              config.machine().nanos());
    }
    memory.count(() -> lessor.size() * LeaseService.LEASE_BYTES);
  }

  boolean drainsClients() {
    return backend.healthState().step() == HealthState.Step.DRAIN;
  }

  /// It needs the backend, so it is created after that.
  private Authentication authentication() {
    return authentication;
  }
}
