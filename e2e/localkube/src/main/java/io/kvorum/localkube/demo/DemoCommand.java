package io.kvorum.localkube.demo;

import io.kvorum.localkube.cluster.LocalKube;
import io.kvorum.localkube.programs.KubernetesPrograms;
import io.kvorum.localkube.up.Installation;
import io.kvorum.node.net.files.FileTree;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicBoolean;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/// `./kvorum demo`
@Command(
    name = "demo",
    description = {
      "Run a scripted tour: create a cluster of 3, write 1,000 keys, scale to 5, kill the leader and"
          + " destroy its volume, wait for the replacement, scale to 3, and read all keys back from"
          + " every member.",
      "",
      "The tour uses a temporary directory and its own addresses, so it can run next to 'up'. It cleans up"
          + " afterwards, and exits with 0 if every step succeeded.",
      ""
    },
    mixinStandardHelpOptions = true)
public final class DemoCommand implements Callable<Integer> {

  @Option(names = "--keep", description = "Keep the temporary directory and its logs.")
  private boolean keep;

  @Spec private CommandSpec spec = CommandSpec.create();

  @Override
  public Integer call() throws IOException, InterruptedException {
    PrintWriter out = spec.commandLine().getOut();
    KubernetesPrograms programs = KubernetesPrograms.find(spec.commandLine().getErr()::println);
    Path directory = Files.createTempDirectory("kvorum-demo");
    out.println("starting Kubernetes");
    var kubernetes =
        new LocalKube(directory, programs, LocalKube.DEFAULT_NODES, /* warmsUp= */ true);
    var closed = new AtomicBoolean();
    Thread atExit = Thread.ofPlatform().unstarted(() -> leave(kubernetes, directory, closed));
    Runtime.getRuntime().addShutdownHook(atExit);
    try {
      out.println(kubernetes.shellLine() + "   # to watch with kubectl");
      var tour = new Tour(kubernetes, new Installation(kubernetes), out);
      tour.run();
      tour.printTimeline();
      out.println("\nAll steps succeeded.");
      return 0;
    } catch (Tour.StepFailedException e) {
      out.flush();
      spec.commandLine().getErr().println("kvorum: the demo failed: " + e.getMessage());
      return 1;
    } finally {
      out.flush();
      leave(kubernetes, directory, closed);
    }
  }

  private void leave(LocalKube kubernetes, Path directory, AtomicBoolean closed) {
    if (!closed.compareAndSet(false, true)) {
      return;
    }
    kubernetes.close();
    if (keep) {
      spec.commandLine().getOut().println("Kept " + directory);
      return;
    }
    try {
      FileTree.delete(directory);
    } catch (IOException e) {
      spec.commandLine()
          .getErr()
          .println("kvorum: cannot remove " + directory + ": " + e.getMessage());
    }
  }
}
