package io.kvorum.operator;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.kvorum.crds.Defaults;
import io.kvorum.crds.Finding;
import io.kvorum.crds.StoreBackupSchedule;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreClusterStatus;
import io.kvorum.crds.StoreUser;
import io.kvorum.crds.StoreUserSpec;
import io.kvorum.operator.backup.ScheduleSettings;
import io.kvorum.operator.cluster.status.StatusBuilder;
import io.kvorum.operator.cluster.status.StepResult;
import io.kvorum.operator.model.CertificateState;
import io.kvorum.operator.model.Decision;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.objects.ClusterSettings;
import io.kvorum.operator.objects.PodPolicy;
import io.kvorum.operator.users.UserWarnings;
import io.kvorum.testkit.Golden;
import io.kvorum.testkit.ProjectRoot;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// The values that get a warning because they usually are a mistake, and those that must not.
final class SpecWarningsTest {
  private static final YAMLMapper YAML = new YAMLMapper();
  private static final KubernetesSerialization JSON = new KubernetesSerialization();

  @Test
  void specs_getTheWarningsOfTheScript() throws Exception {
    Golden.script(
        ProjectRoot.find().resolve("operator/src/test/resources/edits/warnings.txt"),
        command -> {
          var lines = new ArrayList<String>();
          for (String spec : command.input().lines().toList()) {
            List<Finding> found =
                warnings(
                    YAML.readTree(
                        "{kind: %s, metadata: {name: demo, namespace: default}, spec: {%s}}"
                            .formatted(command.name(), spec)));
            lines.add(
                found.isEmpty()
                    ? "none"
                    : found.stream()
                        .map(each -> each.reason().text() + ": " + each.message())
                        .collect(Collectors.joining(" | ")));
          }
          return String.join("\n", lines);
        });
  }

  @Test
  void samples_getNoWarning() throws IOException {
    var objects = new ArrayList<JsonNode>();
    try (Stream<Path> files = Files.walk(ProjectRoot.find().resolve("manifests/samples"))) {
      for (Path file : files.filter(each -> each.toString().endsWith(".yaml")).toList()) {
        objects.addAll(
            YAML.readerFor(JsonNode.class).<JsonNode>readValues(Files.readString(file)).readAll());
      }
    }

    assertThat(objects)
        .anyMatch(object -> object.path("kind").asText().equals("StoreCluster"))
        .allSatisfy(object -> assertThat(warnings(object)).isEmpty());
  }

  private static List<Finding> warnings(JsonNode object) {
    return switch (object.path("kind").asText()) {
      case "StoreCluster" -> warnings(read(object, StoreCluster.class));
      case "StoreBackupSchedule" ->
          new ScheduleSettings(read(object, StoreBackupSchedule.class)).warnings();
      case "StoreUser" -> {
        StoreUser user = read(object, StoreUser.class);
        user.setSpec(Defaults.apply(user.getSpec(), StoreUserSpec.class));
        yield UserWarnings.of(user);
      }
      default -> List.of();
    };
  }

  /// Each warning of a cluster must get an Event too.
  private static List<Finding> warnings(StoreCluster cluster) {
    StoreClusterStatus status =
        StatusBuilder.of(
            cluster,
            ClusterSettings.of(cluster, PodPolicy.DEFAULT),
            Demo.observed(CertificateState.NONE),
            Map.of(),
            StepResult.of(new Decision(new Step.Wait(""), List.of())));
    List<Finding> warnings = Objects.requireNonNullElse(status.warnings(), List.of());
    assertThat(warnings).isSubsetOf(StatusBuilder.news(null, status));
    return warnings;
  }

  private static <T> T read(JsonNode object, Class<T> type) {
    JsonNode copy = object.deepCopy();
    copy.withObjectProperty("metadata").put("namespace", "default");
    return JSON.convertValue(copy, type);
  }
}
