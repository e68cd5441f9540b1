package io.kvorum.node.client;

import io.grpc.Status;
import java.util.Locale;
import java.util.Set;

/// Formats gRPC errors as etcdctl does.
public final class RpcErrors {

  /// Well-known etcd errors that arrive with the code Unknown.
  private static final Set<String> TABLED_BUT_UNKNOWN =
      Set.of(
          "etcdserver: re-configuration failed due to not enough started members",
          "etcdserver: too many requests");

  public static final String COMPACTED = "etcdserver: mvcc: required revision has been compacted";

  private RpcErrors() {}

  /// A well-known etcd error is shown as it is, any other with its gRPC code.
  public static String text(Status status) {
    String description = status.getDescription() == null ? "" : status.getDescription();
    if (description.startsWith("etcdserver: ")
        && (status.getCode() != Status.Code.UNKNOWN || TABLED_BUT_UNKNOWN.contains(description))) {
      return description;
    }
    if (status.getCode() == Status.Code.DEADLINE_EXCEEDED) {
      return "context deadline exceeded";
    }
    return "rpc error: code = %s desc = %s".formatted(codeName(status.getCode()), description);
  }

  /// Whether the server has refused the call's stream, which by HTTP/2 means that it has done
  /// nothing. gRPC tells that only in words.
  static boolean isRefused(Status status) {
    return status.getCode() == Status.Code.UNAVAILABLE
        && String.valueOf(status.getDescription()).matches("RST_STREAM .*REFUSED_STREAM");
  }

  /// The operating system's reason for a failed or lost connection.
  public static String connectionText(Status status) {
    if (isRefused(status)) {
      return "the member has refused the call; if it is degraded, use another member";
    }
    Throwable cause = status.getCause();
    if (cause == null) {
      return status.getDescription() == null ? "unavailable" : status.getDescription();
    }
    while (cause.getCause() != null && cause.getMessage() == null) {
      cause = cause.getCause();
    }
    String message = cause.getMessage() == null ? "" : cause.getMessage();
    return message.isEmpty() ? cause.getClass().getSimpleName() : message;
  }

  private static String codeName(Status.Code code) {
    if (code == Status.Code.CANCELLED) {
      return "Canceled";
    }
    var name = new StringBuilder();
    for (String word : code.name().split("_", -1)) {
      name.append(word.charAt(0)).append(word.substring(1).toLowerCase(Locale.ROOT));
    }
    return name.toString();
  }
}
