package io.kvorum.operator.status;

import io.fabric8.kubernetes.api.model.Condition;
import io.kvorum.operator.plan.DataOrigin;
import io.kvorum.operator.plan.DesiredState;
import io.kvorum.operator.plan.ObservedState;
import io.kvorum.operator.plan.ReadResult;
import io.kvorum.operator.plan.Stall;
import io.kvorum.operator.plan.VolumeState;
import io.kvorum.operator.pods.ClusterSettings;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/// Finds the problem that the operator cannot fix by itself, for the `Stalled` condition.
final class StallDetector {

  private static final Pattern NOT_ROOT =
      Pattern.compile("etcdserver: (user name is empty|user name not found|permission denied)");

  /// Longer than any normal startup, election or volume expansion.
  private static final Duration PROGRESS_LIMIT = Duration.ofMinutes(5);

  /// Reasons that waiting does not fix.
  private static final Set<String> STALLING =
      Set.of(
          "Unschedulable", "ImagePull", "Configuration", "OutOfMemory", "Sidecar", "CannotStart");

  private final ClusterHealth cluster;
  private final ClusterSettings settings;
  private final ObservedState observed;
  private final MemberProblems members;

  StallDetector(ClusterHealth cluster, MemberProblems members) {
    this.cluster = cluster;
    this.settings = cluster.settings();
    this.observed = cluster.view().observed();
    this.members = members;
  }

  Optional<Problem> findStall() {
    return refusal()
        .or(this::volumesOfAnother)
        .or(this::writesRefused)
        .or(this::lockedOut)
        .or(() ->
            members.troubles().filter(trouble -> STALLING.contains(trouble.reason())).findFirst())
        .or(() -> Stall.of(settings.desired(), observed).map(this::trouble))
        .or(this::longWithoutQuorum)
        .or(() -> volumeGrows().filter(_ -> hasLasted("Ready", "True")));
  }

  /// A certificate problem, or a Pod or write that Kubernetes rejects.
  Optional<Problem> refusal() {
    if (!cluster.view().encryption().fault().isEmpty()) {
      return Optional.of(new Problem("Certificates", cluster.view().encryption().fault()));
    }
    String pod = observed.refused().pod();
    if (!pod.isEmpty() && cluster.view().encryption().usable()) {
      return Optional.of(
          new Problem(
              "PodRefused",
              "the spec would produce an invalid Pod, so existing Pods are left unchanged: "
                  + pod));
    }
    return cluster.result().objections().stream()
        .findFirst()
        .map(first -> new Problem("StepRefused", first.step().reason() + ": " + first.why()));
  }

  private Optional<Problem> volumesOfAnother() {
    boolean undecided =
        (settings.desired().existingVolumes() == DesiredState.ExistingVolumes.UNDECIDED
                || (settings.desired().existingVolumes() == DesiredState.ExistingVolumes.ADOPT
                    && observed.leftovers().earlier().areSeveral()))
            && observed.members().isEmpty()
            && !cluster.clusterRecord().bootstrapped();
    return undecided && !observed.existingVolumes().isEmpty()
        ? Optional.of(new Problem("VolumesExist", cluster.activity()))
        : Optional.empty();
  }

  /// A Kvorum member that detects its own corruption exits, and its alarm does not block the
  /// others.
  Optional<Problem> writesRefused() {
    boolean corrupt =
        cluster.alarms().stream().anyMatch(alarm -> alarm.contains("CORRUPT"))
            && (settings.upstreamEtcd() || cluster.healthyVoters() == cluster.voters());
    return corrupt
        ? Optional.of(
            new Problem(
                "Corrupt",
                "the CORRUPT alarm blocks all writes; find the member with etcdctl alarm"
                    + " list, delete its Pod and PersistentVolumeClaim, then run etcdctl alarm"
                    + " disarm"))
        : noSpace();
  }

  private Optional<Problem> noSpace() {
    return cluster.alarms().stream()
        .filter(alarm -> alarm.contains("NOSPACE"))
        .findFirst()
        .map(_ ->
            new Problem(
                "NoSpace",
                "the store has exceeded its quota and rejects writes; compact it or increase"
                    + " spec.config.quotaBackendBytes, then run etcdctl alarm disarm"));
  }

  /// The operator has no password. It can authenticate only with its client certificate.
  private Optional<Problem> lockedOut() {
    return NOT_ROOT
        .matcher(cluster.whyOutOfReach() + " " + cluster.activity())
        .results()
        .findFirst()
        .map(words ->
            new Problem(
                "Authentication",
                ("the operator cannot authenticate as root (%s), so it cannot add, replace"
                            + " or update members.")
                        .formatted(words.group())
                    + " It needs a client certificate with CN=root. Run etcdctl auth disable, set"
                    + " spec.tls to {}, then run etcdctl auth enable. If you use your own"
                    + " certificates, require client certificates and give the members one with"
                    + " CN=root"));
  }

  private Problem trouble(Stall found) {
    return new Problem(
        found.reason(),
        found.member().map(m -> members.message(m, found.why())).orElse(found.why()));
  }

  /// Reports a cluster that has had no quorum for too long, whatever the cause.
  private Optional<Problem> longWithoutQuorum() {
    String reason = "NoProgress";
    Condition stalled = cluster.before("Stalled");
    boolean overdue =
        (stalled != null && reason.equals(stalled.getReason()))
            || (hasLasted("Reconciling", "False") && hasLasted("QuorumHealthy", "True"));
    if (!overdue || cluster.hasQuorum() || settings.replicas() == 0 || isFillingVolume()) {
      return Optional.empty();
    }
    return Optional.of(
        new Problem(
            reason,
            "the cluster has had no quorum for more than %d minutes: %s"
                .formatted(
                    PROGRESS_LIMIT.toMinutes(),
                    members
                        .troubles()
                        .findFirst()
                        .map(Problem::message)
                        .orElse(cluster.activity()))));
  }

  /// A Job may take long, and its failures are reported by the planner. The time limit then applies
  /// to the Pod of the restored member.
  private boolean isFillingVolume() {
    DataOrigin origin = cluster.clusterRecord().origin();
    Instant limit = observed.now().minus(PROGRESS_LIMIT);
    boolean restores =
        origin.restore() != null
            && !cluster.clusterRecord().bootstrapped()
            && observed.members().stream().allMatch(m -> cluster.details(m).since().isAfter(limit));
    return restores || origin.recovery() != null;
  }

  Optional<Problem> volumeGrows() {
    return observed.members().stream()
        .filter(member ->
            member.volume() instanceof ReadResult.Known<VolumeState>(VolumeState.Present claim)
                && claim.capacity() > 0
                && claim.capacity() < settings.desired().volumeBytes())
        .findFirst()
        .map(member ->
            new Problem(
                "VolumeGrows",
                ("PersistentVolumeClaim %s has not been expanded yet; run kubectl describe pvc"
                        + " %1$s to see why, and whether its Pod must be restarted")
                    .formatted(member.name())));
  }

  /// Whether the condition has had a status other than `good` for too long.
  private boolean hasLasted(String type, String good) {
    Condition condition = cluster.before(type);
    return condition != null
        && !good.equals(condition.getStatus())
        && condition.getLastTransitionTime() != null
        && observed
            .now()
            .isAfter(Instant.parse(condition.getLastTransitionTime()).plus(PROGRESS_LIMIT));
  }
}
