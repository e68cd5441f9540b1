package io.kvorum.plugin;

import io.kvorum.crds.ConditionType;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreClusterStatus;
import io.kvorum.operator.cluster.status.StatusBuilder;
import io.kvorum.operator.kubernetes.ConditionList;
import io.kvorum.operator.members.LastBackupRules;
import io.kvorum.operator.members.RolloutRules;
import io.kvorum.operator.model.NodeView;
import io.kvorum.operator.model.ObservedState;
import io.kvorum.operator.model.Plane;
import io.kvorum.operator.model.ReadResult;
import io.kvorum.operator.model.Situation;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.model.VolumeState;
import io.kvorum.operator.objects.ClusterSettings;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/// `kubectl kvorum plan`.
@Command(
    name = "plan",
    description = {
      "Show what the operator would do after kubectl apply -f FILE.",
      "Nothing is changed. The plan assumes that every step succeeds. The exit code is 1 if"
          + " Kubernetes or the operator would reject the edit."
    })
final class PlanCommand implements Callable<Integer> {

  @Option(
      names = {"-f", "--filename"},
      required = true,
      paramLabel = "FILE",
      description =
          "File with the edited StoreCluster, or - for standard input. Other objects are ignored.")
  String file = "";

  @Mixin private final OutputOption output = new OutputOption();

  private final PluginClient api;
  private final PrintWriter out;

  PlanCommand(PluginClient api, PrintWriter out) {
    this.api = api;
    this.out = out;
  }

  @Override
  public Integer call() {
    List<PlanView> plans = Manifest.read(file).stream().map(this::plan).toList();
    output.print(
        out,
        Map.of("items", plans),
        plans.stream().map(PlanView::text).collect(Collectors.joining("\n")));
    return plans.stream().anyMatch(plan -> plan.outcome() == Forecast.End.REJECTED) ? 1 : 0;
  }

  private PlanView plan(Manifest manifest) {
    String namespace = manifest.namespace().orElseGet(api::namespace);
    if (api.namespace != null && !api.namespace.equals(namespace)) {
      throw new PluginException(
          "%s specifies namespace %s, but -n specifies %s"
              .formatted(file, namespace, api.namespace));
    }
    StoreCluster live =
        api.client()
            .resources(StoreCluster.class)
            .inNamespace(namespace)
            .withName(manifest.name())
            .get();
    if (live != null && live.isMarkedForDeletion()) {
      throw new PluginException("StoreCluster %s is being deleted".formatted(manifest.name()));
    }
    StoreCluster edited = manifest.dryRun(api.client(), namespace, live);
    return plan(
        new ApiSnapshot(api, Objects.requireNonNullElse(live, edited), List.of()), live, edited);
  }

  static PlanView plan(ApiSnapshot snapshot, @Nullable StoreCluster live, StoreCluster edited) {
    ClusterSettings settings = snapshot.settings(edited);
    ObservedState observed = snapshot.observe(edited);
    var notes = new ArrayList<>(snapshot.notes());
    if (live != null) {
      notes.addAll(notes(live.getStatus(), snapshot.settings(live), settings, observed));
    }
    Forecast forecast =
        Forecast.of(
            settings.desired(), observed, snapshot.closing(settings, observed.clusterRecord()));
    notes.addAll(notesOnMoves(new Situation(settings.desired(), observed), forecast));
    noteOnHibernation(new Situation(settings.desired(), observed)).ifPresent(notes::add);
    return PlanView.of(live, edited, observed, forecast, notes);
  }

  /// The plugin does not know the store's revision, and so not whether a backup is needed.
  private static Optional<String> noteOnHibernation(Situation s) {
    return s.hibernates() && LastBackupRules.mayBegin(s)
        ? Optional.of(
            "Before the members stop, they wait up to %d minutes for a last backup. Stop your applications first, or their last writes are only on the volumes."
                .formatted(LastBackupRules.LIMIT.toMinutes()))
        : Optional.empty();
  }

  /// Notes on the members that are moved in place of a restart.
  static List<String> notesOnMoves(Situation s, Forecast forecast) {
    List<String> moved =
        forecast.entries().stream()
            .map(Forecast.Entry::step)
            .filter(Step.RemoveMember.class::isInstance)
            .map(Step::member)
            .filter(name ->
                s.ownVoters().stream()
                    .anyMatch(each -> each.name().equals(name) && RolloutRules.mustMove(s, each)))
            .toList();
    if (moved.isEmpty()) {
      return List.of();
    }
    var notes = new ArrayList<String>();
    notes.add(
        "These members are replaced instead of restarted: %s. Each leaves after its successor has joined."
            .formatted(String.join(", ", moved)));
    Collection<NodeView> nodes = s.observed().nodes().values();
    if (!nodes.isEmpty() && nodes.stream().noneMatch(NodeView::open)) {
      notes.add("No node takes the new Pods now. The plan assumes that such nodes are added.");
    }
    return List.copyOf(notes);
  }

  /// Notes on where the operator's actions may differ from the plan.
  private static List<String> notes(
      @Nullable StoreClusterStatus status,
      ClusterSettings stored,
      ClusterSettings edited,
      ObservedState observed) {
    var notes = new ArrayList<String>();
    if (Stream.of(Plane.values()).anyMatch(p -> !Objects.equals(stored.tls(p), edited.tls(p)))) {
      notes.add(
          "Certificates are rotated first. The plan omits those steps because it does"
              + " not read Secrets.");
    }
    if (!Objects.equals(stored.spec().auth(), edited.spec().auth())) {
      notes.add(
          "The plan omits the steps for spec.auth. The users of a removed tenant are revoked.");
    }
    if (observed.members().stream()
        .anyMatch(member ->
            member.volume() instanceof ReadResult.Known<VolumeState>(VolumeState.Present claim)
                && claim.bytes() > edited.desired().volumeBytes())) {
      notes.add("Volumes cannot shrink. If the data fits, the members are replaced.");
    }
    if (status != null
        && Objects.requireNonNullElse(status.votingReplicas(), 0) > observed.members().size()) {
      notes.add("The cluster has voters that the operator did not add. The plan ignores them.");
    }
    Optional.ofNullable(status).flatMap(PlanCommand::noteOnObstacle).ifPresent(notes::add);
    return notes;
  }

  static Optional<String> noteOnObstacle(StoreClusterStatus status) {
    return ConditionList.ifTrue(status.conditions(), ConditionType.STALLED)
        .map(why -> "The cluster is currently stalled: " + why.message())
        .or(() ->
            StatusBuilder.waitingProblem(status)
                .or(() -> ConditionList.ifTrue(status.conditions(), ConditionType.WAITING))
                .map(why -> "The cluster is currently waiting: " + why.message()));
  }
}
