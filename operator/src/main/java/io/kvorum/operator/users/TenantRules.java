package io.kvorum.operator.users;

import com.google.protobuf.ByteString;
import io.kvorum.crds.AuthSpec;
import io.kvorum.crds.Finding;
import io.kvorum.crds.Reason;
import io.kvorum.node.proto.tenancy.ListedRole;
import io.kvorum.node.proto.tenancy.TenantLimits;
import io.kvorum.operator.objects.ClusterSettings;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Decides which tenants are in force. An invalid entry changes nothing: its tenant keeps the
/// prefix that the store has for it.
public final class TenantRules {
  private TenantRules() {}

  /// The tenants in force. Invariant: no two prefixes overlap.
  ///
  /// @param foreign the roles that keep their prefixes from other tenants, whatever the spec says
  /// @param fault what is wrong with `spec.auth.tenants`
  public record Tenants(
      SortedMap<String, TenantLimits> byNamespace,
      SortedSet<String> foreign,
      @Nullable Finding fault) {}

  /// Returns the tenants that follow from the spec and the store.
  ///
  /// @param isRestored whether the store may have prefixes that were revoked after its backup
  static Tenants inForce(ClusterSettings settings, StoredAccounts store, boolean isRestored) {
    List<AuthSpec.Tenant> listed = listed(settings);
    List<ListedRole> foreign = foreignRoles(settings, store);
    var valid = new ArrayList<AuthSpec.Tenant>();
    Finding fault = null;
    for (AuthSpec.Tenant entry : listed) {
      Optional<String> why =
          wrongEntry(settings, listed, entry)
              .or(() -> overlap(foreign, entry))
              .or(() -> TenantKeys.objection(store, entry));
      if (why.isEmpty()) {
        valid.add(entry);
      } else if (fault == null) {
        boolean keepsPrefix =
            stored(settings, listed, store, isRestored).containsKey(entry.namespace());
        fault =
            new Finding(
                Reason.INVALID_TENANT,
                "spec.auth.tenants: %s %s; %s"
                    .formatted(
                        entry.namespace(),
                        why.get(),
                        keepsPrefix
                            ? "its last valid entry stays in force"
                            : "it has no prefix meanwhile"));
      }
    }
    SortedMap<String, TenantLimits> tenants =
        fault == null ? new TreeMap<>() : stored(settings, listed, store, isRestored);
    valid.forEach(entry -> maybeAdd(tenants, entry.namespace(), entry.prefix(), quota(entry)));
    return new Tenants(
        tenants, new TreeSet<>(foreign.stream().map(ListedRole::getName).toList()), fault);
  }

  /// The tenant roles whose prefixes no other tenant may get. These are roles that an unmanaged
  /// user has, and roles without an owner whose namespace has no valid entry in the spec.
  private static List<ListedRole> foreignRoles(ClusterSettings settings, StoredAccounts store) {
    List<AuthSpec.Tenant> listed = listed(settings);
    Set<String> held = store.rolesOfUnmanaged();
    return store.roles().values().stream()
        .filter(role -> role.hasTenant() || role.getName().startsWith(Grant.TENANT_ROLE))
        .filter(role ->
            held.contains(role.getName())
                || (role.getOwner().isEmpty()
                    && listed.stream()
                        .filter(entry -> isOf(role.getName(), entry.namespace()))
                        .allMatch(entry -> wrongEntry(settings, listed, entry).isPresent())))
        .toList();
  }

  /// Whether this is the name of a role of this tenant, with any prefix.
  static boolean isOf(String role, String namespace) {
    return role.startsWith(Grant.TENANT_ROLE + namespace + ":");
  }

  /// A tenant role's prefix. After an import or a restore, only the role's name has it.
  private static ByteString prefix(ListedRole role) {
    String[] parts = role.getName().split(":", 4);
    return !role.hasTenant() && role.getName().startsWith(Grant.TENANT_ROLE) && parts.length == 4
        ? ByteString.copyFromUtf8(parts[3])
        : role.getTenant().getPrefix();
  }

  /// The message for an entry whose prefix overlaps that of another role; empty if none does.
  private static Optional<String> overlap(List<ListedRole> roles, AuthSpec.Tenant entry) {
    return roles.stream()
        .filter(role -> !prefix(role).isEmpty())
        .filter(role -> overlaps(prefix(role), ByteString.copyFromUtf8(entry.prefix())))
        .map(ListedRole::getName)
        .filter(role -> !role.equals(Grant.TENANT_ROLE + entry.namespace() + ":" + entry.prefix()))
        .findFirst()
        .map(role ->
            "has a prefix that overlaps that of the role %s (adopt its users, or delete them and that role)"
                .formatted(role));
  }

  private static boolean overlaps(ByteString one, ByteString other) {
    return one.startsWith(other) || other.startsWith(one);
  }

  private static Optional<String> wrongEntry(
      ClusterSettings settings, List<AuthSpec.Tenant> listed, AuthSpec.Tenant entry) {
    return wrongNamespace(settings, listed, entry).or(() -> wrongLimits(settings, listed, entry));
  }

  static List<AuthSpec.Tenant> listed(ClusterSettings settings) {
    return Optional.ofNullable(settings.spec().auth()).map(AuthSpec::tenants).orElse(List.of());
  }

  /// Whether `spec.auth.tenants` may mean this namespace: it has an entry for it, or an entry with
  /// an invalid namespace, which could be a typing error.
  static boolean mayList(ClusterSettings settings, String namespace) {
    List<AuthSpec.Tenant> listed = listed(settings);
    return entriesOf(listed, namespace).findAny().isPresent()
        || listed.stream().anyMatch(entry -> wrongNamespace(settings, listed, entry).isPresent());
  }

  private static Optional<String> wrongNamespace(
      ClusterSettings settings, List<AuthSpec.Tenant> listed, AuthSpec.Tenant entry) {
    if (entry.namespace().equals(settings.naming().namespace())) {
      return Optional.of("is the cluster's own namespace");
    }
    return entriesOf(listed, entry.namespace()).skip(1).findFirst().map(_ -> "is listed twice");
  }

  private static Optional<String> wrongLimits(
      ClusterSettings settings, List<AuthSpec.Tenant> listed, AuthSpec.Tenant entry) {
    if (entry.quotaBytes() != null && quota(entry) <= 0) {
      return Optional.of("has a quota of less than one byte");
    }
    if (!settings.hasAdminPort()) {
      return Optional.of("needs the engine Kvorum and peer TLS");
    }
    return listed.stream()
        .filter(other -> !other.namespace().equals(entry.namespace()))
        .filter(other ->
            other.prefix().startsWith(entry.prefix()) || entry.prefix().startsWith(other.prefix()))
        .findFirst()
        .map(other -> "has a prefix that overlaps that of " + other.namespace());
  }

  private static SortedMap<String, TenantLimits> stored(
      ClusterSettings settings,
      List<AuthSpec.Tenant> listed,
      StoredAccounts store,
      boolean isRestored) {
    var tenants = new TreeMap<String, TenantLimits>();
    for (String name : store.suffixes(Grant.TENANT_ROLE)) {
      String[] parts = name.split(":", 2);
      if (parts.length < 2 || store.role(Grant.TENANT_ROLE + name).getOwner().isEmpty()) {
        continue;
      }
      Optional<AuthSpec.Tenant> same =
          entriesOf(listed, parts[0]).filter(entry -> entry.prefix().equals(parts[1])).findFirst();
      if (isRestored) {
        same.ifPresent(entry -> maybeAdd(tenants, parts[0], parts[1], Math.max(0, quota(entry))));
      } else if (mayList(settings, parts[0])) {
        maybeAdd(
            tenants,
            parts[0],
            parts[1],
            store.role(Grant.TENANT_ROLE + name).getTenant().getQuotaBytes());
      }
    }
    return tenants;
  }

  private static Stream<AuthSpec.Tenant> entriesOf(List<AuthSpec.Tenant> listed, String namespace) {
    return listed.stream().filter(entry -> entry.namespace().equals(namespace));
  }

  private static long quota(AuthSpec.Tenant entry) {
    return entry.quotaBytes() == null ? 0 : ClusterSettings.bytes(entry.quotaBytes());
  }

  private static void maybeAdd(
      Map<String, TenantLimits> tenants, String namespace, String text, long quota) {
    ByteString prefix = ByteString.copyFromUtf8(text);
    if (tenants.entrySet().stream()
        .filter(other -> !other.getKey().equals(namespace))
        .map(other -> other.getValue().getPrefix())
        .noneMatch(other -> overlaps(other, prefix))) {
      tenants.put(
          namespace, TenantLimits.newBuilder().setPrefix(prefix).setQuotaBytes(quota).build());
    }
  }
}
