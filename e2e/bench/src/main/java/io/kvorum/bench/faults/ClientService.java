package io.kvorum.bench.faults;

import io.kvorum.bench.cluster.BenchCluster;
import io.kvorum.testkit.LocalMember;
import io.kvorum.testkit.Loopback;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.stream.IntStream;

/// One address for three members, made as kube-proxy makes it. NAT gives each new connection to a
/// random ready member, and leaves established ones alone. With no ready member it is rejected.
final class ClientService implements AutoCloseable {

  // The readiness probe that the operator gives a member.
  private static final Duration PROBE_PERIOD = Duration.ofSeconds(1);
  private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(6);
  private static final int FAILURE_THRESHOLD = 3;

  private final BenchCluster cluster;
  private final String host = Loopback.next(LocalMember.CLIENT_PORT);
  private final AtomicIntegerArray failures = new AtomicIntegerArray(3);
  private final ExecutorService probes = Executors.newVirtualThreadPerTaskExecutor();
  private List<Integer> routed = List.of();

  /// Until the first [#followReadiness], every connection goes to one member.
  ClientService(BenchCluster cluster, int first) throws IOException {
    this.cluster = cluster;
    route(List.of(first));
    IntStream.range(0, 3).forEach(member -> probes.execute(() -> probe(member)));
  }

  String address() {
    return host + ":" + LocalMember.CLIENT_PORT;
  }

  /// Returns the members that now get connections.
  List<Integer> followReadiness() throws IOException {
    List<Integer> ready =
        IntStream.range(0, 3).filter(i -> failures.get(i) < FAILURE_THRESHOLD).boxed().toList();
    if (!ready.equals(routed)) {
      route(ready);
    }
    return ready;
  }

  private void route(List<Integer> members) throws IOException {
    var rules = new ArrayList<String>();
    for (int member : members) {
      int left = members.size() - rules.size();
      rules.add(
          "ip daddr %s tcp dport %d numgen random mod %d 0 dnat to %s"
              .formatted(host, LocalMember.CLIENT_PORT, left, cluster.member(member).endpoint()));
    }
    Firewall.replace("service" + host, "nat hook output", rules);
    routed = members;
  }

  private void probe(int member) {
    try {
      while (!probes.isShutdown()) {
        long begun = System.nanoTime();
        boolean passed = cluster.page(member, "/readyz", PROBE_TIMEOUT).isPresent();
        failures.set(member, passed ? 0 : failures.get(member) + 1);
        Thread.sleep(PROBE_PERIOD.minusNanos(System.nanoTime() - begun));
      }
    } catch (InterruptedException _) {
      // The Service was closed.
    }
  }

  @Override
  public void close() {
    probes.shutdownNow();
  }
}
