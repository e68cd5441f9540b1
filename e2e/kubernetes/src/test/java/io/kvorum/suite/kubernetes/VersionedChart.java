package io.kvorum.suite.kubernetes;

import com.fasterxml.jackson.databind.JsonNode;
import io.kvorum.suite.charts.Chart;
import io.kvorum.suite.charts.KubernetesTools;
import io.kvorum.testkit.Program;
import io.kvorum.testkit.Releases.Release;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/// A chart as one version has it.
record VersionedChart(Release release, String name) {

  Path directory() {
    return release.directory().resolve("manifests/charts").resolve(name);
  }

  JsonNode defaults() throws IOException {
    return Chart.objects(Files.readString(directory().resolve("values.yaml"))).getFirst();
  }

  Program.Result render(JsonNode values) {
    return template(directory(), values);
  }

  /// Renders a parent chart that has only this dependency, made in an empty directory.
  ///
  /// @param dependencies the section of its `Chart.yaml`, which expects this chart beside it
  Program.Result renderAsDependency(Path empty, JsonNode dependencies, JsonNode values)
      throws IOException {
    Files.createSymbolicLink(empty.resolve(name), directory());
    Path parent = Files.createDirectory(empty.resolve("parent"));
    Files.writeString(
        parent.resolve("Chart.yaml"),
        "{apiVersion: v2, name: parent, version: 1.0.0, dependencies: " + dependencies + "}");
    return template(parent, values, "--dependency-update");
  }

  private static Program.Result template(Path chart, JsonNode values, String... flags) {
    return KubernetesTools.helm(
            "template", "demo", chart.toString(), "--namespace=shop", "--values=-")
        .with(flags)
        .run(values.toString().getBytes(StandardCharsets.UTF_8), ClusterFixture.SETTLES);
  }
}
