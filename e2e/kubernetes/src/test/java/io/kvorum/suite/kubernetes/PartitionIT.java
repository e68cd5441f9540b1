package io.kvorum.suite.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.suite.faults.ProxiedNetwork;
import io.kvorum.suite.history.SteadyGoClient;
import io.kvorum.testkit.Http;
import io.kvorum.testkit.Pacing;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/// A member reaches no port of the others, so only the operator can tell it that they serve.
///
/// It runs alone: the ten seconds hold for programs that have their CPU.
@Isolated
@Timeout(value = 15, unit = TimeUnit.MINUTES)
@ExtendWith(SharedKubernetes.class)
@Tag("kubernetes")
final class PartitionIT {
  private static final List<String> MEMBERS = List.of("demo-1", "demo-2", "demo-3");
  private static final String SPEC =
      """
      replicas: 3, storage: {size: 1Gi}, auth: {}, failurePolicy: {replaceAfter: 1h},
        tls: {client: {source: Operator, clientAuth: None}},
        podTemplate: {spec: {containers: [{name: store, env: [
          {name: MEMBER, valueFrom: {fieldRef: {fieldPath: metadata.name}}},
          {name: _JAVA_OPTIONS, value: "-Djdk.net.hosts.file=DIRECTORY/$(MEMBER).hosts"}]}]}}\
      """;

  @Test
  void clientOfTheService_leavesWithinTenSeconds(Kubernetes kubernetes, @TempDir Path directory)
      throws IOException {
    String domain = ".demo-peer.%s.svc".formatted(kubernetes.namespace());
    try (var network = new ProxiedNetwork(directory, member -> member + domain)) {
      // The local kubelet would move a path below /tmp into the Pod's own volume.
      kubernetes.applyCluster("demo", SPEC.replace("DIRECTORY", "/proc/self/root" + directory));
      for (String member : MEMBERS) {
        Kubernetes.await(
            member + " has an address",
            ClusterFixture.SETTLES,
            () -> !address(kubernetes, member).isEmpty());
        network.join(member, address(kubernetes, member));
      }
      kubernetes.awaitEndpoints("demo", 3);
      String service = kubernetes.service("demo");
      kubernetes.patch(
          "demo",
          "{\"tls\":{\"client\":{\"extraIPAddresses\":[\"%s\"]}}}"
              .formatted(service.substring(0, service.indexOf(':'))));
      kubernetes.awaitEndpoints("demo", 3);
      Path ca =
          Files.writeString(
              directory.resolve("ca.crt"), secret(kubernetes, "demo-client-app", "ca.crt"));
      try (var client =
          new SteadyGoClient(
              "https://" + service,
              "--ttl=15",
              "--cacert=" + ca,
              "--user=root:" + secret(kubernetes, "demo-root", "password"))) {
        String degraded = watched(kubernetes).getFirst();
        network.isolate(degraded);
        kubernetes.awaitCondition("demo", "Degraded", "it is degraded: it has been cut off");
        // The fault outlasts the lock's TTL.
        Pacing.pause(Duration.ofSeconds(15));
        assertThat(watched(kubernetes)).hasSize(1).doesNotContain(degraded);
        client.finish();
        System.out.println("time without writes: " + client.timeWithoutWrites());
        assertThat(client.timeWithoutWrites()).isLessThan(Duration.ofSeconds(10));
        assertThat(kubernetes.kubectl("get", "events", "--field-selector=reason=MemberDegraded"))
            .contains(degraded, "cut off");
        assertThat(Kubernetes.mustSucceed(kubernetes.plugin("status", "demo")))
            .containsPattern(degraded + " +Voter +degraded .*cut off");
      }
      network.heal();
      kubernetes.awaitEndpoints("demo", 3);
    }
  }

  /// The members that serve a watch.
  private static List<String> watched(Kubernetes kubernetes) throws IOException {
    var found = new ArrayList<String>();
    for (String member : MEMBERS) {
      String metrics = Http.get("http://" + address(kubernetes, member) + ":2381/metrics").body();
      if (!metrics.contains("\netcd_debugging_mvcc_watcher_total 0")) {
        found.add(member);
      }
    }
    return found;
  }

  private static String address(Kubernetes kubernetes, String member) {
    return kubernetes.pod(member).at("/status/podIP").asText();
  }

  private static String secret(Kubernetes kubernetes, String name, String key) {
    String path = "/api/v1/namespaces/%s/secrets/%s".formatted(kubernetes.namespace(), name);
    return new String(
        Base64.getDecoder().decode(kubernetes.get(path).path("data").path(key).asText()),
        StandardCharsets.UTF_8);
  }
}
