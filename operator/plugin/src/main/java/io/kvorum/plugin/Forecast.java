package io.kvorum.plugin;

import io.kvorum.crds.ApiName;
import io.kvorum.crds.Finding;
import io.kvorum.operator.cluster.Planner;
import io.kvorum.operator.cluster.status.Stall;
import io.kvorum.operator.members.RolloutRules;
import io.kvorum.operator.model.DesiredState;
import io.kvorum.operator.model.MaintenanceWindow;
import io.kvorum.operator.model.Naming;
import io.kvorum.operator.model.ObservedStandby;
import io.kvorum.operator.model.ObservedState;
import io.kvorum.operator.model.ReadResult;
import io.kvorum.operator.model.Situation;
import io.kvorum.operator.model.Step;
import java.time.Duration;
import java.time.Instant;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;

/// The steps that the operator would take if every step succeeded and nothing else failed. The real
/// planner chooses each step, against an [IdealCluster].
///
/// @param why the reason for the planner's wait or rejection; for `DONE`, why nothing is left to do
public record Forecast(List<Entry> entries, End end, String why) {

  /// How far the clock advances while the planner waits. An outage is tracked only if it is
  /// observed often enough.
  private static final Duration POLL_INTERVAL = Duration.ofSeconds(30);

  /// A longer wait counts as endless.
  private static final Duration LONGEST_WAIT = Duration.ofHours(24);

  /// Far more iterations than the longest change of nine members and the longest wait need.
  private static final int MOST_PASSES = 50_000;

  /// One step, and the cluster's state right after it.
  ///
  /// @param leader the name of the leader; empty if there is none
  /// @param failuresTolerated how many more voters may fail. It is negative during an outage, and
  ///   empty before the cluster is bootstrapped.
  /// @param at the earliest time of the step, given the waits before it
  public record Entry(Step step, String leader, OptionalInt failuresTolerated, Instant at) {}

  /// How the forecast ends.
  public enum End implements ApiName {
    DONE,
    /// The planner waits for something that it cannot cause itself.
    WAITS,
    /// The desired Pod would be rejected, so the members keep their current Pods.
    REJECTED,
    /// What follows depends on data that only members can read.
    UNKNOWN
  }

  /// The forecast for a cluster whose members are never closed.
  public static Forecast of(DesiredState desired, ObservedState observed) {
    return of(desired, observed, null);
  }

  static Forecast of(DesiredState desired, ObservedState observed, @Nullable ClosingModel closing) {
    var cluster = new IdealCluster(desired, observed);
    var entries = new ArrayList<Entry>();
    if (!observed.standby().cutOvers().isEmpty()) {
      return new Forecast(
          entries, End.UNKNOWN, remediation(observed.standby().cutOvers().getFirst()));
    }
    for (int pass = 0; pass < MOST_PASSES; pass++) {
      ObservedState state = cluster.observe();
      if (state.clusterRecord().origin().recovery() != null) {
        return new Forecast(entries, End.UNKNOWN, "the cluster is being recovered");
      }
      Step step = Planner.next(desired, state).step();
      if (closing != null && !desired.paused()) {
        if (step instanceof Step.Wait || step instanceof Step.Done) {
          step = closing.next(state).orElse(step);
        }
        closing.perform(state, step);
      }
      if (step instanceof Step.Done) {
        Optional<Instant> opens = nextWindow(desired, cluster.observe());
        if (opens.isEmpty()) {
          return done(entries, desired, cluster.observe(), step);
        }
        cluster.moveClockTo(opens.get());
        entries.add(cluster.entry(awaitWindow(desired.naming(), opens.get())));
      } else if (!(step instanceof Step.Wait)) {
        if (!cluster.perform(step)) {
          return new Forecast(entries, End.UNKNOWN, step.reason());
        }
        entries.add(cluster.entry(step));
      } else if (!cluster.completeStartsAndEnds() && !waitOut(desired, cluster, step, entries)) {
        return waits(entries, desired, cluster.observe(), step);
      }
    }
    return new Forecast(entries, End.UNKNOWN, "the plan has too many steps");
  }

  /// The agents set the pace of a cut-over, so its steps have no times.
  private static String remediation(ObservedStandby.CutOver cutOver) {
    var parts = new ArrayList<String>();
    parts.add("healthy members are changed only after the cut-over " + cutOver.request().name());
    parts.add(cutOver.request().progress().message());
    if (cutOver.source() instanceof ReadResult.Known<ObservedStandby.Source>(var source)) {
      Step.RedirectClients redirect = source.redirect();
      if (redirect != null && redirect.service() != null) {
        parts.add("it will redirect Service " + redirect.service());
      }
      if (redirect != null && redirect.statefulSet() != null) {
        parts.add("it will scale StatefulSet %s to 0".formatted(redirect.statefulSet()));
      }
      source
          .preflight()
          .rejections()
          .forEach(why -> parts.add("the preflight check fails: " + why));
    }
    parts.remove("");
    return String.join("; ", parts);
  }

  /// The start of the next maintenance window, if a rolling restart is waiting for one.
  private static Optional<Instant> nextWindow(DesiredState desired, ObservedState observed) {
    var s = new Situation(desired, observed);
    if (desired.paused() || s.hibernates() || RolloutRules.behind(s).isEmpty() || s.mayRollOut()) {
      return Optional.empty();
    }
    return MaintenanceWindow.nextOpening(desired.maintenanceWindows(), observed.now())
        .map(ZonedDateTime::toInstant);
  }

  private static Step awaitWindow(Naming naming, Instant opens) {
    return new Step.Wait(
        "the next maintenance window opens at %s; to go on without it, run %s after the edit"
            .formatted(opens, naming.kubectl("kvorum rollout", naming.cluster())));
  }

  /// Advances the clock until the planner does more than record that members are still down.
  /// Returns false if it never does.
  private static boolean waitOut(
      DesiredState desired, IdealCluster cluster, Step wait, List<Entry> entries) {
    Instant limit = cluster.observe().now().plus(LONGEST_WAIT);
    for (int pass = 0; pass < MOST_PASSES && cluster.observe().now().isBefore(limit); pass++) {
      Step step = Planner.next(desired, cluster.observe()).step();
      if (step instanceof Step.Wait) {
        cluster.moveClockTo(cluster.observe().now().plus(POLL_INTERVAL));
      } else if (step instanceof Step.UpdateMemberState) {
        cluster.perform(step);
      } else {
        entries.add(cluster.entry(wait));
        return true;
      }
    }
    return false;
  }

  private static Forecast done(
      List<Entry> entries, DesiredState desired, ObservedState last, Step done) {
    Finding rejection = last.rejected().pod();
    if (desired.paused()) {
      return new Forecast(entries, End.WAITS, done.reason());
    }
    return rejection == null
        ? new Forecast(entries, End.DONE, done.reason())
        : new Forecast(entries, End.REJECTED, rejection.message());
  }

  private static Forecast waits(
      List<Entry> entries, DesiredState desired, ObservedState last, Step wait) {
    Finding rejection = last.rejected().pod();
    if (rejection != null && !last.clusterRecord().bootstrapped()) {
      return new Forecast(entries, End.REJECTED, rejection.message());
    }
    String why =
        Stall.of(desired, last)
            .map(stall -> stall.member().map(m -> m.name() + ": ").orElse("") + stall.why())
            .orElse(wait.reason());
    return new Forecast(entries, End.WAITS, why);
  }
}
