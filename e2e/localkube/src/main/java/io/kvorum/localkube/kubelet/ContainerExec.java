package io.kvorum.localkube.kubelet;

import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/// Starts further processes in one run of a container, for `kubectl exec` and for probes. They get
/// the environment, mounts and hosts that the container started with, and they end with it.
final class ContainerExec {

  private final Processes processes;
  private final Processes.Start container;
  private final ImageCatalogue.Image image;
  private final ContainerCommand.Place place;
  private final Set<Process> running = new HashSet<>();
  private boolean ended;

  ContainerExec(
      Processes processes,
      Processes.Start container,
      ImageCatalogue.Image image,
      ContainerCommand.Place place) {
    this.processes = processes;
    this.container = container;
    this.image = image;
    this.place = place;
  }

  /// Starts a command with pipes for its input and output.
  synchronized Process start(List<String> command) throws IOException {
    if (ended) {
      throw new IOException("the container has ended");
    }
    Process process =
        processes.startBeside(container, container.line().exec(command, image, place));
    running.add(process);
    var _ = process.onExit().thenAccept(this::exited);
    return process;
  }

  /// A child that is left would keep the pipes open.
  private synchronized void exited(Process process) {
    running.remove(process);
    Processes.killChildren(process);
  }

  /// Kills the processes, because the container has ended. Their pipes stay open for the output
  /// that is left.
  synchronized void end() {
    ended = true;
    running.forEach(process -> process.toHandle().destroyForcibly());
  }
}
