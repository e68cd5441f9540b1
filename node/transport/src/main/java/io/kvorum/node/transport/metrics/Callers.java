package io.kvorum.node.transport.metrics;

import io.grpc.Status;
import io.kvorum.node.transport.limits.Flow;
import io.kvorum.node.transport.logging.RateLimitedLog;
import io.prometheus.metrics.core.metrics.CounterWithCallback;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import java.util.HexFormat;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import org.slf4j.LoggerFactory;

/// Shows who causes a load: counts calls and bytes by tenant, and logs the clients of rejected
/// calls and slow writes.
///
/// Tenants can read the metrics, and must not learn each other's prefixes. They could guess what is
/// behind a hash. So a tenant's label is random, and only the log has its prefix.
final class Callers {
  /// Further tenants count as `other`.
  static final int MAX_TENANTS = 500;

  /// A label is logged again after this long, because logs are rotated.
  private static final long LABEL_LINE_NANOS = TimeUnit.MINUTES.toNanos(10);

  /// The most labels logged in ten seconds. The others are logged at a later call of their tenant.
  private static final int MAX_LABEL_LINES = 50;

  private static final int MAX_LINES = 10;
  private static final long SLOW_WRITE_MILLIS = 1_000;

  /// By [Flow#owner], or by the label `none` or `other`.
  private final Map<Object, Counts> tenants = new ConcurrentHashMap<>();

  private final RateLimitedLog labels =
      new RateLimitedLog(LoggerFactory.getLogger("listener"), MAX_LABEL_LINES);
  private final RateLimitedLog rejected =
      new RateLimitedLog(LoggerFactory.getLogger("listener"), MAX_LINES);
  private final RateLimitedLog slow =
      new RateLimitedLog(LoggerFactory.getLogger("listener"), MAX_LINES);

  record Counts(
      String label, AtomicLong nextLineNanos, LongAdder calls, LongAdder received, LongAdder sent) {
    Counts(String label) {
      this(
          label,
          new AtomicLong(System.nanoTime()),
          new LongAdder(),
          new LongAdder(),
          new LongAdder());
    }
  }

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
                (_, counts) -> callback.call(count.apply(counts).doubleValue(), counts.label())))
        .register(registry);
  }

  Counts countsOf(Flow client) {
    if (client.tenant().isEmpty()) {
      return tenants.computeIfAbsent("none", _ -> new Counts("none"));
    }
    if (tenants.size() >= MAX_TENANTS && !tenants.containsKey(client.owner())) {
      return tenants.computeIfAbsent("other", _ -> new Counts("other"));
    }
    Counts counts =
        tenants.computeIfAbsent(
            client.owner(),
            _ -> new Counts(HexFormat.of().toHexDigits(ThreadLocalRandom.current().nextLong())));
    maybeLogLabel(counts, client.tenant());
    return counts;
  }

  private void maybeLogLabel(Counts counts, String prefix) {
    long now = System.nanoTime();
    long due = counts.nextLineNanos().get();
    if (now - due >= 0
        && labels.admit()
        && counts.nextLineNanos().compareAndSet(due, now + LABEL_LINE_NANOS)) {
      LoggerFactory.getLogger("listener")
          .atInfo()
          .addKeyValue("tenant", counts.label())
          .addKeyValue("prefix", prefix)
          .log("counting a tenant's calls");
    }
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
