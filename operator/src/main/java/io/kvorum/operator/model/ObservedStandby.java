package io.kvorum.operator.model;

import io.kvorum.crds.StoreOperationSpec;
import io.kvorum.node.net.time.GoDuration;
import io.kvorum.node.proto.standby.StandbyRecord;
import io.kvorum.node.standby.CoordinatorRules.Seen;
import io.kvorum.node.standby.Phases;
import io.kvorum.operator.model.DataOrigin.ImportStage;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// What was observed of an import and its cut-overs.
///
/// @param imports whether the spec has `bootstrap.importFrom`
/// @param seen the record in the store; null if it could not be read just now
/// @param awaitsAuth whether members reject clients until authentication is enabled
/// @param agents oldest first, without those that are being deleted
/// @param cutOvers the unfinished ones, oldest first
public record ObservedStandby(
    boolean imports,
    @Nullable Seen seen,
    boolean awaitsAuth,
    List<Agent> agents,
    List<CutOver> cutOvers,
    List<Reimport> reimports) {
  public static final ObservedStandby NONE =
      new ObservedStandby(false, null, false, List.of(), List.of(), List.of());

  /// The Pod of an agent.
  ///
  /// @param since when it began to run, or else when it was created
  /// @param members those that it has the addresses of
  /// @param outdated whether it was made from other settings
  /// @param obstacle why it does not run, if Kubernetes says so
  public record Agent(
      String name,
      String node,
      State state,
      Instant since,
      List<String> members,
      boolean outdated,
      @Nullable String obstacle) {
    /// An agent on a lost node may still be running.
    public enum State {
      STARTING,
      RUNNING,
      NODE_LOST,
      FINISHED
    }

    public boolean runs() {
      return state == State.RUNNING;
    }
  }

  /// A StoreOperation of the type CutOver.
  public record CutOver(
      OperationRequest request, StoreOperationSpec.CutOver spec, ReadResult<Source> source) {
    public boolean fences() {
      return spec.fence() == StoreOperationSpec.Fence.ALARM;
    }

    public Duration maxPause() {
      return GoDuration.parse(spec.maxPause());
    }

    public boolean owns(StandbyRecord record) {
      return record.getRequest().getId().equals(request.uid());
    }
  }

  /// The source's objects, as a cut-over finds them.
  ///
  /// @param redirect what is left to change; null if nothing is
  /// @param pods the Pods that its StatefulSet still has
  /// @param stopped whether no member of the source can be running
  public record Source(
      Preflight preflight,
      Step.@Nullable RedirectClients redirect,
      List<String> pods,
      boolean stopped) {}

  /// The result of the preflight check. Each message has its remedy.
  ///
  /// @param damage those rejections that say how stopping the source would damage it
  public record Preflight(List<String> rejections, List<String> damage, List<String> warnings) {}

  /// A StoreOperation that imports again. `ended` is null until it has.
  public record Reimport(String name, String uid, @Nullable Instant ended) {}

  public Optional<StandbyRecord> record() {
    return Optional.ofNullable(seen).map(each -> each.state().getRecord());
  }

  /// Whether anything but the store says that the cluster has or had an import.
  public boolean isExpected(DataOrigin origin) {
    return imports || origin.importStage() != null;
  }

  /// A cluster with an import is a standby until its record has said otherwise.
  public ImportStage stage(DataOrigin origin) {
    if (seen == null) {
      return Objects.requireNonNullElse(
          origin.importStage(), imports ? ImportStage.STANDBY : ImportStage.OPEN);
    }
    StandbyRecord record = seen.state().getRecord();
    if (!Phases.takesWrites(record)) {
      return ImportStage.STANDBY;
    }
    return record.getPhase() == StandbyRecord.Phase.OPEN ? ImportStage.OPEN : ImportStage.DRAINING;
  }

  public boolean isReimport(String uid) {
    return reimports.stream().anyMatch(each -> each.uid().equals(uid));
  }

  public ObservedStandby with(List<Agent> others) {
    return new ObservedStandby(imports, seen, awaitsAuth, others, cutOvers, reimports);
  }
}
