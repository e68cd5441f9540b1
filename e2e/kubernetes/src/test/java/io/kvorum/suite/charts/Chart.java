package io.kvorum.suite.charts;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.MappingIterator;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import io.kvorum.testkit.Program;
import io.kvorum.testkit.ProjectRoot;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/// One of the project's Helm charts, with the release name and namespace that tests use.
public enum Chart {
  OPERATOR("kvorum", "kvorum", "kvorum-system"),
  CLUSTER("kvorum-cluster", "demo", "default");

  private static final Duration BOUND = Duration.ofMinutes(6);

  private final String chart;
  private final String release;
  private final String namespace;

  Chart(String chart, String release, String namespace) {
    this.chart = chart;
    this.release = release;
    this.namespace = namespace;
  }

  public Path directory() {
    return ProjectRoot.find().resolve("manifests/charts").resolve(chart);
  }

  /// The files of values that tests render it with.
  public List<Path> examples() throws IOException {
    Path examples = ProjectRoot.find().resolve("e2e/kubernetes/src/test/resources/charts");
    try (Stream<Path> files = Files.list(examples.resolve(chart))) {
      return files.filter(file -> file.toString().endsWith(".yaml")).sorted().toList();
    }
  }

  /// `helm template` with these values, in YAML.
  public String render(String values) {
    return render(directory(), values);
  }

  /// The same for a changed copy of the chart.
  String render(Path copy, String values) {
    return run(helm("template", copy.toString(), "--values=-"), values);
  }

  /// Copies the chart into a new directory, and returns that.
  public Path copyTo(Path copy) throws IOException {
    try (Stream<Path> files = Files.walk(directory())) {
      for (Path file : files.toList()) {
        Files.copy(file, copy.resolve(directory().relativize(file)));
      }
    }
    return copy;
  }

  /// What an install with these values would print, with the notes.
  String notes(String values) {
    return run(helm("install", directory().toString(), "--dry-run=client", "--values=-"), values);
  }

  /// `helm upgrade --install`; returns what it prints, with the notes.
  public String install(Path kubeconfig, String values, String... flags) {
    return run(
        helm("upgrade", directory().toString(), "--install", "--create-namespace", "--values=-")
            .with("--kubeconfig=" + kubeconfig)
            .with(flags),
        values);
  }

  public void uninstall(Path kubeconfig) {
    run(helm("uninstall", "--kubeconfig=" + kubeconfig), "");
  }

  private Program.Launch helm(String command, String... arguments) {
    return KubernetesTools.helm(command, release, "--namespace=" + namespace).with(arguments);
  }

  private static String run(Program.Launch helm, String input) {
    Program.Result result = helm.run(input.getBytes(StandardCharsets.UTF_8), BOUND);
    if (result.exitCode() != 0) {
      throw new AssertionError("helm failed:\n" + result.errors());
    }
    return result.output();
  }

  /// A CRD that takes anything, in place of one that another project installs.
  public static String openDefinition(String group, String kind) {
    return """
    apiVersion: apiextensions.k8s.io/v1
    kind: CustomResourceDefinition
    metadata: {name: %3$s.%1$s}
    spec:
      group: %1$s
      scope: Namespaced
      names: {kind: %2$s, plural: %3$s}
      versions:
        - name: v1
          served: true
          storage: true
          schema: {openAPIV3Schema: {type: object, properties: {spec: {x-kubernetes-preserve-unknown-fields: true}}}}
    """
        .formatted(group, kind, kind.toLowerCase(Locale.ROOT) + "s");
  }

  /// The documents of a YAML text.
  public static List<JsonNode> objects(String yaml) {
    try (MappingIterator<JsonNode> documents =
        new YAMLMapper().readerFor(JsonNode.class).readValues(yaml)) {
      return documents.readAll().stream().filter(JsonNode::isObject).toList();
    } catch (IOException e) {
      throw new UncheckedIOException("not YAML:\n" + yaml, e);
    }
  }
}
