package io.kvorum.node.server.api.auth;

import io.kvorum.node.core.kv.auth.User;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.Outcome;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/// Logins that need no progress of this member. etcd's Go client logs in before each stream. Once
/// it is drained, it could not otherwise come back to renew its leases.
///
/// The password is checked against accounts that may be stale, so the leader confirms its hash. The
/// member then authorizes reads of its stale keys by its stale roles, as it does for a certificate.
/// Root's methods are the exception, see [AuthInterceptor].
public record LoginForwarding(BooleanSupplier isOn, Leader leader) {
  /// The member that leads.
  public interface Leader {
    /// Asks the leader to confirm the user.
    ///
    /// @param user as this member knows it, or without a hash if no password has matched. The error
    ///   then tells whether authentication is enabled.
    CompletableFuture<Outcome.Authenticated> propose(User user, Bytes tokenDigest);
  }
}
