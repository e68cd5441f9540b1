package io.kvorum.node.server.api.auth;

import io.kvorum.node.core.kv.auth.Accounts;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.Identity;
import io.kvorum.node.core.kv.model.Outcome;

/// Issues and resolves the tokens that users send instead of their password.
interface TokenProvider {

  /// A token that is not yet issued. Its digest goes through the log, so that every member knows
  /// it.
  interface Draft {
    /// Empty for self-contained tokens.
    Bytes digest();

    /// Returns the token, once its entry is applied.
    String finish(Outcome.Authenticated authenticated);
  }

  /// The result of checking a token.
  sealed interface Resolution {
    /// The token names a user.
    ///
    /// @param awaitedIndex 0, unless the login has seen newer accounts than this member. It has
    ///   them once it has applied this entry.
    record Valid(Identity identity, long awaitedIndex) implements Resolution {}

    record Bad() implements Resolution {}

    /// The token cannot be checked until the entry at this index is applied.
    record Later(long index) implements Resolution {}
  }

  Resolution BAD = new Resolution.Bad();

  /// Starts a new token.
  ///
  /// @throws UnsupportedOperationException if this member can only verify tokens
  Draft draft();

  /// Accepts a token whose entry only another member has applied so far.
  void remember(Outcome.Authenticated login);

  Resolution resolve(String token, Accounts accounts);
}
