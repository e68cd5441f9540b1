package io.kvorum.operator.objects;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreClusterSpec;
import io.kvorum.operator.Demo;
import io.kvorum.operator.model.PodState;
import io.kvorum.operator.model.Scheme;
import io.kvorum.operator.model.Step;
import io.kvorum.testkit.ProjectRoot;
import io.kvorum.testkit.Releases;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/// A new operator restarts nothing by itself: it takes the Pods that each release made of the
/// sample manifests for up to date. Today's CRD is applied first, for a new default in it changes
/// the spec of every cluster.
final class ReleasedPodsTest {

  private static final String PODS = "pods.json";
  private static final Path MANIFESTS = ProjectRoot.find().resolve("manifests");
  private static final ObjectMapper JSON = new ObjectMapper();

  @ParameterizedTest
  @MethodSource("io.kvorum.testkit.Releases#published")
  void podsOfARelease_areNotRestarted(Path release) throws IOException {
    assertUpToDate(release);
  }

  /// This makes the file that the next release keeps.
  @Test
  void podsOfThisVersion_areNotRestarted(@TempDir Path directory) throws IOException {
    Path next = Releases.next(directory);
    ArrayNode kept = JSON.createArrayNode();
    for (Path sample : samples()) {
      ObjectNode cluster = withDefaults(yaml(sample));
      ObjectNode each = kept.addObject();
      ClusterSettings settings = settings(cluster);
      cluster.putObject("status").set("access", JSON.valueToTree(settings.access().effective()));
      each.set("cluster", cluster);
      each.set("pod", JSON.valueToTree(pod(settings)));
    }
    Files.writeString(next.resolve(PODS), kept.toPrettyString() + "\n");

    assertUpToDate(next);
  }

  @ParameterizedTest
  @MethodSource("samples")
  void sample_passesTheOperatorsOwnChecks(Path sample) throws IOException {
    ClusterSettings settings = settings(withDefaults(yaml(sample)));

    assertThat(PodTemplate.fault(settings)).isEmpty();

    assertThat(settings.unknownZones()).isEmpty();
  }

  /// The operator fills in the same defaults where it has no API server.
  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "maintenanceWindows: [{start: '01:00', duration: 1h}], bootstrap: {restore: {destination: {s3: {bucket: safe}}}}, tls: {peer: {issuerRef: {name: team}}}"
      })
  void defaults_areThoseOfTheCrd(String fields) throws IOException {
    ObjectNode cluster = withDefaults(JSON.valueToTree(Demo.cluster(fields)));
    assertThat(Demo.settings(fields).spec())
        .isEqualTo(JSON.treeToValue(cluster.path("spec"), StoreClusterSpec.class));
  }

  static List<Path> samples() throws IOException {
    try (Stream<Path> files = Files.list(MANIFESTS.resolve("samples"))) {
      return files.filter(file -> !file.toString().endsWith("-values.yaml")).sorted().toList();
    }
  }

  private static void assertUpToDate(Path release) throws IOException {
    JsonNode kept = JSON.readTree(release.resolve(PODS).toFile());
    assertThat(kept).isNotEmpty();
    for (JsonNode each : kept) {
      ObjectNode cluster = withDefaults((ObjectNode) each.path("cluster"));
      cluster.withObjectProperty("status").put("clusterID", "c1");
      ClusterSettings settings = settings(cluster);
      Pod pod = JSON.treeToValue(each.path("pod"), Pod.class);
      assertThat(PodRevision.identity(settings, pod))
          .as(
              "the template of Pod %s; with another one it is restarted",
              pod.getMetadata().getName())
          .isEqualTo(settings.desired().templates().of(settings.desired().peerScheme()));
    }
  }

  private static ClusterSettings settings(ObjectNode json) throws IOException {
    StoreCluster cluster = JSON.treeToValue(json, StoreCluster.class);
    cluster.getMetadata().setNamespace("default");
    cluster.getMetadata().setUid(Demo.UID);
    return ClusterSettings.of(cluster, PodPolicy.DEFAULT).withCaHash("authorities");
  }

  private static Pod pod(ClusterSettings settings) {
    String name = settings.naming().member(1);
    Scheme scheme = settings.desired().peerScheme();
    var self = new Step.InitialMember(name, settings.naming().peerUrl(name, scheme));
    return PodTemplate.pod(
        settings,
        new Step.CreatePod(
            name, Step.StartsAs.EXISTING, List.of(self), scheme, PodState.Role.VOTER, ""));
  }

  /// The cluster as the API server gives it out.
  private static ObjectNode withDefaults(ObjectNode cluster) throws IOException {
    JsonNode crd = yaml(MANIFESTS.resolve("charts/kvorum/files/crds/storeclusters.kvorum.io.yaml"));
    fillIn(cluster, crd.requiredAt("/spec/versions/0/schema/openAPIV3Schema"));
    return cluster;
  }

  private static void fillIn(JsonNode value, JsonNode schema) {
    if (value instanceof ObjectNode object) {
      schema
          .path("properties")
          .forEachEntry((name, field) -> {
            if (field.has("default")) {
              object.putIfAbsent(name, field.path("default").deepCopy());
            }
            fillIn(object.path(name), field);
          });
    } else {
      value.forEach(item -> fillIn(item, schema.path("items")));
    }
  }

  /// The file's first document.
  private static ObjectNode yaml(Path file) throws IOException {
    return Serialization.unmarshal(Files.readString(file).split("\n---\n", 2)[0], ObjectNode.class);
  }
}
