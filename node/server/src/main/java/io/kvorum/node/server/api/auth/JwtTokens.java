package io.kvorum.node.server.api.auth;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import io.kvorum.node.config.TokenSpec;
import io.kvorum.node.core.kv.auth.Accounts;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.Identity;
import io.kvorum.node.core.kv.model.Outcome;
import java.text.ParseException;
import java.time.Instant;
import java.util.Date;
import java.util.Objects;
import java.util.function.LongSupplier;

/// JSON web tokens (RFC 7519) with the claims `username`, `revision`, `exp` and `jti`. They are
/// self-contained: members share only the keys. Like all tokens, they become invalid when the
/// user's password changes or auth is disabled.
///
/// The algorithm in a token's header must match the configured one.
final class JwtTokens implements TokenProvider {

  private final TokenSpec.Jwt spec;
  private final JwtKeys keys;
  private final LongSupplier unixSeconds;

  /// The first login at the highest revision that the leader has confirmed. Other signers may claim
  /// a revision that never comes.
  private volatile Outcome.Authenticated confirmed =
      new Outcome.Authenticated(0, "", Bytes.EMPTY, 0, 0);

  JwtTokens(TokenSpec.Jwt spec, JwtKeys keys, LongSupplier unixSeconds) {
    this.spec = spec;
    this.keys = keys;
    this.unixSeconds = unixSeconds;
  }

  @Override
  public boolean canIssue() {
    return keys.canSign();
  }

  @Override
  public String secretOf(String token) {
    try {
      return Objects.requireNonNullElse(SignedJWT.parse(token).getJWTClaimsSet().getJWTID(), "");
    } catch (ParseException | RuntimeException malformed) {
      return "";
    }
  }

  @Override
  public String issue(String secret, Outcome.Authenticated login) {
    var claims =
        new JWTClaimsSet.Builder()
            .expirationTime(Date.from(now().plus(spec.ttl())))
            .jwtID(secret)
            .claim("revision", login.authRevision())
            .claim("username", login.user());
    try {
      return keys.sign(claims.build().toPayload());
    } catch (JOSEException e) {
      throw new IllegalStateException("cannot sign with " + spec.method(), e);
    }
  }

  @Override
  public synchronized void remember(Outcome.Authenticated login) {
    if (login.authRevision() > confirmed.authRevision()) {
      confirmed = login;
    }
  }

  @Override
  public Resolution resolve(String token, Accounts accounts) {
    try {
      SignedJWT parsed = SignedJWT.parse(token);
      return keys.isGenuine(parsed) ? claimed(parsed.getJWTClaimsSet(), accounts) : BAD;
    } catch (ParseException | JOSEException | RuntimeException malformed) {
      // Anybody can send a header, and Nimbus rejects some with unchecked exceptions.
      return BAD;
    }
  }

  private Resolution claimed(JWTClaimsSet claims, Accounts accounts) throws ParseException {
    Date from = claims.getNotBeforeTime();
    Date until = claims.getExpirationTime();
    boolean valid =
        (from == null || !now().isBefore(from.toInstant()))
            && (until == null || now().isBefore(until.toInstant()));
    String user = Objects.requireNonNullElse(claims.getStringClaim("username"), "");
    long revision = Objects.requireNonNullElse(claims.getLongClaim("revision"), 0L);
    boolean isAhead = Math.min(revision, confirmed.authRevision()) > accounts.revision();
    return valid && revision > 0 && accounts.isTokenValid(user, revision)
        ? new Resolution.Valid(new Identity(user, revision), isAhead ? confirmed.index() : 0)
        : BAD;
  }

  private Instant now() {
    return Instant.ofEpochSecond(unixSeconds.getAsLong());
  }
}
