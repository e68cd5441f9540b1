package io.kvorum.operator.users;

import com.google.protobuf.ByteString;
import io.kvorum.crds.Finding;
import io.kvorum.crds.Reason;
import io.kvorum.crds.StoreUser;
import io.kvorum.crds.StoreUserSpec;
import io.kvorum.crds.StoreUserStatus;
import io.kvorum.node.net.time.GoDuration;
import io.kvorum.node.net.tls.CertificateRole;
import io.kvorum.node.net.users.ManagedUsers;
import io.kvorum.node.proto.auth.Permission;
import io.kvorum.node.proto.tenancy.ListedUser;
import io.kvorum.node.proto.tenancy.TenantLimits;
import io.kvorum.operator.model.Plane;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Chooses the next step for one StoreUser. An invalid edit revokes nothing, and a message names no
/// other tenant.
public final class UserRules {
  private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);

  /// The longest name of a user with a certificate. With a rotation's number it must fit the CN.
  private static final int MAX_CERTIFIED_NAME = 55;

  /// The limit on a tenant's accounts, in bytes: about 500 users with a few permissions each.
  /// Members and the operator keep all accounts in memory.
  private static final int MAX_TENANT_COST = 300_000;

  private static final int USER_COST = 500;

  private static final Finding TOO_MANY =
      new Finding(
          Reason.INVALID_USER,
          "this namespace has too many StoreUsers or permissions; delete or shorten some");

  private final ObservedAccounts seen;
  private final StoredAccounts store;
  private final StoreUser user;
  private final String name;
  private final String namespace;
  private final @Nullable TenantLimits tenant;

  /// @param fault why the grant differs from the spec
  record Evaluation(Grant grant, @Nullable Finding fault) {}

  public UserRules(ObservedAccounts seen, StoreUser user) {
    this.seen = seen;
    this.store = seen.store();
    this.user = user;
    this.name = name(user);
    this.namespace = user.getMetadata().getNamespace();
    this.tenant = seen.tenant(namespace);
  }

  /// The name in the store, without the number of a rotation.
  public static String name(StoreUser user) {
    String own = user.getMetadata().getName();
    return isOfTenant(user)
        ? user.getMetadata().getNamespace() + "/" + own
        : Objects.requireNonNullElse(user.getSpec().username(), own);
  }

  /// The name of the current rotation.
  public static String username(StoreUser user) {
    int rotation = user.getSpec().credentials().rotation();
    return name(user) + (rotation == 0 ? "" : "~" + rotation);
  }

  /// The [CertificateRole] of this object alone; null if it has a password.
  static @Nullable String certificateRole(StoreUser user) {
    return user.getSpec().credentials().type() == StoreUserSpec.CredentialType.CERTIFICATE
        ? CertificateRole.PREFIX + name(user) + ":" + user.getMetadata().getUid()
        : null;
  }

  /// The user names that these objects declare. Such users are not revoked.
  public static Set<String> declared(Stream<StoreUser> users) {
    return users
        .filter(user -> !user.isMarkedForDeletion())
        .map(UserRules::name)
        .filter(name -> !ManagedUsers.isReserved(name))
        .collect(Collectors.toSet());
  }

  /// The names that these objects take over from somebody else.
  public static Set<String> adopting(Stream<StoreUser> users) {
    return declared(
        users.filter(user -> user.getSpec().existingUser() == StoreUserSpec.ExistingUser.ADOPT));
  }

  /// Whether a StoreUser may take over the unmanaged user of this name. That needs the admin port.
  /// A tenant may adopt a user only if it and all its rotations already have a role of that tenant.
  static boolean mayAdopt(ObservedAccounts seen, String name) {
    if (!seen.settings().hasAdminPort() || !name.contains("/")) {
      return seen.settings().hasAdminPort();
    }
    String namespace = namespace(name);
    return TenantRules.mayList(seen.settings(), namespace)
        && seen.store().family(name).stream()
            .allMatch(user ->
                user.getRolesList().stream().anyMatch(role -> TenantRules.isOf(role, namespace)));
  }

  /// The namespace in the name of a tenant's user.
  static String namespace(String name) {
    return name.substring(0, name.indexOf('/'));
  }

  static boolean isOfTenant(StoreUser user) {
    return !user.clusterNamespace().equals(user.getMetadata().getNamespace());
  }

  /// Whether the store records this object as the owner of the user.
  private boolean isOwner(StoreUser object) {
    return store.owner(name).equals(object.getMetadata().getUid());
  }

  /// Returns the first step that is due.
  ///
  /// @param others StoreUsers of the cluster, with all that have this name
  public AccountStep next(List<StoreUser> others, ObservedCredentials credentials, Instant now) {
    Optional<Finding> obstacle = obstacle(others);
    if (obstacle.isPresent()) {
      return revokeDespiteObstacle(now).orElse(new AccountStep.Report(obstacle.get(), false));
    }
    Evaluation evaluation = evaluate();
    return next(evaluation, credentials, now)
        .orAtLeast(() ->
            store.isManaged(name) ? AccountRules.narrow(store, evaluation.grant()) : List.of());
  }

  /// The revocations that are due while an obstacle blocks the rest, as when the store is full.
  Optional<AccountStep> revokeDespiteObstacle(Instant now) {
    if (tenant == null || !store.enabled() || seen.closed() || !isOwner(user)) {
      return Optional.empty();
    }
    List<AccountRules.Change> changes = AccountRules.narrow(store, evaluate().grant());
    changes.addAll(overdue(now));
    return AccountRules.update(changes, name + " has more access than it declares");
  }

  private AccountStep next(Evaluation evaluation, ObservedCredentials credentials, Instant now) {
    Finding rejection = rejection(evaluation).orElse(null);
    ObservedCredentials.Usable usable = credentials.usable();
    List<AccountRules.Change> overdue = overdue(now);
    if (!overdue.isEmpty() && (usable == null || rejection != null || !usable.saved())) {
      return new AccountStep.Update(overdue, "the overlap of " + name + " has ended");
    }
    if (usable == null || rejection != null) {
      return withoutCredentials(
          evaluation.grant(),
          rejection != null ? rejection : Objects.requireNonNull(credentials.fault()));
    }
    boolean hasEnded =
        Duration.between(usable.rotatedAt(), now).abs().compareTo(overlap(user)) >= 0;
    // A restored password may have been revoked, so the Secret says which earlier rotations work. A
    // restore may also drop them all. The current one comes last, because its absence tells that.
    var wanted = new ArrayList<ObservedCredentials.Usable>();
    boolean mayBeRestored = seen.closed() || !isOwner(user);
    if (!hasEnded && (mayBeRestored || !store.users().containsKey(usable.username()))) {
      credentials.previous().stream()
          .filter(each -> stillWorks(each.username(), now))
          .forEach(wanted::add);
    }
    boolean endsOthers = hasEnded || mayBeRestored || !wanted.isEmpty();
    wanted.add(usable);
    Finding fault =
        Optional.ofNullable(credentials.fault())
            .or(() -> Optional.ofNullable(evaluation.fault()))
            .or(() -> seen.closed() ? awaitCluster() : Optional.empty())
            .orElse(null);
    List<String> kept = wanted.stream().map(ObservedCredentials.Usable::username).toList();
    // Revoking comes first, so that a Secret that cannot be written does not prevent it.
    return AccountRules.update(
            AccountRules.retire(store, evaluation.grant(), kept, endsOthers),
            "earlier credentials of " + name + " end")
        .or(() -> AccountRules.update(otherCertificates(), "certificates of " + name + " end"))
        .or(() -> AccountRules.takeOver(store, evaluation.grant(), wanted))
        .or(() -> AccountRules.update(ownCertificates(), name + " gets certificates"))
        .or(() ->
            wanted.stream()
                .flatMap(each -> AccountRules.provide(store, evaluation.grant(), each).stream())
                .findFirst())
        .orElse(new AccountStep.Report(fault, true));
  }

  /// The calls that delete an earlier owner's certificate roles, and its users to end their
  /// watches. There are none if this object adopts an imported user with its certificates. Restored
  /// certificates are never adopted, because they may have been revoked since the backup.
  private List<AccountRules.Change> otherCertificates() {
    String own = certificateRole(user);
    List<String> others =
        store.certificateRoles(name).stream().filter(role -> !role.equals(own)).toList();
    boolean adoptsThem =
        own != null && !store.isManaged(name) && !store.family(name).isEmpty() && !seen.closed();
    if (others.isEmpty() || isOwner(user) || adoptsThem) {
      return List.of();
    }
    return Stream.concat(
            store.family(name).stream().map(each -> AccountRules.deleteUser(each.getName())),
            others.stream().map(AccountRules::deleteRole))
        .toList();
  }

  private List<AccountRules.Change> ownCertificates() {
    String own = certificateRole(user);
    return own == null ? List.of() : AccountRules.role(store, own, List.of());
  }

  /// Whether the user of an earlier rotation is still valid: the status lists it and its overlap
  /// has not ended, or the status names no user yet.
  private boolean stillWorks(String username, Instant now) {
    StoreUserStatus status = Objects.requireNonNullElse(user.getStatus(), StoreUserStatus.EMPTY);
    List<String> previous = status.previousUsernames();
    Instant until = status.previousExpirationTime();
    return status.username() == null
        || (previous != null
            && until != null
            && previous.contains(username)
            && now.isBefore(until));
  }

  /// The calls that delete earlier rotations once the status says that their overlap has ended.
  private List<AccountRules.Change> overdue(Instant now) {
    StoreUserStatus status = Objects.requireNonNullElse(user.getStatus(), StoreUserStatus.EMPTY);
    List<String> previous = status.previousUsernames();
    Instant until = status.previousExpirationTime();
    if (previous == null || until == null || now.isBefore(until)) {
      return List.of();
    }
    return store.family(name).stream()
        .map(ListedUser::getName)
        .filter(previous::contains)
        .map(AccountRules::deleteUser)
        .toList();
  }

  /// When the overlap began, for a Secret that is created again. A new object has no overlap.
  static Optional<Instant> rotatedAt(StoreUser user, Instant now) {
    if (user.getStatus() == null || user.getStatus().username() == null) {
      return Optional.empty();
    }
    return username(user).equals(user.getStatus().username())
        ? Optional.ofNullable(user.getStatus().previousExpirationTime())
            .map(until -> until.minus(overlap(user)))
        : Optional.of(now.truncatedTo(ChronoUnit.SECONDS));
  }

  static Duration overlap(StoreUser user) {
    return GoDuration.parse(user.getSpec().credentials().overlap());
  }

  /// The step without new credentials. The last ones stay, unless a deleted StoreUser had them.
  private AccountStep withoutCredentials(Grant grant, Finding why) {
    List<AccountRules.Change> changes = List.of();
    if (isOwner(user)) {
      changes = AccountRules.permissions(store, grant);
    } else if (store.isManaged(name) && why.reason() != Reason.PROGRESSING) {
      changes = AccountRules.revoke(store, Stream.of(name));
    }
    return AccountRules.update(changes, name + " differs from its declaration")
        .orElse(new AccountStep.Report(why, false));
  }

  /// Why this object may not change the store. Its Secrets need not be read then.
  Optional<Finding> obstacle(List<StoreUser> others) {
    if (!seen.settings().hasAdminPort()) {
      return because(
          Reason.INVALID_USER,
          "StoreUsers need the engine Kvorum and peer TLS; give StoreCluster %s both, or make this user with kubectl kvorum ctl"
              .formatted(seen.settings().naming().cluster()));
    }
    if (tenant != null) {
      String role = Grant.tenantRole(namespace, tenant);
      // Members may be open until authentication is enabled, and any certificate is root's then.
      if (!(store.enabled() || (seen.closed() && isOwner(user)))
          || store.role(role).getOwner().isEmpty()
          || !AccountRules.limits(store, role, tenant).isEmpty()) {
        return awaitCluster();
      }
    } else if (isOfTenant(user)) {
      return store.isManaged(name)
          ? awaitCluster()
          : because(
              Reason.INVALID_TENANT,
              "StoreCluster %s in namespace %s does not allow this namespace; ask its owner for a valid entry in spec.auth.tenants"
                  .formatted(seen.settings().naming().cluster(), user.clusterNamespace()));
    }
    if (ManagedUsers.isReserved(name)) {
      return because(
          Reason.INVALID_USER,
          "the name %s is reserved; create a StoreUser with another spec.username".formatted(name));
    }
    // Of two objects for one user, its owner wins, and otherwise the older.
    Comparator<StoreUser> precedence =
        Comparator.comparing((StoreUser each) -> !isOwner(each))
            .thenComparing(each -> String.valueOf(each.getMetadata().getCreationTimestamp()))
            .thenComparing(each -> each.getMetadata().getName());
    return others.stream()
        .filter(other ->
            !other.isMarkedForDeletion()
                && name(other).equals(name)
                && !other.getMetadata().getName().equals(user.getMetadata().getName())
                && precedence.compare(other, user) < 0)
        .min(precedence)
        .flatMap(other ->
            because(
                Reason.INVALID_USER,
                "StoreUser %s has the user %s already; delete one of the two"
                    .formatted(other.getMetadata().getName(), name)))
        .or(this::unmanagedUser);
  }

  private Optional<Finding> unmanagedUser() {
    boolean mayAdopt = mayAdopt(seen, name);
    if (store.family(name).isEmpty()
        || store.isManaged(name)
        || (mayAdopt && user.getSpec().existingUser() == StoreUserSpec.ExistingUser.ADOPT)) {
      return Optional.empty();
    }
    return because(
        Reason.INVALID_USER,
        "the store has a user %s that the operator does not manage; %s"
            .formatted(
                name,
                mayAdopt
                    ? "set spec.existingUser to Adopt, which ends all credentials but those in spec.credentials"
                    : "choose another name"));
  }

  /// Why the user gets no new credentials.
  private Optional<Finding> rejection(Evaluation evaluation) {
    if (user.getSpec().credentials().type() == StoreUserSpec.CredentialType.CERTIFICATE) {
      if (!seen.settings().asksForCertificates(Plane.CLIENT)) {
        return because(
            Reason.INVALID_USER,
            "StoreCluster %s asks for no client certificates; set its spec.tls.client, or use a password"
                .formatted(seen.settings().naming().cluster()));
      }
      if (name.length() > MAX_CERTIFIED_NAME) {
        return because(
            Reason.INVALID_USER,
            "the name %s is too long for a certificate; create a StoreUser with a shorter one"
                .formatted(name));
      }
    }
    // An adoption would leave the user's clients only the valid permissions.
    Finding fault = evaluation.fault();
    boolean blocks = TOO_MANY.equals(fault) || !store.family(name).isEmpty();
    return blocks && !store.isManaged(name) ? Optional.ofNullable(fault) : Optional.empty();
  }

  private Optional<Finding> awaitCluster() {
    return because(
        Reason.PROGRESSING,
        "StoreCluster %s is applying its spec.auth".formatted(seen.settings().naming().cluster()));
  }

  private static Optional<Finding> because(Reason reason, String why) {
    return Optional.of(new Finding(reason, why));
  }

  /// Computes the grant from the spec. While a permission is invalid, the user keeps those that it
  /// has, so that a mistake stops no application. Restored ones may have been revoked, and go.
  Evaluation evaluate() {
    StoreUserSpec spec = user.getSpec();
    var granted = new LinkedHashMap<Permission, Permission>();
    List<StoreUserSpec.KeyPermission> asked =
        Objects.requireNonNullElse(
            spec.permissions(),
            tenant == null
                ? List.of()
                : List.of(
                    new StoreUserSpec.KeyPermission(
                        tenant.getPrefix().toStringUtf8(), null, null, null)));
    Finding fault = null;
    for (int i = 0; i < asked.size(); i++) {
      Permission range = range(asked.get(i));
      String invalid = "spec.permissions[" + i + "] is invalid, so earlier permissions stay: ";
      if (!range.getRangeEnd().isEmpty() && !endsAfter(range, range.getKey())) {
        fault = new Finding(Reason.INVALID_USER, invalid + "rangeEnd must come after key");
      } else if (tenant != null && !isWithin(range, ofPrefix(tenant.getPrefix()))) {
        fault =
            new Finding(
                Reason.INVALID_USER,
                invalid
                    + "this namespace has only the prefix "
                    + tenant.getPrefix().toStringUtf8());
      } else {
        granted.merge(
            range,
            range.toBuilder().setPermType(type(asked.get(i).access())).build(),
            (one, other) ->
                one.equals(other)
                    ? one
                    : one.toBuilder().setPermType(Permission.Type.READWRITE).build());
      }
    }
    List<Permission> has = stored(store, name, tenant);
    if (tenant != null
        && exceedsLimit(granted.values().stream().filter(each -> !has.contains(each)).toList())) {
      granted.values().retainAll(has);
      fault = TOO_MANY;
    }
    if (fault != null && isOwner(user) && !seen.closed()) {
      has.forEach(each -> granted.putIfAbsent(each.toBuilder().clearPermType().build(), each));
    }
    String owner = user.getMetadata().getUid();
    if (tenant == null) {
      return new Evaluation(
          new Grant(name, owner, spec.root(), List.copyOf(granted.values()), null), fault);
    }
    if (fault == null && (spec.root() || spec.username() != null)) {
      fault =
          new Finding(
              Reason.INVALID_USER,
              "spec.root and spec.username are ignored outside the cluster's namespace");
    }
    return new Evaluation(
        new Grant(
            name, owner, false, List.copyOf(granted.values()), Grant.tenantRole(namespace, tenant)),
        fault);
  }

  /// The permissions that a user has in the store, as far as its tenant may have them.
  static List<Permission> stored(StoredAccounts store, String name, @Nullable TenantLimits tenant) {
    return store.role(Grant.USER_ROLE + name).getPermissionsList().stream()
        .filter(each -> tenant == null || isWithin(each, ofPrefix(tenant.getPrefix())))
        .toList();
  }

  /// Whether these permissions would take the tenant beyond [#MAX_TENANT_COST] in the store.
  private boolean exceedsLimit(List<Permission> added) {
    String roles = Grant.USER_ROLE + namespace + "/";
    int more = bytes(added) + (store.roles().containsKey(Grant.USER_ROLE + name) ? 0 : USER_COST);
    return more > 0
        && more
                + store.suffixes(roles).stream()
                    .mapToInt(
                        rest -> USER_COST + bytes(store.role(roles + rest).getPermissionsList()))
                    .sum()
            > MAX_TENANT_COST;
  }

  private static int bytes(List<Permission> permissions) {
    return permissions.stream().mapToInt(Permission::getSerializedSize).sum();
  }

  private static Permission.Type type(StoreUserSpec.@Nullable KeyAccess access) {
    return switch (Objects.requireNonNullElse(access, StoreUserSpec.KeyAccess.READ_WRITE)) {
      case READ -> Permission.Type.READ;
      case WRITE -> Permission.Type.WRITE;
      case READ_WRITE -> Permission.Type.READWRITE;
    };
  }

  private static Permission range(StoreUserSpec.KeyPermission asked) {
    return asked.key() == null
        ? ofPrefix(ByteString.copyFromUtf8(Objects.requireNonNullElse(asked.prefix(), "")))
        : Permission.newBuilder()
            .setKey(ByteString.copyFromUtf8(asked.key()))
            .setRangeEnd(ByteString.copyFromUtf8(Objects.requireNonNullElse(asked.rangeEnd(), "")))
            .build();
  }

  /// The range of all keys with a prefix. No byte of UTF-8 is 0xFF, so the last one can be raised.
  static Permission ofPrefix(ByteString prefix) {
    if (prefix.isEmpty()) {
      return Permission.newBuilder().setKey(ZERO).setRangeEnd(ZERO).build();
    }
    byte[] end = prefix.toByteArray();
    end[end.length - 1]++;
    return Permission.newBuilder().setKey(prefix).setRangeEnd(ByteString.copyFrom(end)).build();
  }

  /// Whether a permission allows all that another does.
  static boolean covers(Permission wide, Permission narrow) {
    ByteString end = wide.getRangeEnd();
    int order =
        ByteString.unsignedLexicographicalComparator().compare(wide.getKey(), narrow.getKey());
    boolean hasKeys =
        end.isEmpty()
            ? order == 0 && narrow.getRangeEnd().isEmpty()
            : order <= 0
                && endsAfter(wide, narrow.getKey())
                && (end.equals(ZERO) || !endsAfter(narrow, end));
    return hasKeys
        && (wide.getPermType() == Permission.Type.READWRITE
            || wide.getPermType() == narrow.getPermType());
  }

  private static boolean isWithin(Permission range, Permission prefix) {
    return range.getKey().startsWith(prefix.getKey()) && !endsAfter(range, prefix.getRangeEnd());
  }

  /// Whether the range ends after the key. An end of one zero byte means none, as in etcd.
  private static boolean endsAfter(Permission range, ByteString key) {
    return range.getRangeEnd().equals(ZERO)
        || ByteString.unsignedLexicographicalComparator().compare(range.getRangeEnd(), key) > 0;
  }
}
