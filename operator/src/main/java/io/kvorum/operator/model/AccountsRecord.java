package io.kvorum.operator.model;

import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The part of the [ClusterRecord] about the users of the store. Without it, nothing is known to
/// agree, so an older operator may drop it.
///
/// @param agreed the hash of the declaration that the store's accounts agree with. It is removed
///   before they get what an edit could take back without a trace
/// @param unusedId an ID that no store has, so a member that waits for it is closed. It is replaced
///   before a store gets it. Null if the cluster restricts nobody's access
public record AccountsRecord(
    @Nullable String agreed, @Nullable String unusedId, @Nullable RestoredUsers restoredUsers) {
  public static final AccountsRecord NONE = new AccountsRecord(null, null, null);

  /// The unmanaged users that came back with the data of a store, and are still as they were.
  ///
  /// @param seenAt when the operator first read that store
  /// @param users a short hash for each, because their names have no limit
  public record RestoredUsers(String clusterId, Instant seenAt, List<String> users) {}

  public static AccountsRecord of(ClusterRecord record) {
    AccountsRecord accounts = record.accounts();
    return accounts == null ? NONE : accounts;
  }

  public AccountsRecord agreeing(@Nullable String declaration, @Nullable String id) {
    return new AccountsRecord(declaration, id, restoredUsers);
  }

  public AccountsRecord with(@Nullable RestoredUsers users) {
    return new AccountsRecord(agreed, unusedId, users);
  }

  /// The step that saves it.
  public Step.UpdateClusterState saveIn(ClusterRecord record, String reason) {
    return new Step.UpdateClusterState(record.withAccounts(equals(NONE) ? null : this), reason);
  }
}
