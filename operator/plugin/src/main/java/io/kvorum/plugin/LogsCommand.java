package io.kvorum.plugin;

import io.fabric8.kubernetes.api.model.ContainerStatus;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.dsl.LogWatch;
import io.fabric8.kubernetes.client.dsl.Loggable;
import io.kvorum.crds.StoreCluster;
import io.kvorum.operator.objects.PodTemplate;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `kubectl kvorum logs`.
@Command(
    name = "logs",
    description = {
      "Print the logs of all members, merged by time.",
      "Each line begins with the name of its member."
    })
final class LogsCommand implements Callable<Integer> {

  /// The timestamp of a log line, in both Kvorum and upstream etcd.
  private static final Pattern TIME =
      Pattern.compile("\"ts\":\"(\\d{4}-\\d\\d-\\d\\dT[\\d:.]{8,18}Z)\"");

  private record Line(Instant time, String text) {}

  @Parameters(
      arity = "0..1",
      paramLabel = "CLUSTER",
      description = "Name of the StoreCluster. Optional if the namespace has only one.")
  @Nullable String name;

  @Option(
      names = {"-f", "--follow"},
      description =
          "Stream the logs, including those of members that start later. Lines are not sorted.")
  boolean follow;

  @Option(
      names = {"-p", "--previous"},
      description = "Print the logs of the previous instance of each container.")
  boolean previous;

  @Option(
      names = "--tail",
      paramLabel = "LINES",
      description = "Number of recent lines per member, or -1 for all. Default: ${DEFAULT-VALUE}.")
  int tail = 100;

  private final PluginClient api;
  private final PrintWriter out;

  LogsCommand(PluginClient api, PrintWriter out) {
    this.api = api;
    this.out = out;
  }

  @Override
  public Integer call() throws InterruptedException {
    if (follow && previous) {
      throw new PluginException("--follow and --previous cannot be used together");
    }
    StoreCluster cluster = api.cluster(name);
    if (follow) {
      follow(cluster);
    } else {
      print(cluster);
    }
    return 0;
  }

  /// Prints the logs that can be read, even if some cannot (for example, on a lost node).
  private void print(StoreCluster cluster) {
    List<Pod> pods = api.objects(Pod.class, cluster);
    if (pods.isEmpty()) {
      throw new PluginException(
          "StoreCluster %s has no Pods".formatted(PluginClient.name(cluster)));
    }
    var lines = new ArrayList<Line>();
    var missing = new ArrayList<String>();
    for (Pod pod : pods) {
      try {
        lines.addAll(lines(pod, api.log(pod, previous, tail).getLog()));
      } catch (KubernetesClientException e) {
        missing.add(
            "cannot read the log of %s: %s".formatted(PluginClient.name(pod), api.explain(e)));
      }
    }
    if (missing.size() == pods.size()) {
      throw new PluginException(missing.getFirst());
    }
    lines.sort(Comparator.comparing(Line::time));
    lines.forEach(line -> out.println(line.text()));
    missing.forEach(out::println);
  }

  /// A line without a timestamp inherits that of the previous line.
  private static List<Line> lines(Pod pod, String log) {
    var lines = new ArrayList<Line>();
    Instant time = Instant.MIN;
    for (String text : log.lines().toList()) {
      time = time(text).orElse(time);
      lines.add(new Line(time, PluginClient.name(pod) + " " + text));
    }
    return lines;
  }

  static Optional<Instant> time(String line) {
    Matcher stamp = TIME.matcher(line);
    return stamp.find() ? Optional.of(Instant.parse(stamp.group(1))) : Optional.empty();
  }

  private void follow(StoreCluster cluster) throws InterruptedException {
    var followed = new HashSet<String>();
    for (int lines = tail; !out.checkError(); lines = -1) {
      for (Pod pod : api.objects(Pod.class, cluster)) {
        if (run(pod).filter(followed::add).isPresent()) {
          Loggable log = api.log(pod, false, lines);
          Thread.ofVirtual().start(() -> copy(PluginClient.name(pod), log));
        }
      }
      Polling.pause();
    }
  }

  /// Identifies the current run of a member's container. Empty while the container waits to start.
  private static Optional<String> run(Pod pod) {
    return pod.getStatus().getContainerStatuses().stream()
        .filter(each -> each.getName().equals(PodTemplate.CONTAINER))
        .filter(each -> each.getState() != null && each.getState().getWaiting() == null)
        .map(ContainerStatus::getRestartCount)
        .map(restarts -> pod.getMetadata().getUid() + "/" + restarts)
        .findFirst();
  }

  private void copy(String member, Loggable log) {
    try (LogWatch watch = log.watchLog();
        var in =
            new BufferedReader(new InputStreamReader(watch.getOutput(), StandardCharsets.UTF_8))) {
      for (String line = in.readLine(); line != null; line = in.readLine()) {
        out.println(member + " " + line);
      }
    } catch (IOException | KubernetesClientException e) {
      out.println("the log stream of %s was interrupted: %s".formatted(member, api.explain(e)));
    }
  }
}
