package io.kvorum.node.client;

import io.grpc.Status;

/// A call or stream has failed. Callers decide by [#type]; the message is for people.
public final class CallFailure extends Exception {

  private static final long serialVersionUID = 1;

  private final String side;
  private final transient Status status;
  private final boolean sent;

  CallFailure(String side, ClientEndpoint endpoint, Status status, boolean sent) {
    super(
        "%s %s: %s"
            .formatted(
                side,
                endpoint.text(),
                status.getCode() == Status.Code.UNAVAILABLE
                    ? RpcErrors.connectionText(status)
                    : RpcErrors.text(status)));
    this.side = side;
    this.status = status;
    this.sent = sent;
  }

  public ErrorType type() {
    return ErrorType.of(status);
  }

  /// The label of the client that has failed, such as `source`.
  public String side() {
    return side;
  }

  public Status status() {
    return status;
  }

  /// Whether a server may have taken the request. If not, it has had no effect.
  public boolean wasSent() {
    return sent && !RpcErrors.isRefused(status);
  }
}
