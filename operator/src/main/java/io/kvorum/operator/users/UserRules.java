package io.kvorum.operator.users;

import com.google.protobuf.ByteString;
import io.kvorum.crds.AuthSpec;
import io.kvorum.crds.Finding;
import io.kvorum.crds.Reason;
import io.kvorum.crds.StoreUser;
import io.kvorum.crds.StoreUserSpec;
import io.kvorum.node.proto.auth.Permission;
import io.kvorum.node.proto.tenancy.TenantLimits;
import io.kvorum.operator.model.BuiltInUser;
import io.kvorum.operator.model.Plane;
import io.kvorum.operator.objects.ClusterSettings;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Decides what each StoreUser of a cluster gets. A message names no other tenant.
final class UserRules {
  private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);

  /// With the number of a rotation, it must fit into a certificate's common name.
  private static final int MAX_CERTIFIED_NAME = 55;

  /// Members and the operator keep all accounts in memory. A tenant may have about 500 users with a
  /// few permissions each, counted in bytes.
  private static final int MAX_TENANT_COST = 300_000;

  private static final int USER_COST = 500;

  private final ClusterSettings settings;
  private final StoredAccounts store;
  private final Map<String, TenantLimits> tenants = new TreeMap<>();
  private final Set<String> refusedTenants = new HashSet<>();
  private final Map<String, String> holders = new HashMap<>();
  private final Map<String, Integer> costs = new HashMap<>();
  private @Nullable Finding fault;

  /// @param grant null if the user gets nothing
  /// @param fault why it gets less than it asks for
  record Verdict(@Nullable Grant grant, @Nullable Finding fault) {}

  UserRules(ClusterSettings settings, StoredAccounts store) {
    this.settings = settings;
    this.store = store;
    // Of two that overlap, a tenant that has its prefix already keeps it.
    Optional.ofNullable(settings.spec().auth()).map(AuthSpec::tenants).stream()
        .flatMap(List::stream)
        .sorted(Comparator.comparing(each -> !isEstablished(each)))
        .forEach(this::admit);
  }

  private boolean isEstablished(AuthSpec.Allotment allotment) {
    return store.roles().containsKey(Grant.tenantRole(allotment.namespace(), allotment.prefix()));
  }

  private void admit(AuthSpec.Allotment allotment) {
    String namespace = allotment.namespace();
    ByteString prefix = ByteString.copyFromUtf8(allotment.prefix());
    long quota = allotment.quotaBytes() == null ? 0 : ClusterSettings.bytes(allotment.quotaBytes());
    String why =
        tenants.containsKey(namespace)
            ? "is listed twice"
            : namespace.equals(settings.naming().namespace())
                ? "is the cluster's own namespace"
                : allotment.quotaBytes() != null && quota <= 0
                    ? "has a quota of less than one byte"
                    : quota > 0 && settings.runsEtcd()
                        ? "has a quota, which upstream etcd cannot enforce"
                        : tenants.entrySet().stream()
                            .filter(other ->
                                other.getValue().getPrefix().startsWith(prefix)
                                    || prefix.startsWith(other.getValue().getPrefix()))
                            .map(other -> "has a prefix that overlaps that of " + other.getKey())
                            .findFirst()
                            .orElse(null);
    if (why == null) {
      tenants.put(
          namespace, TenantLimits.newBuilder().setPrefix(prefix).setQuotaBytes(quota).build());
    } else {
      refusedTenants.add(namespace);
      fault =
          new Finding(
              Reason.INVALID_TENANT,
              "spec.auth.tenants: %s %s, so that entry is ignored".formatted(namespace, why));
    }
  }

  /// By namespace.
  Map<String, TenantLimits> tenants() {
    return tenants;
  }

  /// The same, by the names of their roles.
  Map<String, TenantLimits> tenantRoles() {
    return tenants.entrySet().stream()
        .collect(
            Collectors.toMap(
                each -> Grant.tenantRole(each.getKey(), each.getValue().getPrefix().toStringUtf8()),
                Map.Entry::getValue));
  }

  /// An imported root keeps its password until the spec names one.
  static boolean managesRoot(@Nullable AuthSpec auth, StoredAccounts store) {
    return auth != null
        && (auth.rootPasswordSecretRef() != null
            || !store.enabled()
            || !store.isImported(Grant.USER_ROLE + BuiltInUser.ROOT.username()));
  }

  /// What is wrong with the list of tenants.
  @Nullable Finding fault() {
    return fault;
  }

  /// Of two objects for one user, the one that has it goes first, and else the older.
  static List<StoreUser> inOrder(List<StoreUser> users) {
    return users.stream()
        .sorted(
            Comparator.comparing((StoreUser user) -> !hadUser(user))
                .thenComparing(user -> String.valueOf(user.getMetadata().getCreationTimestamp()))
                .thenComparing(user -> user.getMetadata().getName()))
        .toList();
  }

  static boolean hadUser(StoreUser user) {
    return user.getStatus() != null && user.getStatus().username() != null;
  }

  /// Call it once for each user, [#inOrder].
  Verdict judge(StoreUser user) {
    String namespace = user.getMetadata().getNamespace();
    boolean isTenant = !namespace.equals(settings.naming().namespace());
    TenantLimits tenant = tenants.get(namespace);
    if (isTenant && tenant == null) {
      return refused(
          Reason.NOT_ALLOWED,
          "StoreCluster %s in namespace %s does not allow this namespace; ask its owner to %s spec.auth.tenants"
              .formatted(
                  settings.naming().cluster(),
                  settings.naming().namespace(),
                  refusedTenants.contains(namespace) ? "correct its entry in" : "add it to"));
    }
    String own = user.getMetadata().getName();
    String name =
        isTenant
            ? namespace + "/" + own
            : Objects.requireNonNullElse(user.getSpec().username(), own);
    Verdict refusal = refusal(user, name, isTenant);
    if (refusal != null) {
      return refusal;
    }
    if (!user.isMarkedForDeletion() || hadUser(user)) {
      holders.put(name, own);
    }
    Verdict verdict = grant(user.getSpec(), name, namespace, tenant);
    int cost =
        Objects.requireNonNull(verdict.grant()).permissions().stream()
            .mapToInt(Permission::getSerializedSize)
            .reduce(USER_COST, Integer::sum);
    return isTenant && costs.merge(namespace, cost, Integer::sum) > MAX_TENANT_COST
        ? refused(
            Reason.NOT_ALLOWED,
            "this namespace has too many StoreUsers or permissions; delete or shorten some")
        : verdict;
  }

  private @Nullable Verdict refusal(StoreUser user, String name, boolean isTenant) {
    if (!isTenant
        && (name.equals(BuiltInUser.ROOT.username()) || name.startsWith(BuiltInUser.RESERVED))) {
      return refused(
          Reason.INVALID_USER,
          "the name %s is reserved; create a StoreUser with another spec.username".formatted(name));
    }
    if (user.getSpec().credentials().type() == StoreUserSpec.CredentialType.CERTIFICATE) {
      if (!settings.asksForCertificates(Plane.CLIENT)) {
        return refused(
            Reason.INVALID_USER,
            "StoreCluster %s asks for no client certificates; set its spec.tls.client, or use a password"
                .formatted(settings.naming().cluster()));
      }
      if (name.length() > MAX_CERTIFIED_NAME) {
        return refused(
            Reason.INVALID_USER,
            "the name %s is too long for a certificate; create a StoreUser with a shorter one"
                .formatted(name));
      }
    }
    if (holders.containsKey(name)) {
      return refused(
          Reason.USER_EXISTS,
          "StoreUser %s has the user %s already; delete one of the two"
              .formatted(holders.get(name), name));
    }
    if (store.isImported(Grant.USER_ROLE + name)
        && !store.family(name).isEmpty()
        && !hadUser(user)
        && user.getSpec().credentials().type() == StoreUserSpec.CredentialType.PASSWORD
        && user.getSpec().credentials().passwordSecretRef() == null
        && (isTenant || user.getSpec().existingUser() != StoreUserSpec.ExistingUser.ADOPT)) {
      return refused(
          Reason.USER_EXISTS,
          "the user %s was imported, and a new password would lock its clients out; name its password in spec.credentials.passwordSecretRef"
              .formatted(name));
    }
    boolean isOwn =
        store.roles().containsKey(Grant.USER_ROLE + name)
            || hadUser(user)
            || (!isTenant && user.getSpec().existingUser() == StoreUserSpec.ExistingUser.ADOPT);
    return isOwn || store.family(name).isEmpty()
        ? null
        : refused(
            Reason.USER_EXISTS,
            "the store has a user %s that the operator did not make; %s"
                .formatted(
                    name,
                    isTenant
                        ? "choose another name"
                        : "set spec.existingUser to Adopt to take it over"));
  }

  private static Verdict refused(Reason reason, String why) {
    return new Verdict(null, new Finding(reason, why));
  }

  /// A field that asks for too much is ignored, so that a mistake stops no application.
  private static Verdict grant(
      StoreUserSpec spec, String name, String namespace, @Nullable TenantLimits tenant) {
    Permission allotted = ofPrefix(tenant == null ? ByteString.EMPTY : tenant.getPrefix());
    List<StoreUserSpec.KeyPermission> asked =
        Objects.requireNonNullElse(spec.permissions(), List.of());
    var granted = new LinkedHashMap<Permission, Permission>();
    Finding fault = null;
    for (int i = 0; i < asked.size(); i++) {
      Permission range = range(asked.get(i));
      if (!range.getRangeEnd().isEmpty() && !endsAfter(range, range.getKey())) {
        fault =
            new Finding(
                Reason.INVALID_USER,
                "spec.permissions[%d] is ignored: rangeEnd must come after key".formatted(i));
      } else if (tenant != null && !isWithin(range, allotted)) {
        fault =
            new Finding(
                Reason.NOT_ALLOWED,
                "spec.permissions[%d] is ignored: this namespace has only the prefix %s"
                    .formatted(i, tenant.getPrefix().toStringUtf8()));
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
    if (tenant == null) {
      return new Verdict(new Grant(name, spec.root(), List.copyOf(granted.values()), null), fault);
    }
    if (spec.root()
        || spec.username() != null
        || spec.existingUser() == StoreUserSpec.ExistingUser.ADOPT) {
      fault =
          new Finding(
              Reason.NOT_ALLOWED,
              "spec.root, spec.username and spec.existingUser are ignored outside the cluster's namespace");
    }
    return new Verdict(
        new Grant(
            name,
            false,
            spec.permissions() == null
                ? List.of(allotted.toBuilder().setPermType(Permission.Type.READWRITE).build())
                : List.copyOf(granted.values()),
            Grant.tenantRole(namespace, tenant.getPrefix().toStringUtf8())),
        fault);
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

  /// No byte of UTF-8 is 0xFF, so the last one can be raised.
  private static Permission ofPrefix(ByteString prefix) {
    if (prefix.isEmpty()) {
      return Permission.newBuilder().setKey(ZERO).setRangeEnd(ZERO).build();
    }
    byte[] end = prefix.toByteArray();
    end[end.length - 1]++;
    return Permission.newBuilder().setKey(prefix).setRangeEnd(ByteString.copyFrom(end)).build();
  }

  private static boolean isWithin(Permission range, Permission prefix) {
    return range.getKey().startsWith(prefix.getKey()) && !endsAfter(range, prefix.getRangeEnd());
  }

  /// In etcd's notation, a single zero means that a range has no end.
  private static boolean endsAfter(Permission range, ByteString key) {
    return range.getRangeEnd().equals(ZERO)
        || ByteString.unsignedLexicographicalComparator().compare(range.getRangeEnd(), key) > 0;
  }
}
