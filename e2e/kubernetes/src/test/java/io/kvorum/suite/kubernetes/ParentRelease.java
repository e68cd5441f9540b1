package io.kvorum.suite.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.Releases.Release;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// An application's Helm release in [UpgradeStoryIT], whose chart has the cluster's chart as a
/// dependency. Only its objects matter, so the cluster has no members.
final class ParentRelease {
  private static final String CHART =
      """
      apiVersion: v2
      name: application
      version: 1.0.0
      dependencies:
        - {name: kvorum-cluster, alias: etcd, version: "*"}
      """;
  private static final String VALUES = "etcd: {spec: {replicas: 0}}\n";

  private final Kubernetes kubernetes;
  private final Path directory;

  /// Keeps its charts below `directory`.
  ParentRelease(Kubernetes kubernetes, Path directory) {
    this.kubernetes = kubernetes;
    this.directory = directory;
  }

  void install(Release dependency) throws IOException {
    helm("install", dependency);
  }

  /// Raises the dependency's version, which must keep the StoreCluster.
  void upgrade(Release dependency) throws IOException {
    String before = clusters();
    helm("upgrade", dependency);
    assertThat(clusters()).as("the StoreCluster of the dependency").isNotBlank().isEqualTo(before);
  }

  private void helm(String command, Release dependency) throws IOException {
    Path chart = Files.createTempDirectory(directory, "parent");
    Files.writeString(chart.resolve("Chart.yaml"), CHART);
    Files.writeString(chart.resolve("values.yaml"), VALUES);
    Files.createSymbolicLink(
        Files.createDirectory(chart.resolve("charts")).resolve("kvorum-cluster"),
        dependency.directory().resolve(ProductionRelease.CHART));
    Kubernetes.mustSucceed(kubernetes.helm(command, "application", chart.toString()));
  }

  private String clusters() {
    return kubernetes.kubectl("get", "kvc", "--output=jsonpath={.items[*].metadata['name','uid']}");
  }
}
