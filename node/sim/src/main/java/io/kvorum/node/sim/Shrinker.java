package io.kvorum.node.sim;

import java.util.ArrayList;
import java.util.List;

/// Finds a smaller plan that violates the same property, by omitting steps and faults.
final class Shrinker {
  /// The limit on runs. Each takes a few milliseconds.
  private static final int MAX_RUNS = 400;

  private final PlantedBug bug;
  private int runs;

  Shrinker(PlantedBug bug) {
    this.bug = bug;
  }

  /// Returns the same violation with the smallest plan found.
  PropertyViolation shrink(PropertyViolation found) {
    PropertyViolation smallest = attempt(found, withFairLinks(found.plan()));
    int chunk = Math.max(1, smallest.plan().steps().size() / 2);
    while (runs < MAX_RUNS) {
      PropertyViolation before = smallest;
      smallest = withoutChunks(smallest, chunk);
      boolean smaller = smallest.plan().steps().size() < before.plan().steps().size();
      if (chunk == 1 && !smaller) {
        break;
      }
      chunk = Math.max(1, chunk / 2);
    }
    return smallest;
  }

  private static SimulationPlan withFairLinks(SimulationPlan plan) {
    return plan.with(plan.faultProfile().withFairLinks(), plan.steps());
  }

  private PropertyViolation withoutChunks(PropertyViolation found, int chunk) {
    PropertyViolation smallest = found;
    int from = 0;
    while (from < smallest.plan().steps().size() && runs < MAX_RUNS) {
      List<PlanStep> fewer = new ArrayList<>(smallest.plan().steps());
      fewer.subList(from, Math.min(from + chunk, fewer.size())).clear();
      PropertyViolation tried =
          attempt(smallest, smallest.plan().with(smallest.plan().faultProfile(), fewer));
      if (tried == smallest) {
        from += chunk;
      } else {
        smallest = tried;
      }
    }
    return smallest;
  }

  /// Runs another plan. Returns its violation if the property is the same, and `known` otherwise.
  private PropertyViolation attempt(PropertyViolation known, SimulationPlan plan) {
    runs++;
    try {
      Simulation.run(plan, bug);
      return known;
    } catch (PropertyViolation violated) {
      return violated.property().equals(known.property()) ? violated : known;
    }
  }
}
