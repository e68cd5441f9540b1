package io.kvorum.operator.users;

import io.kvorum.node.net.tls.CertificateRole;
import io.kvorum.node.net.users.ManagedUsers;
import io.kvorum.node.proto.tenancy.AccountsResponse;
import io.kvorum.node.proto.tenancy.ListedRole;
import io.kvorum.node.proto.tenancy.ListedUser;
import io.kvorum.operator.objects.ClusterSettings;
import java.util.List;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The users and roles of a store.
///
/// @param decided whether authentication was enabled or disabled since the store was created or
///   restored
/// @param occupied those of [TenantKeys#toLookUp] that have keys
public record StoredAccounts(
    boolean enabled,
    boolean decided,
    NavigableMap<String, ListedUser> users,
    NavigableMap<String, ListedRole> roles,
    Set<TenantKeys.Range> occupied) {
  public static StoredAccounts of(AccountsResponse response) {
    var stored =
        new StoredAccounts(
            response.getEnabled(),
            response.getDecided(),
            new TreeMap<>(),
            new TreeMap<>(),
            Set.of());
    response.getUsersList().forEach(user -> stored.users.put(user.getName(), user));
    response.getRolesList().forEach(role -> stored.roles.put(role.getName(), role));
    return stored;
  }

  /// The same accounts, with what the new tenants of these settings would find in their prefixes.
  public StoredAccounts lookingUp(ClusterSettings settings, Predicate<TenantKeys.Range> hasKeys) {
    return new StoredAccounts(
        enabled,
        decided,
        users,
        roles,
        TenantKeys.toLookUp(settings, this).stream().filter(hasKeys).collect(Collectors.toSet()));
  }

  /// The user of this name, and those of its rotations.
  List<ListedUser> family(String name) {
    return Stream.concat(
            Stream.ofNullable(users.get(name)),
            users.subMap(name + "~0", name + "~:").values().stream()
                .filter(user -> ManagedUsers.withoutRotation(user.getName()).equals(name)))
        .toList();
  }

  /// What follows the prefix in the names of roles.
  List<String> suffixes(String prefix) {
    return roles.tailMap(prefix).keySet().stream()
        .takeWhile(role -> role.startsWith(prefix))
        .map(role -> role.substring(prefix.length()))
        .toList();
  }

  /// The roles that keep certificates for this name valid.
  List<String> certificateRoles(String name) {
    String prefix = CertificateRole.PREFIX + name + ":";
    return suffixes(prefix).stream().map(uid -> prefix + uid).toList();
  }

  /// The role of this name; an empty one if there is none.
  ListedRole role(String name) {
    return roles.getOrDefault(name, ListedRole.getDefaultInstance());
  }

  /// The owner of a user and its rotations; empty if nobody manages them.
  String owner(String name) {
    return role(Grant.USER_ROLE + name).getOwner();
  }

  boolean isManaged(String name) {
    return !owner(name).isEmpty();
  }

  boolean isRevocable(String username) {
    return ManagedUsers.isRevocable(username, name -> !role(name).getOwner().isEmpty());
  }

  /// The managed names, without the numbers of rotations.
  Stream<String> managed() {
    return suffixes(Grant.USER_ROLE).stream().filter(this::isManaged);
  }

  Stream<ListedUser> unmanaged() {
    return users.values().stream()
        .filter(user -> !isManaged(ManagedUsers.withoutRotation(user.getName())));
  }

  Set<String> rolesOfUnmanaged() {
    return unmanaged().flatMap(user -> user.getRolesList().stream()).collect(Collectors.toSet());
  }
}
