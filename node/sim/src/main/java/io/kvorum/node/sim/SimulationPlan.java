package io.kvorum.node.sim;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/// All steps of one run. The seed and the plan determine the run completely.
///
/// @param shortcuts whether members apply small batches in Raft's own run, and let commits wait for
///   appends
record SimulationPlan(
    long seed, FaultProfile faultProfile, List<PlanStep> steps, boolean shortcuts) {
  /// Few enough for contention on each key, and enough to keep each history quick to check.
  static final int KEYS = 3;

  static final int WATCHERS = 2;
  private static final int TICK = Simulation.TICK;

  SimulationPlan {
    steps = List.copyOf(steps);
  }

  SimulationPlan(long seed, FaultProfile faultProfile, List<PlanStep> steps) {
    this(seed, faultProfile, steps, false);
  }

  static SimulationPlan of(long seed) {
    if (GrayFault.of(seed).isPresent()) {
      return new SimulationPlan(seed, FaultProfile.fair(GrayFault.members(seed)), List.of());
    }
    if (MixedDirectories.isOf(seed)) {
      return new SimulationPlan(
          seed, FaultProfile.mixed(MixedDirectories.members(seed)), List.of());
    }
    SimulationPlan plan = withoutShortcuts(seed);
    boolean shortcuts = new Randomness(seed).stream(Randomness.Purpose.SHORTCUTS, 0).nextInt(4) > 0;
    return new SimulationPlan(seed, plan.faultProfile, plan.steps, shortcuts);
  }

  /// The seed's plan for members that take no shortcuts.
  private static SimulationPlan withoutShortcuts(long seed) {
    SimulationPlan plan = withoutLeases(seed);
    RandomGenerator random = new Randomness(seed).stream(Randomness.Purpose.LEASES, 0);
    SimulationPlan leased = random.nextBoolean() ? plan.withLeases(random) : plan;
    return Math.floorMod(seed, 4) == 2 ? ArchiveSteps.addTo(leased, random) : leased;
  }

  /// The seed's plan without the checked leases.
  private static SimulationPlan withoutLeases(long seed) {
    RandomGenerator random = new Randomness(seed).stream(Randomness.Purpose.PLAN, 0);
    FaultProfile faultProfile = FaultProfile.draw(random);
    List<PlanStep> steps = new Drawing(random, faultProfile).steps();
    maybeAddBitFlip(steps, faultProfile, new Randomness(seed).stream(Randomness.Purpose.PLAN, 1));
    return new SimulationPlan(seed, faultProfile, steps);
  }

  private SimulationPlan withLeases(RandomGenerator random) {
    double grants = random.nextDouble(0.02, 0.1);
    double renewals = random.nextDouble(0.1, 1);
    var merged = new ArrayList<PlanStep>();
    int number = steps.size();
    int next = 0;
    for (int tick = 0; tick < faultProfile.ticks(); tick++) {
      while (next < steps.size() && steps.get(next).tick() <= tick) {
        merged.add(steps.get(next++));
      }
      if (random.nextDouble() < grants) {
        int seconds = random.nextInt(4) == 0 ? LeaseClients.LONG_SECONDS : random.nextInt(3, 8);
        merged.add(
            new PlanStep(
                number++, tick, new PlanStep.GrantLease(random.nextInt(1 << 10), seconds)));
      }
      if (random.nextDouble() < renewals) {
        merged.add(new PlanStep(number++, tick, new PlanStep.RenewLease(random.nextInt(1 << 10))));
      }
    }
    return new SimulationPlan(seed, faultProfile, merged);
  }

  /// Adds at most one bit flip, and only if the cluster keeps its quorum without that member.
  private static void maybeAddBitFlip(
      List<PlanStep> steps, FaultProfile faultProfile, RandomGenerator random) {
    if (faultProfile.members() >= 3 && random.nextInt(3) == 0) {
      int tick = random.nextInt(faultProfile.ticks());
      var flip =
          new PlanStep.BitFlip(
              random.nextInt(faultProfile.members()), random.nextInt(1 << 20), TICK);
      int place = 0;
      while (place < steps.size() && steps.get(place).tick() <= tick) {
        place++;
      }
      steps.add(place, new PlanStep(steps.size(), tick, flip));
    }
  }

  /// Members assess their health in the runs of a [GrayFault], and in as many others.
  boolean assessesHealth() {
    return GrayFault.of(seed).isPresent() || GrayFault.of(seed + 8).isPresent();
  }

  boolean mixesDirectories() {
    return MixedDirectories.isOf(seed) && faultProfile.ticks() == 0;
  }

  SimulationPlan with(FaultProfile other, List<PlanStep> fewer) {
    return new SimulationPlan(seed, other, fewer, shortcuts);
  }

  /// Draws steps: first how frequent each kind is in this run, then tick by tick.
  private static final class Drawing {
    private final RandomGenerator random;
    private final FaultProfile faultProfile;
    private final List<PlanStep> steps = new ArrayList<>();
    private final double writes;
    private final double reads;
    private final double swaps;
    private final double background;
    private final double moves;
    private final double membership;
    private final double transfer;
    private final double stop;
    private final double kill;
    private final double powerLoss;
    private final double powerLossDuring;
    private final double diskFailure;
    private final double diskFull;
    private final double stall;
    private final double pause;
    private final double partition;
    private final double flap;
    private final double flush;
    private int tick;

    Drawing(RandomGenerator random, FaultProfile faultProfile) {
      this.random = random;
      this.faultProfile = faultProfile;
      writes = random.nextDouble(0.05, 0.8);
      reads = random.nextDouble(0.05, 0.8);
      swaps = random.nextDouble(0.05, 0.5);
      background = FaultProfile.sometimes(random, 0.4);
      moves = random.nextDouble(0.05);
      membership = FaultProfile.sometimes(random, 0.15);
      transfer = FaultProfile.sometimes(random, 0.05);
      stop = FaultProfile.sometimes(random, 0.03);
      kill = FaultProfile.sometimes(random, 0.05);
      powerLoss = FaultProfile.sometimes(random, 0.05);
      powerLossDuring = FaultProfile.sometimes(random, 0.05);
      diskFailure = FaultProfile.sometimes(random, 0.02);
      diskFull = FaultProfile.sometimes(random, 0.02);
      stall = FaultProfile.sometimes(random, 0.03);
      pause = FaultProfile.sometimes(random, 0.04);
      partition = FaultProfile.sometimes(random, 0.05);
      flap = FaultProfile.sometimes(random, 0.2);
      flush = random.nextDouble(0.02, 0.5);
    }

    List<PlanStep> steps() {
      for (tick = 0; tick < faultProfile.ticks(); tick++) {
        drawClients();
        drawOperators();
        drawFaults();
      }
      return steps;
    }

    private void maybe(double chance, Supplier<PlanStep.Act> act) {
      if (random.nextDouble() < chance) {
        steps.add(new PlanStep(steps.size(), tick, act.get()));
      }
    }

    private int member() {
      return random.nextInt(1 << 10);
    }

    private int duration(int ticks) {
      return random.nextInt(1, ticks * TICK);
    }

    private void drawClients() {
      maybe(writes, () -> new PlanStep.Put(member(), random.nextInt(KEYS)));
      maybe(swaps, () -> new PlanStep.CompareAndSet(member(), random.nextInt(KEYS)));
      maybe(reads, () -> new PlanStep.Get(member(), random.nextInt(KEYS)));
      maybe(background, this::background);
      maybe(moves, () -> new PlanStep.MoveWatcher(random.nextInt(WATCHERS), member()));
    }

    private PlanStep.Act background() {
      List<PlanStep.Background.Kind> kinds = PlanStep.Background.OF_CLIENTS;
      return new PlanStep.Background(
          member(), kinds.get(random.nextInt(kinds.size())), random.nextInt(8));
    }

    private void drawOperators() {
      maybe(membership, this::membershipChange);
      maybe(transfer, () -> new PlanStep.Transfer(member()));
      maybe(stop, () -> new PlanStep.Stop(member(), duration(30)));
    }

    private PlanStep.Act membershipChange() {
      int kind = random.nextInt(4);
      if (kind == 0) {
        return new PlanStep.AddMember(member(), random.nextInt(4) > 0);
      }
      return kind == 1
          ? new PlanStep.RemoveMember(member(), member())
          : new PlanStep.PromoteLearner(member());
    }

    private void drawFaults() {
      maybe(kill, () -> new PlanStep.Kill(member(), duration(60)));
      maybe(powerLoss, () -> new PlanStep.PowerLoss(member(), duration(60)));
      maybe(
          powerLossDuring,
          () -> new PlanStep.PowerLossDuring(member(), random.nextInt(12), duration(60)));
      maybe(
          diskFailure, () -> new PlanStep.DiskFailure(member(), random.nextInt(12), duration(60)));
      maybe(diskFull, () -> new PlanStep.DiskFull(member(), duration(60)));
      maybe(stall, () -> new PlanStep.DiskStall(member(), duration(40)));
      maybe(pause, () -> new PlanStep.Pause(member(), duration(30)));
      maybe(
          partition,
          () -> new PlanStep.Partition(random.nextInt(1 << 7), random.nextBoolean(), duration(40)));
      maybe(flap, () -> new PlanStep.Flap(member(), member(), duration(1)));
      maybe(flush, () -> new PlanStep.Flush(member()));
    }
  }
}
