package io.kvorum.node.net.users;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/// Tells which users an operator manages, and may revoke.
///
/// A restore has one rule: a revocable user is deleted before the first client is served, unless it
/// was verified against its StoreUser. With an admin port, the members stay closed for that.
/// Without one, no user can be verified, so the restore's Job leaves out all revocable users.
public final class ManagedUsers {
  /// A user's own role begins with this. It has the owner of the user and of all its rotations.
  public static final String ROLE = "kvorum:user:";

  /// Its owner lists the values of `--await-accounts` for which the accounts were compared.
  public static final String AGREED_ROLE = "kvorum:agreed";

  /// The names of the operator's own users begin with this.
  public static final String RESERVED = "kvorum-";

  private static final String ROOT = "root";

  private ManagedUsers() {}

  /// Whether the user has an owner, and is not root, which authentication needs.
  ///
  /// @param hasOwner tests the name of a role
  public static boolean isRevocable(String username, Predicate<String> hasOwner) {
    return !username.equals(ROOT) && hasOwner.test(ROLE + withoutRotation(username));
  }

  /// The first of a store's users that no operator has made.
  public static Optional<String> firstUnmanaged(List<String> users, Set<String> roles) {
    // A restore's Job makes root with the other built-in users, before the operator can own them.
    boolean hasBuiltIn = users.stream().anyMatch(name -> name.startsWith(RESERVED));
    return users.stream()
        .filter(name -> !roles.contains(ROLE + withoutRotation(name)))
        .filter(name -> !(hasBuiltIn && isReserved(name)))
        .findFirst();
  }

  /// The name that a user shares with its rotations. Reserved names have none.
  public static String withoutRotation(String username) {
    String name = username.replaceFirst("~[0-9]+$", "");
    return isReserved(name) ? username : name;
  }

  /// Whether no StoreUser may have this name.
  public static boolean isReserved(String name) {
    return name.equals(ROOT) || (name.startsWith(RESERVED) && !name.contains("/"));
  }
}
