package io.kvorum.node.sim;

import io.kvorum.node.core.invariant.Invariant;
import io.kvorum.node.core.kv.model.ArchiveCommand;
import io.kvorum.node.core.kv.model.Hold;
import io.kvorum.node.core.kv.model.TimeSample;
import io.kvorum.node.core.kv.read.HistoryWalk;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.sim.PlanStep.Background.Kind;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.random.RandomGenerator;

/// The steps of an archive: holds that are placed, moved and released, notes of the revision clock,
/// and compactions that overtake the holds.
final class ArchiveSteps {
  private static final List<Kind> KINDS =
      List.of(Kind.SAMPLE_TIME, Kind.PLACE_HOLD, Kind.RELEASE_HOLD, Kind.COMPACT, Kind.COMPACT);

  private static final int NUMBERS = 8;
  private static final int ARCHIVES = 2;

  /// About three changes, so that some holds break.
  private static final long BYTES_PER_NUMBER = 75;

  /// Times go up and down, by less and by more than sound clocks differ.
  private static final long MILLIS_PER_NUMBER = 20_000;

  private ArchiveSteps() {}

  /// Adds such steps to a plan.
  static SimulationPlan addTo(SimulationPlan plan, RandomGenerator random) {
    var steps = new ArrayList<>(plan.steps());
    double chance = random.nextDouble(0.05, 0.3);
    for (int tick = 0; tick < plan.faultProfile().ticks(); tick++) {
      if (random.nextDouble() < chance) {
        Kind kind = KINDS.get(random.nextInt(KINDS.size()));
        var act = new PlanStep.Background(random.nextInt(1 << 10), kind, random.nextInt(NUMBERS));
        steps.add(new PlanStep(steps.size(), tick, act));
      }
    }
    steps.sort(Comparator.comparingInt(PlanStep::tick));
    return plan.with(plan.faultProfile(), steps);
  }

  /// The command of a step, on a member that is at the revision.
  static ArchiveCommand command(PlanStep.Background step, long revision) {
    String archive = "archive" + step.number() % ARCHIVES;
    long size = step.number() + 1L;
    return switch (step.kind()) {
      case SAMPLE_TIME ->
          new ArchiveCommand.SampleTime(new TimeSample(revision, size * MILLIS_PER_NUMBER));
      case PLACE_HOLD ->
          new ArchiveCommand.PlaceHold(new Hold(archive, revision + 1, size * BYTES_PER_NUMBER));
      case RELEASE_HOLD -> new ArchiveCommand.ReleaseHold(archive, Long.MAX_VALUE);
      case GRANT, PUT_WITH_LEASE, CHECKPOINT, REVOKE, DELETE, COMPACT ->
          throw Invariant.unreachable("not a step of an archive: " + step);
    };
  }

  /// Whether the view has changes for every revision from the hold's first on.
  static boolean isKept(Hold hold, ReadView view) {
    long last = hold.firstRevision() - 1;
    try (HistoryWalk changes = view.archive().changes(hold.firstRevision())) {
      while (changes.next() && changes.main() <= last + 1) {
        last = changes.main();
      }
    }
    return last == view.revision();
  }
}
