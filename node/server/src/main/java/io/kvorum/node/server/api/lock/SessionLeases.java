package io.kvorum.node.server.api.lock;

/// The leases behind locks and elections.
final class SessionLeases {
  /// The TTL of a lease granted on the client's behalf. It is never renewed.
  private static final long OWN_TTL_SECONDS = 60;

  private SessionLeases() {}

  /// Returns the client's lease, or grants one if the client has none.
  static long orGranted(LocalKvClient store, long lease) {
    return lease == 0 ? store.grant(OWN_TTL_SECONDS) : lease;
  }
}
