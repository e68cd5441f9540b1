package io.kvorum.operator.users;

import io.kvorum.node.proto.tenancy.AccountsResponse;
import io.kvorum.node.proto.tenancy.ListedRole;
import io.kvorum.node.proto.tenancy.ListedUser;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/// The users and roles of a store.
///
/// @param decided whether authentication was ever enabled or disabled
record StoredAccounts(
    boolean enabled,
    boolean decided,
    NavigableMap<String, ListedUser> users,
    NavigableMap<String, ListedRole> roles) {
  static StoredAccounts of(AccountsResponse response) {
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
                .filter(user -> user.getName().substring(name.length()).matches("~[0-9]+")))
        .toList();
  }

  /// What follows the prefix in the names of roles.
  List<String> marked(String prefix) {
    return roles.keySet().stream()
        .filter(role -> role.startsWith(prefix))
        .map(role -> role.substring(prefix.length()))
        .toList();
  }

  /// Whether this role of an operator came by an import, and nothing here has taken it over.
  boolean isImported(String role) {
    return roles.containsKey(Grant.IMPORTED_ROLE + role);
  }
}
