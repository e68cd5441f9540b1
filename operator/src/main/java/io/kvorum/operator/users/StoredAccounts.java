package io.kvorum.operator.users;

import io.kvorum.node.net.tls.CertificateRole;
import io.kvorum.node.proto.tenancy.AccountsResponse;
import io.kvorum.node.proto.tenancy.ListedRole;
import io.kvorum.node.proto.tenancy.ListedUser;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/// The users and roles of a store.
///
/// @param decided whether authentication was enabled or disabled since the store was created or
///   restored
public record StoredAccounts(
    boolean enabled,
    boolean decided,
    NavigableMap<String, ListedUser> users,
    NavigableMap<String, ListedRole> roles) {
  public static StoredAccounts of(AccountsResponse response) {
    var stored =
        new StoredAccounts(
            response.getEnabled(), response.getDecided(), new TreeMap<>(), new TreeMap<>());
    response.getUsersList().forEach(user -> stored.users.put(user.getName(), user));
    response.getRolesList().forEach(role -> stored.roles.put(role.getName(), role));
    return stored;
  }

  /// The user of this name, and those of its rotations.
  List<ListedUser> family(String name) {
    return Stream.concat(
            Stream.ofNullable(users.get(name)),
            users.subMap(name + "~0", name + "~:").values().stream()
                .filter(user -> withoutRotation(user.getName()).equals(name)))
        .toList();
  }

  /// Built-in users have no rotations.
  static String withoutRotation(String username) {
    String name = username.replaceFirst("~[0-9]+$", "");
    return UserRules.isReserved(name) ? username : name;
  }

  /// What follows the prefix in the names of roles.
  List<String> marked(String prefix) {
    return roles.tailMap(prefix).keySet().stream()
        .takeWhile(role -> role.startsWith(prefix))
        .map(role -> role.substring(prefix.length()))
        .toList();
  }

  /// The roles that keep certificates for this name valid.
  List<String> certificateRoles(String name) {
    String prefix = CertificateRole.PREFIX + name + ":";
    return marked(prefix).stream().map(uid -> prefix + uid).toList();
  }

  boolean hasImportedUser(String name) {
    return isImported(Grant.USER_ROLE + name) && !family(name).isEmpty();
  }

  /// An empty role if there is none.
  ListedRole role(String name) {
    return roles.getOrDefault(name, ListedRole.getDefaultInstance());
  }

  /// Whether the operator has made or taken over the user of this name.
  boolean isManaged(String name) {
    return roles.containsKey(Grant.USER_ROLE + name) && !isImported(Grant.USER_ROLE + name);
  }

  /// Whether `spec.auth.tenants` rules this user. An imported one follows its tenant's role. A
  /// restore's Job drops that role only if it was not imported.
  boolean isOfManagedTenant(String name) {
    int slash = name.indexOf('/');
    if (slash < 0 || isManaged(name)) {
      return slash >= 0;
    }
    String tenant = Grant.TENANT_ROLE + name.substring(0, slash);
    return !isImported(tenant)
        && marked(tenant + ":").stream().noneMatch(prefix -> isImported(tenant + ":" + prefix));
  }

  /// Whether this role of an operator came by an import, and nothing here has taken it over.
  boolean isImported(String role) {
    return roles.containsKey(Grant.IMPORTED_ROLE + role);
  }
}
