package io.kvorum.operator.users;

import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.crds.Finding;
import io.kvorum.crds.Reason;
import io.kvorum.crds.StoreUser;
import io.kvorum.crds.StoreUserStatus;
import io.kvorum.operator.kubernetes.ConditionList;
import io.kvorum.operator.kubernetes.KubernetesClients;
import io.kvorum.operator.kubernetes.RecentWrites;
import io.kvorum.operator.objects.Labels;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;

/// Writes the status and the finalizer of StoreUsers.
record UserStatuses(KubernetesClient client, RecentWrites recent) {
  /// The reasons for which nobody has to act on the StoreUser.
  private static final Set<Reason> PASSING =
      Set.of(Reason.PROGRESSING, Reason.NO_QUORUM, Reason.PAUSED);

  static StoreUserStatus of(StoreUser user) {
    return Objects.requireNonNullElse(user.getStatus(), StoreUserStatus.EMPTY);
  }

  /// Sets the conditions, and takes the other fields from `rest`.
  void write(StoreUser user, Finding finding, StoreUserStatus rest, Instant now) {
    Long generation = user.getMetadata().getGeneration();
    ConditionList.Readiness readiness =
        finding.reason() == Reason.AS_EXPECTED
            ? ConditionList.Readiness.READY
            : PASSING.contains(finding.reason())
                ? ConditionList.Readiness.RECONCILING
                : ConditionList.Readiness.STALLED;
    var status =
        new StoreUserStatus(
            generation,
            new ConditionList(of(user).conditions(), generation, now)
                .add(readiness, finding)
                .list(),
            rest.username(),
            rest.secretName(),
            rest.keys(),
            rest.bytes(),
            rest.quotaBytes());
    if (!status.equals(user.getStatus())) {
      var changed = new StoreUser();
      changed.setMetadata(user.getMetadata());
      changed.setSpec(user.getSpec());
      changed.setStatus(status);
      recent.wrote(client.resource(changed).updateStatus());
    }
  }

  /// Returns the object as it is afterwards.
  StoreUser setFinalizer(StoreUser user, boolean wanted) {
    if (user.hasFinalizer(Labels.KEYS_FINALIZER) == wanted) {
      return user;
    }
    List<String> finalizers =
        Stream.concat(
                user.getFinalizers().stream().filter(each -> !each.equals(Labels.KEYS_FINALIZER)),
                Stream.of(Labels.KEYS_FINALIZER).filter(_ -> wanted))
            .toList();
    StoreUser changed =
        client
            .resource(user)
            .patch(
                KubernetesClients.patch(PatchType.JSON_MERGE),
                Serialization.asJson(
                    Map.of(
                        "metadata",
                        Map.of(
                            "resourceVersion",
                            user.getMetadata().getResourceVersion(),
                            "finalizers",
                            finalizers))));
    if (!user.isMarkedForDeletion()) {
      recent.wrote(changed);
    }
    return changed;
  }
}
