package io.kvorum.suite.history;

import java.util.List;

/// The history of one client's lease.
///
/// @param renewals the grant and each successful renewal
/// @param revoked when the client started to revoke it, or `NEVER`
record LeaseHistory(long id, List<Renewal> renewals, long revoked) {

  static final long NEVER = Long.MAX_VALUE;

  /// @param invoked when the client asked: the lease lives on for at least so long from then
  record Renewal(long invoked, long seconds) {}
}
