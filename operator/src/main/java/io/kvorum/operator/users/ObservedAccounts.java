package io.kvorum.operator.users;

import io.kvorum.node.proto.tenancy.TenantLimits;
import io.kvorum.operator.objects.ClusterSettings;
import org.jspecify.annotations.Nullable;

/// What both loops observe of a cluster's accounts.
///
/// @param closed whether the data is new or restored, and no client can log in yet. Members without
///   `--await-auth` still serve clients while authentication is disabled.
public record ObservedAccounts(
    ClusterSettings settings, StoredAccounts store, boolean closed, TenantRules.Tenants tenants) {
  /// Adds what follows from the spec and the store.
  ///
  /// @param awaitsAuth see [AuthRules#awaitsAuth]
  public static ObservedAccounts of(
      ClusterSettings settings, StoredAccounts store, boolean awaitsAuth) {
    boolean closed =
        !store.decided() && (awaitsAuth || (settings.hasAdminPort() && store.enabled()));
    return new ObservedAccounts(
        settings, store, closed, TenantRules.inForce(settings, store, closed));
  }

  @Nullable TenantLimits tenant(String namespace) {
    return tenants.byNamespace().get(namespace);
  }
}
