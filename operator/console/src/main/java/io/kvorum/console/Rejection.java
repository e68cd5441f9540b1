package io.kvorum.console;

import io.kvorum.node.client.compat.ClientFailure;

/// A call has failed. The page has words for each kind; the message adds the details.
public final class Rejection extends RuntimeException {
  private static final long serialVersionUID = 1;

  /// Why, with the HTTP status.
  public enum Kind {
    BAD_REQUEST(400),
    SESSION_ENDED(401),
    LOGIN_NEEDED(401),
    LOGIN_FAILED(401),
    AUTH_DISABLED(403),
    FOREIGN(403),
    DENIED(403),
    READ_ONLY(403),
    NO_OPERATOR(404),
    REJECTED(409),
    COMPACTED(410),
    FUTURE(416),
    TOO_LARGE(413),
    TOO_MANY_ATTEMPTS(429),
    BUSY(429),
    NO_CLOCK(501),
    KUBERNETES(502),
    STORE(502),
    UNREACHABLE(503),
    FULL(507);

    final int status;

    Kind(int status) {
      this.status = status;
    }
  }

  final Kind kind;

  public Rejection(Kind kind, String details) {
    super(details, null, false, false);
    this.kind = kind;
  }

  static Rejection of(ClientFailure failure) {
    Kind kind =
        switch (failure.type()) {
          case NO_USER, STALE_TOKEN -> Kind.LOGIN_NEEDED;
          case LOGIN_FAILED -> Kind.LOGIN_FAILED;
          case AUTH_NOT_ENABLED -> Kind.AUTH_DISABLED;
          case PERMISSION_DENIED -> Kind.DENIED;
          case COMPACTED -> Kind.COMPACTED;
          case FUTURE_REVISION -> Kind.FUTURE;
          case NO_SPACE -> Kind.FULL;
          case TOO_MANY_REQUESTS -> Kind.BUSY;
          case REQUEST_TOO_LARGE, MESSAGE_TOO_LARGE -> Kind.TOO_LARGE;
          case NOT_LISTENING, TLS_FAILED, TIMED_OUT, UNAVAILABLE -> Kind.UNREACHABLE;
          default -> Kind.STORE;
        };
    return new Rejection(kind, failure.text());
  }
}
