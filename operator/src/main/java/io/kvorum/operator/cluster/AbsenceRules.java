package io.kvorum.operator.cluster;

import io.kvorum.crds.ConditionType;
import io.kvorum.crds.Reason;
import io.kvorum.crds.StoreClusterStatus;
import io.kvorum.operator.cluster.status.Stall;
import io.kvorum.operator.kubernetes.ConditionList;
import io.kvorum.operator.model.DesiredState;
import io.kvorum.operator.model.ListedMember;
import io.kvorum.operator.model.ObservedState;
import io.kvorum.operator.model.Situation;
import io.kvorum.operator.model.Step;
import org.jspecify.annotations.Nullable;

/// Says when a decision must be confirmed, because the caches may lack an object that exists. The
/// cluster is then observed again through the API server, and only the second decision counts.
final class AbsenceRules {
  private AbsenceRules() {}

  static boolean mustConfirm(
      DesiredState desired, ObservedState observed, Step step, @Nullable StoreClusterStatus saved) {
    var s = new Situation(desired, observed);
    return isIrreversible(s, step) || (!s.hasQuorum() && (saved == null || isBadNews(s, saved)));
  }

  static boolean isIrreversible(Situation s, Step step) {
    return switch (step) {
      case Step.RemoveMember _,
          Step.DeleteStoreMember _,
          Step.RetireVolume _,
          Step.FencePod _,
          Step.RemoveFinalizer _ ->
          true;
      case Step.ApplyBootstrapState apply -> apply.state() == ObservedState.BootstrapState.NEW;
      case Step.CreateStoreMember create -> create.seed();
      case Step.UpdateClusterState save -> !save.clusterRecord().origin().equals(s.origin());
      case Step.UpdateOperationStatus save -> save.progress().phase().isFinal();
      case Step.UpdateStandby _ -> s.standby().cutOvers().isEmpty();
      default -> step.deletedCopy().isPresent();
    };
  }

  /// Whether a confirmation must read the Secrets again. An old copy can make a member seem silent,
  /// or a Pod seem to have its certificate. Neither matters for a removal while all members answer.
  static boolean mustConfirmSecrets(Situation s, Step step) {
    boolean removes =
        step instanceof Step.RemoveMember
            || step instanceof Step.DeleteStoreMember
            || step.deletedCopy().isPresent();
    return !(removes
        && s.origin().recovery() == null
        && s.hasQuorum()
        && s.listedMembers().stream().allMatch(ListedMember::healthy));
  }

  /// Whether the status is about to report the loss of the quorum or of the data.
  private static boolean isBadNews(Situation s, StoreClusterStatus saved) {
    return saved.hasQuorum()
        || saved.health() == null
        || (!ConditionList.hasReason(saved.conditions(), ConditionType.STALLED, Reason.DATA_LOST)
            && Stall.of(s.desired(), s.observed())
                .filter(stall -> stall.reason() == Reason.DATA_LOST)
                .isPresent());
  }
}
