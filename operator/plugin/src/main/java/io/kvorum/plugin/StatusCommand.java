package io.kvorum.plugin;

import io.kvorum.crds.StoreCluster;
import java.io.PrintWriter;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.function.BiFunction;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/// `kubectl kvorum status`.
@Command(
    name = "status",
    description = {
      "Show cluster health, what to do next, and the members.",
      "With -A, show one row for each cluster, with the worst first.",
      "The information comes from the status that the operator last wrote."
    })
final class StatusCommand implements Callable<Integer> {

  @Mixin private final ClusterSelection selection = new ClusterSelection();
  @Mixin private final OutputOption output = new OutputOption();

  @Option(
      names = {"-w", "--watch"},
      description = "Watch for changes and print the status after each one.")
  boolean watch;

  private final PluginClient api;
  private final PrintWriter out;

  StatusCommand(PluginClient api, PrintWriter out) {
    this.api = api;
    this.out = out;
  }

  @Override
  public Integer call() throws InterruptedException {
    if (selection.allNamespaces && output.format == null) {
      show(FleetRow::of, FleetRow::table);
    } else {
      show(StatusView::of, StatusCommand::text);
    }
    return 0;
  }

  /// What is shown of one cluster.
  private interface View<T> {
    T of(StoreCluster cluster, RelatedObjects related, Instant now);
  }

  private <T> void show(View<T> view, BiFunction<List<T>, Instant, String> text)
      throws InterruptedException {
    List<T> shown = observe(view);
    output.print(out, Map.of("items", shown), text.apply(shown, Instant.now()));
    while (watch && !out.checkError()) {
      Polling.pause();
      List<T> views = observe(view);
      if (!views.equals(shown)) {
        output.print(out, Map.of("items", views), "\n" + text.apply(views, Instant.now()));
        shown = views;
      }
    }
  }

  private <T> List<T> observe(View<T> view) {
    List<StoreCluster> clusters = selection.clusters(api);
    Set<String> namespaces =
        clusters.stream()
            .map(cluster -> cluster.getMetadata().getNamespace())
            .collect(Collectors.toSet());
    var related =
        new RelatedObjects(api, namespaces.size() == 1 ? namespaces.iterator().next() : null);
    Instant now = Instant.now();
    return clusters.stream().map(cluster -> view.of(cluster, related, now)).toList();
  }

  private static String text(List<StatusView> views, Instant now) {
    return views.stream().map(view -> view.text(now)).collect(Collectors.joining("\n"));
  }
}
