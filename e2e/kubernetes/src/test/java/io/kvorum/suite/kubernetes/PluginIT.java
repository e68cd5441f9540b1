package io.kvorum.suite.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.kvorum.testkit.Program;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/// `kubectl kvorum`, as stock kubectl finds it on the PATH.
@ExtendWith(SharedKubernetes.class)
@AnyKubernetes
@Tag("kubernetes")
final class PluginIT {

  private static final Duration BOUND = ClusterFixture.SETTLES;

  private final Kubernetes kubernetes;

  PluginIT(Kubernetes kubernetes) {
    this.kubernetes = kubernetes;
  }

  @AfterEach
  void deleteCluster() {
    kubernetes.kubectl("delete", "kvc", "plugged", "--ignore-not-found");
  }

  @Test
  void cluster_isPlannedShownAndActedOn(@TempDir Path directory) throws IOException {
    requirePlanComesTrue("replicas: 1", "1 of 1");
    String labelled = "replicas: 2, podTemplate: {metadata: {labels: {team: a}}}";
    requirePlanComesTrue(labelled, "2 of 2");
    assertThat(plan(labelled).output()).contains("would do nothing");
    assertThat(plan("replicas: 2, tls: {peer: {source: None}}").output())
        .contains("cannot be turned off");
    assertThat(plan("replicas: 2, podTemplate: {spec: {nodeSelector: {team: 'not valid'}}}"))
        .returns(1, Program.Result::exitCode)
        .matches(result -> result.output().contains("refuse to create the new Pods"));
    assertThat(plan("replicaz: 3").errors()).contains("replicaz").hasLineCount(1);
    assertThat(kubernetes.storeCluster("plugged").at("/metadata/generation").asInt()).isEqualTo(2);

    try (Program status = kubernetes.plugin("status", "plugged", "-w").start();
        Program logs = kubernetes.plugin("logs", "plugged", "-f").start()) {
      status.awaitLine("plugged is Healthy: 2 of 2 voters are healthy", BOUND);
      assertThat(run("move-leader", "--to", "plugged-1"))
          .contains("Succeeded: plugged-1 is the leader");
      assertThat(run("replace", "plugged-1")).contains("the voters are plugged-2, plugged-3");
      status.awaitLine("plugged-3", BOUND);
      logs.awaitLine("plugged-3 {", BOUND);
    }
    assertThat(run("members", "plugged")).contains("plugged-2", "plugged-3");
    Kubernetes.await(
        "the replaced Pod has ended", BOUND, () -> kubernetes.pod("plugged-1").isMissingNode());
    assertThat(run("logs", "plugged", "--tail", "1")).hasLineCount(2);

    Path report = directory.resolve("report.zip");
    run("report", "plugged", "-f", report.toString());
    try (var zip = new ZipFile(report.toFile())) {
      assertThat(zip.stream().map(ZipEntry::getName))
          .contains("storeoperations.yaml", "events.yaml", "logs/plugged-3/store.log")
          .anyMatch(name -> name.startsWith("operator/logs/"));
    }
  }

  @Test
  void operation_cannotBeChanged_andSaysWhyItFailed() {
    String operation =
        """
        apiVersion: kvorum.io/v1beta1
        kind: StoreOperation
        metadata: {name: astray}
        spec: {clusterRef: {name: nowhere}, type: %s}
        """;
    assertThat(kubernetes.tryKubectl(operation.formatted("ReplaceMember"), "apply", "-f-").errors())
        .contains("replaceMember is required");
    kubernetes.apply(operation.formatted("MoveLeader"));
    String edited = operation.formatted("MoveLeader, moveLeader: {to: nowhere-1}");
    assertThat(kubernetes.tryKubectl(edited, "apply", "-f-").errors())
        .contains("cannot be changed");
    Kubernetes.await(
        "it has failed",
        BOUND,
        () ->
            kubernetes.kubectl("get", "kvo", "astray").matches("(?s).*Failed +ClusterNotFound.*"));
  }

  /// The operator's Events are the plan's steps. An election may add or save a move of the lead,
  /// and a call to the store that is answered too late leaves no Event. The plan reads no Secrets,
  /// so it omits the certificates.
  private void requirePlanComesTrue(String spec, String ready) throws IOException {
    List<String> planned =
        new ObjectMapper()
            .readTree(plan(spec, "-o", "json").output())
            .at("/items/0/steps")
            .valueStream()
            .map(step -> step.path("action").asText() + " " + step.path("target").asText())
            .toList();
    int before = events().size();
    kubernetes.apply(manifest(spec));
    kubernetes.awaitCondition("plugged", "Ready", ready);

    List<String> done =
        events().stream()
            .skip(before)
            .filter(each -> !each.matches("(MoveLeader|UpdateCertificates) .*"))
            .toList();
    assertThat(planned).containsSubsequence(done);
    assertThat(done).containsSubsequence(planned.stream().filter(s -> s.contains("Pod ")).toList());
  }

  private List<String> events() {
    return kubernetes
        .get("/api/v1/namespaces/%s/events".formatted(kubernetes.namespace()))
        .path("items")
        .valueStream()
        .filter(event -> event.at("/involvedObject/name").asText().equals("plugged"))
        .filter(event -> event.at("/involvedObject/kind").asText().equals("StoreCluster"))
        .filter(event -> event.path("type").asText().equals("Normal"))
        .sorted(Comparator.comparingLong(event -> event.at("/metadata/resourceVersion").asLong()))
        .map(PluginIT::step)
        .toList();
  }

  private static String step(JsonNode event) {
    return event.path("reason").asText() + " " + event.path("message").asText().split(":", 2)[0];
  }

  private static String manifest(String spec) {
    return """
    apiVersion: kvorum.io/v1beta1
    kind: StoreCluster
    metadata: {name: plugged}
    spec: {%s}
    """
        .formatted(spec);
  }

  private Program.Result plan(String spec, String... flags) {
    return kubernetes
        .plugin("plan", "-f", "-")
        .with(flags)
        .run(manifest(spec).getBytes(StandardCharsets.UTF_8), BOUND);
  }

  private String run(String... arguments) {
    Program.Result result = kubernetes.plugin(arguments).run(BOUND);
    assertThat(result.exitCode()).as(result.output() + result.errors()).isZero();
    return result.output();
  }
}
