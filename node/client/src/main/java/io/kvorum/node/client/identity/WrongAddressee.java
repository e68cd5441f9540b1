package io.kvorum.node.client.identity;

import io.grpc.Status;
import java.util.Optional;

/// The cause of a call that was not sent, because its [Addressee] rejects the server.
public final class WrongAddressee extends Exception {

  private static final long serialVersionUID = 1;

  private final transient Identity found;

  private WrongAddressee(Identity found) {
    super(
        "a different member answers at this address (member %x of cluster %x); check the endpoint and its DNS record"
            .formatted(found.memberId(), found.clusterId()),
        null,
        /* enableSuppression= */ false,
        /* writableStackTrace= */ false);
    this.found = found;
  }

  static Status status(Identity found) {
    var cause = new WrongAddressee(found);
    return Status.UNAVAILABLE.withDescription(cause.getMessage()).withCause(cause);
  }

  /// The server that was rejected, if that is why a call has failed.
  public static Optional<Identity> of(Status status) {
    return status.getCause() instanceof WrongAddressee cause
        ? Optional.of(cause.found)
        : Optional.empty();
  }
}
