package io.kvorum.operator.users;

import io.kvorum.crds.Finding;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The credentials that were read from a user's Secrets.
///
/// @param usable null if they yield no credentials
/// @param fault what is wrong with them
/// @param previous those of earlier rotations that the Secret keeps during an overlap
public record ObservedCredentials(
    @Nullable Usable usable, @Nullable Finding fault, List<Usable> previous) {
  /// The credentials that the user should have.
  ///
  /// @param password null for a user with a certificate
  /// @param accepted whether the store is known to have this password
  /// @param saved whether the user's Secret is up to date
  /// @param rotatedAt when they replaced those of an earlier rotation
  public record Usable(
      String username,
      @Nullable String password,
      boolean accepted,
      boolean saved,
      Instant rotatedAt) {
    @Override
    public String toString() {
      return username;
    }
  }
}
