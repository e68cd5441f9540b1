package io.kvorum.node.runtime.metrics;

import io.kvorum.node.runtime.http.HttpAnswer;

/// Renders the current metrics.
public interface MetricsText {

  /// The page of `/metrics`. Whatever a scraper prefers, it is given the text format: all of them
  /// read that.
  HttpAnswer scrape();
}
