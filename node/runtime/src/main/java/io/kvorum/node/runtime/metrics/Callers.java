package io.kvorum.node.runtime.metrics;

import io.grpc.Status;
import io.kvorum.node.runtime.limits.Share;
import io.kvorum.node.runtime.logging.RateLimitedLog;
import io.prometheus.metrics.core.metrics.CounterWithCallback;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import org.slf4j.LoggerFactory;

/// Shows who causes a load: counts calls and bytes by tenant, and logs the clients of rejected
/// calls and slow writes.
final class Callers {
  /// Further tenants count as `other`.
  static final int MAX_TENANTS = 500;

  private static final int MAX_LABEL_LENGTH = 200;
  private static final int MAX_LINES = 10;
  private static final long SLOW_WRITE_MILLIS = 1_000;

  private final Map<String, Counts> tenants = new ConcurrentHashMap<>();
  private final RateLimitedLog rejected =
      new RateLimitedLog(LoggerFactory.getLogger("front"), MAX_LINES);
  private final RateLimitedLog slow =
      new RateLimitedLog(LoggerFactory.getLogger("front"), MAX_LINES);

  record Counts(LongAdder calls, LongAdder received, LongAdder sent) {}

  Callers(PrometheusRegistry registry) {
    register(registry, "kvorum_tenant_calls_total", "Calls started.", Counts::calls);
    register(
        registry,
        "kvorum_tenant_received_bytes_total",
        "Bytes of gRPC requests.",
        Counts::received);
    register(
        registry,
        "kvorum_tenant_sent_bytes_total",
        "Bytes of gRPC responses and events.",
        Counts::sent);
  }

  private void register(
      PrometheusRegistry registry, String name, String help, Function<Counts, LongAdder> count) {
    CounterWithCallback.builder()
        .name(name)
        .help(help)
        .labelNames("tenant")
        .callback(callback ->
            tenants.forEach(
                (tenant, counts) -> callback.call(count.apply(counts).doubleValue(), tenant)))
        .register(registry);
  }

  Counts countsOf(Share client) {
    String prefix = client.tenant();
    String label =
        prefix.isEmpty()
            ? "none"
            : prefix.substring(0, Math.min(prefix.length(), MAX_LABEL_LENGTH));
    return tenants.computeIfAbsent(
        tenants.containsKey(label) || tenants.size() < MAX_TENANTS ? label : "other",
        _ -> new Counts(new LongAdder(), new LongAdder(), new LongAdder()));
  }

  /// @param writeMillis how long the call took if it is a write, or else 0
  void ended(Share client, String method, Status status, long writeMillis) {
    if (status.getCode() == Status.Code.RESOURCE_EXHAUSTED
        || status.getCode() == Status.Code.PERMISSION_DENIED
        || "etcdserver: request is too large".equals(status.getDescription())) {
      client
          .addTo(rejected.atWarn())
          .addKeyValue("method", method)
          .addKeyValue("error", status.getDescription())
          .log("rejected request");
    } else if (writeMillis > SLOW_WRITE_MILLIS) {
      client
          .addTo(slow.atWarn())
          .addKeyValue("method", method)
          .addKeyValue("took", writeMillis + "ms")
          .log("write request took too long");
    }
  }
}
