package io.kvorum.localkube.up;

import io.kvorum.localkube.cluster.DirectoryLock;
import io.kvorum.localkube.cluster.LocalKube;
import io.kvorum.localkube.cluster.StateDir;
import io.kvorum.localkube.cluster.StateOption;
import io.kvorum.localkube.json.Json;
import io.kvorum.localkube.programs.KubernetesPrograms;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/// `./kvorum up`
@Command(
    name = "up",
    description = {
      "Start a local Kubernetes with the operator and a 3-member cluster.",
      "",
      "The kubeconfig, logs and volumes are in the state directory. Ctrl-C stops all processes"
          + " and keeps the data. The next 'up' resumes from there.",
      ""
    },
    mixinStandardHelpOptions = true,
    sortOptions = false)
public final class UpCommand implements Callable<Integer> {

  @Mixin private StateOption state = new StateOption();

  @Option(
      names = "--detach",
      description = "Run in the background and return when ready. Stop it with './kvorum down'.")
  private boolean detach;

  @Option(names = "--no-sample", description = "Install the operator, but not the sample cluster.")
  private boolean noSample;

  @Option(names = "--no-operator", description = "Install nothing: start an empty Kubernetes.")
  private boolean noOperator;

  @Option(
      names = "--warm-up",
      negatable = true,
      defaultValue = "true",
      fallbackValue = "true",
      description =
          "Let members that start under a heavy load warm up, as in production (default: true).")
  private boolean warmsUp;

  @Option(
      names = "--nodes",
      defaultValue = "" + LocalKube.DEFAULT_NODES,
      description = "Number of nodes, spread over three zones (default: ${DEFAULT-VALUE}).")
  private int nodes = LocalKube.DEFAULT_NODES;

  @Option(
      names = "--wait",
      paramLabel = "SECONDS",
      defaultValue = "240",
      description =
          "How long to wait for the clusters to become available (default: ${DEFAULT-VALUE}).")
  private int waitSeconds = 240;

  @Spec private CommandSpec spec = CommandSpec.create();

  @Override
  public Integer call() throws IOException, InterruptedException {
    PrintWriter err = spec.commandLine().getErr();
    if (nodes < 1 || nodes > 100) {
      err.println("kvorum: --nodes " + nodes + ": must be between 1 and 100");
      return 2;
    }
    StateDir directory = StateDir.open(state.directory().root());
    OptionalLong holder = DirectoryLock.holder(directory.pid());
    if (holder.isPresent()) {
      return taken(directory, holder.getAsLong());
    }
    KubernetesPrograms programs = KubernetesPrograms.find(err::println);
    return detach
        ? Detached.start(
            directory, arguments(directory), Duration.ofSeconds(waitSeconds), out(), err)
        : run(directory, programs);
  }

  private PrintWriter out() {
    return spec.commandLine().getOut();
  }

  private int taken(StateDir directory, long pid) {
    spec.commandLine()
        .getErr()
        .println(
            "kvorum: "
                + directory.root()
                + " is in use by process "
                + pid
                + "; stop it with './kvorum down', or choose another --state-dir");
    return 1;
  }

  private List<String> arguments(StateDir directory) {
    var arguments = new ArrayList<String>();
    arguments.add("up");
    arguments.add("--state-dir=" + directory.root());
    arguments.add("--nodes=" + nodes);
    arguments.add("--wait=" + waitSeconds);
    if (noSample) {
      arguments.add("--no-sample");
    }
    if (noOperator) {
      arguments.add("--no-operator");
    }
    if (!warmsUp) {
      arguments.add("--no-warm-up");
    }
    return arguments;
  }

  private int run(StateDir directory, KubernetesPrograms programs)
      throws IOException, InterruptedException {
    var progress = new StartupProgress(out());
    progress.say("starting Kubernetes, with a Kvorum member as its store");
    LocalKube kubernetes;
    try {
      kubernetes = new LocalKube(directory.root(), programs, nodes, warmsUp);
    } catch (DirectoryLock.AlreadyLocked e) {
      return taken(directory, e.pid());
    }
    var stopped = new CountDownLatch(1);
    Runtime.getRuntime()
        .addShutdownHook(Thread.ofPlatform().unstarted(() -> stop(kubernetes, stopped)));
    kubernetes.supervise(() -> serve(kubernetes, progress));
    stopped.await();
    return 0;
  }

  private void stop(LocalKube kubernetes, CountDownLatch stopped) {
    out().println("\nStopping all processes…");
    out().flush();
    kubernetes.close();
    stopped.countDown();
  }

  private void serve(LocalKube kubernetes, StartupProgress progress)
      throws IOException, InterruptedException {
    var installation = new Installation(kubernetes);
    progress.say("the API server is listening on " + kubernetes.url());
    Path consoleLog = noOperator ? null : kubernetes.startConsole();
    boolean ready = noOperator || install(installation, progress);
    if (!ready) {
      progress.say(
          "not ready after "
              + waitSeconds
              + " s, still trying; see 'kubectl describe kvc' and 'kubectl get events'");
    }
    out().println(NextSteps.text(installation, kubernetes.shellLine()));
    if (consoleLog != null) {
      progress.await(installation, Duration.ofMinutes(1), () -> consoleLog.toFile().length() > 0);
      out()
          .println(
              Files.readString(consoleLog)
                      .lines()
                      .findFirst()
                      .orElse("The console will print its link in " + consoleLog)
                  + "\n");
    }
    out().println(Detached.isChild() ? "" : "Press Ctrl-C to stop. The data is kept.");
    out().flush();
    Files.writeString(kubernetes.directory().server("ready"), ready ? "yes" : "no");
  }

  /// Returns whether the operator and all clusters became ready in time.
  private boolean install(Installation installation, StartupProgress progress)
      throws IOException, InterruptedException {
    installation.operator();
    progress.say("installed the operator and its CRDs");
    if (!noSample) {
      installation.sampleOnce();
    }
    return progress.await(
        installation,
        Duration.ofSeconds(waitSeconds),
        () ->
            installation.operatorPods().stream().anyMatch(pod -> Json.condition(pod, "Ready"))
                && installation.clusters().stream().allMatch(installation::settled));
  }
}
