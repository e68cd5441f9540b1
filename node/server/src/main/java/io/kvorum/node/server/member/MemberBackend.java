package io.kvorum.node.server.member;

import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.protobuf.services.HealthStatusManager;
import io.kvorum.node.core.disk.DiskBudget.Disk;
import io.kvorum.node.core.health.HealthState;
import io.kvorum.node.core.kv.auth.Accounts;
import io.kvorum.node.core.kv.codec.CommandCodec;
import io.kvorum.node.core.kv.model.Alarm;
import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.core.kv.model.Identity;
import io.kvorum.node.core.kv.read.PageCounts;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.core.raft.Leadership;
import io.kvorum.node.core.replica.Answer;
import io.kvorum.node.core.replica.Replica;
import io.kvorum.node.core.replica.Request;
import io.kvorum.node.core.replica.RequestIds;
import io.kvorum.node.proto.etcd.ResponseHeader;
import io.kvorum.node.server.api.Backend;
import io.kvorum.node.server.api.Readers;
import io.kvorum.node.server.api.audit.AuditLog;
import io.kvorum.node.server.api.auth.Authentication;
import io.kvorum.node.server.api.watch.WatchSource;
import io.kvorum.node.server.config.MemberConfig;
import io.kvorum.node.server.pipeline.LatestView;
import io.kvorum.node.server.pipeline.MemberEvents;
import io.kvorum.node.server.pipeline.PendingCall;
import io.kvorum.node.server.pipeline.Proposer;
import io.kvorum.node.server.pipeline.RaftStage;
import io.kvorum.node.server.pipeline.space.MemberDisk;
import io.kvorum.node.server.pipeline.space.SpaceGuard;
import io.kvorum.node.server.status.LocalStatus;
import io.kvorum.node.server.status.MemberCounters;
import io.kvorum.node.server.status.RaftStatus;
import io.kvorum.node.transport.limits.ClientMemory;
import io.kvorum.node.transport.limits.Flow;
import io.kvorum.node.transport.rpc.ApiError;
import io.kvorum.node.transport.rpc.ApiErrors;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The member as services, health checks and metrics see it. The Raft stage publishes its state
/// here, as plain values, after each run.
public final class MemberBackend implements Backend, Proposer, WatchSource, LocalStatus {
  private static final Probe BUSY = new Probe.Unhealthy(ApiError.TOO_MANY_REQUESTS.text());
  private static final Probe AWAITS_ACCOUNTS =
      new Probe.Unhealthy("this member rejects clients until the operator has compared its users");
  private static final Probe LOOP_BLOCKED =
      Probe.Unhealthy.stalled("its Raft loop is blocked; check its disk and its CPU");
  private static final long BUSY_PROBE_SECONDS = 2;

  /// Far more than the kubelet and load balancers send at a time.
  private static final int MAX_HELD_PROBES = 100;

  private final MemberConfig config;
  private final Parts parts;
  private final @Nullable AuditLog audit;
  private final RaftStatus raft;
  private final StoreProbe store;
  private final MemberCounters counters = new MemberCounters();
  private final PageCounts pageCounts = new PageCounts();

  /// What gRPC's health service answers.
  final HealthStatusManager grpcHealth = new HealthStatusManager();

  private volatile boolean readsAlone;
  private volatile int pending;
  private volatile HealthState healthState = HealthState.HEALTHY;
  private final Set<CompletableFuture<Probe>> probes = ConcurrentHashMap.newKeySet();

  /// The parts behind the backend.
  ///
  /// @param appliedIndex the index of the last batch
  record Parts(
      RaftStage raftStage,
      LatestView views,
      MemberDisk disk,
      RequestIds ids,
      ClientMemory memory,
      Readers slowReaders,
      Readers diskReaders,
      LongSupplier appliedIndex,
      Supplier<Authentication> authentication,
      MemberEvents events) {}

  MemberBackend(MemberConfig config, RaftStatus raft, Parts parts) {
    this.config = config;
    this.raft = raft;
    this.parts = parts;
    this.store = new StoreProbe(parts.views());
    this.audit = AuditLog.of(config.audit());
  }

  /// Publishes the replica's state. Runs on the Raft loop.
  void publish(Replica replica) {
    Leadership now = replica.leadership();
    raft.publish(now.term(), now.leader(), replica.committed());
    raft.publish(replica.lineage());
    boolean alone = replica.readsAlone();
    if (alone != readsAlone) {
      readsAlone = alone;
    }
    pending = replica.pendingRequests();
  }

  /// Probes that wait learn of it too, because a kubelet sends one at a time.
  void publish(HealthState next) {
    healthState = next;
    grpcHealth.setStatus(
        HealthStatusManager.SERVICE_NAME_ALL_SERVICES,
        next.stall().isPresent() ? ServingStatus.NOT_SERVING : ServingStatus.SERVING);
    unreadiness().ifPresent(why -> probes.forEach(probe -> probe.complete(why)));
  }

  /// Only what concerns this member fails a probe at once. Any other problem may be that of all. So
  /// a member that `--await-auth` closes stays ready: a recovery opens its store only then.
  private Optional<Probe> unreadiness() {
    if (parts.authentication().get().awaitsAccounts()) {
      return Optional.of(AWAITS_ACCOUNTS);
    }
    return healthState
        .degradation()
        .<Probe>map(why -> new Probe.Unhealthy("this member is degraded: " + why))
        .or(() -> healthState.stall().map(Probe.Unhealthy::stalled));
  }

  @Override
  public boolean isClosed() {
    return parts.authentication().get().isClosed();
  }

  @Override
  public HealthState healthState() {
    return healthState;
  }

  @Override
  public void readServed(long nanos, Flow client, Supplier<String> request) {
    parts.events().readServed(nanos, client, request);
  }

  @Override
  public boolean readsAlone() {
    return readsAlone;
  }

  @Override
  public ReadView retainView() {
    return parts.views().retain();
  }

  @Override
  public long revision() {
    return parts.views().revision();
  }

  @Override
  public long compactRevision() {
    return parts.views().compactRevision();
  }

  @Override
  public Accounts accounts() {
    return parts.views().accounts();
  }

  @Override
  public PageCounts pageCounts() {
    return pageCounts;
  }

  @Override
  public ClientMemory memory() {
    return parts.memory();
  }

  @Override
  public void submit(Request request) {
    parts.raftStage().submit(request);
  }

  @Override
  public void propose(Command command, long onlyInTerm, PendingCall call) {
    long id = parts.ids().next();
    Command own = accounts().enabled() ? new Command.OnBehalf(Identity.CLUSTER, command) : command;
    submit(new Request.Proposal(id, CommandCodec.encode(id, own), onlyInTerm, call));
  }

  @Override
  public Readers slowReaders() {
    return parts.slowReaders();
  }

  @Override
  public Readers diskReaders() {
    return parts.diskReaders();
  }

  @Override
  public @Nullable AuditLog audit() {
    return audit;
  }

  @Override
  public MemberCounters counters() {
    return counters;
  }

  @Override
  public ResponseHeader header(long revision) {
    return ResponseHeader.newBuilder()
        .setClusterId(raft.clusterId())
        .setMemberId(raft.memberId())
        .setRaftTerm(raft.term())
        .setRevision(revision)
        .build();
  }

  @Override
  public Summary currentStatus() {
    Disk disk = parts.disk().budget().usable();
    long quotaBytes = SpaceGuard.quotaBytesOf(config.limits());
    try (ReadView view = retainView()) {
      return new Summary(
          raft.clusterId(),
          raft.memberId(),
          raft.leaderId(),
          raft.isLearner(),
          raft.term(),
          raft.committedIndex(),
          parts.appliedIndex().getAsLong(),
          view.revision(),
          view.compactRevision(),
          // Data is compressed on disk, but clients expect dbSize to be at least dbSizeInUse.
          Math.max(bytesOnDisk(), view.bytesInUse()),
          view.bytesInUse(),
          quotaBytes == Long.MAX_VALUE ? 0 : quotaBytes,
          Optional.of(raft.cluster().version()).filter(version -> !version.isEmpty()),
          view.alarms().stream().map(MemberBackend::raised).toList(),
          pending,
          view.keys(),
          view.accounts().revision(),
          view.featureLevel(),
          view.archive().unarchivedRevisions(),
          view.archive().heldBytes(),
          view.liveBytes(),
          disk.freeBytes(),
          disk.totalBytes());
    }
  }

  public long bytesOnDisk() {
    return parts.disk().storeBytes();
  }

  private static AlarmRaised raised(Alarm alarm) {
    return new AlarmRaised(
        alarm.memberId(),
        alarm.type().matches(Alarm.Type.NO_SPACE)
            ? AlarmRaised.Kind.NOSPACE
            : AlarmRaised.Kind.CORRUPT,
        alarm.type() == Alarm.Type.CORRUPT_MEMBER);
  }

  @Override
  public boolean certificatesAreUsers() {
    return config.auth().certificateNames()
        && !config.auth().certificatesOptional()
        && accounts().enabled();
  }

  @SuppressWarnings("CollectionUndefinedEquality") // Identity is meant.
  @Override
  public CompletableFuture<Probe> probeReadiness() {
    CompletableFuture<Probe> probe =
        unreadiness()
            .map(CompletableFuture::completedFuture)
            .orElseGet(() -> probe(true).thenCompose(this::holdIfBusy));
    probes.add(probe);
    unreadiness().ifPresent(probe::complete);
    return probe.whenComplete((_, _) -> probes.remove(probe));
  }

  /// A stall fills the queues of all members. Rejections in quick succession would empty the
  /// Service.
  private CompletableFuture<Probe> holdIfBusy(Probe result) {
    return result.equals(BUSY) && probes.size() < MAX_HELD_PROBES
        ? new CompletableFuture<Probe>()
            .completeOnTimeout(result, BUSY_PROBE_SECONDS, TimeUnit.SECONDS)
        : CompletableFuture.completedFuture(result);
  }

  @Override
  public CompletableFuture<Probe> probe(boolean linearizable) {
    if (!linearizable) {
      return store.run();
    }
    if (readsAlone) {
      return probeAlone();
    }
    var read = new CompletableFuture<Answer>();
    submit(
        new Request.ReadIndex(
            new PendingCall() {
              @Override
              protected void answered(Answer answer) {
                read.complete(answer);
              }
            }));
    return read.thenCompose(answer ->
        answer instanceof Answer.Rejected rejected
            ? CompletableFuture.completedFuture(new Probe.Unhealthy(ApiErrors.of(rejected).text()))
            : store.run());
  }

  /// A lone member's read needs nothing of the Raft loop. But that loop applies entries too, and if
  /// it is blocked, it cannot report a stall.
  private CompletableFuture<Probe> probeAlone() {
    var loopRuns = new CompletableFuture<Boolean>();
    parts.raftStage().post(_ -> loopRuns.complete(true));
    return loopRuns
        .completeOnTimeout(false, config.timing().requestTimeoutMillis(), TimeUnit.MILLISECONDS)
        .thenCompose(runs -> runs ? store.run() : CompletableFuture.completedFuture(LOOP_BLOCKED));
  }

  @Override
  public boolean isStandby() {
    try (ReadView view = retainView()) {
      return view.standby().closed();
    }
  }
}
