package io.kvorum.operator.users;

import io.fabric8.kubernetes.client.KubernetesClient;
import io.kvorum.crds.ConditionType;
import io.kvorum.crds.Finding;
import io.kvorum.crds.Reason;
import io.kvorum.crds.StoreUser;
import io.kvorum.crds.StoreUserStatus;
import io.kvorum.crds.TlsSpec;
import io.kvorum.node.proto.tenancy.ListedUser;
import io.kvorum.operator.kubernetes.ConditionList;
import io.kvorum.operator.kubernetes.EventRecorder;
import io.kvorum.operator.model.Obstacle;
import io.kvorum.operator.model.Plane;
import io.kvorum.operator.objects.ClusterSettings;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Stream;

/// Writes the status of a StoreUser.
record UserStatuses(KubernetesClient client, EventRecorder events, StoreUser user, Instant now) {
  /// The reasons for which nobody has to act on the StoreUser.
  private static final Set<Reason> PASSING =
      Set.of(Reason.PROGRESSING, Reason.NO_QUORUM, Reason.PAUSED);

  /// About how many of a tenant's users get its usage in each interval. It changes all the time.
  private static final int USAGE_UPDATES = 16;

  private StoreUserStatus before() {
    return Objects.requireNonNullElse(user.getStatus(), StoreUserStatus.EMPTY);
  }

  /// Whether the status is about this spec and an existing cluster.
  boolean isSettled() {
    return Objects.equals(before().observedGeneration(), user.getMetadata().getGeneration())
        && !ConditionList.hasReason(
            before().conditions(), ConditionType.READY, Reason.CLUSTER_NOT_FOUND);
  }

  /// Reports why nothing was compared with the store. The rest of the status stays, because it
  /// tells when an overlap ends.
  void report(Finding why) {
    write(why, before());
  }

  void report(AccountStep.Report report, ObservedAccounts seen, ObservedCredentials credentials) {
    if (!report.verified()) {
      report(Objects.requireNonNull(report.finding()));
      return;
    }
    ObservedCredentials.Usable usable = Objects.requireNonNull(credentials.usable());
    List<String> previous =
        seen.store().family(UserRules.name(user)).stream()
            .map(ListedUser::getName)
            .filter(name -> !name.equals(usable.username()))
            .toList();
    Instant until = previous.isEmpty() ? null : usable.rotatedAt().plus(UserRules.overlap(user));
    String ready =
        "Secret %s has the credentials%s%s%s"
            .formatted(
                user.secretName(),
                seen.store().enabled()
                    ? ""
                    : "; nothing is enforced while the cluster has auth.enabled: false",
                until == null
                    ? ""
                    : "; those of %s still work until %s"
                        .formatted(String.join(", ", previous), until),
                earlierCertificates(seen.settings()));
    String namespace = user.getMetadata().getNamespace();
    Optional<TenantUse> tenant = TenantUse.of(seen, namespace);
    Optional<Finding> fullness = tenant.flatMap(TenantUse::warning);
    int users = seen.store().suffixes(Grant.USER_ROLE + namespace + "/").size();
    Optional<TenantUse> update =
        tenant.filter(_ ->
            before().keys() == null
                || !fullness.equals(fullness(before()))
                || ThreadLocalRandom.current().nextInt(users + 1) <= USAGE_UPDATES);
    write(
        Optional.ofNullable(report.finding())
            .or(() -> unenforced(seen))
            .orElse(new Finding(Reason.AS_EXPECTED, ready)),
        new StoreUserStatus(
            null,
            null,
            fullness.stream().toList(),
            usable.username(),
            user.secretName(),
            until == null ? null : previous,
            until,
            update.map(TenantUse::keys).orElse(before().keys()),
            update.map(TenantUse::bytes).orElse(before().bytes()),
            tenant.map(TenantUse::quotaBytes).filter(quota -> quota > 0).orElse(null)));
  }

  /// The warning that the user's tenant is near a limit.
  private static Optional<Finding> fullness(StoreUserStatus status) {
    return Objects.requireNonNullElse(status.warnings(), List.<Finding>of()).stream()
        .filter(warning -> warning.reason() == Reason.TENANT_NEARLY_FULL)
        .findFirst();
  }

  /// Why the user's permissions mean nothing. Only a spec may choose that, with `enabled: false`.
  private static Optional<Finding> unenforced(ObservedAccounts seen) {
    if (seen.store().enabled() || seen.settings().spec().auth() != null) {
      return Optional.empty();
    }
    return Optional.of(
        new Finding(
            Reason.INVALID_USER,
            "nothing enforces the permissions, because StoreCluster %s has no spec.auth and lets every client do everything; add auth: {enabled: true} to it, or first auth: {enabled: false} while its clients have no credentials"
                .formatted(seen.settings().naming().cluster())));
  }

  /// The status's caveat for an external CA, or an empty string. Its certificate for a deleted
  /// StoreUser of this name would still log in, and nothing tells whether there was one.
  private String earlierCertificates(ClusterSettings settings) {
    return !settings.asksForCertificates(Plane.CLIENT)
            || settings.tls(Plane.CLIENT).source() == TlsSpec.Source.OPERATOR
        ? ""
        : "; if a deleted StoreUser had a certificate for %s, that works too until it expires, or until you rotate the credentials"
            .formatted(UserRules.username(user));
  }

  /// Sets the conditions and the warnings of the spec, and takes all else from `rest`.
  private void write(Finding finding, StoreUserStatus rest) {
    Long generation = user.getMetadata().getGeneration();
    var conditions = new ConditionList(before().conditions(), generation, now);
    if (finding.reason() == Reason.AS_EXPECTED) {
      conditions.add(ConditionList.Readiness.READY, finding);
    } else if (PASSING.contains(finding.reason())) {
      conditions.add(ConditionList.Readiness.RECONCILING, finding);
    } else {
      conditions.add(Obstacle.of(finding));
    }
    List<Finding> warnings =
        Stream.concat(UserWarnings.of(user).stream(), fullness(rest).stream()).toList();
    var status =
        new StoreUserStatus(
            generation,
            conditions.list(),
            warnings.isEmpty() ? null : warnings,
            rest.username(),
            rest.secretName(),
            rest.previousUsernames(),
            rest.previousExpirationTime(),
            rest.keys(),
            rest.bytes(),
            rest.quotaBytes());
    if (!status.equals(user.getStatus())) {
      var changed = new StoreUser();
      changed.setMetadata(user.getMetadata());
      changed.setSpec(user.getSpec());
      changed.setStatus(status);
      client.resource(changed).updateStatus();
      fullness(status)
          .filter(_ -> fullness(before()).isEmpty())
          .ifPresent(news -> events.record(user, true, news.reason(), news.message()));
    }
  }
}
