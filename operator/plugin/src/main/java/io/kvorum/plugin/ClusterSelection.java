package io.kvorum.plugin;

import io.kvorum.crds.StoreCluster;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// The clusters that a command shows.
final class ClusterSelection {

  @Parameters(
      arity = "0..1",
      paramLabel = "CLUSTER",
      description = "Name of the StoreCluster. Default: all in the namespace.")
  @Nullable String name;

  @Option(
      names = {"-A", "--all-namespaces"},
      description = "Show clusters in all namespaces.")
  boolean allNamespaces;

  List<StoreCluster> clusters(PluginClient api) {
    return api.clusters(name, allNamespaces);
  }
}
