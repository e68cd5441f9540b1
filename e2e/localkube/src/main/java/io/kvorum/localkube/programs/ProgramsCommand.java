package io.kvorum.localkube.programs;

import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/// `./kvorum localkube programs`
@Command(
    name = "programs",
    description = "Print the directory with Kubernetes' programs. Download them first if needed.",
    mixinStandardHelpOptions = true)
public final class ProgramsCommand implements Callable<Integer> {

  @Spec private CommandSpec spec = CommandSpec.create();

  @Override
  public Integer call() throws IOException {
    CommandLine command = spec.commandLine();
    var programs = KubernetesPrograms.find(line -> command.getErr().println("kvorum: " + line));
    command.getOut().println(programs.directory());
    return 0;
  }
}
