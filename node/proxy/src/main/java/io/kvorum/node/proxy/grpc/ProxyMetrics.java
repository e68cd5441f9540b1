package io.kvorum.node.proxy.grpc;

import io.kvorum.node.transport.http.HttpAnswer;
import io.kvorum.node.transport.limits.Machine;
import io.kvorum.node.transport.logging.Protections;
import io.kvorum.node.transport.metrics.GrpcMetrics;
import io.kvorum.node.transport.metrics.MetricsEndpoint;
import io.kvorum.node.transport.metrics.MetricsText;
import io.kvorum.node.transport.metrics.ProcessMetrics;
import io.prometheus.metrics.core.metrics.CounterWithCallback;
import io.prometheus.metrics.core.metrics.GaugeWithCallback;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.DoubleSupplier;

/// The gRPC proxy's metrics: calls, cache hits, shared watches and renewals, and the process.
public final class ProxyMetrics implements MetricsText {

  private final PrometheusRegistry registry = new PrometheusRegistry();
  private final MetricsEndpoint page = new MetricsEndpoint(registry);
  private final GrpcMetrics grpc;

  public final Protections protections;

  /// Open client watches.
  public final LongAdder watchers = new LongAdder();

  /// Client watches that get their events from a shared watch.
  public final LongAdder sharedWatchers = new LongAdder();

  /// Watches that the proxy has open on members.
  public final LongAdder upstreamWatchers = new LongAdder();

  /// Events sent to clients beyond the first, and so not read from a member again.
  public final LongAdder sharedEvents = new LongAdder();

  public final LongAdder cacheHits = new LongAdder();
  public final LongAdder cacheMisses = new LongAdder();

  /// Lease renewals that clients requested, and those that were sent to members.
  public final LongAdder renewalsAsked = new LongAdder();

  public final LongAdder renewalsSent = new LongAdder();

  /// @param cachedKeys the number of cached responses
  public ProxyMetrics(Machine machine, DoubleSupplier cachedKeys) {
    protections = machine.protections();
    grpc = new GrpcMetrics(registry, false, protections);
    gauge(
        "etcd_grpc_proxy_watchers_coalescing_total",
        "Client watches that share a watch on a member.",
        sharedWatchers);
    counter("etcd_grpc_proxy_events_coalescing_total", "Events that were shared.", sharedEvents);
    gauge("etcd_grpc_proxy_cache_keys_total", "Responses in the cache.", cachedKeys);
    counter("etcd_grpc_proxy_cache_hits_total", "Cache hits.", cacheHits);
    counter("etcd_grpc_proxy_cache_misses_total", "Cache misses.", cacheMisses);
    gauge("kvorum_grpc_proxy_watchers", "Watches that clients have open on this proxy.", watchers);
    gauge(
        "kvorum_grpc_proxy_upstream_watchers",
        "Watches that this proxy has open on members.",
        upstreamWatchers);
    counter(
        "kvorum_grpc_proxy_renewals_received_total",
        "Lease renewals received from clients.",
        renewalsAsked);
    counter(
        "kvorum_grpc_proxy_renewals_sent_total", "Lease renewals sent to members.", renewalsSent);
    ProcessMetrics.register(registry, machine);
  }

  /// The metrics that the gRPC server updates.
  public GrpcMetrics grpc() {
    return grpc;
  }

  private void gauge(String name, String help, LongAdder value) {
    gauge(name, help, value::doubleValue);
  }

  private void gauge(String name, String help, DoubleSupplier value) {
    GaugeWithCallback.builder()
        .name(name)
        .help(help)
        .callback(callback -> callback.call(value.getAsDouble()))
        .register(registry);
  }

  private void counter(String name, String help, LongAdder value) {
    CounterWithCallback.builder()
        .name(name)
        .help(help)
        .callback(callback -> callback.call(value.doubleValue()))
        .register(registry);
  }

  @Override
  public CompletableFuture<HttpAnswer> scrape() {
    return page.scrape();
  }
}
