package io.kvorum.node.sim;

import java.util.List;
import java.util.stream.Collectors;

/// A run violated a property. The message names the property, the seed, the steps and the timeline.
public final class PropertyViolation extends AssertionError {
  private static final long serialVersionUID = 1L;

  private final transient SimulationPlan plan;
  private final String property;

  PropertyViolation(SimulationPlan plan, Throwable violation, String timeline) {
    super(
        "%s%n%nseed %d, %s%n%d steps:%n%s%n%s"
            .formatted(
                text(violation),
                plan.seed(),
                plan.faultProfile(),
                plan.steps().size(),
                steps(plan.steps()),
                timeline),
        violation);
    this.plan = plan;
    this.property = property(violation);
  }

  private static String text(Throwable violation) {
    return violation instanceof RuntimeException
        ? violation.toString()
        : String.valueOf(violation.getMessage());
  }

  /// The violated property, without the details of this run.
  private static String property(Throwable violation) {
    String text = text(violation);
    int detail =
        text.indexOf(':', violation instanceof RuntimeException ? text.indexOf(':') + 1 : 0);
    return detail < 0 ? text : text.substring(0, detail);
  }

  private static String steps(List<PlanStep> steps) {
    return steps.stream()
        .map(step -> "  at %4d  %s".formatted(step.tick(), step.act()))
        .collect(Collectors.joining("\n"));
  }

  SimulationPlan plan() {
    return plan;
  }

  public String property() {
    return property;
  }
}
