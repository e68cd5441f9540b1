package io.kvorum.bench.load;

import java.util.List;

/// The requests that the clients of a load send. Used by a single event loop.
public interface BenchWorkload {

  /// Receives the outcome of a request, exactly once.
  interface Reply {

    /// The request succeeded.
    ///
    /// @param kind its index in `kinds`; 0 if there is only one kind
    void succeeded(int kind);

    void failed(String error);
  }

  /// Creates a workload once the connections are open.
  @FunctionalInterface
  interface Factory {
    BenchWorkload on(Connections connections);
  }

  /// The kinds of request that are measured separately. Empty if there is only one.
  default List<String> kinds() {
    return List.of();
  }

  /// Sends the next request of a client.
  ///
  /// @param sequence the number of earlier requests of all clients
  void send(int client, long sequence, Reply reply);
}
