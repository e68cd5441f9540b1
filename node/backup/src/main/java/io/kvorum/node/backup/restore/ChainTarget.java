package io.kvorum.node.backup.restore;

import io.kvorum.node.backup.catalog.BackupChain;
import io.kvorum.node.backup.catalog.BackupName;
import java.time.Instant;
import java.util.Optional;
import java.util.function.Predicate;

/// A revision of a chain.
///
/// @param upTo the last backup whose leases and accounts are wanted
/// @param time when the revision is known to have been written, at the latest
/// @param needsState whether older leases and accounts would be another state than was asked for
public record ChainTarget(
    BackupChain chain, long revision, BackupName upTo, Instant time, boolean needsState) {

  /// The state that a backup holds.
  public static ChainTarget of(BackupChain chain, BackupName backup) {
    return new ChainTarget(chain, backup.revision(), backup, backup.time(), true);
  }

  /// The way that would be taken if nothing were damaged.
  public Optional<BackupChain.Route> plannedRoute() {
    return chain.route(revision, upTo, _ -> true);
  }

  Optional<BackupChain.Route> route(Predicate<BackupName> usable) {
    if (usable.test(upTo)) {
      return chain.route(revision, upTo, usable);
    }
    // A delta without changes exists only for its leases and accounts.
    if (needsState && !upTo.isFull() && upTo.afterRevision() == revision) {
      return Optional.empty();
    }
    return chain.route(
        revision, chain.last(name -> name.revision() <= revision).orElse(upTo), usable);
  }
}
