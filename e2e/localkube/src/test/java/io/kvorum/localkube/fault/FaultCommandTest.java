package io.kvorum.localkube.fault;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.localkube.cluster.StateDir;
import io.kvorum.localkube.cluster.StateOption;
import java.nio.file.Path;
import java.util.Objects;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

final class FaultCommandTest {

  @ParameterizedTest
  @ValueSource(strings = {"--state-dir /chosen kill demo-1", "kill demo-1 --state-dir /chosen"})
  void stateDirectory_mayStandBeforeOrAfterTheFault(String arguments) {
    var command = new CommandLine(new FaultCommand());

    command.parseArgs(arguments.split(" ", -1));

    var option = (StateOption) Objects.requireNonNull(command.getMixins().get("state"));
    assertThat(option.directory()).isEqualTo(new StateDir(Path.of("/chosen")));
  }
}
