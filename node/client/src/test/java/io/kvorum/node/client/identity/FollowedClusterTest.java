package io.kvorum.node.client.identity;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// When a program leaves its cluster for another.
final class FollowedClusterTest {

  /// A state has a character for each endpoint. A letter is a cluster, in upper case if the member
  /// advertises the endpoint's host, and `-` is silence. Each state lasts for its seconds.
  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "a stranger at one name, m, AAA:9 AAb:99, a",
    "a stranger while all members are down, m, AAA:9 --b:99, a",
    "strangers at all names while DNS is late, m, AAA:9 bbb:31, a",
    "a stranger at the only name, m, A:9 b:31, a",
    "a stranger that advertises its IP address, 10.0.0., AAA:9 --B:99, a",
    "a stranger that comes and goes, m, A:9 b:30 -:9 b:30, a",
    "a restore under the same names, m, AAA:9 ---:6 B--:1, b",
    "a restore while an old member still runs, m, AAA:9 BBA:31, a",
    "a restore whose old member is forgotten, m, AAA:9 BBA:42, b",
    "a restore on the same IP addresses, 10.0.0., AAA:9 BBB:1, b",
    "a cut-over behind a Service, m, a:9 b:1, b",
    "names that were given to another cluster, m, AAA:9 bb-:42, b",
    "a stranger that answers first, m, b--:0 bAA:1, a",
    "the only member that runs at the start, m, --A:2, a",
    "a stranger at the start, m, b:9 A:1, a"
  })
  void followedCluster(String story, String hostPrefix, String states, char expected) {
    List<String> steps = List.of(states.split(" ", -1));
    int size = steps.getFirst().indexOf(':');
    var nanos = new AtomicLong();
    var followed = new FollowedCluster(() -> size, Duration.ofMillis(500), nanos::get);
    for (String step : steps) {
      int seconds = Integer.parseInt(step.substring(size + 1));
      for (int second = 0; second < Math.max(1, seconds); second++) {
        for (int i = 0; i < size; i++) {
          answer(followed, hostPrefix + i, step.charAt(i));
        }
        nanos.addAndGet(Duration.ofSeconds(Math.min(1, seconds)).toNanos());
      }
    }
    assertThat((char) followed.clusterId()).as(story).isEqualTo(expected);
  }

  private static void answer(FollowedCluster followed, String host, char cluster) {
    if (cluster != '-') {
      String advertised = Character.isUpperCase(cluster) ? host : "elsewhere";
      var _ =
          followed.judge(
              InetSocketAddress.createUnresolved(host, 2379),
              new Identity(Character.toLowerCase(cluster), 1, Set.of(advertised)));
    }
  }

  @ParameterizedTest
  @CsvSource({
    "etcd-1, true",
    "ETCD-1.peers.ns.svc.cluster.local, true",
    "etcd-10, false",
    "etcd-1.peers.other, false"
  })
  void name_mayLackDomains(String host, boolean isSame) {
    assertThat(new Identity(1, 1, Set.of("etcd-1.peers.ns.svc")).advertises(host))
        .isEqualTo(isSame);
  }
}
