package io.kvorum.operator.users;

import io.kvorum.node.proto.tenancy.TenantLimits;
import io.kvorum.operator.objects.ClusterSettings;
import org.jspecify.annotations.Nullable;

/// What both loops observe of a cluster's accounts.
///
/// @param closed whether the data is new or restored, and its accounts are yet to be verified.
///   Members with the admin port let no client log in until then.
public record ObservedAccounts(
    ClusterSettings settings, StoredAccounts store, boolean closed, TenantRules.Tenants tenants) {
  /// Adds what follows from the spec and the store.
  ///
  /// @param awaitsAuth see [AuthRules#awaitsAuth]
  public static ObservedAccounts of(
      ClusterSettings settings, StoredAccounts store, boolean awaitsAuth) {
    boolean closed = !store.decided() && (awaitsAuth || store.enabled());
    return new ObservedAccounts(
        settings, store, closed, TenantRules.inForce(settings, store, closed));
  }

  @Nullable TenantLimits tenant(String namespace) {
    return tenants.byNamespace().get(namespace);
  }
}
