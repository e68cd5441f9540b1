package io.kvorum.plugin;

import io.kvorum.operator.cluster.OperationMapper;
import java.io.PrintWriter;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/// `kubectl kvorum status`.
@Command(
    name = "status",
    description = {
      "Show cluster health, what to do next, and the members.",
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
    List<StatusView> shown = observe();
    print(shown, "");
    while (watch && !out.checkError()) {
      Polling.pause();
      List<StatusView> views = observe();
      if (!views.equals(shown)) {
        print(views, "\n");
        shown = views;
      }
    }
    return 0;
  }

  private List<StatusView> observe() {
    return selection.clusters(api).stream()
        .map(each ->
            StatusView.of(each, OperationMapper.requests(api.visibleOperations(each)))
                .with(api.visibleSchedules(each), api.visibleUsers(each))
                .asOf(each, Instant.now()))
        .toList();
  }

  private void print(List<StatusView> views, String before) {
    Instant now = Instant.now();
    output.print(
        out,
        Map.of("items", views),
        views.stream().map(view -> view.text(now)).collect(Collectors.joining("\n", before, "")));
  }
}
