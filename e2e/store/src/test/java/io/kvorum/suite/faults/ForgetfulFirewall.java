package io.kvorum.suite.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.LinkProxy;
import io.kvorum.testkit.Pacing;
import io.kvorum.testkit.Program;
import java.net.Socket;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// A firewall before a load balancer. It drops a flow silently once neither end has sent a packet
/// for some time. It asks the kernel for the packets, because a proxy reads no TCP keep-alive.
public final class ForgetfulFirewall {
  private static final Duration PERIOD = Duration.ofSeconds(3);
  private static final Pattern SOCKET =
      Pattern.compile("(127[\\d.]+)]?:(\\d+) +\\S*?([\\d.]+)]?:(\\d+)\\s.*? segs_in:(\\d+)");

  /// It lasts while the number of a flow's packets stays the same.
  private record Silence(LinkProxy.Flow flow, long packets) {}

  private ForgetfulFirewall() {}

  /// Watches the flows for `length`. Those that it has dropped stay so.
  public static void run(LoadBalancer balancer, Duration idleTimeout, Duration length) {
    var sinceNanos = new HashMap<Silence, Long>();
    for (long began = System.nanoTime(); System.nanoTime() - began < length.toNanos(); ) {
      Pacing.pause(PERIOD);
      // The time that a reading takes must not count as silence.
      long now = System.nanoTime();
      Map<String, Long> packets = receivedPackets();
      for (LinkProxy proxy : balancer.proxies()) {
        for (LinkProxy.Flow flow : proxy.flows()) {
          long count =
              packets.getOrDefault(ends(flow.near()), 0L)
                  + packets.getOrDefault(ends(flow.far()), 0L);
          if (now - sinceNanos.computeIfAbsent(new Silence(flow, count), _ -> System.nanoTime())
              > idleTimeout.toNanos()) {
            proxy.forget(flow);
          }
        }
      }
    }
  }

  /// By the [#ends] of each socket.
  private static Map<String, Long> receivedPackets() {
    String sockets =
        Program.command("ss", "-HOtin", "state", "established").run(FaultyCluster.BOUND).output();
    var packets = new HashMap<String, Long>();
    for (Matcher found = SOCKET.matcher(sockets); found.find(); ) {
      packets.put(
          "/%s:%s /%s:%s".formatted(found.group(1), found.group(2), found.group(3), found.group(4)),
          Long.parseLong(found.group(5)));
    }
    assertThat(packets).as(sockets).isNotEmpty();
    return packets;
  }

  private static String ends(Socket socket) {
    return socket.getLocalSocketAddress() + " " + socket.getRemoteSocketAddress();
  }
}
