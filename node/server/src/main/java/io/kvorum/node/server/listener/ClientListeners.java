package io.kvorum.node.server.listener;

import io.grpc.ServerServiceDefinition;
import io.kvorum.node.server.status.LocalStatus;
import io.kvorum.node.transport.http.HttpCall;
import io.kvorum.node.transport.http.HttpHandler;
import io.kvorum.node.transport.limits.ClientMemory;
import java.util.List;
import java.util.function.Predicate;

/// Serves the gRPC services and HTTP endpoints on the client URLs. It opens only after the member
/// has published its attributes, so an accepted connection means that the member has joined.
public interface ClientListeners {
  /// Opens the client port. Services run on the direct executor, so their handlers must not block.
  ///
  /// @param v2 the pages of the v2 API, used if it is enabled
  /// @param isRoot whether a request may do what only root may; true while auth is disabled
  void open(
      List<ServerServiceDefinition> services,
      HttpHandler v2,
      LocalStatus status,
      Predicate<HttpCall> isRoot);

  /// Asks all clients to finish their calls and leave, and rejects new ones for this long.
  void drain(long rejectMillis);

  /// Whether all clients have left after a [#drain]. It may block briefly.
  ///
  /// @param butOne whether one call may still be open
  boolean isDrained(boolean butOne);

  /// Stops accepting connections, waits until the deadline for open calls, then closes.
  void close(long deadlineMillis);

  /// The memory for everything that is held for clients.
  ClientMemory memory();
}
