package io.kvorum.suite.faults;

import io.kvorum.suite.members.MemberProcess;
import io.kvorum.testkit.Http;
import io.kvorum.testkit.LinkCondition;
import io.kvorum.testkit.LinkProxy;
import io.kvorum.testkit.Loopback;
import io.kvorum.testkit.Pacing;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/// Passes each new connection to the first ready member. It probes as the operator's Pods are
/// probed, and leaves open connections alone. It has an address for each member, at which that
/// member comes first.
public final class LoadBalancer implements AutoCloseable {
  private static final int FAILURE_THRESHOLD = 3;

  private final List<String> addresses = new ArrayList<>();
  private final Set<MemberProcess> unready = ConcurrentHashMap.newKeySet();
  private final Set<MemberProcess> terminating = ConcurrentHashMap.newKeySet();
  private final List<LinkProxy> proxies = new ArrayList<>();
  private volatile boolean closed;

  public LoadBalancer(List<MemberProcess> members) throws IOException {
    for (int first = 0; first < members.size(); first++) {
      var order = new ArrayList<>(members);
      Collections.rotate(order, -first);
      addresses.add(Loopback.next(MemberProcess.CLIENT_PORT));
      var address = new InetSocketAddress(addresses.getLast(), MemberProcess.CLIENT_PORT);
      proxies.add(
          new LinkProxy(address, () -> choose(order), new LinkCondition(), new LinkCondition()));
    }
    members.forEach(member -> Thread.ofVirtual().start(() -> probe(member)));
  }

  public List<String> addresses() {
    return addresses;
  }

  String endpoint() {
    return endpoint(0);
  }

  public String endpoint(int firstMember) {
    return addresses.get(firstMember) + ":" + MemberProcess.CLIENT_PORT;
  }

  List<LinkProxy> proxies() {
    return proxies;
  }

  /// Stops routing to the member at once, as Kubernetes does when it deletes a Pod.
  public void remove(MemberProcess member) {
    terminating.add(member);
  }

  /// Routes to the member again from its next successful probe.
  public void add(MemberProcess member) {
    unready.add(member);
    terminating.remove(member);
  }

  public boolean routesTo(MemberProcess member) {
    return !terminating.contains(member) && !unready.contains(member);
  }

  private InetSocketAddress choose(List<MemberProcess> members) {
    MemberProcess chosen =
        members.stream().filter(this::routesTo).findFirst().orElse(members.getFirst());
    return new InetSocketAddress(chosen.address(), MemberProcess.CLIENT_PORT);
  }

  private void probe(MemberProcess member) {
    for (int failures = 0; !closed; ) {
      long began = System.nanoTime();
      if (isReady(member)) {
        failures = 0;
        unready.remove(member);
      } else if (++failures == FAILURE_THRESHOLD) {
        unready.add(member);
      }
      Pacing.pause(Duration.ofSeconds(1).minusNanos(System.nanoTime() - began));
    }
  }

  private static boolean isReady(MemberProcess member) {
    try {
      return Http.get(member.healthUrl() + "/readyz").status() == 200;
    } catch (IOException _) {
      return false;
    }
  }

  @Override
  public void close() {
    closed = true;
    proxies.forEach(LinkProxy::close);
  }
}
