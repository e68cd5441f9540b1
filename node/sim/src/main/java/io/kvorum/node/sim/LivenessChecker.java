package io.kvorum.node.sim;

import io.kvorum.node.core.invariant.Invariant;
import io.kvorum.node.core.raft.Membership;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// Checks that a cluster without faults makes progress within a time limit, and ends with every
/// acknowledged write.
///
/// A damaged log may cost the quorum. The log is then repaired, and all goals still apply.
final class LivenessChecker {
  /// The limit for each goal. Several elections may be needed, because timeouts are random and
  /// votes may split.
  private static final int MAX_TICKS = 60 * Simulation.ELECTION_TICKS;

  /// Values that no step of a plan writes.
  private static final long FIRST_VALUE = 1_000_000;

  /// Lease numbers that no step of a plan uses.
  private static final int FIRST_LEASE = 1_000_000;

  /// The time between two leader changes. It is longer than the lease checkpoint interval.
  private static final int LEADER_TERM_TICKS = 45;

  /// The limit for all leases to expire. Each new leader adds an election timeout and the time
  /// since the last checkpoint.
  private static final int MAX_LEASE_TICKS = 1_500;

  private final Simulation simulation;
  private long nextValue = FIRST_VALUE;
  private int nextLease = FIRST_LEASE;
  private @Nullable ClientOperation underWay;

  LivenessChecker(Simulation simulation) {
    this.simulation = simulation;
  }

  void require() {
    require("a write is done", this::writes);
    long goal = simulation.oracle.highestApplied();
    require("all members catch up", () -> allReach(goal));
    for (SimulatedProcess process : currentMembers()) {
      for (int key = 0; key < SimulationPlan.KEYS; key++) {
        SimulatedMachine machine = process.machine;
        int read = key;
        underWay = null;
        require("member " + machine.id + " can read", () -> reads(machine, read));
      }
    }
    if (simulation.leases.any()) {
      requireLeasesToEnd();
    }
    // A change that was requested before the faults ended may have added a member meanwhile.
    // A write of that time may have been acknowledged meanwhile too.
    long lastGoal = simulation.oracle.highestApplied();
    require("all members have caught up", () -> allReach(lastGoal));
    Invariant.check(!currentMembers().isEmpty(), "a member is left to hold what was acknowledged");
    for (SimulatedProcess process : currentMembers()) {
      simulation.oracle.holdsAcknowledged(process.state().view(), lastGoal);
      simulation.oracle.checkState(process.machine.id, process.state().view(), true);
    }
  }

  /// A lease that is not renewed must expire. Some runs keep changing the leader, with a lease that
  /// is longer than any leader's term.
  private void requireLeasesToEnd() {
    RandomGenerator random = simulation.randomness.stream(Randomness.Purpose.LEASES, 1);
    boolean restless = random.nextInt(4) == 0;
    if (restless) {
      require("a lease is granted", this::grants);
    }
    for (int tick = 0; tick < MAX_LEASE_TICKS; tick++) {
      if (simulation.leases.allEnded()) {
        return;
      }
      if (!hasQuorum(newestMembership())) {
        repairLogs();
      }
      if (restless && tick % LEADER_TERM_TICKS == LEADER_TERM_TICKS - 1) {
        List<SimulatedProcess> members = currentMembers();
        simulation.transferTo(members.get(random.nextInt(members.size())).machine.id);
      }
      simulation.pass(1);
    }
    throw new Invariant.Violation("liveness: a lease that nobody renews ends");
  }

  private boolean grants() {
    if (simulation.leases.isWaitedFor(nextLease)) {
      return simulation.leases.isAcknowledged(nextLease);
    }
    for (SimulatedProcess process : currentMembers()) {
      if (process.isLeader()) {
        nextLease++;
        simulation.leases.grant(process, nextLease, LeaseClients.LONG_SECONDS);
        return false;
      }
    }
    return false;
  }

  /// Whether a quorum remains without the members that lost their logs.
  private boolean hasQuorum(Membership members) {
    if (members.voters().isEmpty()) {
      return simulation.machines().stream().noneMatch(SimulatedMachine::isBroken);
    }
    long lost =
        simulation.machines().stream()
            .filter(machine -> machine.isBroken() && members.isVoter(machine.id))
            .count();
    return members.voters().size() - lost >= members.quorum();
  }

  private void require(String goal, BooleanSupplier isReached) {
    if (reaches(isReached)) {
      return;
    }
    if (!hasQuorum(newestMembership()) || isStuckBeforeLastChange()) {
      repairLogs();
      if (reaches(isReached)) {
        return;
      }
    }
    throw new Invariant.Violation("liveness: " + goal + " within " + MAX_TICKS + " ticks");
  }

  /// Gives up at once when the quorum is lost.
  private boolean reaches(BooleanSupplier isReached) {
    for (int tick = 0; tick < MAX_TICKS && hasQuorum(newestMembership()); tick++) {
      if (isReached.getAsBoolean()) {
        return true;
      }
      simulation.pass(1);
    }
    return false;
  }

  private void repairLogs() {
    simulation.machines().stream()
        .filter(SimulatedMachine::isBroken)
        .forEach(SimulatedMachine::repairLog);
  }

  /// Whether a lost log held the only proof that the last change is committed. The others then keep
  /// an older membership, in which that loss may have cost the quorum. Ask only after a whole wait,
  /// in which the members could learn all that is left to know.
  private boolean isStuckBeforeLastChange() {
    Membership newest = newestMembership();
    return !currentMembers().isEmpty()
        && simulation.processes().stream()
            .noneMatch(process -> process.status().membership().equals(newest))
        && currentMembers().stream().noneMatch(process -> hasQuorum(process.status().membership()));
  }

  /// Retries a rejected write, because the leader may be about to be deposed.
  private boolean writes() {
    ClientOperation now = underWay;
    if (now != null && now.result() instanceof ClientOperation.Result.Done) {
      return true;
    }
    if (now == null || !now.isOpen()) {
      for (SimulatedProcess process : currentMembers()) {
        if (process.isLeader()) {
          underWay = simulation.clients.put(process, 0, nextValue++);
          return false;
        }
      }
    }
    return false;
  }

  /// A removal that was requested before the faults ended may still take effect, and a restarting
  /// member may find its log damaged.
  private boolean reads(SimulatedMachine machine, int key) {
    ClientOperation now = underWay;
    SimulatedProcess process = machine.process();
    boolean has = now != null && now.result() instanceof ClientOperation.Result.Seen;
    if (has || machine.isBroken() || !newestMembership().contains(machine.id)) {
      return true;
    }
    if ((now == null || !now.isOpen()) && process != null) {
      underWay = simulation.clients.get(process, key);
    }
    return false;
  }

  private boolean allReach(long index) {
    Membership members = newestMembership();
    List<SimulatedProcess> current = currentMembers();
    long broken =
        simulation.machines().stream()
            .filter(machine -> machine.isBroken() && members.contains(machine.id))
            .count();
    return current.size() + broken == members.voters().size() + members.learners().size()
        && current.stream().allMatch(process -> process.state().appliedIndex() >= index);
  }

  /// The running processes of the newest membership.
  private List<SimulatedProcess> currentMembers() {
    Membership membership = newestMembership();
    var current = new ArrayList<SimulatedProcess>();
    for (SimulatedProcess process : simulation.processes()) {
      if (membership.contains(process.machine.id)) {
        current.add(process);
      }
    }
    return current;
  }

  /// Includes changes that only a stopped member has applied.
  private Membership newestMembership() {
    Membership newest = simulation.oracle.newestMembership();
    if (newest.voters().isEmpty()) {
      for (SimulatedProcess process : simulation.processes()) {
        if (!process.state().cluster().membership().voters().isEmpty()) {
          newest = process.state().cluster().membership();
        }
      }
    }
    return newest;
  }
}
