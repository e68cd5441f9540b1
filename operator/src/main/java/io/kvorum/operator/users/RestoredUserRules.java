package io.kvorum.operator.users;

import io.kvorum.node.proto.tenancy.ListedUser;
import io.kvorum.operator.model.AccountsRecord;
import io.kvorum.operator.model.AccountsRecord.RestoredUsers;
import io.kvorum.operator.model.ClusterRecord;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.objects.ContentHash;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/// Records which unmanaged users came back with restored data. Their access may have been revoked
/// after the last backup, and only a person can tell.
///
/// They are recorded before the store is opened, so a user that is made later is not among them.
/// One that is deleted, adopted or given another password leaves the record, and all do after
/// [#PERIOD].
public final class RestoredUserRules {
  static final Duration PERIOD = Duration.ofDays(7);

  /// A StoreState must stay small, and a warning names far fewer.
  private static final int MAX_USERS = 5_000;

  private RestoredUserRules() {}

  /// The step that brings the record up to date.
  ///
  /// @param wasReady whether an earlier operator has reported this store as ready. Its users may be
  ///   of any age then
  public static Optional<Step> next(
      ClusterRecord record, ObservedAccounts seen, boolean wasReady, Instant now) {
    AccountsRecord accounts = AccountsRecord.of(record);
    String id = record.clusterId();
    RestoredUsers before = recorded(record).orElse(null);
    RestoredUsers next;
    if (before != null) {
      boolean hasEnded = Duration.between(before.seenAt(), now).abs().compareTo(PERIOD) >= 0;
      List<ListedUser> left = hasEnded ? List.of() : users(record, seen);
      next = new RestoredUsers(before.clusterId(), before.seenAt(), hashes(seen, left.stream()));
    } else if (id != null && !wasReady && isJustRestored(record, seen)) {
      next = new RestoredUsers(id, now, hashes(seen, irrevocable(seen)));
    } else {
      return Optional.empty();
    }
    return next.equals(before)
        ? Optional.empty()
        : Optional.of(accounts.with(next).saveIn(record, "noting the restored users"));
  }

  /// Upstream etcd does not tell whether it has been opened.
  private static boolean isJustRestored(ClusterRecord record, ObservedAccounts seen) {
    StoredAccounts store = seen.store();
    boolean isRestored = record.origin().hasRestoredUsers(seen.settings().importFrom() != null);
    return seen.settings().runsEtcd()
        ? isRestored
        : !store.decided() && (isRestored || store.enabled());
  }

  /// The users of the store that came back with its data, and are still as they were.
  static List<ListedUser> users(ClusterRecord record, ObservedAccounts seen) {
    Set<String> hashes = Set.copyOf(recorded(record).map(RestoredUsers::users).orElse(List.of()));
    return hashes.isEmpty()
        ? List.of()
        : irrevocable(seen).filter(user -> hashes.contains(hash(seen, user))).toList();
  }

  /// When the record ends.
  static Optional<Instant> end(ClusterRecord record) {
    return recorded(record).map(users -> users.seenAt().plus(PERIOD));
  }

  private static Optional<RestoredUsers> recorded(ClusterRecord record) {
    return Optional.ofNullable(AccountsRecord.of(record).restoredUsers())
        .filter(users -> users.clusterId().equals(record.clusterId()));
  }

  private static Stream<ListedUser> irrevocable(ObservedAccounts seen) {
    return seen.store().users().values().stream()
        .filter(user -> !seen.store().isRevocable(user.getName()));
  }

  private static List<String> hashes(ObservedAccounts seen, Stream<ListedUser> users) {
    return users.limit(MAX_USERS).map(user -> hash(seen, user)).toList();
  }

  /// Upstream etcd does not tell when a password was set.
  private static String hash(ObservedAccounts seen, ListedUser user) {
    long revision = seen.settings().runsEtcd() ? 0 : user.getPasswordRevision();
    return ContentHash.hash(revision + " " + user.getName());
  }
}
