package io.kvorum.node.server.api.auth;

import io.kvorum.node.core.kv.auth.Accounts;
import io.kvorum.node.core.kv.model.Outcome;
import java.security.SecureRandom;

/// Opaque tokens: a secret of sixteen letters, a hyphen, and the index of the login's log entry.
record SimpleTokens(TokenTable table) implements TokenProvider {
  private static final int LETTERS = 16;
  private static final String ALPHABET = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";
  private static final SecureRandom RANDOM = new SecureRandom();

  /// etcd has a dot here. So each store rejects the other's tokens at once after a live migration,
  /// and the client logs in again. Otherwise its calls would wait for an index of another log.
  private static final char SEPARATOR = '-';

  static String newSecret() {
    var letters = new StringBuilder(LETTERS);
    for (int i = 0; i < LETTERS; i++) {
      letters.append(ALPHABET.charAt(RANDOM.nextInt(ALPHABET.length())));
    }
    return letters.toString();
  }

  @Override
  public String issue(String secret, Outcome.Authenticated login) {
    return secret + SEPARATOR + login.index();
  }

  @Override
  public String secretOf(String token) {
    return token.indexOf(SEPARATOR) == LETTERS ? token.substring(0, LETTERS) : "";
  }

  @Override
  public void remember(Outcome.Authenticated login) {
    table.forwarded(login);
  }

  @Override
  public Resolution resolve(String token, Accounts accounts) {
    String secret = secretOf(token);
    try {
      return secret.isEmpty()
          ? BAD
          : table.use(secret, Long.parseLong(token, LETTERS + 1, token.length(), 10), accounts);
    } catch (NumberFormatException notANumber) {
      return BAD;
    }
  }
}
