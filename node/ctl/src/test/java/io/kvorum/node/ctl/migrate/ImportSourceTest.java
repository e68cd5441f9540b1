package io.kvorum.node.ctl.migrate;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.client.ClientEndpoint;
import io.kvorum.node.ctl.client.CtlConfig;
import io.kvorum.node.ctl.command.CommandParser;
import io.kvorum.node.ctl.command.Invocation;
import io.kvorum.node.ctl.command.ParsedCommand;
import io.kvorum.node.ctl.console.Console;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Which advertised URLs an agent uses when the given member of the source is lost.
final class ImportSourceTest {
  @ParameterizedTest
  @CsvSource({"a:1, false", "https://a:1, true", "a:1 --source-insecure-transport=false, true"})
  void advertisedUrl_hasTlsIfTheConnectionHas(String words, boolean hasTls) throws Exception {
    var parser = new CommandParser(List.of(MigrateCommands.FOLLOW), CtlConfig.FLAGS);
    if (!(parser.parse(List.of(("migrate follow " + words).split(" ", -1)))
        instanceof CommandParser.Request.Run(ParsedCommand line))) {
      throw new IllegalStateException("no command: " + words);
    }
    try (var invocation = new Invocation(CtlConfig.defaults(), line, Console.silent())) {
      var source = new ImportSource(invocation);
      assertThat(source.mayUse(ClientEndpoint.parse("https://b:1").orElseThrow()))
          .isEqualTo(hasTls);
      assertThat(source.mayUse(ClientEndpoint.parse("http://b:1").orElseThrow()))
          .isEqualTo(!hasTls);
    }
  }
}
