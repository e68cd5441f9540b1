package io.kvorum.node.proxy.v2;

import java.net.URI;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ThreadLocalRandom;

/// The client URLs to forward to, without those that failed recently.
final class V2Endpoints {

  private final long failureWaitNanos;
  private final Map<URI, Long> failedAt = new TreeMap<>();
  private List<URI> urls = List.of();

  V2Endpoints(long failureWaitNanos) {
    this.failureWaitNanos = failureWaitNanos;
  }

  synchronized void replace(List<URI> newUrls) {
    urls = List.copyOf(newUrls);
    failedAt.keySet().retainAll(urls);
  }

  /// Returns the usable URLs in random order, to spread the load.
  synchronized List<URI> usable(long nowNanos) {
    failedAt.values().removeIf(since -> nowNanos - since >= failureWaitNanos);
    var usable = new ArrayList<>(urls);
    usable.removeAll(failedAt.keySet());
    Collections.shuffle(usable, ThreadLocalRandom.current());
    return usable;
  }

  synchronized void failed(URI url, long nowNanos) {
    failedAt.put(url, nowNanos);
  }
}
