package io.kvorum.node.server.front;

import io.grpc.ServerServiceDefinition;
import io.kvorum.node.runtime.http.HttpPages;
import io.kvorum.node.server.status.LocalStatus;
import java.util.List;

/// Serves the gRPC services and HTTP pages on the client URLs. It opens only after the member has
/// published its attributes, so an accepted connection means that the member has joined.
public interface ClientFront {
  /// Opens the client port. Services run on the direct executor: their handlers never block.
  ///
  /// @param v2 the pages of API v2, for a front that serves them
  void open(List<ServerServiceDefinition> services, HttpPages v2, LocalStatus status);

  /// Stops accepting, lets open calls end until the deadline, then closes.
  void close(long deadlineMillis);

  /// Whether connections hold so much that who can wait with writing should; from any thread.
  boolean isShortOfMemory();
}
