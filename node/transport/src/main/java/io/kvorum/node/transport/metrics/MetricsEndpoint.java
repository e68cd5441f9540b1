package io.kvorum.node.transport.metrics;

import io.kvorum.node.transport.http.HttpAnswer;
import io.prometheus.metrics.config.EscapingScheme;
import io.prometheus.metrics.core.metrics.CounterWithCallback;
import io.prometheus.metrics.expositionformats.PrometheusTextFormatWriter;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/// Renders a registry as the metrics page, and counts the scrapes. Rendering takes milliseconds, so
/// it has a thread of its own, and the scrapes that come meanwhile share the next page.
public final class MetricsEndpoint implements MetricsText {

  private final PrometheusRegistry registry;
  private final PrometheusTextFormatWriter writer = PrometheusTextFormatWriter.create();
  private final LongAdder scrapes = new LongAdder();
  private final Executor renderer =
      Executors.newSingleThreadExecutor(Thread.ofPlatform().name("metrics").daemon().factory());

  /// The page that is asked for, and whose rendering has not begun.
  private @Nullable CompletableFuture<HttpAnswer> next;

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
  public synchronized CompletableFuture<HttpAnswer> scrape() {
    scrapes.increment();
    if (next == null) {
      next = CompletableFuture.supplyAsync(this::render, renderer);
    }
    return next;
  }

  private HttpAnswer render() {
    synchronized (this) {
      next = null;
    }
    var page = new ByteArrayOutputStream();
    try {
      writer.write(page, registry.scrape(), EscapingScheme.UNDERSCORE_ESCAPING);
    } catch (IOException e) {
      throw new UncheckedIOException("writing to memory failed", e);
    }
    return HttpAnswer.ok(
        writer.getContentType(), GoNumbers.inSamples(page.toString(StandardCharsets.UTF_8)));
  }
}
