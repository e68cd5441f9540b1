package io.kvorum.suite.walkthroughs;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.suite.members.Product;
import io.kvorum.testkit.Loopback;
import io.kvorum.testkit.Program;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// The IDs in the documentation follow from the URLs and tokens given there, in both Kvorum and
/// etcd. A member computes them before it contacts any peer, so it can listen on other addresses
/// than it advertises.
@Timeout(600)
@Tag("store")
final class DocumentIdsIT {

  private static final Duration BOUND = Duration.ofMinutes(2);

  private static final String ONE_MACHINE =
      "infra1=http://127.0.0.1:12380,infra2=http://127.0.0.1:22380,infra3=http://127.0.0.1:32380";
  private static final String THREE_MACHINES =
      "master=http://192.168.1.201:2380,node1=http://192.168.56.3:2380,"
          + "node2=http://192.168.56.4:2380";

  @TempDir private Path directory;

  @Test
  void oneMachine() {
    String clusterId = "ef37ad9dc622a7c4";
    assertIds(
        ONE_MACHINE,
        "etcd-cluster-1",
        Map.of(
            "infra1", List.of("8211f1d0f64f3269", clusterId),
            "infra2", List.of("91bc3c398fb3c146", clusterId),
            "infra3", List.of("fd422379fda50e48", clusterId)));
  }

  @Test
  void threeMachines() {
    assertIds(
        THREE_MACHINES,
        "etcd-cluster",
        Map.of(
            "master", List.of("b4b07e4c725567ef"),
            "node1", List.of("f6e21250ef798b6d"),
            "node2", List.of("de5365f8233167d3")));
  }

  /// All members run at the same time: each waits for the others, which it never finds.
  private void assertIds(String cluster, String token, Map<String, List<String>> ids) {
    var members = new HashMap<Program, List<String>>();
    try {
      ids.forEach((name, wanted) -> {
        for (Product product : Product.compared()) {
          members.put(start(product, cluster, token, name), wanted);
        }
      });
      // Both say so in one line: "starting member ID in cluster ID", and as fields.
      members.forEach((member, wanted) ->
          member.awaitLine(
              "the ids " + wanted, line -> wanted.stream().allMatch(line::contains), BOUND));
      assertThat(members.keySet()).allMatch(Program::isAlive);
    } finally {
      members.keySet().forEach(Program::close);
    }
  }

  private Program start(Product product, String cluster, String token, String name) {
    String own = cluster.substring(cluster.indexOf(name + "=") + name.length() + 1);
    String advertised = own.contains(",") ? own.substring(0, own.indexOf(',')) : own;
    String address = Loopback.next(2379, 2380);
    return product
        .member()
        .with("--name=" + name, "--data-dir=" + directory.resolve(product + "-" + name))
        .with("--initial-cluster=" + cluster, "--initial-cluster-token=" + token)
        .with("--initial-advertise-peer-urls=" + advertised)
        .with("--listen-peer-urls=http://" + address + ":2380")
        .with("--listen-client-urls=http://" + address + ":2379")
        .with("--advertise-client-urls=http://" + address + ":2379")
        .start();
  }
}
