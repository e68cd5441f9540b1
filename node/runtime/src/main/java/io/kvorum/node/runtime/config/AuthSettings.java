package io.kvorum.node.runtime.config;

import java.time.Duration;

/// The authentication settings.
///
/// @param tokens the value of `--auth-token`
/// @param tokenTtl how long an unused simple token stays valid
/// @param bcryptCost the bcrypt cost, which is logarithmic
/// @param certificateNames whether the common name of a client certificate is a user name
public record AuthSettings(
    TokenSpec tokens, Duration tokenTtl, int bcryptCost, boolean certificateNames) {

  public static final AuthSettings DEFAULT =
      new AuthSettings(new TokenSpec.Simple(), Duration.ofMinutes(5), 10, false);
}
