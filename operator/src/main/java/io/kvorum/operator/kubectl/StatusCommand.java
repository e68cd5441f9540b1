package io.kvorum.operator.kubectl;

import io.kvorum.operator.observe.OperationText;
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
      "Give a verdict and the next step, then list the members.",
      "It shows what the operator has last seen."
    })
final class StatusCommand implements Callable<Integer> {

  @Mixin private final Selection selection = new Selection();
  @Mixin private final Output output = new Output();

  @Option(
      names = {"-w", "--watch"},
      description = "Go on, and print again after each change.")
  boolean watch;

  private final Api api;
  private final PrintWriter out;

  StatusCommand(Api api, PrintWriter out) {
    this.api = api;
    this.out = out;
  }

  @Override
  public Integer call() throws InterruptedException {
    List<StatusView> shown = look();
    print(shown, "");
    while (watch && !out.checkError()) {
      Pause.betweenLooks();
      List<StatusView> views = look();
      if (!views.equals(shown)) {
        print(views, "\n");
        shown = views;
      }
    }
    return 0;
  }

  private List<StatusView> look() {
    return selection.clusters(api).stream()
        .map(each -> StatusView.of(each, OperationText.requests(api.visibleOperations(each))))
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
