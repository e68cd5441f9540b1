package io.kvorum.node.server.http.metrics;

/// Receives the results of health checks, for the metrics.
public interface HealthCounts {

  /// Counts one `/health` request.
  void health(boolean healthy);

  /// One check of `/livez` or `/readyz` was run; `type` is `livez` or `readyz`.
  void check(String type, String name, boolean passed);
}
