package io.kvorum.localkube.fault;

import io.kvorum.localkube.cluster.StateOption;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/// `./kvorum localkube fault …`
@Command(
    name = "fault",
    description = "Inject a fault into the running local Kubernetes.",
    mixinStandardHelpOptions = true,
    synopsisSubcommandLabel = "COMMAND")
public final class FaultCommand {

  @Mixin private StateOption state = new StateOption();

  @Option(
      names = {"-n", "--namespace"},
      defaultValue = "default",
      description = "Namespace of the Pod or PVC (default: ${DEFAULT-VALUE}).")
  private String namespace = "default";

  @Spec private CommandSpec spec = CommandSpec.create();

  @Command(
      name = "kill",
      description = "Kill a Pod's processes (SIGKILL).",
      mixinStandardHelpOptions = true)
  int kill(@Parameters(paramLabel = "POD") String pod) throws IOException, InterruptedException {
    try (Faults faults = open()) {
      return say("killed " + numbers(faults.kill(namespace, pod)));
    }
  }

  @Command(
      name = "pause",
      description = "Pause a Pod's processes (SIGSTOP).",
      mixinStandardHelpOptions = true)
  int pause(@Parameters(paramLabel = "POD") String pod) throws IOException, InterruptedException {
    try (Faults faults = open()) {
      return say("paused " + numbers(faults.pause(namespace, pod)));
    }
  }

  @Command(
      name = "resume",
      description = "Resume a Pod's paused processes (SIGCONT).",
      mixinStandardHelpOptions = true)
  int resume(@Parameters(paramLabel = "POD") String pod) throws IOException, InterruptedException {
    try (Faults faults = open()) {
      return say("resumed " + numbers(faults.resume(namespace, pod)));
    }
  }

  @Command(
      name = "lose-node",
      description = "Make a node unreachable and kill its processes. 'return-node' undoes this.",
      mixinStandardHelpOptions = true)
  int loseNode(@Parameters(paramLabel = "NODE") String node) throws IOException {
    try (Faults faults = open()) {
      faults.loseNode(node);
      return say(node + " is lost");
    }
  }

  @Command(
      name = "return-node",
      description = "Bring a lost or deleted node back with its volumes.",
      mixinStandardHelpOptions = true)
  int returnNode(@Parameters(paramLabel = "NODE") String node) throws IOException {
    try (Faults faults = open()) {
      faults.returnNode(node);
      return say(node + " is back");
    }
  }

  @Command(
      name = "lose-volume",
      description = "Destroy a PVC's volume and kill the processes that use it.",
      mixinStandardHelpOptions = true)
  int loseVolume(@Parameters(paramLabel = "PVC") String claim)
      throws IOException, InterruptedException {
    try (Faults faults = open()) {
      faults.loseVolume(namespace, claim);
      return say("destroyed the volume of " + claim);
    }
  }

  private Faults open() throws IOException {
    return new Faults(state.directory());
  }

  private static String numbers(List<Long> pids) {
    return "process " + String.join(", ", pids.stream().map(String::valueOf).toList());
  }

  private int say(String what) {
    PrintWriter out = spec.commandLine().getOut();
    out.println(what);
    out.flush();
    return 0;
  }
}
