package io.kvorum.operator.kubectl;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.kvorum.crds.StoreCluster;
import io.kvorum.operator.plan.DataSafety;
import io.kvorum.operator.plan.Forecast;
import io.kvorum.operator.plan.ObservedMember;
import io.kvorum.operator.plan.ObservedState;
import io.kvorum.operator.plan.PodState;
import io.kvorum.operator.plan.Step;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The output of `plan`: the steps that matter to a user, and their effect on availability.
///
/// @param outcome `Done`, `Waits`, `Refused` or `Unknown`
/// @param lowestMayFail the lowest failure tolerance during the plan, in voters. A negative value
///   means an outage. Null if there is no store yet, or no step.
@JsonInclude(JsonInclude.Include.NON_NULL)
public record PlanView(
    String namespace,
    String name,
    String outcome,
    String summary,
    List<String> changes,
    List<Row> steps,
    List<String> restarted,
    List<String> volumesDeleted,
    @Nullable Integer lowestMayFail,
    List<String> notes) {

  /// One step. `action` is the reason of the step's Event, if it has one. `mayFail` is the failure
  /// tolerance after the step.
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Row(String action, String target, @Nullable Integer mayFail, String why) {}

  /// The plan for an edit. `live` is null for a new cluster.
  public static PlanView of(
      @Nullable StoreCluster live,
      StoreCluster edited,
      ObservedState observed,
      Forecast forecast,
      List<String> notes) {
    List<Row> rows =
        forecast.entries().stream()
            .map(entry -> row(PluginClient.name(edited), observed, entry))
            .filter(row -> !row.action().isEmpty())
            .toList();
    return new PlanView(
        edited.getMetadata().getNamespace(),
        PluginClient.name(edited),
        outcome(forecast.end()),
        summary(forecast, rows.size()),
        live == null ? List.of("a new StoreCluster") : changes(live, edited),
        rows,
        members(observed, member -> isRestarted(member, rows)),
        members(observed, member -> losesVolume(member, rows)),
        observed.clusterRecord().bootstrapped()
            ? rows.stream()
                .map(Row::mayFail)
                .filter(Objects::nonNull)
                .min(Integer::compare)
                .orElse(null)
            : null,
        notes);
  }

  private static Row row(String cluster, ObservedState observed, Forecast.Entry entry) {
    Step step = entry.step();
    Integer mayFail = entry.mayFail().isPresent() ? entry.mayFail().getAsInt() : null;
    if (step instanceof Step.ApplySupport support) {
      return row(cluster, support, mayFail);
    }
    if (step instanceof Step.Wait) {
      String until = StatusView.age(Duration.between(observed.now(), entry.at()));
      return new Row("Wait", "about " + until, mayFail, step.reason());
    }
    return new Row(
        step instanceof Step.CreateVolume ? "CreateVolume" : step.eventReason(),
        step instanceof Step.MoveLeader ? entry.leader() : step.member(),
        mayFail,
        step.reason());
  }

  private static Row row(String cluster, Step.ApplySupport step, @Nullable Integer mayFail) {
    return switch (step.what()) {
      case PEER_SERVICE -> new Row("ApplyService", cluster + "-peer", mayFail, step.reason());
      case CLIENT_SERVICE -> new Row("ApplyService", cluster + "-client", mayFail, step.reason());
      case DISRUPTION_BUDGET ->
          new Row(
              "ApplyBudget",
              cluster,
              mayFail,
              "set the PodDisruptionBudget's minAvailable to " + step.value());
      case DELETION_WAITS -> new Row("SetRetention", cluster, mayFail, step.reason());
      case BOOTSTRAP_STATE, VOLUMES_MARKED -> new Row("", "", mayFail, step.reason());
    };
  }

  private static String outcome(Forecast.End end) {
    return switch (end) {
      case DONE -> "Done";
      case WAITS -> "Waits";
      case REFUSED -> "Refused";
      case UNKNOWN -> "Unknown";
    };
  }

  private static String summary(Forecast forecast, int steps) {
    String take = steps == 1 ? "take 1 step" : "take %d steps".formatted(steps);
    String first = "the operator would " + (steps == 0 ? "" : take + " and then ");
    return switch (forecast.end()) {
      case DONE -> "the operator would " + (steps == 0 ? "do nothing" : take);
      case WAITS -> first + "wait: " + forecast.why();
      case REFUSED -> first + "refuse to create the new Pods: " + forecast.why();
      case UNKNOWN -> first + "continue with steps that cannot be predicted: " + forecast.why();
    };
  }

  private static List<String> members(ObservedState observed, Predicate<ObservedMember> which) {
    return observed.members().stream().filter(which).map(ObservedMember::name).toList();
  }

  private static boolean isRestarted(ObservedMember member, List<Row> rows) {
    return member.pod() instanceof PodState.Present && has(rows, "CreatePod", member);
  }

  /// A claim that is already marked for deletion is lost when the member's Pod is deleted.
  private static boolean losesVolume(ObservedMember member, List<Row> rows) {
    return has(rows, "DeleteVolume", member)
        || (DataSafety.losesVolumeWithPod(member) && has(rows, "DeletePod", member));
  }

  private static boolean has(List<Row> rows, String action, ObservedMember member) {
    return rows.stream()
        .anyMatch(row -> row.action().equals(action) && row.target().equals(member.name()));
  }

  private static List<String> changes(StoreCluster live, StoreCluster edited) {
    var json = new ObjectMapper();
    return changes("spec", json.valueToTree(live.getSpec()), json.valueToTree(edited.getSpec()))
        .toList();
  }

  private static Stream<String> changes(String path, JsonNode before, JsonNode after) {
    if (before.equals(after)) {
      return Stream.empty();
    }
    var fields = new TreeSet<String>();
    before.fieldNames().forEachRemaining(fields::add);
    after.fieldNames().forEachRemaining(fields::add);
    return fields.isEmpty()
        ? Stream.of("%s: %s -> %s".formatted(path, value(before), value(after)))
        : fields.stream()
            .flatMap(field -> changes(path + "." + field, before.path(field), after.path(field)));
  }

  private static String value(JsonNode value) {
    return value.isMissingNode() ? "unset" : value.isTextual() ? value.asText() : value.toString();
  }

  public String text() {
    var text = new StringBuilder("%s/%s: %s\n".formatted(namespace, name, summary));
    changes.forEach(change -> text.append("  ").append(change).append('\n'));
    if (!steps.isEmpty()) {
      var rows = new ArrayList<List<String>>();
      rows.add(List.of("STEP", "ACTION", "TARGET", "MAY-FAIL", "WHY"));
      for (Row step : steps) {
        Integer mayFail = step.mayFail();
        String spare = mayFail == null ? "-" : mayFail < 0 ? "down" : mayFail.toString();
        rows.add(List.of("" + rows.size(), step.action(), step.target(), spare, step.why()));
      }
      text.append('\n').append(OutputOption.table(rows)).append('\n');
      text.append("Restarted: ").append(names(restarted)).append('\n');
      text.append("Volumes deleted: ").append(names(volumesDeleted)).append('\n');
    }
    if (lowestMayFail != null) {
      text.append("Lowest fault tolerance: ").append(tolerance(lowestMayFail)).append('\n');
    }
    notes.forEach(note -> text.append("Note: ").append(note).append('\n'));
    return text.toString();
  }

  private static String tolerance(int mayFail) {
    if (mayFail < 0) {
      return "the cluster is unavailable";
    }
    return mayFail == 0
        ? "the cluster stays available, but no voter may fail"
        : "%d %s may fail".formatted(mayFail, mayFail == 1 ? "voter" : "voters");
  }

  private static String names(List<String> members) {
    return members.isEmpty() ? "none" : String.join(", ", members);
  }
}
