package io.kvorum.node.console;

import io.kvorum.node.ctl.console.CtlFailure;

/// A call has failed. The page has words for each kind; the message adds the details.
public final class Refusal extends RuntimeException {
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
    REFUSED(409),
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

  public Refusal(Kind kind, String details) {
    super(details, null, false, false);
    this.kind = kind;
  }

  static Refusal of(CtlFailure failure) {
    String text = failure.text();
    Kind kind =
        switch (text.replaceFirst("^etcdserver: (mvcc: )?", "")) {
          case "user name is empty", "user name not found", "invalid auth token" ->
              Kind.LOGIN_NEEDED;
          case "authentication failed, invalid user ID or password" -> Kind.LOGIN_FAILED;
          case "authentication is not enabled" -> Kind.AUTH_DISABLED;
          case "permission denied" -> Kind.DENIED;
          case "required revision has been compacted" -> Kind.COMPACTED;
          case "required revision is a future revision" -> Kind.FUTURE;
          case "database space exceeded" -> Kind.FULL;
          case "too many requests" -> Kind.BUSY;
          case String other when other.contains("too large") || other.contains("larger than max") ->
              Kind.TOO_LARGE;
          case String other
              when other.matches(".*(deadline exceeded|Unavailable|no leader|timed out).*") ->
              Kind.UNREACHABLE;
          default -> Kind.STORE;
        };
    return new Refusal(kind, text);
  }
}
