package io.kvorum.node.transport.metrics;

import io.grpc.Status;
import io.kvorum.node.transport.limits.Flow;
import io.kvorum.node.transport.logging.RateLimitedLog;
import io.prometheus.metrics.core.metrics.CounterWithCallback;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import org.slf4j.LoggerFactory;

/// Shows who causes a load: counts calls and bytes by tenant, and logs the clients of rejected
/// calls and slow writes.
///
/// Tenants can read the metrics on the client port, and must not learn of each other there. So that
/// page is [#withoutTenants].
final class Callers {
  /// Further tenants count as `other`.
  static final int MAX_TENANTS = 500;

  private static final String LABEL = "tenant";
  private static final String NO_TENANT = "none";

  private static final int MAX_LINES = 10;
  private static final long SLOW_WRITE_MILLIS = 1_000;

  /// By the value of the label.
  private final Map<String, Counts> tenants = new ConcurrentHashMap<>();

  private final RateLimitedLog rejected =
      new RateLimitedLog(LoggerFactory.getLogger("listener"), MAX_LINES);
  private final RateLimitedLog slow =
      new RateLimitedLog(LoggerFactory.getLogger("listener"), MAX_LINES);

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
        .labelNames(LABEL)
        .callback(callback ->
            tenants.forEach(
                (label, counts) -> callback.call(count.apply(counts).doubleValue(), label)))
        .register(registry);
  }

  Counts countsOf(Flow client) {
    String label = client.tenant();
    if (label.isEmpty()) {
      label = NO_TENANT;
    } else if (tenants.size() >= MAX_TENANTS && !tenants.containsKey(label)) {
      label = "other";
    }
    return tenants.computeIfAbsent(
        label, _ -> new Counts(new LongAdder(), new LongAdder(), new LongAdder()));
  }

  /// The metric without the series of tenants.
  static MetricSnapshot withoutTenants(MetricSnapshot metric) {
    return metric instanceof CounterSnapshot counter
        ? new CounterSnapshot(
            counter.getMetadata(),
            counter.getDataPoints().stream()
                .filter(point ->
                    !point.getLabels().contains(LABEL)
                        || NO_TENANT.equals(point.getLabels().get(LABEL)))
                .toList())
        : metric;
  }

  /// @param writeMillis how long the call took if it is a write, or else 0
  void ended(Flow client, String method, Status status, long writeMillis) {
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
