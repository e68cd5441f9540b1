package io.kvorum.node.sim;

import io.kvorum.node.core.invariant.Invariant;
import io.kvorum.node.core.kv.codec.CommandCodec;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.core.raft.MemberId;
import io.kvorum.node.core.raft.Membership;
import io.kvorum.node.core.raft.RaftConfig;
import io.kvorum.node.core.replica.Lineage;
import io.kvorum.node.core.replica.MemberRecord;
import io.kvorum.node.core.replica.MembershipRequest;
import io.kvorum.node.core.replica.PeerMessage;
import io.kvorum.node.core.replica.ReplicaConfig;
import io.kvorum.node.core.replica.Request;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// A whole cluster in one thread. The seed determines everything that happens.
///
/// First the [SimulationPlan] runs: clients write and read, members join and leave, faults come and
/// go, and the [SafetyChecker] checks every step. Then all faults end, and the cluster must elect a
/// leader, commit and converge within a time limit. Finally the clients' histories are checked for
/// linearizability.
///
/// Raft, the replica, the state machine and the log are the production code. Disks, network, clock
/// and the stages' drivers are simulated.
public final class Simulation {
  /// One tick in units of the [EventQueue].
  static final int TICK = 100;

  static final int ELECTION_TICKS = 10;
  private static final int MAX_MEMBERS = 7;
  private static final int REQUEST_TICKS = 40;
  private static final int HEALTH_TICKS = 5;

  final SimulationPlan plan;
  final PlantedBug bug;
  final Randomness randomness;
  final EventQueue schedule = new EventQueue();
  final Timeline timeline = new Timeline(schedule);
  final SafetyChecker oracle = new SafetyChecker();
  final SimulatedNetwork network;
  final KvClients clients;
  final LeaseClients leases;
  private final RandomGenerator random;
  private final List<SimulatedMachine> machines = new ArrayList<>();
  private final List<SimulatedWatcher> watchers = new ArrayList<>();
  private boolean faultsEnded;
  private long lastBackgroundValue;

  /// The statistics of one run, which show that it exercised the cluster.
  ///
  /// @param operations answered operations of clients, reads included
  /// @param delivered events that watchers saw
  /// @param terms terms that had a leader
  /// @param undecided histories that took too long to check
  /// @param renewals acknowledged lease renewals
  /// @param expiries leases that ended because nobody renewed them
  /// @param repaired whether a damaged log cost the quorum, so that only its repair brought
  ///   progress
  public record Summary(
      int acknowledged,
      int operations,
      int delivered,
      int terms,
      long applied,
      int undecided,
      long ticks,
      int renewals,
      int expiries,
      boolean repaired) {}

  Simulation(SimulationPlan plan, PlantedBug bug) {
    this.plan = plan;
    this.bug = bug;
    this.randomness = new Randomness(plan.seed());
    this.random = randomness.stream(Randomness.Purpose.CLIENTS, 0);
    this.network = new SimulatedNetwork(schedule, randomness, plan.faultProfile());
    this.clients = new KvClients(this);
    this.leases = new LeaseClients(this);
    for (int i = 0; i < SimulationPlan.WATCHERS; i++) {
      watchers.add(new SimulatedWatcher(i, this));
    }
  }

  /// Runs one seed.
  ///
  /// @throws PropertyViolation if a property is violated; its plan is shrunk first
  public static Summary run(long seed, PlantedBug bug) {
    try {
      return run(SimulationPlan.of(seed), bug);
    } catch (PropertyViolation violated) {
      throw new Shrinker(bug).shrink(violated);
    }
  }

  /// One run of this plan.
  static Summary run(SimulationPlan plan, PlantedBug bug) {
    var simulation = new Simulation(plan, bug);
    int undecided = simulation.explain(simulation::carryOut);
    return simulation.oracle.summary(simulation, undecided);
  }

  /// Runs a scenario and checks the clients' histories. Returns how many were undecided.
  private int explain(Runnable scenario) {
    try {
      scenario.run();
      return clients.requireLinearizable();
    } catch (Invariant.Violation | RuntimeException violation) {
      throw new PropertyViolation(plan, violation, timeline.render() + statuses());
    }
  }

  /// Runs a cluster whose links flap constantly, but a majority never misses more than one
  /// heartbeat. The leader must not be deposed.
  static void runFlapping(long seed) {
    var simulation =
        new Simulation(new SimulationPlan(seed, FaultProfile.fair(5), List.of()), PlantedBug.NONE);
    var _ = simulation.explain(simulation::flapAllTheTime);
  }

  /// Kills the leader's process, which breaks all connections to it. A new leader must be elected
  /// within `maxTicks`.
  static void runLeaderCrash(long seed, int members, int maxTicks) {
    var simulation =
        new Simulation(
            new SimulationPlan(seed, FaultProfile.fair(members), List.of()), PlantedBug.NONE);
    var _ = simulation.explain(() -> simulation.killLeader(maxTicks));
  }

  // The cluster.

  private void bootstrap() {
    List<MemberRecord> initialMembers = new ArrayList<>();
    for (int i = 1; i <= plan.faultProfile().members(); i++) {
      initialMembers.add(
          new MemberRecord(new MemberId(i), urls(i), false, MemberRecord.Attributes.UNPUBLISHED));
    }
    initialMembers.forEach(initialMember ->
        machines.add(new SimulatedMachine(initialMember.id(), initialMembers, this)));
    machines.forEach(SimulatedMachine::start);
  }

  private static List<String> urls(long id) {
    return List.of("http://m" + id + ":2380");
  }

  RaftConfig raftConfig(MemberId id) {
    if (!plan.faultProfile().smallLimits()) {
      return RaftConfig.standard(id, ELECTION_TICKS, 1);
    }
    return new RaftConfig(id, ELECTION_TICKS, 1, 200, 3, 800, 2_000, 400, 300, 2, 8, 20);
  }

  ReplicaConfig replicaConfig(MemberId id) {
    return new ReplicaConfig(
        id,
        new ReplicaConfig.Timing(
            TICK,
            REQUEST_TICKS,
            ELECTION_TICKS,
            // Members may differ in this flag.
            id.value() % 2 == 0,
            HEALTH_TICKS,
            plan.shortcuts() ? (int) (id.value() % 3) : Integer.MAX_VALUE),
        new ReplicaConfig.Backlog(plan.faultProfile().smallLimits() ? 5 : 100, 1 << 20, 1_000),
        new ReplicaConfig.Reconfiguration(2, true),
        plan.faultProfile().catchUpEntries());
  }

  int maxSyncDelay() {
    return faultsEnded ? 2 : plan.faultProfile().maxSyncDelay();
  }

  int maxApplyDelay() {
    return faultsEnded ? 2 : plan.faultProfile().maxApplyDelay();
  }

  boolean faultsHaveEnded() {
    return faultsEnded;
  }

  List<SimulatedMachine> machines() {
    return machines;
  }

  List<SimulatedWatcher> watchers() {
    return watchers;
  }

  List<SimulatedProcess> processes() {
    var processes = new ArrayList<SimulatedProcess>();
    for (SimulatedMachine machine : machines) {
      SimulatedProcess process = machine.process();
      if (process != null) {
        processes.add(process);
      }
    }
    return processes;
  }

  @Nullable SimulatedProcess process(MemberId id) {
    for (SimulatedMachine machine : machines) {
      if (machine.id.equals(id)) {
        return machine.process();
      }
    }
    return null;
  }

  private SimulatedMachine machine(int number) {
    return machines.get(number % machines.size());
  }

  /// Hands a message to a member, if it runs.
  void deliver(MemberId from, MemberId to, Lineage lineage, PeerMessage message) {
    SimulatedProcess process = process(to);
    if (process != null) {
      process.receive(from, lineage, message);
    }
  }

  /// Whether a majority of the remaining voters durably knows of this member's removal.
  boolean majorityKnowsOfRemoval(MemberId leaver, SimulatedApplyStage state) {
    Membership remaining = state.cluster().membership();
    long aware =
        machines.stream()
            .filter(machine -> remaining.isVoter(machine.id))
            .filter(machine -> machine.remembers(state.appliedIndex()))
            .count();
    return !remaining.contains(leaver) && aware >= remaining.quorum();
  }

  // A run.

  private void carryOut() {
    bootstrap();
    if (plan.mixesDirectories()) {
      new MixedDirectories(this).run();
      return;
    }
    GrayFault.of(plan.seed()).ifPresent(fault -> new GrayFailure(this, fault).run());
    int next = 0;
    for (int tick = 0; tick < plan.faultProfile().ticks(); tick++) {
      while (next < plan.steps().size() && plan.steps().get(next).tick() <= tick) {
        carryOut(plan.steps().get(next++));
      }
      pass(1);
    }
    heal();
    new LivenessChecker(this).require();
  }

  void pass(int ticks) {
    for (int tick = 0; tick < ticks; tick++) {
      schedule.runUntil(schedule.now() + TICK);
      watchers.forEach(watcher -> watcher.moveIfLost(processes(), random));
    }
  }

  private void carryOut(PlanStep step) {
    long value = step.number() + 1L;
    switch (step.act()) {
      case PlanStep.Put(int member, int key) ->
          through(member, process -> clients.put(process, key, value));
      case PlanStep.Get(int member, int key) ->
          through(member, process -> clients.get(process, key));
      case PlanStep.CompareAndSet(int member, int key) ->
          through(member, process -> clients.compareAndSet(process, key, value));
      case PlanStep.Background background ->
          through(background.member(), process -> propose(process, background));
      case PlanStep.MalformedEntry(int member, byte[] bytes) ->
          through(
              member,
              process ->
                  process.accept(
                      Request.Proposal.of(
                          process.ids.next(), bytes, new SimulatedProcess.Operator("nonsense"))));
      case PlanStep.GrantLease(int member, int seconds) ->
          through(member, process -> leases.grant(process, step.number(), seconds));
      case PlanStep.RenewLease(int which) -> leases.renew(which);
      case PlanStep.MoveWatcher(int watcher, int member) -> {
        SimulatedProcess process = machine(member).process();
        if (process != null) {
          watchers.get(watcher).moveTo(process);
        }
      }
      case PlanStep.AddMember(int member, boolean learner) ->
          through(member, process -> addMember(process, learner));
      case PlanStep.PromoteLearner(int member) -> through(member, this::promoteLearner);
      case PlanStep.RemoveMember(int member, int leaving) ->
          through(member, process -> removeMember(process, leaving));
      case PlanStep.Transfer(int target) -> transferTo(machine(target).id);
      case PlanStep.Stop(int member, int downFor) -> machine(member).stop(downFor);
      case PlanStep.Kill(int member, int downFor) -> crash(machine(member), false, downFor);
      case PlanStep.PowerLoss(int member, int downFor) -> crash(machine(member), true, downFor);
      case PlanStep.PowerLossDuring(int member, int operations, int downFor) ->
          machine(member).losePowerDuring(operations, downFor);
      case PlanStep.DiskFailure(int member, int operations, int downFor) ->
          machine(member).failDisk(operations, downFor);
      case PlanStep.BitFlip(int member, int where, int downFor) ->
          machine(member).flipBit(where, downFor);
      case PlanStep.DiskFull(int member, int duration) -> machine(member).fillDisk(duration);
      case PlanStep.DiskStall(int member, int duration) -> machine(member).stall(duration);
      case PlanStep.Pause(int member, int duration) -> machine(member).pause(duration);
      case PlanStep.Partition partition -> separate(partition);
      case PlanStep.Flap(int one, int other, int duration) ->
          breakLink(machine(one), machine(other), duration);
      case PlanStep.Flush(int member) -> machine(member).store().flush();
    }
  }

  private void through(int member, java.util.function.Consumer<SimulatedProcess> act) {
    SimulatedMachine machine = machine(member);
    SimulatedProcess process = machine.process();
    if (process != null && machine.isActing()) {
      act.accept(process);
    }
  }

  // Background clients and operators.

  private void propose(SimulatedProcess process, PlanStep.Background background) {
    long lease = 1L + background.number();
    Bytes key = Bytes.utf8("other" + background.number());
    Command command =
        switch (background.kind()) {
          case GRANT -> new Command.LeaseGrant(lease, 60);
          case PUT_WITH_LEASE ->
              new Command.Put(
                  key, Bytes.utf8("" + ++lastBackgroundValue), lease, false, false, false);
          case CHECKPOINT ->
              new Command.LeaseCheckpoint(
                  List.of(new Command.LeaseCheckpoint.Remaining(lease, 30)));
          case REVOKE -> new Command.LeaseRevoke(lease);
          case DELETE -> new Command.DeleteRange(key, Bytes.EMPTY, true);
          case COMPACT ->
              new Command.Compact(
                  Math.max(1, process.state().view().revision() - background.number()));
          case SAMPLE_TIME, PLACE_HOLD, RELEASE_HOLD ->
              ArchiveSteps.command(background, process.state().view().revision());
        };
    long id = process.ids.next();
    process.accept(
        Request.Proposal.of(
            id,
            CommandCodec.encode(id, command),
            new SimulatedProcess.Operator(command.toString())));
  }

  private void addMember(SimulatedProcess process, boolean learner) {
    if (machines.size() < MAX_MEMBERS) {
      var fresh = new MemberId(machines.size() + 1L);
      change(process, new MembershipRequest.Add(fresh, urls(fresh.value()), learner));
      var machine = new SimulatedMachine(fresh, List.of(), this);
      machines.add(machine);
      machine.start();
    }
  }

  private void promoteLearner(SimulatedProcess process) {
    Membership members = process.state().cluster().membership();
    SimulatedProcess leader =
        processes().stream().filter(SimulatedProcess::isLeader).findFirst().orElse(process);
    if (!members.learners().isEmpty()) {
      change(leader, new MembershipRequest.Promote(members.learners().getFirst()));
    }
  }

  private void removeMember(SimulatedProcess process, int leaving) {
    List<MemberId> voters = process.state().cluster().membership().voters();
    if (voters.size() > 1) {
      change(process, new MembershipRequest.Remove(voters.get(leaving % voters.size())));
    }
  }

  private void change(SimulatedProcess process, MembershipRequest request) {
    timeline.add("operator", "asks member", process.machine.id, request);
    process.accept(
        new Request.ChangeMembership(
            process.ids.next(), request, new SimulatedProcess.Operator(request.toString())));
  }

  void transferTo(MemberId target) {
    for (SimulatedProcess process : processes()) {
      if (process.isLeader() && process.machine.isActing()) {
        process.accept(
            new Request.MoveLeadership(
                target, new SimulatedProcess.Operator("transfer to " + target)));
      }
    }
  }

  // Faults.

  private void crash(SimulatedMachine machine, boolean powerLoss, int downFor) {
    if (machine.process() == null) {
      return;
    }
    if (powerLoss) {
      machine.losePower(downFor);
    } else {
      machine.kill(downFor);
    }
    for (SimulatedProcess other : processes()) {
      if (random.nextBoolean()) {
        other.later(random.nextInt(1, TICK), () -> other.disconnected(machine.id));
      }
    }
  }

  /// Partitions some members from the others, in both directions or in one.
  private void separate(PlanStep.Partition partition) {
    timeline.add("network", "is cut", partition);
    for (SimulatedMachine inside : machines) {
      for (SimulatedMachine outside : machines) {
        if (isInside(partition, inside) && !isInside(partition, outside)) {
          network.cut(inside.id, outside.id, partition.duration());
          if (!partition.oneWay()) {
            network.cut(outside.id, inside.id, partition.duration());
          }
        }
      }
    }
  }

  private static boolean isInside(PlanStep.Partition partition, SimulatedMachine machine) {
    return (partition.side() >> (machine.id.value() - 1) & 1) == 1;
  }

  private void breakLink(SimulatedMachine one, SimulatedMachine other, long duration) {
    network.cut(one.id, other.id, duration);
    network.cut(other.id, one.id, duration);
    noticeBreak(one, other);
    noticeBreak(other, one);
  }

  private static void noticeBreak(SimulatedMachine machine, SimulatedMachine other) {
    SimulatedProcess process = machine.process();
    if (process != null) {
      process.disconnected(other.id);
    }
  }

  private void heal() {
    timeline.add("all", "bad luck ends", "");
    faultsEnded = true;
    network.endFaults();
    machines.forEach(SimulatedMachine::recover);
  }

  // Special scenarios.

  private SimulatedProcess electFirst() {
    bootstrap();
    for (int tick = 0; tick < 40 * ELECTION_TICKS; tick++) {
      pass(1);
      for (SimulatedProcess process : processes()) {
        if (process.isLeader()) {
          pass(2);
          return process;
        }
      }
    }
    throw new Invariant.Violation("a fair world elects a leader");
  }

  private void flapAllTheTime() {
    SimulatedProcess leader = electFirst();
    long term = leader.status().leadership().term();
    List<SimulatedMachine> others =
        machines.stream().filter(machine -> machine != leader.machine).toList();
    for (int tick = 0; tick < 300; tick++) {
      for (int i = 0; i < others.size(); i++) {
        boolean mayBeLong = i < 2;
        if (mayBeLong && random.nextInt(3) == 0) {
          breakLink(leader.machine, others.get(i), random.nextInt(1, 20 * TICK));
        } else if (!mayBeLong && tick % 4 == 0) {
          breakLink(leader.machine, others.get(i), random.nextInt(1, TICK / 2));
        }
      }
      pass(1);
      boolean leads = leader.isLeader() && leader.status().leadership().term() == term;
      Invariant.check(leads, "who is heard by a majority leads", leader.status());
    }
  }

  private void killLeader(int maxTicks) {
    SimulatedProcess dead = electFirst();
    dead.machine.kill(Integer.MAX_VALUE);
    // Messages in flight arrive before the connection breaks.
    schedule.runUntil(schedule.now() + plan.faultProfile().maxDelay());
    processes().forEach(process -> process.disconnected(dead.machine.id));
    pass(maxTicks);
    Invariant.check(
        processes().stream().anyMatch(SimulatedProcess::isLeader),
        "a dead leader is replaced soon");
  }

  /// The current status of each member, one per line.
  private String statuses() {
    StringBuilder text = new StringBuilder();
    for (SimulatedMachine machine : machines) {
      SimulatedProcess process = machine.process();
      text.append(machine.id)
          .append(": ")
          .append(
              machine.isGone()
                  ? "left"
                  : machine.isBroken()
                      ? "cannot start"
                      : process == null ? "is down" : process.status())
          .append('\n');
    }
    return text.toString();
  }
}
