package io.kvorum.operator.users;

import io.kvorum.crds.AuthSpec;
import io.kvorum.crds.StoreUser;
import io.kvorum.operator.model.AccountsRecord;
import io.kvorum.operator.model.ClusterRecord;
import io.kvorum.operator.objects.ClusterSettings;
import io.kvorum.operator.objects.ContentHash;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// What Kubernetes says about the accounts of a store.
///
/// Its hash covers `spec.auth`, and the versions of the StoreUsers and of their Secrets and root's.
/// Nothing that a Secret holds goes into it.
///
/// @param awaitsAuth whether a new store must wait for an ID
/// @param hash null if a part is unknown, or known to differ from the store
public record Declaration(
    @Nullable AuthSpec auth, boolean awaitsAuth, boolean hasUsers, @Nullable String hash) {

  /// What these settings and users declare.
  ///
  /// @param users the version of each of [#users], by its UID; null if one is unknown or differs
  /// @param root the version of root's Secrets
  public static Declaration of(
      ClusterSettings settings,
      @Nullable String clusterId,
      @Nullable Map<String, String> users,
      String root) {
    AuthSpec auth = settings.spec().auth();
    return new Declaration(
        auth,
        awaitsAuth(settings),
        users == null || !users.isEmpty(),
        users == null ? null : ContentHash.hash(Arrays.asList(clusterId, auth, users, root)));
  }

  /// What an edit declares, for a caller that reads no StoreUser and no Secret. It takes them to be
  /// as the store has them.
  public static Declaration ofEdit(
      ClusterSettings before, ClusterSettings edited, ClusterRecord record) {
    AuthSpec auth = edited.spec().auth();
    boolean isSame = Objects.equals(before.spec().auth(), auth);
    return new Declaration(
        auth, awaitsAuth(edited), false, isSame ? AccountsRecord.of(record).agreed() : null);
  }

  /// A standby has the accounts of its source, so the operator could not write an ID.
  private static boolean awaitsAuth(ClusterSettings settings) {
    return settings.wantsAuth() && settings.importFrom() == null;
  }

  /// The same, if the store has users that it does not declare.
  public Declaration besideOrphans() {
    return new Declaration(auth, awaitsAuth, true, null);
  }

  /// The StoreUsers that may have an account. Those of other namespaces close nothing.
  public static List<StoreUser> users(ClusterSettings settings, List<StoreUser> cached) {
    var mayHaveUsers = new HashMap<String, Boolean>();
    return cached.stream()
        .filter(user -> !user.isMarkedForDeletion())
        .filter(user ->
            mayHaveUsers.computeIfAbsent(
                user.getMetadata().getNamespace(), _ -> mayHaveAccount(settings, user)))
        .toList();
  }

  static boolean mayHaveAccount(ClusterSettings settings, StoreUser user) {
    return !UserRules.isOfTenant(user)
        || TenantRules.mayList(settings, user.getMetadata().getNamespace());
  }

  /// Without `spec.auth`, authentication may have been enabled by hand or in an import's source.
  boolean restrictsAccess() {
    return auth == null ? hasUsers : auth.enabled();
  }
}
