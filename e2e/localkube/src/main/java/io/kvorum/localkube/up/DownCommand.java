package io.kvorum.localkube.up;

import io.kvorum.localkube.cluster.DirectoryLock;
import io.kvorum.localkube.cluster.StateDir;
import io.kvorum.localkube.cluster.StateOption;
import io.kvorum.localkube.kubelet.Processes;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/// `./kvorum down`
@Command(
    name = "down",
    description = "Stop the local Kubernetes. Its data is kept for the next 'up'.",
    mixinStandardHelpOptions = true,
    sortOptions = false)
public final class DownCommand implements Callable<Integer> {

  /// The members' grace period plus a margin.
  private static final long STOP_SECONDS = 60;

  @Mixin private StateOption state = new StateOption();

  @Option(names = "--purge", description = "Also delete all data of 'up' in the state directory.")
  private boolean purge;

  @Spec private CommandSpec spec = CommandSpec.create();

  @Override
  public Integer call() throws IOException, InterruptedException {
    PrintWriter out = spec.commandLine().getOut();
    StateDir directory = state.directory();
    if (!Files.isDirectory(directory.root())) {
      out.println(directory.root() + " does not exist; nothing to stop.");
      return 0;
    }
    if (!directory.isOurs()) {
      spec.commandLine()
          .getErr()
          .println("kvorum: " + directory.root() + " was not created by 'up'; nothing was changed");
      return 1;
    }
    OptionalLong holder = DirectoryLock.holder(directory.pid());
    if (holder.isPresent()) {
      if (!stop(holder.getAsLong())) {
        spec.commandLine()
            .getErr()
            .println("kvorum: process " + holder.getAsLong() + " did not stop");
        return 1;
      }
      out.println("Stopped process " + holder.getAsLong() + " and all its Pods.");
    } else {
      out.println("Nothing is running in " + directory.root() + ".");
    }
    try (var left = new Processes(directory.root())) {
      left.killOrphans();
    }
    if (purge) {
      List<String> left = directory.remove();
      out.println(
          left.isEmpty()
              ? "Deleted " + directory.root() + "."
              : "Deleted the data of 'up' in %s, and kept what it did not create: %s."
                  .formatted(directory.root(), String.join(", ", left)));
    }
    return 0;
  }

  private static boolean stop(long pid) throws InterruptedException {
    Optional<ProcessHandle> process = ProcessHandle.of(pid);
    if (process.isEmpty()) {
      return true;
    }
    process.get().destroy();
    try {
      process.get().onExit().get(STOP_SECONDS, TimeUnit.SECONDS);
      return true;
    } catch (ExecutionException | TimeoutException e) {
      return false;
    }
  }
}
