package io.kvorum.plugin;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.databind.JsonNode;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.kvorum.crds.Action;
import io.kvorum.crds.StoreCluster;
import io.kvorum.operator.cluster.status.SpecWarnings;
import io.kvorum.operator.model.DataSafety;
import io.kvorum.operator.model.Naming;
import io.kvorum.operator.model.ObservedMember;
import io.kvorum.operator.model.ObservedState;
import io.kvorum.operator.model.PodState;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.objects.ClusterSettings;
import io.kvorum.operator.objects.PodPolicy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The output of `plan`: the steps that matter to a user, and their effect on availability.
///
/// @param lowestFailuresTolerated the lowest failure tolerance during the plan, in voters. A
///   negative value means an outage. Null if there is no store yet, or no step.
/// @param lockedOut the clients that work today, and may not after the edit
@JsonInclude(JsonInclude.Include.NON_NULL)
public record PlanView(
    String namespace,
    String name,
    Forecast.End outcome,
    String summary,
    List<String> changes,
    List<Row> steps,
    List<String> restarted,
    List<String> volumesDeleted,
    @Nullable Integer lowestFailuresTolerated,
    List<String> lockedOut,
    List<String> notes) {

  /// The steps without an Event that matter to a user.
  private static final Set<Action> ALSO_SHOWN =
      Set.of(
          Action.APPLY_SERVICE,
          Action.APPLY_DISRUPTION_BUDGET,
          Action.ADD_FINALIZER,
          Action.REMOVE_FINALIZER,
          Action.UPDATE_METADATA,
          Action.CREATE_VOLUME,
          Action.WAIT);

  /// One step. `failuresTolerated` is the failure tolerance after the step.
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Row(
      Action action, String target, @Nullable Integer failuresTolerated, String why) {}

  /// The plan for an edit. `live` is null for a new cluster.
  public static PlanView of(
      @Nullable StoreCluster live,
      StoreCluster edited,
      ObservedState observed,
      Forecast forecast,
      List<String> notes) {
    List<Row> rows =
        forecast.entries().stream()
            .filter(entry ->
                entry.step().action().hasEvent() || ALSO_SHOWN.contains(entry.step().action()))
            .map(entry -> row(edited, observed, entry))
            .toList();
    return new PlanView(
        edited.getMetadata().getNamespace(),
        PluginClient.name(edited),
        forecast.end(),
        summary(forecast, rows.size()),
        live == null ? List.of("a new StoreCluster") : changes(live, edited),
        rows,
        members(observed, member -> isRestarted(member, rows)),
        members(observed, member -> losesVolume(member, rows)),
        observed.clusterRecord().bootstrapped()
            ? rows.stream()
                .map(Row::failuresTolerated)
                .filter(Objects::nonNull)
                .min(Integer::compare)
                .orElse(null)
            : null,
        live == null ? List.of() : Lockouts.of(live, edited),
        Stream.concat(warnings(edited), notes.stream()).toList());
  }

  private static Stream<String> warnings(StoreCluster edited) {
    return SpecWarnings.of(ClusterSettings.of(edited, PodPolicy.DEFAULT)).stream()
        .map(warning -> "This spec gets the warning " + StatusView.line(warning) + ".");
  }

  private static Row row(StoreCluster cluster, ObservedState observed, Forecast.Entry entry) {
    Step step = entry.step();
    String target =
        switch (step) {
          case Step.ApplyPeerService _ -> new Naming(PluginClient.name(cluster), "").peerService();
          case Step.ApplyClientService _ ->
              ClusterSettings.of(cluster, PodPolicy.DEFAULT).clientService();
          case Step.DeleteService delete -> delete.name();
          case Step.UpdateMetadata update -> update.object().name();
          case Step.MoveLeader _ -> entry.leader();
          case Step.Wait _ ->
              "about " + StatusView.age(Duration.between(observed.now(), entry.at()));
          default -> step.member().isEmpty() ? PluginClient.name(cluster) : step.member();
        };
    return new Row(
        step.action(),
        target,
        entry.failuresTolerated().isPresent() ? entry.failuresTolerated().getAsInt() : null,
        step instanceof Step.ApplyDisruptionBudget budget
            ? "set the PodDisruptionBudget's minAvailable to " + budget.minAvailable()
            : step.reason());
  }

  private static String summary(Forecast forecast, int steps) {
    String take = steps == 1 ? "take 1 step" : "take %d steps".formatted(steps);
    String first = "the operator would " + (steps == 0 ? "" : take + " and then ");
    return switch (forecast.end()) {
      case DONE -> "the operator would " + (steps == 0 ? "do nothing" : take);
      case WAITS -> first + "wait: " + forecast.why();
      case REJECTED -> first + "refuse to create the new Pods: " + forecast.why();
      case UNKNOWN -> first + "continue with steps that cannot be predicted: " + forecast.why();
    };
  }

  private static List<String> members(ObservedState observed, Predicate<ObservedMember> which) {
    return observed.members().stream().filter(which).map(ObservedMember::name).toList();
  }

  private static boolean isRestarted(ObservedMember member, List<Row> rows) {
    return member.pod() instanceof PodState.Present && has(rows, Action.CREATE_POD, member);
  }

  /// A claim that is already marked for deletion is lost when the member's Pod is deleted.
  private static boolean losesVolume(ObservedMember member, List<Row> rows) {
    return has(rows, Action.DELETE_VOLUME, member)
        || (DataSafety.losesVolumeWithPod(member) && has(rows, Action.DELETE_POD, member));
  }

  private static boolean has(List<Row> rows, Action action, ObservedMember member) {
    return rows.stream()
        .anyMatch(row -> row.action() == action && row.target().equals(member.name()));
  }

  private static List<String> changes(StoreCluster live, StoreCluster edited) {
    var json = new KubernetesSerialization();
    return changes(
            "spec",
            json.convertValue(live.getSpec(), JsonNode.class),
            json.convertValue(edited.getSpec(), JsonNode.class))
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
      rows.add(List.of("STEP", "ACTION", "TARGET", "TOLERATES", "WHY"));
      for (Row step : steps) {
        Integer failuresTolerated = step.failuresTolerated();
        String spare =
            failuresTolerated == null
                ? "-"
                : failuresTolerated < 0 ? "down" : failuresTolerated.toString();
        rows.add(List.of("" + rows.size(), step.action().text(), step.target(), spare, step.why()));
      }
      text.append('\n').append(OutputOption.table(rows)).append('\n');
      text.append("Restarted: ").append(names(restarted)).append('\n');
      text.append("Volumes deleted: ").append(names(volumesDeleted)).append('\n');
    }
    if (lowestFailuresTolerated != null) {
      text.append("Availability: ").append(tolerance(lowestFailuresTolerated)).append('\n');
    }
    lockedOut.forEach(clients -> text.append("Locked out: ").append(clients).append('\n'));
    notes.forEach(note -> text.append("Note: ").append(note).append('\n'));
    return text.toString();
  }

  private static String tolerance(int failuresTolerated) {
    if (failuresTolerated < 0) {
      return "the store does not serve after the steps that say down";
    }
    return failuresTolerated == 0
        ? "the store keeps serving, but a failure would stop it while TOLERATES is 0"
        : "the store keeps serving, and tolerates %d %s at every step"
            .formatted(failuresTolerated, failuresTolerated == 1 ? "failure" : "failures");
  }

  private static String names(List<String> members) {
    return members.isEmpty() ? "none" : String.join(", ", members);
  }
}
