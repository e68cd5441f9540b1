package io.kvorum.node.client;

import io.grpc.Status;
import io.netty.handler.ssl.SslClosedEngineException;
import io.netty.handler.ssl.SslHandshakeTimeoutException;
import java.net.ConnectException;
import java.util.List;
import java.util.Objects;
import javax.net.ssl.SSLException;

/// Why a call has failed. etcd tells most errors apart only by their text, and this is the one
/// table that reads it.
public enum ErrorType {
  /// The connection was refused, or the name does not resolve. A DNS outage looks the same.
  NOT_LISTENING("cannot resolve "),
  TLS_FAILED,
  /// The caller's deadline has passed.
  TIMED_OUT,
  /// The connection has failed in another way, or the member cannot serve now.
  UNAVAILABLE(
      "etcdserver: no leader", "etcdserver: request timed out", "context deadline exceeded"),

  AUTH_NOT_ENABLED("authentication is not enabled"),
  LOGIN_FAILED("authentication failed"),
  /// The call had no user, or one that does not exist.
  NO_USER("etcdserver: user name is empty", "etcdserver: user name not found"),
  STALE_TOKEN("invalid auth token", "etcdserver: revision of auth store is old"),
  PERMISSION_DENIED("etcdserver: permission denied", "auth: permission denied"),
  ROOT_ROLE_MISSING("root user does not have root role"),
  ROLE_EXISTS("role name already exists"),

  COMPACTED("required revision has been compacted"),
  FUTURE_REVISION("required revision is a future revision"),
  LEASE_NOT_FOUND("requested lease not found"),
  CORRUPT("etcdserver: corrupt cluster"),

  NO_SPACE("database space exceeded"),
  TOO_MANY_REQUESTS("etcdserver: too many requests"),
  /// The request exceeds the member's `--max-request-bytes`.
  REQUEST_TOO_LARGE("etcdserver: request is too large"),
  /// A request or response exceeds a limit of gRPC, or the member's memory.
  MESSAGE_TOO_LARGE("larger than max", "exceeds maximum size", "response is too large"),
  /// The request exceeds another limit, such as a tenant's quota.
  OVER_LIMIT("etcdserver: too many operations"),

  UNIMPLEMENTED,
  /// The server rejects the request for a reason that etcd does not have.
  REJECTED,
  OTHER;

  @SuppressWarnings("ImmutableEnumChecker") // List.of is immutable.
  private final List<String> texts;

  ErrorType(String... texts) {
    this.texts = List.of(texts);
  }

  /// Classifies the end of a call or stream.
  public static ErrorType of(Status status) {
    if (status.getCode() == Status.Code.DEADLINE_EXCEEDED) {
      return TIMED_OUT;
    }
    String text = Objects.requireNonNullElse(status.getDescription(), "");
    ErrorType listed = ofReason(text);
    if (listed != OTHER) {
      return listed;
    }
    return switch (status.getCode()) {
      case UNAVAILABLE -> ofConnection(status);
      case UNIMPLEMENTED -> UNIMPLEMENTED;
      case RESOURCE_EXHAUSTED -> OVER_LIMIT;
      case PERMISSION_DENIED, UNAUTHENTICATED, FAILED_PRECONDITION, INVALID_ARGUMENT ->
          text.startsWith("etcdserver: ") ? OTHER : REJECTED;
      default -> OTHER;
    };
  }

  /// Classifies an error that has no code, such as the reason why a watch was canceled.
  public static ErrorType ofReason(String reason) {
    for (ErrorType type : values()) {
      if (type.texts.stream().anyMatch(reason::contains)) {
        return type;
      }
    }
    return OTHER;
  }

  private static ErrorType ofConnection(Status status) {
    for (Throwable cause = status.getCause(); cause != null; cause = cause.getCause()) {
      // A connection that times out throws this class too, and somebody may listen there.
      if (cause instanceof ConnectException
          && String.valueOf(cause.getMessage()).contains("Connection refused")) {
        return NOT_LISTENING;
      }
      if (cause instanceof SSLException) {
        boolean isCutOff =
            cause instanceof SslHandshakeTimeoutException
                || cause instanceof SslClosedEngineException;
        return isCutOff ? UNAVAILABLE : TLS_FAILED;
      }
    }
    return UNAVAILABLE;
  }

  /// Whether the login or the user's permissions do not suffice.
  public boolean isDenied() {
    return this == LOGIN_FAILED || this == NO_USER || this == PERMISSION_DENIED;
  }
}
