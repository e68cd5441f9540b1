package io.kvorum.operator.users;

import io.kvorum.crds.Finding;
import io.kvorum.crds.Reason;
import io.kvorum.node.proto.tenancy.ListedRole;
import io.kvorum.node.proto.tenancy.TenantLimits;
import io.kvorum.operator.model.ByteSizes;
import io.kvorum.operator.model.Fullness;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/// What a tenant uses of its limits. A limit of 0 is none, or one that the member does not report.
record TenantUse(
    String namespace, long keys, long bytes, long quotaBytes, long leases, long maxLeases) {

  /// Of all tenants that the store has.
  static List<TenantUse> all(ObservedAccounts seen) {
    return seen.tenants().byNamespace().keySet().stream()
        .flatMap(namespace -> of(seen, namespace).stream())
        .toList();
  }

  /// Empty if the namespace is no tenant, or not yet.
  static Optional<TenantUse> of(ObservedAccounts seen, String namespace) {
    TenantLimits limits = seen.tenant(namespace);
    return Optional.ofNullable(limits)
        .map(each -> seen.store().role(Grant.tenantRole(namespace, each)))
        .filter(ListedRole::hasTenant)
        .map(role ->
            new TenantUse(
                namespace,
                role.getKeys(),
                role.getBytes(),
                role.getTenant().getQuotaBytes(),
                role.getLeases(),
                role.getMaxLeases()));
  }

  /// The cluster's warning. It names only the fullest tenant, because a status must stay small.
  static Optional<Finding> warningOfFullest(List<TenantUse> tenants) {
    List<TenantUse> near = tenants.stream().filter(TenantUse::isNearALimit).toList();
    return near.stream()
        .max(Comparator.comparingLong(TenantUse::percent))
        .flatMap(TenantUse::warning)
        .map(fullest ->
            near.size() == 1
                ? fullest
                : new Finding(
                    fullest.reason(),
                    "%d tenants are near a limit; %s".formatted(near.size(), fullest.message())));
  }

  /// The warning for the limit that is nearest, if one is near.
  Optional<Finding> warning() {
    String why =
        Fullness.percent(bytes, quotaBytes) == percent()
            ? "uses %d%% of its quota of %s, beyond which its writes are rejected; delete keys, or raise its quotaBytes in the StoreCluster"
                .formatted(percent(), ByteSizes.text(quotaBytes))
            : "has %d%% of its %d leases, beyond which it gets no more; revoke some, or let keys share them"
                .formatted(percent(), maxLeases);
    return isNearALimit()
        ? Optional.of(
            new Finding(Reason.TENANT_NEARLY_FULL, "the tenant %s %s".formatted(namespace, why)))
        : Optional.empty();
  }

  private boolean isNearALimit() {
    return percent() >= Fullness.WARNS_FROM_PERCENT;
  }

  private long percent() {
    return Math.max(Fullness.percent(bytes, quotaBytes), Fullness.percent(leases, maxLeases));
  }
}
