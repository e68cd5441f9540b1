package io.kvorum.node.transport.metrics;

import io.kvorum.node.transport.http.HttpAnswer;
import io.prometheus.metrics.config.EscapingScheme;
import io.prometheus.metrics.core.metrics.CounterWithCallback;
import io.prometheus.metrics.expositionformats.PrometheusTextFormatWriter;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.EnumMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.LongAdder;

/// Renders a registry as the metrics page, and counts the scrapes. Rendering takes milliseconds, so
/// it has a thread of its own, and the scrapes that come meanwhile share the next page.
public final class MetricsEndpoint implements MetricsText {

  private final PrometheusRegistry registry;
  private final PrometheusTextFormatWriter writer = PrometheusTextFormatWriter.create();
  private final LongAdder scrapes = new LongAdder();
  private final Executor renderer =
      Executors.newSingleThreadExecutor(Thread.ofPlatform().name("metrics").daemon().factory());

  private enum Audience {
    OWNER,
    CLIENTS
  }

  /// The pages that are asked for, and whose rendering has not begun.
  private final Map<Audience, CompletableFuture<HttpAnswer>> next = new EnumMap<>(Audience.class);

  public MetricsEndpoint(PrometheusRegistry registry) {
    this.registry = registry;
    CounterWithCallback.builder()
        .name("promhttp_metric_handler_requests_total")
        .help("Scrapes.")
        .labelNames("code")
        .callback(callback -> callback.call(scrapes.doubleValue(), "200"))
        .register(registry);
  }

  @Override
  public CompletableFuture<HttpAnswer> scrape() {
    return scrape(Audience.OWNER);
  }

  private synchronized CompletableFuture<HttpAnswer> scrape(Audience audience) {
    scrapes.increment();
    return next.computeIfAbsent(
        audience, _ -> CompletableFuture.supplyAsync(() -> render(audience), renderer));
  }

  /// The page for a port that tenants can reach. It does not name them.
  public CompletableFuture<HttpAnswer> scrapeForClients() {
    return scrape(Audience.CLIENTS);
  }

  private HttpAnswer render(Audience audience) {
    synchronized (this) {
      next.remove(audience);
    }
    MetricSnapshots all = registry.scrape();
    MetricSnapshots shown =
        audience == Audience.OWNER
            ? all
            : new MetricSnapshots(all.stream().map(Callers::withoutTenants).toList());
    var page = new ByteArrayOutputStream();
    try {
      writer.write(page, shown, EscapingScheme.UNDERSCORE_ESCAPING);
    } catch (IOException e) {
      throw new UncheckedIOException("writing to memory failed", e);
    }
    return HttpAnswer.ok(
        writer.getContentType(), GoNumbers.inSamples(page.toString(StandardCharsets.UTF_8)));
  }
}
