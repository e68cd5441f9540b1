package io.kvorum.operator.cluster;

import io.kvorum.crds.AuthSpec;
import io.kvorum.crds.TlsSpec;
import io.kvorum.operator.certificates.TlsRotationRules;
import io.kvorum.operator.model.AccessRecord;
import io.kvorum.operator.model.CertificateState;
import io.kvorum.operator.model.ClusterRecord;
import io.kvorum.operator.model.ObservedMember;
import io.kvorum.operator.model.PodState;
import io.kvorum.operator.model.Situation;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.objects.AccessSettings;
import io.kvorum.operator.standby.StandbyRules;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Records the client TLS and the authentication of a spec once they have taken effect. So the
/// revert of an edit that never worked goes back to what did, and that of one that has closed the
/// store leaves it closed.
///
/// The step goes before the planner's, except during a cut-over. A cluster without a record needs
/// none, because its first record includes [AccessSettings#firstRecord].
final class AccessRules {
  private AccessRules() {}

  /// @param hasAuth whether authentication is enabled in the store; empty if that is unknown
  static Optional<Step> remember(AccessSettings access, Situation s, Optional<Boolean> hasAuth) {
    ClusterRecord record = s.clusterRecord();
    if (record.equals(ClusterRecord.NONE) || StandbyRules.urgent(s).findAny().isPresent()) {
      return Optional.empty();
    }
    AccessRecord before = record.access();
    AccessRecord next =
        before == null || !record.bootstrapped()
            ? access.firstRecord()
            : access.record(
                clientTls(access, before.inForce().clientTLS(), s), auth(access, hasAuth));
    return Optional.<Step>of(
            new Step.UpdateClusterState(
                record.withAccess(next), "recording the client TLS and the authentication"))
        .filter(step -> !next.equals(before) && s.objection(step).isEmpty());
  }

  /// Stricter TLS is in force as soon as one member serves with it, which the kept TLS then shows.
  /// Weaker TLS is once all members do, and another source once its certificates are in place.
  private static TlsSpec.Client clientTls(
      AccessSettings access, TlsSpec.Client recorded, Situation s) {
    TlsSpec.Client wanted = access.effective().clientTLS();
    TlsSpec.Client kept = access.kept().clientTLS();
    TlsSpec.ClientAuth asks = AccessSettings.level(wanted);
    TlsSpec.ClientAuth asked = AccessSettings.level(kept);
    boolean isInForce =
        asks == asked
            ? !access.stated().clientTLS().hasSource()
                || asked != AccessSettings.level(recorded)
                || hasCertificates(s)
            : AccessSettings.isStricter(asked, asks) && allRunWithSpec(s);
    return isInForce ? wanted : kept;
  }

  private static boolean hasCertificates(Situation s) {
    CertificateState certificates = s.observed().certificates();
    return !s.desired().paused()
        && certificates.fault() == null
        && TlsRotationRules.progress(certificates).isEmpty();
  }

  private static boolean allRunWithSpec(Situation s) {
    List<ObservedMember> members = s.observed().members();
    return members.stream().anyMatch(ObservedMember::answers)
        && members.stream()
            .allMatch(member ->
                member.pod() instanceof PodState.Present pod && !s.isOutdated(member, pod));
  }

  /// Turning it on or off counts once the store has followed. Other edits count at once.
  private static @Nullable AuthSpec auth(AccessSettings access, Optional<Boolean> hasAuth) {
    AuthSpec stated = access.stated().auth();
    AuthSpec kept = access.kept().auth();
    return stated != null
            && (stated.enabled() == (kept != null) || hasAuth.equals(Optional.of(stated.enabled())))
        ? stated
        : kept;
  }
}
