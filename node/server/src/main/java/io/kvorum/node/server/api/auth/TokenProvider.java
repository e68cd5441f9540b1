package io.kvorum.node.server.api.auth;

import io.kvorum.node.core.kv.auth.Accounts;
import io.kvorum.node.core.kv.model.Identity;
import io.kvorum.node.core.kv.model.Outcome;

/// Issues and resolves the tokens that users send instead of their password.
interface TokenProvider {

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

  /// False if this member can only verify tokens.
  default boolean canIssue() {
    return true;
  }

  String issue(String secret, Outcome.Authenticated login);

  /// The token's secret for the [TokenTable], or empty. It does not check the token.
  String secretOf(String token);

  /// Accepts a token whose entry only another member has applied so far.
  void remember(Outcome.Authenticated login);

  Resolution resolve(String token, Accounts accounts);
}
