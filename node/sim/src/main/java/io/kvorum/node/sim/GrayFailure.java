package io.kvorum.node.sim;

import io.kvorum.node.core.health.HealthState.Step;
import io.kvorum.node.core.invariant.Invariant;
import io.kvorum.node.core.replica.Replica;
import io.kvorum.node.sim.GrayFault.Rule;
import io.kvorum.node.sim.ServiceClients.Mode;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.random.RandomGenerator;

/// A run with one lasting [GrayFault]. It checks that clients leave a failing member in time, and
/// stay with any other. Then the clients fall silent. The member must stay degraded until the fault
/// ends, and recover afterwards. Only one that cannot read may count as stuck.
final class GrayFailure {
  private static final int SECOND = 10 * Simulation.TICK;
  private static final int START_SECONDS = 8;
  private static final int LOAD_SECONDS = 35;
  private static final int IDLE_SECONDS = 70;
  private static final int RECOVERY_SECONDS = 30;
  private static final int DURATION = (LOAD_SECONDS + IDLE_SECONDS) * SECOND;
  private static final int CATCH_UP_SECONDS = 3;
  private static final int QUIET_SECONDS = 4;

  /// How long a quorum probe waits for its read.
  private static final int PROBE_DELAY = 200;

  private final Simulation simulation;
  private final GrayFault fault;
  private final RandomGenerator random;
  private final List<SimulatedMachine> all;
  private final ServiceClients clients;
  private SimulatedMachine victim;
  private Step reached = Step.HEALTHY;
  private boolean lasts;

  GrayFailure(Simulation simulation, GrayFault fault) {
    this.simulation = simulation;
    this.fault = fault;
    this.random = simulation.randomness.stream(Randomness.Purpose.PLAN, 0);
    this.all = simulation.machines();
    this.clients = new ServiceClients(simulation, random);
    this.victim = all.getFirst();
  }

  void run() {
    if (fault == GrayFault.FAR_AWAY) {
      degrade(victim, all, 150, 0);
    }
    pass(START_SECONDS, Mode.IDLE);
    simulation.pass(random.nextInt(10));
    begin();
    int allowed = fault.rule == Rule.SERVED_IN_10_SECONDS ? 10 : 20;
    pass(allowed, Mode.TOLERANT);
    pass(LOAD_SECONDS - allowed, fault.rule.drains() ? Mode.DEMANDING : Mode.TOLERANT);
    Invariant.check(
        fault.rule != Rule.HANDS_OVER || (reached != Step.HEALTHY && leader() != victim),
        "a slow member reports it, and does not lead",
        fault);
    pass(IDLE_SECONDS, Mode.IDLE);
    Invariant.check(isAnyStuck() == fault.makesStuck(), "a stuck member stops renewing", fault);
    end();
    pass(CATCH_UP_SECONDS, Mode.IDLE);
    Invariant.check(!isAnyStuck(), "renewals resume with the first progress", fault);
    pass(RECOVERY_SECONDS - CATCH_UP_SECONDS, Mode.IDLE);
    Invariant.check(reached == Step.HEALTHY, "a member recovers without clients", fault);
    requireQuiet();
    simulation.oracle.requireNothingWrittenTwice();
  }

  private boolean isAnyStuck() {
    return simulation.processes().stream().anyMatch(process -> process.healthState().stuck());
  }

  private SimulatedMachine leader() {
    return simulation.processes().stream()
        .filter(SimulatedProcess::isLeader)
        .findFirst()
        .map(process -> process.machine)
        .orElse(victim);
  }

  private void begin() {
    SimulatedMachine leader = leader();
    victim = fault.hitsLeader(simulation.plan.seed()) ? leader : allBut(leader).getFirst();
    simulation.timeline.add(victim.id, "meets", fault);
    lasts = true;
    List<SimulatedMachine> others = allBut(victim);
    int delay = random.nextInt(150, 400);
    double loss = random.nextDouble(0.2, 0.3);
    long end = simulation.schedule.now() + DURATION;
    switch (fault) {
      case PARTITION -> bothWays(victim, others, this::cut);
      case HEARS_NOBODY -> others.forEach(other -> cut(other, victim));
      case HEARD_BY_NOBODY -> others.forEach(other -> cut(victim, other));
      case CUT_FROM_LEADER -> bothWays(victim, List.of(leader), this::cut);
      case SLOW_DISK -> victim.syncDelay = delay;
      case STALLED_DISK -> victim.stall(DURATION);
      case STALLED_APPLY -> victim.applyStalledUntil = end;
      case ALL_APPLY_STALLED -> all.forEach(each -> each.applyStalledUntil = end);
      case GETS_NO_ENTRIES -> others.forEach(other -> other.losesEntriesTo.add(victim.id));
      case SENDS_NO_ENTRIES -> others.forEach(other -> victim.losesEntriesTo.add(other.id));
      case MOVES_AWAY -> degrade(victim, others, 100, 0.01);
      case STARVED_CPU -> makeLate(victim, 2 * delay);
      case SLOW_LINKS -> degrade(victim, others, delay, 0);
      case LOSSY_LINKS -> degrade(victim, others, 0, loss);
      case LOSSY_OUTBOUND ->
          others.forEach(other -> simulation.network.degrade(victim.id, other.id, 0, loss));
      case LOSSY_TO_LEADER -> degrade(victim, List.of(leader), 0, loss);
      case ALL_DISKS_SLOW -> all.forEach(each -> each.syncDelay = random.nextInt(delay, 2 * delay));
      case ALL_DISKS_STALLED -> all.forEach(each -> each.stall(DURATION));
      case ALL_STARVED -> all.forEach(each -> makeLate(each, delay));
      case ALL_LINKS_LOSSY -> all.forEach(each -> degrade(each, all, 0, loss / 2));
      case QUORUM_LOST ->
          others.stream().skip(all.size() / 2 - 1).forEach(each -> bothWays(each, all, this::cut));
      case SLOW_BUT_NEEDED -> {
        victim.syncDelay = delay;
        others.stream().limit(all.size() / 2).forEach(other -> other.kill(DURATION));
      }
      case SLOW_AMONG_OLD_VERSIONS -> {
        victim.syncDelay = delay;
        others.forEach(other -> other.assessesHealth = false);
      }
      case FAR_AWAY -> {}
      case ONE_PAUSE -> victim.pause(random.nextInt(20 * SECOND));
      case RESTART -> victim.kill(random.nextInt(20 * SECOND));
      case CLOCK_JUMP -> victim.clockJump = random.nextInt(3_600 * SECOND);
    }
  }

  private List<SimulatedMachine> allBut(SimulatedMachine one) {
    return all.stream().filter(machine -> machine != one).toList();
  }

  private static void bothWays(
      SimulatedMachine one,
      List<SimulatedMachine> others,
      BiConsumer<SimulatedMachine, SimulatedMachine> act) {
    for (SimulatedMachine other : others) {
      act.accept(one, other);
      act.accept(other, one);
    }
  }

  private void cut(SimulatedMachine from, SimulatedMachine to) {
    simulation.network.cut(from.id, to.id, DURATION);
  }

  private void degrade(
      SimulatedMachine one, List<SimulatedMachine> others, int delay, double loss) {
    bothWays(one, others, (from, to) -> simulation.network.degrade(from.id, to.id, delay, loss));
  }

  /// Lets the process react only now and then.
  private void makeLate(SimulatedMachine machine, int maxPause) {
    if (lasts) {
      int pause = random.nextInt(maxPause / 2, maxPause);
      machine.pause(pause);
      simulation.schedule.in(pause + 20L, () -> makeLate(machine, maxPause));
    }
  }

  private void end() {
    lasts = false;
    for (SimulatedMachine machine : all) {
      machine.syncDelay = 0;
      machine.losesEntriesTo.clear();
      degrade(machine, all, 0, 0);
    }
  }

  private void pass(int seconds, Mode mode) {
    for (int tick = 0; tick < seconds * SECOND / Simulation.TICK; tick++) {
      clients.tick(mode);
      simulation.pass(1);
      for (SimulatedProcess process : simulation.processes()) {
        check(process);
        if (process.healthState().needsConfirmation() && tick % 10 == 0) {
          simulation.processes().forEach(peer -> probeQuorum(process, peer));
        }
      }
    }
  }

  private void check(SimulatedProcess process) {
    Step step = process.healthState().step();
    Invariant.check(
        !process.healthState().stuck() || (process.machine == victim && fault.makesStuck()),
        "a member that is slow, idle or no worse than its peers keeps renewing",
        fault);
    if (!fault.rule.drains()) {
      Step last = fault == GrayFault.SLOW_DISK ? Step.UNREADY : Step.TRANSFER_LEADERSHIP;
      Invariant.check(
          last.isAtLeast(step), "a member that serves keeps its clients", process.healthState());
    }
    if (fault.rule == Rule.STAYS_READY) {
      return;
    }
    if (process.machine != victim || fault.rule == Rule.NO_STEP) {
      Invariant.check(
          step == Step.HEALTHY, "only a degraded minority takes a step", process.healthState());
      return;
    }
    boolean steady = lasts ? step.isAtLeast(reached) : reached.isAtLeast(step);
    // A leader that fails its followers' calls learns only as a follower that its own fail too.
    steady |= fault.rule.drains() && reached == Step.TRANSFER_LEADERSHIP;
    Invariant.check(steady, "nothing flaps", process.healthState());
    Invariant.check(step != Step.DRAIN || !process.isLeader(), "no degraded member leads", fault);
    reached = step;
  }

  /// The peer is reached as a client reaches it. A linearizable read proves its quorum.
  private void probeQuorum(SimulatedProcess asker, SimulatedProcess peer) {
    ClientOperation read = simulation.clients.get(peer, SimulationPlan.KEYS - 1);
    asker.later(
        PROBE_DELAY,
        () -> {
          if (read.result() instanceof ClientOperation.Result.Seen
              || simulation.bug == PlantedBug.PROBE_NEEDS_NO_QUORUM) {
            asker.post(Replica::quorumConfirmed);
          }
        });
  }

  private void requireQuiet() {
    long syncs = syncs();
    victim.reportsSent = 0;
    pass(QUIET_SECONDS, Mode.IDLE);
    Invariant.check(syncs() == syncs, "idle members do not sync", fault);
    Invariant.check(
        victim.reportsSent <= (QUIET_SECONDS + 1) * (all.size() - 1),
        "an idle member reports once a second",
        fault);
  }

  private long syncs() {
    return simulation.processes().stream().mapToLong(process -> process.logStage().syncs()).sum();
  }
}
