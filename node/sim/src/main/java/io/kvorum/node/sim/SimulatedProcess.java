package io.kvorum.node.sim;

import io.kvorum.node.core.fakes.MemoryStore;
import io.kvorum.node.core.health.DrainAction;
import io.kvorum.node.core.health.HealthState;
import io.kvorum.node.core.health.Readings;
import io.kvorum.node.core.health.Report;
import io.kvorum.node.core.kv.apply.Committed;
import io.kvorum.node.core.kv.apply.KvStateMachine;
import io.kvorum.node.core.kv.codec.CommandCodec;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.core.kv.model.NamedRecord;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.core.lease.Lessor;
import io.kvorum.node.core.lease.TickGaps;
import io.kvorum.node.core.log.Log;
import io.kvorum.node.core.log.LogAlignment;
import io.kvorum.node.core.log.LogIdentity;
import io.kvorum.node.core.log.LogOptions;
import io.kvorum.node.core.raft.HardState;
import io.kvorum.node.core.raft.Leadership;
import io.kvorum.node.core.raft.LogPosition;
import io.kvorum.node.core.raft.MemberId;
import io.kvorum.node.core.raft.Message;
import io.kvorum.node.core.raft.Raft;
import io.kvorum.node.core.raft.Restored;
import io.kvorum.node.core.raft.RoleName;
import io.kvorum.node.core.raft.Snapshot;
import io.kvorum.node.core.raft.Status;
import io.kvorum.node.core.replica.Answer;
import io.kvorum.node.core.replica.Answers;
import io.kvorum.node.core.replica.ApplyWork;
import io.kvorum.node.core.replica.Caller;
import io.kvorum.node.core.replica.Cluster;
import io.kvorum.node.core.replica.Lineage;
import io.kvorum.node.core.replica.LogRetention;
import io.kvorum.node.core.replica.LogWork;
import io.kvorum.node.core.replica.MemberRecord;
import io.kvorum.node.core.replica.PeerMessage;
import io.kvorum.node.core.replica.PeerSender;
import io.kvorum.node.core.replica.Replica;
import io.kvorum.node.core.replica.ReplicaEvents;
import io.kvorum.node.core.replica.Request;
import io.kvorum.node.core.replica.RequestIds;
import io.kvorum.node.core.replica.SnapshotOffer;
import io.kvorum.node.core.replica.Stages;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// One run of a member's process, from start to crash. It drives the real replica, log and state
/// machine as the server does, in three stages that the event queue interleaves.
final class SimulatedProcess implements Stages, PeerSender, Answers, ReplicaEvents {
  private static final LogPosition BOOTSTRAPPED = new LogPosition(1, 1);
  private static final long CLUSTER_ID = 0xc1;

  /// The tick length of the fastest clock. An accurate clock has 100.
  static final int MIN_TICK_UNITS = 85;

  private static final int MAX_TICK_UNITS = 117;

  /// The interval between the lessor's ticks, in Raft ticks.
  private static final long LEASE_TICKS = 5;

  /// How often the flushed index is reported to the replica, in ticks.
  private static final int HOUSEKEEPING_TICKS = 5;

  private static final int MAX_COMMIT_DELAY = Simulation.TICK / 2;
  private static final int MAX_FETCH_DELAY = 12 * Simulation.TICK;

  final SimulatedMachine machine;
  final Simulation simulation;
  final RequestIds ids;
  private final RandomGenerator random;
  private final int number;
  private final Replica replica;
  private final SimulatedLogStage logStage;
  private final SimulatedApplyStage applyStage;
  private final Lessor lessor;
  private final List<Consumer<Replica>> inputs = new ArrayList<>();
  private final TreeSet<MemberId> connected = new TreeSet<>();

  /// Connected members that were unreachable at the last check.
  private final TreeSet<MemberId> suspected = new TreeSet<>();

  private final List<Fetch> serving = new ArrayList<>();
  private final Map<Snapshot, MemoryStore> fetched = new HashMap<>();
  private final int tickUnits;
  private boolean runScheduled;
  private boolean releaseScheduled;
  private boolean maintenanceScheduled;
  private boolean readsAlone;
  private long ticks;
  private final TickGaps gaps;
  private long leadingTerm;
  private final long startedAt;
  private HealthState healthState = HealthState.HEALTHY;

  /// A snapshot that another member reads from this one.
  private static final class Fetch {
    final MemberId reader;
    boolean ended;

    Fetch(MemberId reader) {
      this.reader = reader;
    }
  }

  SimulatedProcess(SimulatedMachine machine, int number) {
    this.machine = machine;
    this.simulation = machine.simulation;
    this.random = machine.random;
    this.number = number;
    this.startedAt = simulation.schedule.now();
    this.ids = new RequestIds(machine.id.value() * 1_000_000_000L + number * 1_000_000L);
    this.tickUnits = random.nextInt(MIN_TICK_UNITS, MAX_TICK_UNITS + 1);
    KvStateMachine kv = machine.open(machine.store());
    if (!machine.initialMembers.isEmpty() && kv.appliedIndex() == 0) {
      kv.apply(List.of(bootstrapMode(machine.initialMembers))).view().close();
      machine.store().flush();
    }
    var applied = new LogPosition(kv.appliedTerm(), kv.appliedIndex());
    Log log = openLog(applied);
    HardState hardState = align(log, applied);
    Cluster cluster = cluster(kv);
    simulation.timeline.add(machine.id, "starts at", applied, log.recovered());
    logStage = new SimulatedLogStage(this, log, hardState);
    applyStage = new SimulatedApplyStage(this, kv, cluster);
    lessor = new Lessor(LeaseClients.SETTINGS, applyStage.view(), nanos());
    gaps = new TickGaps(nanos());
    replica = replica(new Restored(hardState, applied, cluster.membership()), cluster, log);
  }

  private static Committed bootstrapMode(List<MemberRecord> initialMembers) {
    return new Committed.RecordsEntry(
        BOOTSTRAPPED.index(), BOOTSTRAPPED.term(), Cluster.of(initialMembers).records());
  }

  private Log openLog(LogPosition applied) {
    var options = new LogOptions(simulation.plan.faultProfile().segmentBytes(), 1024, 1, 2_000);
    var identity = new LogIdentity(CLUSTER_ID, machine.id.value());
    if (Log.isIn(machine.disk)) {
      return Log.open(machine.disk, options, identity, this::scheduleMaintenance);
    }
    return Log.create(
        machine.disk, options, identity, machine.id.value(), applied, this::scheduleMaintenance);
  }

  private HardState align(Log log, LogPosition applied) {
    LogPosition installed = machine.installed();
    HardState hardState = LogAlignment.align(log, machine.disk.path(), applied, installed);
    if (installed != null) {
      machine.logFollows(installed);
    }
    return hardState;
  }

  /// Reads the cluster from the state machine.
  static Cluster cluster(KvStateMachine kv) {
    try (ReadView view = kv.view()) {
      return Cluster.read(
          new Cluster.RecordSource() {
            @Override
            public List<NamedRecord> records(Bytes prefix) {
              return view.records(prefix);
            }

            @Override
            public Optional<Bytes> record(Bytes name) {
              return view.record(name);
            }
          });
    }
  }

  private Replica replica(Restored restored, Cluster cluster, Log log) {
    var raft =
        new Raft(
            simulation.raftConfig(machine.id),
            restored,
            log,
            simulation.randomness.stream(
                Randomness.Purpose.RAFT, machine.id.value() * 1_000 + number),
            (machine.id.value() * 1_000 + number) << Integer.SIZE);
    if (cluster.membership().voters().equals(List.of(machine.id))) {
      raft.campaign();
    }
    return new Replica(
        simulation.replicaConfig(machine.id),
        raft,
        ids,
        new Replica.Start(
            cluster,
            Lineage.of(applyStage.view()),
            KvStateMachine.MAX_FEATURE_LEVEL,
            new MemberRecord.Attributes(
                "m" + machine.id, List.of(), "3.6.11", KvStateMachine.MAX_FEATURE_LEVEL)),
        new Replica.Ports(this, this, this, this));
  }

  void begin() {
    scheduleMaintenance();
    scheduleTick();
    later(LEASE_TICKS * tickUnits, this::tickLessor);
    run();
    if (applyStage.cluster().isRemoved(machine.id)) {
      removed();
    }
  }

  // Accessors.

  Status status() {
    return replica.status();
  }

  boolean isLeader() {
    return status().leadership().role() == RoleName.LEADER;
  }

  SimulatedApplyStage state() {
    return applyStage;
  }

  Lessor lessor() {
    return lessor;
  }

  /// The time on this member's clock.
  long nanos() {
    return simulation.schedule.now() * 100 / tickUnits * 1_000_000L;
  }

  long nanosSinceTick() {
    return gaps.since(nanos());
  }

  HealthState healthState() {
    return healthState;
  }

  Log log() {
    return logStage.log();
  }

  boolean readsAlone() {
    return readsAlone;
  }

  // The Raft stage.

  /// Schedules an action. It is delayed while the process is paused, and dropped if the process
  /// dies.
  void later(long delay, Runnable action) {
    simulation.schedule.in(delay, () -> runIfAlive(action));
  }

  private void runIfAlive(Runnable action) {
    if (!machine.isCurrentProcess(this)) {
      return;
    }
    long wait = machine.pausedFor();
    if (wait > 0) {
      simulation.schedule.in(wait, () -> runIfAlive(action));
    } else {
      machine.guard(action);
    }
  }

  /// Queues an input for the replica. One run passes in all queued inputs.
  void post(Consumer<Replica> input) {
    inputs.add(input);
    if (!runScheduled) {
      runScheduled = true;
      later(random.nextInt(3), this::run);
    }
  }

  private void run() {
    runScheduled = false;
    long applied = applyStage.appliedIndex();
    List<Consumer<Replica>> waiting = List.copyOf(inputs);
    inputs.clear();
    waiting.forEach(input -> input.accept(replica));
    replica.applied(applied);
    replica.advance();
    readsAlone = replica.readsAlone();
    applyStage.flush();
    if (replica.holdsCommits() && !releaseScheduled) {
      releaseScheduled = true;
      later(random.nextInt(1, MAX_COMMIT_DELAY), () -> post(this::releaseCommits));
    }
    if (replica.hasMore()) {
      post(_ -> {});
    }
  }

  private void releaseCommits(Replica holder) {
    releaseScheduled = false;
    holder.releaseCommits();
    if (simulation.bug == PlantedBug.TELLS_ALL_OF_HELD_COMMIT && isLeader()) {
      var commit = new Message.Commit(holder.leadership().term(), holder.committed());
      connected.forEach(peer -> send(peer, new PeerMessage.Consensus(commit)));
    }
  }

  private void scheduleTick() {
    long due = simulation.schedule.now() + tickUnits;
    later(
        tickUnits,
        () -> {
          ticks++;
          scheduleTick();
          post(replica -> {
            gaps.ticked(nanos());
            if (machine.assessesHealth) {
              replica.assessHealth(readings(due));
            }
            replica.tick();
          });
          checkConnections();
          if (ticks % HOUSEKEEPING_TICKS == 0) {
            reportFlushed();
          }
        });
  }

  private Readings readings(long due) {
    long late = simulation.schedule.now() - due;
    return new Readings(uptimeMillis(), late, logStage.syncMillis(), 0, false, null, null);
  }

  private long uptimeMillis() {
    return simulation.schedule.now() - startedAt + machine.clockJump;
  }

  private void tickLessor() {
    later(LEASE_TICKS * tickUnits, this::tickLessor);
    switch (lessor.tick(nanos())) {
      case Lessor.Tick.Idle _ -> {}
      case Lessor.Tick.Unsure _ -> accept(new Request.ReadIndex(new LessorCaller()));
      case Lessor.Tick.Due(long term, List<Command> commands) ->
          commands.forEach(command -> proposeForLessor(command, term));
    }
  }

  private void proposeForLessor(Command command, long term) {
    if (command instanceof Command.LeaseCheckpoint
        && simulation.bug == PlantedBug.LOSES_LEASE_CHECKPOINT) {
      return;
    }
    long id = ids.next();
    if (command instanceof Command.LeaseRevoke) {
      simulation.leases.endIsDecided(id);
    }
    simulation.timeline.add(machine.id, "finds due", command);
    accept(
        new Request.Proposal(
            id, CommandCodec.encode(id, command), term, new Operator(command.toString())));
  }

  /// The lessor asks whether this member still leads.
  private record LessorCaller() implements Caller {}

  /// A new connection is noticed at once, and a lost one at the second check. Its messages in
  /// flight have arrived by then.
  private void checkConnections() {
    for (SimulatedMachine other : simulation.machines()) {
      if (other == machine) {
        continue;
      }
      boolean stands = other.process() != null && simulation.network.connects(machine.id, other.id);
      if (stands) {
        suspected.remove(other.id);
        if (connected.add(other.id)) {
          post(replica -> replica.connected(other.id));
        }
      } else if (connected.contains(other.id) && !suspected.add(other.id)) {
        disconnected(other.id);
      }
    }
  }

  /// The connection to a member broke, and this side has noticed.
  void disconnected(MemberId other) {
    suspected.remove(other);
    if (connected.remove(other)) {
      simulation.timeline.add(machine.id, "has lost its connection to", other);
      post(replica -> replica.disconnected(other));
    }
  }

  private void reportFlushed() {
    long flushed =
        simulation.bug == PlantedBug.CUTS_LOG_AHEAD_OF_STATE
            ? applyStage.appliedIndex()
            : applyStage.persistedIndex();
    post(replica -> replica.flushed(flushed, LogRetention.Excess.SMALL_STATE));
  }

  private void scheduleMaintenance() {
    if (!maintenanceScheduled) {
      maintenanceScheduled = true;
      later(
          random.nextInt(1, 100),
          () -> {
            maintenanceScheduled = false;
            if (logStage.log().maintain()) {
              scheduleMaintenance();
            }
          });
    }
  }

  void receive(MemberId from, Lineage lineage, PeerMessage message) {
    post(replica -> {
      if (!simulation.faultsHaveEnded() || !isHeartbeat(message)) {
        simulation.timeline.add(machine.id, "from", from, new Shown(message));
      }
      if (replica.admits(from, lineage, conflict -> reject(from, conflict))
          && !maybeAnswerWithoutQuorum(from, message)) {
        replica.receive(from, message);
      }
    });
  }

  /// The planted bug: the leader's shortcut for a follower's read, with every condition but the
  /// quorum.
  private boolean maybeAnswerWithoutQuorum(MemberId from, PeerMessage message) {
    if (simulation.bug == PlantedBug.FOLLOWER_READS_WITHOUT_QUORUM
        && message instanceof PeerMessage.Consensus(Message.ReadIndexRequest(long term, long id))
        && isLeader()
        && term == replica.leadership().term()
        && term == applyStage.appliedTerm()) {
      var reply = new Message.ReadIndexReply(term, id, replica.committed());
      send(from, new PeerMessage.Consensus(reply));
      return true;
    }
    return false;
  }

  /// Both sides learn of a conflict.
  private void reject(MemberId peer, String conflict) {
    simulation.oracle.conflicted(conflict);
    conflictsWith(peer, conflict);
    simulation.network.send(
        machine.id,
        peer,
        () -> {
          SimulatedProcess sender = simulation.process(peer);
          if (sender != null) {
            sender.conflictsWith(machine.id, conflict);
          }
        },
        () -> {});
  }

  private void conflictsWith(MemberId peer, String conflict) {
    machine.complain(conflict);
    post(replica -> replica.conflictsWith(peer, conflict));
  }

  private static boolean isHeartbeat(PeerMessage message) {
    return message instanceof PeerMessage.Consensus(Message content)
        && (content instanceof Message.Heartbeat || content instanceof Message.HeartbeatReply);
  }

  /// Formats a message for the timeline.
  private record Shown(PeerMessage message) {
    @Override
    public String toString() {
      return switch (message) {
        case PeerMessage.Consensus(Message content) -> content.toString();
        case PeerMessage.Forward forward ->
            "forwards %d commands (number %d)"
                .formatted(forward.commands().size(), forward.sequence());
        case PeerMessage.ForwardMembership forward ->
            "forwards a membership change (number %d)".formatted(forward.sequence());
        case PeerMessage.NotProposed _,
            PeerMessage.ChangeRejected _,
            PeerMessage.SnapshotFailed _ ->
            message.toString();
      };
    }
  }

  void accept(Request request) {
    post(replica -> replica.accept(request));
  }

  void handOver() {
    post(replica -> {
      boolean started = replica.maybeHandOver();
      simulation.timeline.add(machine.id, "hands over:", started);
    });
  }

  void close() {
    logStage.log().close();
  }

  // The ports of the replica.

  @Override
  public void log(LogWork work) {
    logStage.accept(work);
  }

  @Override
  public void apply(ApplyWork work) {
    applyStage.accept(work);
  }

  @Override
  public void send(MemberId to, PeerMessage message) {
    if (message instanceof PeerMessage.Consensus(Message.VoteReply(long term, boolean granted))
        && granted) {
      simulation.oracle.voted(machine.id, term, to);
    }
    boolean hasEntries =
        message instanceof PeerMessage.Forward
            || message instanceof PeerMessage.Consensus(Message.Append _);
    if (hasEntries && machine.losesEntriesTo.contains(to)) {
      return;
    }
    Lineage lineage = toldLineage();
    simulation.network.send(
        machine.id,
        to,
        () -> simulation.deliver(machine.id, to, lineage, message),
        () -> unreachable(to));
  }

  private Lineage toldLineage() {
    Lineage own = replica.lineage();
    return simulation.bug == PlantedBug.COMPARES_NO_EPOCHS
        ? new Lineage(own.origin(), List.of(), own.committed())
        : own.recent();
  }

  @Override
  public void report(MemberId to, Report report) {
    machine.reportsSent++;
    simulation.network.send(
        machine.id,
        to,
        () -> {
          SimulatedProcess peer = simulation.process(to);
          if (peer != null) {
            peer.post(replica -> replica.reported(machine.id, report, peer.uptimeMillis()));
          }
        },
        () -> {});
  }

  private void unreachable(MemberId to) {
    if (random.nextInt(4) == 0) {
      later(1, () -> post(replica -> replica.peerUnreachable(to)));
    }
  }

  @Override
  public boolean transfersSnapshotTo(MemberId peer) {
    return serving.stream().anyMatch(fetch -> !fetch.ended && fetch.reader.equals(peer));
  }

  /// The leader pins a copy of its state, and the transfer takes a while. Either process may die
  /// meanwhile.
  @Override
  public void fetch(SnapshotOffer offer) {
    SimulatedProcess source = simulation.process(offer.from());
    if (source == null || !simulation.network.connects(machine.id, offer.from())) {
      post(replica -> replica.snapshotFailed(offer));
      return;
    }
    MemoryStore copy = source.machine.store().checkpoint();
    var session = new Fetch(machine.id);
    source.serving.add(session);
    source.replica.snapshotOpened(machine.id, offer.snapshot().position().index());
    simulation.timeline.add(machine.id, "fetches a snapshot from", offer.from());
    int delay = random.nextInt(1, MAX_FETCH_DELAY);
    simulation.schedule.in(delay, () -> session.ended = true);
    later(
        delay,
        () -> {
          boolean whole = source.machine.isCurrentProcess(source) && random.nextInt(8) > 0;
          fetchEnded(offer, whole ? KvStateMachine.open(copy) : null, copy);
        });
  }

  private void fetchEnded(SnapshotOffer offer, @Nullable KvStateMachine content, MemoryStore copy) {
    if (content == null) {
      simulation.timeline.add(machine.id, "fails to fetch", offer.snapshot());
      post(replica -> replica.snapshotFailed(offer));
      return;
    }
    var snapshot =
        new Snapshot(
            new LogPosition(content.appliedTerm(), content.appliedIndex()),
            cluster(content).membership());
    simulation.timeline.add(machine.id, "has fetched", snapshot);
    fetched.put(snapshot, copy);
    try (ReadView view = content.view()) {
      Lineage lineage = Lineage.of(view);
      post(replica -> replica.snapshotFetched(offer, snapshot, lineage));
    }
  }

  MemoryStore takeFetched(Snapshot snapshot) {
    MemoryStore content = fetched.remove(snapshot);
    if (content == null) {
      throw new IllegalStateException("no content was fetched for " + snapshot);
    }
    return content;
  }

  SimulatedLogStage logStage() {
    return logStage;
  }

  @Override
  public void answer(Caller caller, Answer answer) {
    switch (caller) {
      case Replica.OwnRequest own -> post(replica -> replica.ownAnswer(own, answer));
      case KvClients.Call call -> simulation.clients.answered(call, answer);
      case LeaseClients.Grant grant -> simulation.leases.answered(grant, answer);
      case LeaseClients.Confirmation confirmation ->
          simulation.leases.answered(confirmation, answer);
      case LeaseClients.AwaitingCheckpoint asked -> simulation.leases.answered(asked, answer);
      case MixedDirectories.Reader reader -> reader.answered(answer);
      case LessorCaller _ -> lessor.leadershipChecked();
      case Operator operator -> simulation.timeline.add(machine.id, operator.what(), answer);
      default -> throw new IllegalStateException("unknown caller: " + caller);
    }
  }

  /// A client whose answers are only noted, such as the one that changes the membership.
  record Operator(String what) implements Caller {}

  @Override
  public void leadershipChanged(Leadership leadership) {
    simulation.timeline.add(machine.id, "knows", leadership);
    simulation.oracle.leads(machine.id, leadership);
    boolean leads = leadership.role() == RoleName.LEADER;
    if (leads) {
      logStage.checkCompleteIn(leadership.term());
    }
    if (leads && leadingTerm != leadership.term()) {
      leadingTerm = leadership.term();
      lessor.lead(leadingTerm, nanos());
    } else if (!leads && leadingTerm != 0) {
      leadingTerm = 0;
      lessor.follow();
    }
  }

  @Override
  public void clusterChanged(Cluster cluster) {
    simulation.timeline.add(machine.id, "members are", cluster.membership());
  }

  @Override
  public void healthChanged(HealthState now) {
    simulation.timeline.add(machine.id, "finds itself", now);
    healthState = now;
  }

  @Override
  public void drain(DrainAction action) {
    machine.onDrain.accept(action);
    if (action instanceof DrainAction.EndCalls) {
      post(Replica::timeOutAll);
    }
  }

  @Override
  public void published() {}

  @Override
  public void removed() {
    later(1, this::stopOnceRemovalIsKnown);
  }

  /// A removed member keeps running until the others know, because they may need its vote until
  /// then.
  private void stopOnceRemovalIsKnown() {
    if (simulation.majorityKnowsOfRemoval(machine.id, applyStage)) {
      machine.retire();
    } else {
      later(random.nextInt(50, 500), this::stopOnceRemovalIsKnown);
    }
  }
}
