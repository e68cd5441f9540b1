package io.kvorum.operator.standby;

import io.kvorum.crds.Finding;
import io.kvorum.crds.Reason;
import io.kvorum.crds.StoreClusterStatus;
import io.kvorum.node.proto.standby.StandbyRecord;
import io.kvorum.node.proto.standby.StandbyRecord.Problem;
import io.kvorum.node.proto.standby.StandbyState;
import io.kvorum.node.standby.CoordinatorRules;
import io.kvorum.node.standby.CoordinatorRules.Seen;
import io.kvorum.node.standby.Phases;
import io.kvorum.operator.model.DataOrigin.ImportStage;
import io.kvorum.operator.model.Situation;
import io.kvorum.operator.objects.Labels;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// What a cluster's status says of its import.
public final class StandbyHealthRules {
  /// A standby that is further behind is not Ready.
  private static final Duration MAX_LAG = Duration.ofSeconds(15);

  private StandbyHealthRules() {}

  /// Why a standby is not Ready.
  public static Optional<Finding> problem(Situation s) {
    if (s.importStage() != ImportStage.STANDBY || s.desired().replicas() == 0) {
      return Optional.empty();
    }
    Seen seen = s.standby().seen();
    if (seen == null) {
      return Optional.of(
          new Finding(
              Reason.CATCHING_UP,
              "the operator does not know yet how far the standby has followed its source"));
    }
    StandbyRecord record = seen.state().getRecord();
    if (!s.standby().imports()) {
      return Optional.of(
          new Finding(
              Reason.SOURCE_UNAVAILABLE,
              "spec.bootstrap.importFrom was removed before the cut-over; put it back"));
    }
    return AgentPodRules.obstacle(s)
        .or(() ->
            Optional.of(
                    "the standby may be falling behind: no agent reports that it copies the source's writes; see "
                        + s.naming()
                            .kubectl("logs -l", Labels.AGENT_OF + "=" + s.naming().cluster()))
                .filter(_ -> seen.isSilent()))
        .filter(_ -> !Phases.isFinal(record.getProblem()))
        .map(why -> new Finding(Reason.AGENT_UNAVAILABLE, why))
        .or(() -> Optional.of(finding(record)).filter(_ -> !isFollowing(s, record)));
  }

  static boolean isFollowing(Situation s, StandbyRecord record) {
    return record.getProblem() == Problem.NONE
        && record.getCompleteUnixMillis() > 0
        && lag(record, s.observed().now()).compareTo(MAX_LAG) <= 0;
  }

  /// Why a standby that does not follow its source is behind.
  static Finding finding(StandbyRecord record) {
    String message = record.getMessage();
    String check = message + "; check spec.bootstrap.importFrom";
    return switch (record.getProblem()) {
      case NONE, UNRECOGNIZED ->
          new Finding(Reason.CATCHING_UP, "the standby is catching up with its source");
      case VERIFYING ->
          new Finding(
              Reason.CATCHING_UP,
              "the standby is being compared with its source" + CoordinatorRules.progress(record));
      case SOURCE_UNAVAILABLE, SOURCE_REJECTED -> new Finding(Reason.SOURCE_UNAVAILABLE, check);
      case WRONG_SOURCE -> new Finding(Reason.SOURCE_CHANGED, check);
      case DIVERGED ->
          new Finding(
              Reason.SOURCE_CHANGED,
              message + "; if the source has the right data, use a Restore with reimport");
      case SOURCE_COMPACTED ->
          new Finding(
              Reason.CATCHING_UP,
              message + "; the import starts over, up to three times in six hours");
      case TARGET_REJECTED ->
          new Finding(
              Reason.TARGET_REJECTED, message + "; raise the quota or spec.config.maxRequestBytes");
      case SOURCE_UNFENCED ->
          new Finding(
              Reason.SPLIT_BRAIN,
              message
                  + "; then create a CutOver with fence None that accepts SplitBrain; the source's later writes are not copied");
    };
  }

  public static Optional<Finding> splitBrain(Situation s) {
    return s.standby()
        .record()
        .filter(record -> record.getProblem() == Problem.SOURCE_UNFENCED)
        .map(StandbyHealthRules::finding);
  }

  public static Optional<Finding> draining(Situation s) {
    if (s.importStage() != ImportStage.DRAINING) {
      return Optional.empty();
    }
    return Optional.of(
        new Finding(
            Reason.DRAINING,
            "copied leases do not expire while the source can renew them; shut the source down, then create a CutOver with fence None; if no agent can ask the source, add SplitBrain to its cutOver.accept"));
  }

  /// Whether a standby rejects readers, because it has no users that they could log in as.
  public static boolean rejectsReads(Situation s) {
    Seen seen = s.standby().seen();
    return s.importStage() == ImportStage.STANDBY
        && s.standby().awaitsAuth()
        && (seen == null || !seen.state().getAuthEnabled());
  }

  /// Null unless the record says that the cluster is a standby.
  public static StoreClusterStatus.@Nullable StandbyStatus status(
      @Nullable Seen seen, Instant now) {
    if (seen == null || Phases.takesWrites(seen.state().getRecord())) {
      return null;
    }
    StandbyState state = seen.state();
    StandbyRecord record = state.getRecord();
    boolean isKnown = record.getCompleteUnixMillis() > 0;
    return new StoreClusterStatus.StandbyStatus(
        state.getRevision(),
        isKnown ? Instant.ofEpochSecond(record.getCompleteUnixMillis() / 1_000) : null,
        Math.max(0, record.getSource().getRevision() - state.getRevision()),
        isKnown ? Math.max(0, lag(record, now).toSeconds()) : null,
        record.getSource().getVersion(),
        state.getAuthEnabled(),
        state.getTenantsCount() == 0 ? null : List.copyOf(state.getTenantsList()),
        (int)
            record.getSource().getAlarmsList().stream()
                .filter(id ->
                    !Phases.isFence(id)
                        || (id != record.getFence()
                            && !record.getAbandonedFencesList().contains(id)))
                .count(),
        record.getSource().getVoters(),
        record.getSource().getDatabaseBytes() == 0 ? null : record.getSource().getDatabaseBytes());
  }

  private static Duration lag(StandbyRecord record, Instant now) {
    return Duration.between(Instant.ofEpochMilli(record.getCompleteUnixMillis()), now);
  }
}
