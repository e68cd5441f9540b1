package io.kvorum.operator.users;

import com.google.common.base.Ascii;
import com.google.protobuf.ByteString;
import io.kvorum.crds.AuthSpec;
import io.kvorum.crds.Finding;
import io.kvorum.crds.Reason;
import io.kvorum.crds.StoreUser;
import io.kvorum.node.net.tls.CertificateRole;
import io.kvorum.node.proto.auth.Permission;
import io.kvorum.node.proto.etcd.AuthRoleGrantPermissionRequest;
import io.kvorum.node.proto.tenancy.ListedUser;
import io.kvorum.node.proto.tenancy.TenantLimits;
import io.kvorum.operator.model.BuiltInUser;
import io.kvorum.operator.model.DataOrigin;
import io.kvorum.operator.objects.ClusterSettings;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Chooses the next step for the accounts of a cluster as a whole: `spec.auth`, the users whose
/// StoreUser is gone, and the opening of a new or restored store. It reads no tenant's Secret or
/// spec.
///
/// Restored members reject all clients until authentication is enabled again. Before that, each
/// user of the operator is either verified by its own loop, or deleted for that loop to create
/// again.
public final class AuthRules {
  /// How long a closed store waits for the users' loops.
  public static final Duration MAX_WAIT_FOR_USERS = Duration.ofSeconds(5);

  static final Finding CONFIGURING =
      new Finding(Reason.CONFIGURING_AUTH, "spec.auth is being applied");

  /// A store can have any number of users, and a status must stay small.
  private static final int MAX_NAMES_CHARS = 4_000;

  /// Linux starts no program with an argument of 128 KiB.
  private static final int MAX_ARGUMENT_CHARS = 120_000;

  private AuthRules() {}

  /// What is known of the StoreUsers, by their names in the store.
  ///
  /// @param declared according to the cache
  /// @param provided those of them that have had credentials
  /// @param absent those [#orphans] whose absence the API server has confirmed
  /// @param verified those that their loops have compared with this store
  /// @param waited how long their loops could do that
  public record Users(
      Set<String> declared,
      Set<String> provided,
      Set<String> absent,
      Set<String> verified,
      Duration waited) {}

  /// Returns the first step that is due.
  ///
  /// @param builtIn the credentials of the [#builtIn] users
  public static AccountStep next(
      ObservedAccounts seen, Map<BuiltInUser, ObservedCredentials> builtIn, Users users) {
    StoredAccounts store = seen.store();
    return builtIn.values().stream()
        .flatMap(each -> Stream.ofNullable(each.usable()))
        .flatMap(each ->
            AccountRules.provide(seen, new Grant(each.username(), true, List.of(), null), each)
                .stream())
        .findFirst()
        .or(() -> AccountRules.update(tenants(seen), "the tenants differ from spec.auth.tenants"))
        .or(() -> setAuth(seen, builtIn, users))
        .or(() ->
            AccountRules.update(
                revokeAbsent(store, users.absent()),
                "no StoreUser declares " + new TreeSet<>(users.absent())))
        .orElseGet(() -> new AccountStep.Report(finding(seen, builtIn), false))
        .orAtLeast(() -> revocations(seen, users));
  }

  /// They touch no built-in user, so the operator keeps its access.
  private static List<AccountRules.Change> revocations(ObservedAccounts seen, Users users) {
    StoredAccounts store = seen.store();
    var changes = new ArrayList<AccountRules.Change>();
    for (String name : usersOfTenants(seen)) {
      TenantLimits tenant = seen.tenant(namespace(name));
      List<Permission> allowed = tenant == null ? List.of() : UserRules.stored(store, name, tenant);
      changes.addAll(
          tenant == null && !isSuspended(seen, name)
              ? AccountRules.revoke(store, Stream.of(name))
              : AccountRules.narrow(store, Grant.USER_ROLE + name, allowed));
    }
    changes.addAll(revokeAbsent(store, users.absent()));
    seen.tenants()
        .byNamespace()
        .forEach((namespace, tenant) -> {
          String role = Grant.tenantRole(namespace, tenant);
          if (store.role(role).getTenant().getPrefix().equals(tenant.getPrefix())) {
            changes.addAll(AccountRules.limits(seen, role, tenant));
          }
        });
    return changes;
  }

  private static List<String> usersOfTenants(ObservedAccounts seen) {
    return seen.store().marked(Grant.USER_ROLE).stream()
        .filter(name -> name.contains("/"))
        .filter(
            name -> seen.store().isOfManagedTenant(name) || seen.tenant(namespace(name)) != null)
        .toList();
  }

  /// Whether all users must be verified before authentication is first enabled or disabled. A
  /// restore's Job may have relied on `--await-auth`, and an edit may have taken that from the Pod.
  public static boolean awaitsAuth(
      ClusterSettings settings, boolean podHasFlag, DataOrigin origin) {
    return podHasFlag
        || (settings.spec().auth() != null
            && settings.hasAdminPort()
            && origin.hasRestoredUsers(settings.importFrom() != null));
  }

  /// The users that the cluster needs. An imported root keeps its password until the spec names
  /// one.
  public static List<BuiltInUser> builtIn(ObservedAccounts seen, boolean usesAdminPort) {
    AuthSpec auth = seen.settings().spec().auth();
    String root = BuiltInUser.ROOT.username();
    ListedUser stored = seen.store().users().getOrDefault(root, ListedUser.getDefaultInstance());
    boolean managesRoot =
        auth != null
            && (auth.rootPasswordSecretRef() != null
                || !stored.getRolesList().contains(root)
                || !seen.store().isImported(Grant.USER_ROLE + root));
    return Stream.of(BuiltInUser.values())
        .filter(user -> user == BuiltInUser.ROOT ? managesRoot : !usesAdminPort)
        .toList();
  }

  /// The names of the operator's users and certificates that nothing in the cache declares.
  public static List<String> orphans(
      StoredAccounts store, Set<BuiltInUser> builtIn, Set<String> declared) {
    Stream<String> certified =
        store.marked(CertificateRole.PREFIX).stream()
            .map(rest -> rest.split(":", 2)[0])
            .filter(name -> !store.hasImportedUser(name));
    return Stream.concat(marked(store, builtIn).filter(store::isManaged), certified)
        .distinct()
        .filter(name -> !declared.contains(name))
        .toList();
  }

  /// Certificates end with their StoreUser, and not with a user that may be created again.
  private static List<AccountRules.Change> revokeAbsent(StoredAccounts store, Set<String> names) {
    List<AccountRules.Change> changes =
        AccountRules.revoke(store, names.stream().filter(store::isManaged).sorted());
    names.stream()
        .sorted()
        .flatMap(name -> store.certificateRoles(name).stream())
        .forEach(role -> changes.add(AccountRules.deleteRole(role)));
    return changes;
  }

  /// Names the users that the operator leaves as they are. After a restore nothing tells whether
  /// one was revoked since the backup, or is still needed.
  public static Optional<Finding> undeclared(StoredAccounts store, Set<BuiltInUser> builtIn) {
    List<String> names =
        store.users().keySet().stream()
            .filter(name ->
                name.equals(BuiltInUser.ROOT.username())
                    ? !builtIn.contains(BuiltInUser.ROOT)
                    : !store.isManaged(StoredAccounts.withoutRotation(name)))
            .filter(name -> builtIn.stream().noneMatch(user -> user.username().equals(name)))
            .toList();
    return names.isEmpty() || !store.enabled()
        ? Optional.empty()
        : Optional.of(
            new Finding(
                Reason.UNDECLARED_USERS,
                "restored data may have revoked credentials of users that the operator does not manage; declare or delete these %d: %s"
                    .formatted(
                        names.size(),
                        Ascii.truncate(String.join(", ", names), MAX_NAMES_CHARS, "..."))));
  }

  /// The users that a restore's Job drops even if the backup is from before their adoption. The
  /// operator can create each again. Short names go first, so that a tenant displaces no others.
  public static String recreatable(@Nullable AuthSpec auth, List<StoreUser> users) {
    var text = new StringJoiner(",").add(BuiltInUser.BACKUP.username());
    if (auth != null && auth.rootPasswordSecretRef() != null) {
      text.add(BuiltInUser.ROOT.username());
    }
    UserRules.declared(users.stream().filter(UserRules::hadUser)).stream()
        .sorted(Comparator.comparingInt(String::length).thenComparing(Comparator.naturalOrder()))
        .takeWhile(name -> text.length() + name.length() < MAX_ARGUMENT_CHARS)
        .forEach(text::add);
    return text.toString();
  }

  private static Stream<String> marked(StoredAccounts store, Set<BuiltInUser> builtIn) {
    return store.marked(Grant.USER_ROLE).stream()
        .filter(name ->
            !name.equals(BuiltInUser.ROOT.username())
                && builtIn.stream().noneMatch(user -> user.username().equals(name)));
  }

  /// A prefix is taken from one tenant's users before another tenant gets it. A tenant's new role
  /// is added before its old one is deleted, because the role records its last valid entry.
  private static List<AccountRules.Change> tenants(ObservedAccounts seen) {
    StoredAccounts store = seen.store();
    var changes = new ArrayList<AccountRules.Change>();
    List<String> users = usersOfTenants(seen);
    users.forEach(name -> changes.addAll(confine(seen, name)));
    changes.sort(Comparator.comparing(AuthRules::givesAccess));
    var roles = new TreeMap<String, TenantLimits>();
    users.stream()
        .filter(name -> isSuspended(seen, name))
        .map(AuthRules::namespace)
        .forEach(namespace -> roles.put(Grant.TENANT_ROLE + namespace, withoutKeys(namespace)));
    seen.tenants()
        .byNamespace()
        .forEach((namespace, tenant) -> roles.put(Grant.tenantRole(namespace, tenant), tenant));
    store.marked(Grant.TENANT_ROLE).stream()
        .filter(rest -> seen.tenant(rest.split(":", 2)[0]) != null)
        .forEach(rest -> changes.addAll(AccountRules.takeOver(store, Grant.TENANT_ROLE + rest)));
    for (String role : roles.keySet()) {
      changes.addAll(AccountRules.role(store, role, List.of()));
    }
    users.forEach(name -> changes.addAll(keepInTenant(seen, name)));
    store.marked(Grant.TENANT_ROLE).stream()
        .map(rest -> Grant.TENANT_ROLE + rest)
        .filter(role -> !roles.containsKey(role) && !store.isImported(role))
        .forEach(role -> changes.add(AccountRules.deleteRole(role)));
    roles.forEach((role, tenant) -> changes.addAll(AccountRules.limits(seen, role, tenant)));
    return changes;
  }

  private static boolean givesAccess(AccountRules.Change change) {
    return change.request() instanceof AuthRoleGrantPermissionRequest grant
        && grant.getName().startsWith(Grant.USER_ROLE);
  }

  private static String namespace(String name) {
    return name.substring(0, name.indexOf('/'));
  }

  /// After a restore, an invalid entry may have no prefix in force. Its imported users must stay,
  /// because nothing can create them again.
  private static boolean isSuspended(ObservedAccounts seen, String name) {
    return seen.tenant(namespace(name)) == null
        && seen.store().isImported(Grant.USER_ROLE + name)
        && TenantRules.mayList(seen.settings(), namespace(name));
  }

  /// Keeps suspended users from the leases of others. The prefix is not UTF-8, so it overlaps none
  /// in a spec.
  private static TenantLimits withoutKeys(String namespace) {
    return TenantLimits.newBuilder()
        .setPrefix(ByteString.fromHex("fe").concat(ByteString.copyFromUtf8(namespace + "/")))
        .build();
  }

  /// Nothing declares an imported user's permissions. So its mark, which no user has, keeps those
  /// outside the prefix until an edit brings them back.
  private static List<AccountRules.Change> confine(ObservedAccounts seen, String name) {
    TenantLimits tenant = seen.tenant(namespace(name));
    StoredAccounts store = seen.store();
    String role = Grant.USER_ROLE + name;
    if (tenant == null && !isSuspended(seen, name)) {
      return AccountRules.revoke(store, Stream.of(name));
    }
    List<Permission> allowed = tenant == null ? List.of() : UserRules.stored(store, name, tenant);
    if (!store.isImported(role)) {
      return AccountRules.role(store, role, allowed);
    }
    var all = new LinkedHashMap<Permission, Permission>();
    Stream.of(Grant.IMPORTED_ROLE + role, role)
        .flatMap(each -> store.role(each).getPermissionsList().stream())
        .forEach(each -> all.put(each.toBuilder().clearPermType().build(), each));
    List<Permission> kept = all.values().stream().filter(each -> !allowed.contains(each)).toList();
    List<AccountRules.Change> changes = AccountRules.role(store, Grant.IMPORTED_ROLE + role, kept);
    changes.addAll(
        AccountRules.role(
            store, role, tenant == null ? allowed : UserRules.within(all.values(), tenant)));
    return changes;
  }

  /// Grants the role of a new prefix. An imported user has no loop to do that, and a tenant can
  /// stall its own. A user without roles is being created. On upstream etcd the role has no effect.
  private static List<AccountRules.Change> keepInTenant(ObservedAccounts seen, String name) {
    String namespace = namespace(name);
    TenantLimits tenant = seen.tenant(namespace);
    if ((tenant == null && !isSuspended(seen, name)) || seen.settings().runsEtcd()) {
      return List.of();
    }
    String role =
        tenant == null ? Grant.TENANT_ROLE + namespace : Grant.tenantRole(namespace, tenant);
    return seen.store().family(name).stream()
        .filter(user -> user.getRolesCount() > 0 && !user.getRolesList().contains(role))
        .map(user -> AccountRules.grantRole(user, role))
        .toList();
  }

  /// Authentication is enabled only when root and the operator can log in.
  private static Optional<AccountStep> setAuth(
      ObservedAccounts seen, Map<BuiltInUser, ObservedCredentials> builtIn, Users users) {
    StoredAccounts store = seen.store();
    AuthSpec auth = seen.settings().spec().auth();
    boolean enabled = auth == null ? store.enabled() : auth.enabled();
    boolean isDue = seen.closed() || enabled != store.enabled() || (enabled && !store.decided());
    if (!isDue || (enabled && builtIn.values().stream().anyMatch(each -> each.usable() == null))) {
      return Optional.empty();
    }
    var changes = new ArrayList<AccountRules.Change>();
    if (seen.closed()) {
      // In a new cluster no StoreUser has had credentials, but it may adopt a restored user.
      if (users.declared().stream()
              .filter(name -> !users.verified().contains(name))
              .anyMatch(name -> users.provided().contains(name) || !store.family(name).isEmpty())
          && users.waited().compareTo(MAX_WAIT_FOR_USERS) < 0) {
        return Optional.empty();
      }
      changes.addAll(
          AccountRules.revoke(
              store,
              Stream.concat(
                      marked(store, builtIn.keySet()).filter(store::isManaged),
                      users.provided().stream())
                  .distinct()
                  .sorted()
                  .filter(name ->
                      !(users.verified().contains(name) && users.declared().contains(name)))));
    }
    changes.add(AccountRules.setAuth(enabled));
    return AccountRules.update(changes, "authentication is " + (enabled ? "enabled" : "disabled"));
  }

  private static @Nullable Finding finding(
      ObservedAccounts seen, Map<BuiltInUser, ObservedCredentials> builtIn) {
    return builtIn.values().stream()
        .flatMap(each -> Stream.ofNullable(each.fault()))
        .findFirst()
        .map(fault ->
            fault.reason() == Reason.PROGRESSING
                ? new Finding(Reason.CONFIGURING_AUTH, fault.message())
                : fault)
        .orElse(seen.closed() ? CONFIGURING : seen.tenants().fault());
  }
}
