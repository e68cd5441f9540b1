package io.kvorum.operator.users;

import io.kvorum.crds.AuthSpec;
import io.kvorum.crds.Finding;
import io.kvorum.crds.Reason;
import io.kvorum.node.proto.tenancy.ListedUser;
import io.kvorum.node.proto.tenancy.TenantLimits;
import io.kvorum.operator.model.BuiltInUser;
import io.kvorum.operator.model.DataOrigin;
import io.kvorum.operator.objects.ClusterSettings;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Chooses the next step for the accounts of a cluster as a whole: `spec.auth`, the users whose
/// StoreUser is gone, and the opening of a new or restored store. It reads no tenant's Secret or
/// spec.
///
/// An account without an owner is never changed, unless a StoreUser adopts it or it is built in.
///
/// Restored members reject all clients until authentication is enabled again. Before that, each
/// managed user is either verified by its own loop, or deleted for that loop to create again.
/// Members that wait for an ID reject them too, as [ClosingRules] says, until each managed user was
/// compared or deleted.
public final class AuthRules {
  /// How long a closed store waits for the users' loops.
  public static final Duration MAX_WAIT_FOR_USERS = Duration.ofSeconds(5);

  /// The same after an outage. It is longer, because most users are unchanged then, and keep their
  /// sessions. A new operator needs this time to try the passwords of a few hundred users.
  public static final Duration MAX_WAIT_AFTER_OUTAGE = Duration.ofSeconds(30);

  static final Finding CONFIGURING =
      new Finding(Reason.PROGRESSING, "the store's users are being brought up to date");

  private AuthRules() {}

  /// What is known of the StoreUsers, by their names in the store.
  ///
  /// @param declared according to the cache
  /// @param adopting those of them with `existingUser: Adopt`
  /// @param absent those [#orphans] whose absence the API server has confirmed
  /// @param verified those that their loops have compared with this store
  /// @param waited how long their loops could do that
  /// @param awaited the IDs that the members' Pods wait for
  /// @param compared the users whose loops have done all they can since those IDs were seen
  /// @param areServed whether a member admits clients
  public record Users(
      Set<String> declared,
      Set<String> adopting,
      Set<String> absent,
      Set<String> verified,
      Duration waited,
      Set<String> awaited,
      Set<String> compared,
      boolean areServed) {}

  /// Returns the first step that is due.
  ///
  /// @param builtIn the credentials of the [#builtIn] users
  public static AccountStep next(
      ObservedAccounts seen, Map<BuiltInUser, ObservedCredentials> builtIn, Users users) {
    StoredAccounts store = seen.store();
    Optional<AccountStep> ofBuiltIn =
        builtIn.values().stream()
            .flatMap(each -> Stream.ofNullable(each.usable()))
            .flatMap(each -> provide(seen, each).stream())
            .findFirst();
    if (ofBuiltIn.isPresent()) {
      return ofBuiltIn.get().orAtLeast(() -> revocations(seen, users));
    }
    Optional<AccountStep> ofAuth = setAuth(seen, builtIn, users);
    Optional<List<AccountRules.Change>> opening = beforeOpening(seen, builtIn, users);
    List<AccountRules.Change> overdue = opening.orElse(List.of());
    // Only revocations come first, so a tenant for which the store has no room cannot keep it
    // closed.
    if (opening.isPresent()
        && overdue.isEmpty()
        && ofAuth.isEmpty()
        && revocations(seen, users).isEmpty()) {
      return new AccountStep.Open();
    }
    return AccountRules.update(tenants(seen), "the tenants differ from spec.auth.tenants")
        .or(() -> ofAuth)
        .or(() ->
            AccountRules.update(
                AccountRules.revoke(store, users.absent().stream().sorted()),
                "no StoreUser declares " + new TreeSet<>(users.absent())))
        .or(() -> AccountRules.update(overdue, "some users were not compared in time"))
        .or(() -> AccountRules.update(TenantKeys.remember(seen), "a tenant has its first keys"))
        .orElseGet(() -> new AccountStep.Report(finding(seen, builtIn, users), false))
        .orAtLeast(
            () -> Stream.concat(revocations(seen, users).stream(), overdue.stream()).toList());
  }

  private static Optional<AccountStep> provide(
      ObservedAccounts seen, ObservedCredentials.Usable builtIn) {
    Grant grant = Grant.builtIn(builtIn.username());
    Optional<AccountStep> takeOver =
        seen.settings().runsEtcd()
            ? Optional.empty()
            : AccountRules.takeOver(seen.store(), grant, List.of(builtIn));
    return takeOver.or(() -> AccountRules.provide(seen.store(), grant, builtIn));
  }

  /// The due calls that only take access away. They spare the users that the operator needs.
  private static List<AccountRules.Change> revocations(ObservedAccounts seen, Users users) {
    StoredAccounts store = seen.store();
    List<AccountRules.Change> changes = confine(seen);
    changes.addAll(AccountRules.revoke(store, users.absent().stream().sorted()));
    seen.tenants()
        .byNamespace()
        .forEach((namespace, tenant) -> {
          String role = Grant.tenantRole(namespace, tenant);
          if (store.role(role).getTenant().getPrefix().equals(tenant.getPrefix())) {
            changes.addAll(AccountRules.limits(store, role, tenant));
          }
        });
    return changes;
  }

  /// Whether all users must be verified before authentication is first enabled or disabled. That is
  /// so for restored users, and if a Pod has `--await-auth`, which nothing else opens.
  public static boolean awaitsAuth(
      ClusterSettings settings, boolean podHasFlag, DataOrigin origin) {
    return podHasFlag
        || (settings.spec().auth() != null
            && settings.hasAdminPort()
            && origin.hasRestoredUsers(settings.importFrom() != null));
  }

  /// The built-in users that the operator manages. A root that somebody else made is left alone
  /// until the spec names a password, unless the operator needs it for lack of an admin port.
  public static List<BuiltInUser> builtIn(ObservedAccounts seen, boolean usesAdminPort) {
    AuthSpec auth = seen.settings().spec().auth();
    String root = BuiltInUser.ROOT.username();
    ListedUser stored = seen.store().users().getOrDefault(root, ListedUser.getDefaultInstance());
    boolean managesRoot =
        auth != null
            && (seen.store().isManaged(root)
                || auth.rootPasswordSecretRef() != null
                || !stored.getRolesList().contains(root)
                || !seen.settings().hasAdminPort());
    return Stream.of(BuiltInUser.values())
        .filter(user -> user == BuiltInUser.ROOT ? managesRoot : !usesAdminPort)
        .toList();
  }

  /// The managed names that nothing in the cache declares.
  public static List<String> orphans(
      StoredAccounts store, Set<BuiltInUser> builtIn, Set<String> declared) {
    return revocable(store, builtIn).filter(name -> !declared.contains(name)).toList();
  }

  /// The names that the operator may delete: managed users, and built-in ones that are no longer
  /// needed. The latter have no owner in a backup of upstream etcd.
  private static Stream<String> revocable(StoredAccounts store, Set<BuiltInUser> builtIn) {
    return Stream.concat(
            store.managed().filter(store::isRevocable),
            Stream.of(BuiltInUser.OPERATOR, BuiltInUser.BACKUP)
                .map(BuiltInUser::username)
                .filter(store.users()::containsKey))
        .distinct()
        .filter(name -> !isAmong(builtIn, name));
  }

  static boolean isAmong(Set<BuiltInUser> builtIn, String name) {
    return builtIn.stream().anyMatch(user -> user.username().equals(name));
  }

  /// The calls that bring the tenants' roles to `spec.auth.tenants`. One tenant loses a prefix
  /// before another gets it. A new role is added before the old one is deleted, because the role
  /// records the last valid entry. An old role that an unmanaged user has only loses its owner, and
  /// so keeps its prefix from others.
  private static List<AccountRules.Change> tenants(ObservedAccounts seen) {
    StoredAccounts store = seen.store();
    List<AccountRules.Change> changes = confine(seen);
    // Only once a former tenant can write no more does the store tell which keys it has left.
    if (!changes.isEmpty()) {
      return changes;
    }
    var roles = new TreeMap<String, TenantLimits>();
    seen.tenants()
        .byNamespace()
        .forEach((namespace, tenant) -> roles.put(Grant.tenantRole(namespace, tenant), tenant));
    roles.keySet().stream()
        .filter(role -> store.role(role).getOwner().isEmpty())
        .forEach(role -> changes.add(AccountRules.setOwner(role, Grant.CLUSTER)));
    roles.keySet().forEach(role -> changes.addAll(AccountRules.narrow(store, role, List.of())));
    usersOfTenants(store).forEach(name -> changes.addAll(keepInTenant(seen, name)));
    for (String rest : store.suffixes(Grant.TENANT_ROLE)) {
      String role = Grant.TENANT_ROLE + rest;
      if (roles.containsKey(role)) {
        continue;
      }
      if (!seen.tenants().foreign().contains(role)) {
        TenantKeys.remember(seen, role).ifPresent(changes::add);
        changes.add(AccountRules.deleteRole(role));
      } else if (!store.role(role).getOwner().isEmpty()) {
        changes.add(AccountRules.setOwner(role, ""));
      }
    }
    roles.forEach((role, tenant) -> changes.addAll(AccountRules.limits(store, role, tenant)));
    changes.addAll(TenantKeys.forget(seen));
    return changes;
  }

  private static Stream<String> usersOfTenants(StoredAccounts store) {
    return store.managed().filter(name -> name.contains("/"));
  }

  /// The calls that revoke the permissions of tenants' users outside their prefixes.
  private static List<AccountRules.Change> confine(ObservedAccounts seen) {
    StoredAccounts store = seen.store();
    var changes = new ArrayList<AccountRules.Change>();
    for (String name : usersOfTenants(store).toList()) {
      TenantLimits tenant = seen.tenant(UserRules.namespace(name));
      changes.addAll(
          tenant == null
              ? AccountRules.revoke(store, Stream.of(name))
              : AccountRules.narrow(
                  store, Grant.USER_ROLE + name, UserRules.stored(store, name, tenant)));
    }
    return changes;
  }

  /// The calls that move a user to the role of its tenant's new prefix. The user's own loop may be
  /// stalled by the tenant. A user without roles is still being created, and is skipped.
  private static List<AccountRules.Change> keepInTenant(ObservedAccounts seen, String name) {
    String namespace = UserRules.namespace(name);
    TenantLimits tenant = seen.tenant(namespace);
    if (tenant == null) {
      return List.of();
    }
    String role = Grant.tenantRole(namespace, tenant);
    var changes = new ArrayList<AccountRules.Change>();
    for (ListedUser user : seen.store().family(name)) {
      if (user.getRolesCount() > 0 && !user.getRolesList().contains(role)) {
        changes.add(AccountRules.grantRole(user, role));
      }
      user.getRolesList().stream()
          .filter(other -> !other.equals(role) && seen.tenants().foreign().contains(other))
          .forEach(other -> changes.add(AccountRules.revokeRole(user, other)));
    }
    return List.copyOf(changes);
  }

  /// The step that enables or disables authentication, if due. Root and the operator must be able
  /// to log in first. In a closed store it also deletes the managed users that were not verified.
  private static Optional<AccountStep> setAuth(
      ObservedAccounts seen, Map<BuiltInUser, ObservedCredentials> builtIn, Users users) {
    StoredAccounts store = seen.store();
    AuthSpec auth = seen.settings().spec().auth();
    boolean enabled = auth == null ? store.enabled() : auth.enabled();
    boolean isDue = seen.closed() || enabled != store.enabled();
    if (!isDue || (enabled && builtIn.values().stream().anyMatch(each -> each.usable() == null))) {
      return Optional.empty();
    }
    var changes = new ArrayList<AccountRules.Change>();
    if (seen.closed()) {
      // A new store has no user whose clients could be waiting. Without the admin port the
      // restore's Job has left out the revocable users, and only their roles remain.
      if (seen.settings().hasAdminPort()
          && users.declared().stream()
              .filter(name -> !users.verified().contains(name))
              .anyMatch(name -> store.enabled() || !store.family(name).isEmpty())
          && users.waited().compareTo(MAX_WAIT_FOR_USERS) < 0) {
        return Optional.empty();
      }
      changes.addAll(
          AccountRules.revoke(
              store,
              mayBeRevoked(seen, builtIn, users)
                  .filter(name ->
                      !(users.verified().contains(name) && users.declared().contains(name)))));
    }
    changes.add(AccountRules.setAuth(enabled));
    return AccountRules.update(changes, "authentication is " + (enabled ? "enabled" : "disabled"));
  }

  /// The calls that must precede the opening of the members that wait for an ID; empty if none
  /// waits, or it is too early. The users that were not compared in time are deleted, so that no
  /// tenant can keep the others out. If a member admits clients already, neither waiting nor
  /// deleting protects anything.
  private static Optional<List<AccountRules.Change>> beforeOpening(
      ObservedAccounts seen, Map<BuiltInUser, ObservedCredentials> builtIn, Users users) {
    StoredAccounts store = seen.store();
    if (seen.closed() || ClosingRules.isOpen(seen, users.awaited())) {
      return Optional.empty();
    }
    if (users.areServed()) {
      return Optional.of(List.of());
    }
    if (seen.settings().wantsAuth()
        && (!store.enabled()
            || builtIn.values().stream().anyMatch(each -> each.usable() == null))) {
      return Optional.empty();
    }
    List<AccountRules.Change> changes =
        AccountRules.revoke(
            store,
            mayBeRevoked(seen, builtIn, users).filter(name -> !users.compared().contains(name)));
    return changes.isEmpty() || users.waited().compareTo(MAX_WAIT_AFTER_OUTAGE) >= 0
        ? Optional.of(changes)
        : Optional.empty();
  }

  /// The names whose credentials in the store may no longer be the declared ones.
  private static Stream<String> mayBeRevoked(
      ObservedAccounts seen, Map<BuiltInUser, ObservedCredentials> builtIn, Users users) {
    return Stream.concat(
            revocable(seen.store(), builtIn.keySet()),
            users.adopting().stream().filter(name -> UserRules.mayAdopt(seen, name)))
        .distinct()
        .sorted();
  }

  private static @Nullable Finding finding(
      ObservedAccounts seen, Map<BuiltInUser, ObservedCredentials> builtIn, Users users) {
    boolean isClosed = !ClosingRules.isOpen(seen, users.awaited());
    return builtIn.values().stream()
        .flatMap(each -> Stream.ofNullable(each.fault()))
        .findFirst()
        .orElse(isClosed ? CONFIGURING : seen.tenants().fault());
  }
}
