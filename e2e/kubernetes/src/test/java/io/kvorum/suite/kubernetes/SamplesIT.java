package io.kvorum.suite.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.suite.charts.Chart;
import io.kvorum.suite.docs.Page;
import io.kvorum.testkit.ProjectRoot;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/// The API server accepts every manifest in the samples and the docs, and knows all its fields.
@ExtendWith(SharedKubernetes.class)
@Tag("kubernetes")
final class SamplesIT {

  @Test
  void everySample_isAccepted(Kubernetes kubernetes) throws IOException {
    var manifests = new ArrayList<String>();
    try (Stream<Path> files = Files.list(ProjectRoot.find().resolve("manifests/samples"))) {
      for (Path file : files.filter(each -> !each.toString().endsWith("-values.yaml")).toList()) {
        Chart.objects(Files.readString(file))
            .forEach(object -> manifests.add(complete((ObjectNode) object).toString()));
      }
    }

    assertAccepted(kubernetes, manifests);
  }

  @Test
  void everyManifestInTheDocs_isAccepted(Kubernetes kubernetes) throws IOException {
    var manifests = new ArrayList<String>();
    try (Stream<Path> files = Files.walk(ProjectRoot.find().resolve("docs"))) {
      for (Path page : files.filter(file -> file.toString().endsWith(".md")).toList()) {
        manifests.addAll(manifestsIn(page));
      }
    }

    assertAccepted(kubernetes, manifests);
  }

  private static void assertAccepted(Kubernetes kubernetes, List<String> manifests) {
    String accepted =
        Kubernetes.mustSucceed(
            kubernetes.launch("create", "-f-", "--dry-run=server", "--validate=strict", "-oname"),
            String.join("\n", manifests));

    assertThat(accepted.lines()).isNotEmpty().hasSameSizeAs(manifests);
  }

  /// Returns JSON. Skips other YAML, such as a chart's values.
  private static List<String> manifestsIn(Path page) {
    var manifests = new ArrayList<String>();
    for (Page.Block block : Page.read(page.toString()).blocks()) {
      if (!block.language().equals("yaml")) {
        continue;
      }
      for (JsonNode example : Chart.objects(block.text())) {
        if (example.has("kind")
            || example.has("destination")
            || (example.has("spec") && !example.has("backups"))) {
          manifests.add(complete((ObjectNode) example).toString());
        }
      }
    }
    return manifests;
  }

  /// Makes a manifest for the test's namespace. An example may be only a spec or a destination.
  private static ObjectNode complete(ObjectNode example) {
    if (example.has("kind")) {
      example.withObject("/metadata").remove("namespace");
      return example;
    }
    if (example.has("spec")) {
      example.put("kind", example.path("spec").has("type") ? "StoreOperation" : "StoreCluster");
    } else {
      example.put("kind", "StoreBackup");
      example.withObject("/spec").set("destination", example.remove("destination"));
      example.withObject("/spec/clusterRef").put("name", "demo");
    }
    example.withObject("/metadata").put("name", "example");
    return example.put("apiVersion", "kvorum.io/v1beta1");
  }
}
