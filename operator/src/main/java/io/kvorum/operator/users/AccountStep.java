package io.kvorum.operator.users;

import io.kvorum.crds.Finding;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// What [AuthRules] and [UserRules] decide.
public sealed interface AccountStep {
  /// Calls to the store, in order. It is safe to stop after any of them.
  record Update(List<AccountRules.Change> changes, String reason) implements AccountStep {}

  /// Writes the Secret of a user whose credentials work.
  record WriteSecret(String username) implements AccountStep {}

  /// Nothing can be changed now.
  ///
  /// @param finding why the result is not as declared; null if it is
  /// @param verified whether a StoreUser's rights and credentials were compared with the store
  record Report(@Nullable Finding finding, boolean verified) implements AccountStep {}
}
