package io.kvorum.node.datadir.offline;

import io.kvorum.node.core.kv.auth.Accounts;
import io.kvorum.node.etcdformat.BackupContents;
import io.kvorum.node.etcdformat.V2Summary;
import io.kvorum.node.net.users.ManagedUsers;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;

/// Finds what clients have written to a store that began empty. What an operator writes there
/// itself does not count.
public final class ClientWrites {

  private ClientWrites() {}

  /// Names one thing that a client has written; empty if there is none.
  ///
  /// @param firstRevision the revision that the store began with
  public static Optional<String> find(BackupContents store, long firstRevision) {
    var hasKeys = new AtomicBoolean();
    long skippedTo = store.forEachChange(_ -> hasKeys.set(true));
    if (hasKeys.get() || Math.max(skippedTo, store.compaction().scheduled()) > firstRevision) {
      return Optional.of("keys or their history");
    }
    if (V2Summary.of(store.v2()).isPresent()) {
      return Optional.of("keys of API v2");
    }
    if (!store.leases().isEmpty()) {
      return Optional.of("a lease");
    }
    return unmanagedUser(store.usersAndRoles());
  }

  static Optional<String> unmanagedUser(Accounts.Copy accounts) {
    Set<String> roles =
        accounts.roles().stream().map(role -> role.name()).collect(Collectors.toSet());
    List<String> names = accounts.users().stream().map(user -> user.name()).toList();
    return ManagedUsers.firstUnmanaged(names, roles).map(name -> "the user " + name);
  }
}
