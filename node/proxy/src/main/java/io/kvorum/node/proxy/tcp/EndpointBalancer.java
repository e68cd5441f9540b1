package io.kvorum.node.proxy.tcp;

import io.kvorum.node.config.Endpoint;
import io.kvorum.node.proxy.endpoints.ClientEndpoints.Preferred;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/// Picks the endpoint for the next connection: among the healthy ones with the lowest priority
/// value, in proportion to their weights.
final class EndpointBalancer {

  private final List<Preferred> all;
  private final Set<Endpoint> failed = new LinkedHashSet<>();

  /// The number of picks so far.
  private long picks;

  EndpointBalancer(List<Preferred> all) {
    this.all = List.copyOf(all);
  }

  /// Returns the next endpoint. If all have failed, it tries them anyway.
  synchronized Endpoint next() {
    List<Preferred> best = best();
    if (best.isEmpty()) {
      best = all;
    }
    long pickNumber = picks++;
    long total = best.stream().mapToLong(EndpointBalancer::share).sum();
    long ticket = pickNumber % total;
    for (Preferred remote : best) {
      ticket -= share(remote);
      if (ticket < 0) {
        return remote.endpoint();
      }
    }
    throw new IllegalStateException("the weights select no endpoint");
  }

  private List<Preferred> best() {
    var best = new ArrayList<Preferred>();
    for (Preferred remote : all) {
      if (failed.contains(remote.endpoint())
          || (!best.isEmpty() && remote.priority() > best.getFirst().priority())) {
        continue;
      }
      if (!best.isEmpty() && remote.priority() < best.getFirst().priority()) {
        best.clear();
      }
      best.add(remote);
    }
    return best;
  }

  /// An endpoint with weight zero is still picked occasionally.
  private static long share(Preferred remote) {
    return Math.max(1, remote.weight());
  }

  /// Marks an endpoint as failed. Returns false if it already was.
  synchronized boolean failed(Endpoint remote) {
    return failed.add(remote);
  }

  synchronized List<Endpoint> failed() {
    return List.copyOf(failed);
  }

  /// Marks an endpoint as healthy. Returns false if it already was.
  synchronized boolean back(Endpoint remote) {
    return failed.remove(remote);
  }

  int size() {
    return all.size();
  }
}
