package io.kvorum.node.transport.metrics;

import io.kvorum.node.transport.http.HttpAnswer;
import java.util.concurrent.CompletableFuture;

/// Renders the current metrics.
public interface MetricsText {

  /// Returns the `/metrics` page. It is always in the text format, which every scraper accepts.
  CompletableFuture<HttpAnswer> scrape();
}
