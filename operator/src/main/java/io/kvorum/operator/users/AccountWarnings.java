package io.kvorum.operator.users;

import com.google.common.base.Ascii;
import com.google.common.collect.Sets;
import io.kvorum.crds.Finding;
import io.kvorum.crds.Reason;
import io.kvorum.node.proto.tenancy.ListedUser;
import io.kvorum.operator.model.BuiltInUser;
import io.kvorum.operator.model.ClusterRecord;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/// What the owner of a cluster should know about its tenants' limits, and about the accounts that
/// the operator does not manage.
public final class AccountWarnings {
  static final Set<Reason> REASONS =
      Set.of(Reason.UNDECLARED_AUTH, Reason.UNDECLARED_USERS, Reason.TENANT_NEARLY_FULL);

  /// The length limit for the user names in a warning. A status must stay small.
  private static final int MAX_NAMES_CHARS = 4_000;

  private AccountWarnings() {}

  /// Without `spec.auth`, the remedy for root is to add that, so root is not named among the
  /// unmanaged users.
  public static List<Finding> of(
      ObservedAccounts seen, Set<BuiltInUser> builtIn, ClusterRecord record) {
    if (!seen.store().enabled()) {
      return List.of();
    }
    List<ListedUser> restored = RestoredUserRules.users(record, seen);
    Optional<Finding> ofAuth = undeclaredAuth(seen, restored);
    Set<BuiltInUser> explained =
        ofAuth.isPresent() ? Sets.union(builtIn, Set.of(BuiltInUser.ROOT)) : builtIn;
    Optional<Finding> ofUsers =
        RestoredUserRules.end(record)
            .flatMap(end ->
                naming(
                    restored.stream(),
                    explained,
                    "restored data has users that the operator does not manage, and whose access you may have revoked after the backup; this warning ends at %s; delete any that must not have access of"
                        .formatted(end.truncatedTo(ChronoUnit.SECONDS))))
            .or(() ->
                naming(
                    ofFormerTenants(seen.store()),
                    explained,
                    "a prefix that spec.auth.tenants does not list is open to users that the operator does not manage; adopt or delete"));
    return Stream.of(ofAuth, ofUsers, TenantUse.warningOfFullest(TenantUse.all(seen)))
        .flatMap(Optional::stream)
        .toList();
  }

  /// The warning for data that came with authentication, while the spec says nothing about it.
  /// Root's password may have been lost with the earlier cluster's Secret.
  private static Optional<Finding> undeclaredAuth(
      ObservedAccounts seen, List<ListedUser> restored) {
    String root = BuiltInUser.ROOT.username();
    boolean wasManaged = seen.store().isManaged(root);
    if (seen.settings().spec().auth() != null
        || !(wasManaged || restored.stream().anyMatch(user -> user.getName().equals(root)))) {
      return Optional.empty();
    }
    String remedy =
        wasManaged
            ? "add auth: {enabled: true} to the spec, and root gets a new password in Secret "
                + seen.settings().naming().secretOf(BuiltInUser.ROOT)
            : "add auth: {enabled: true, rootPasswordSecretRef: {name: SECRET}} to the spec, and root gets the password in that Secret";
    return Optional.of(
        new Finding(
            Reason.UNDECLARED_AUTH,
            "only earlier passwords work, because the data has authentication enabled and the StoreCluster has no spec.auth; "
                + remedy));
  }

  /// Empty if all the users are built in.
  private static Optional<Finding> naming(
      Stream<ListedUser> users, Set<BuiltInUser> builtIn, String advice) {
    List<String> names =
        users.map(ListedUser::getName).filter(name -> !AuthRules.isAmong(builtIn, name)).toList();
    return names.isEmpty()
        ? Optional.empty()
        : Optional.of(
            new Finding(
                Reason.UNDECLARED_USERS,
                "%s these %d: %s"
                    .formatted(
                        advice,
                        names.size(),
                        Ascii.truncate(String.join(", ", names), MAX_NAMES_CHARS, "..."))));
  }

  /// The unmanaged users of a tenant that is not in force.
  private static Stream<ListedUser> ofFormerTenants(StoredAccounts store) {
    return store.users().values().stream()
        .filter(user -> !store.isRevocable(user.getName()))
        .filter(user ->
            user.getRolesList().stream()
                .anyMatch(role ->
                    role.startsWith(Grant.TENANT_ROLE) && store.role(role).getOwner().isEmpty()));
  }
}
