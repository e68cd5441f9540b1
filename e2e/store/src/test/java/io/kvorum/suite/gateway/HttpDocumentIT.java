package io.kvorum.suite.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.suite.docs.Command;
import io.kvorum.suite.docs.Page;
import io.kvorum.suite.members.MemberCluster;
import io.kvorum.suite.members.Product;
import io.kvorum.testkit.Program;
import io.kvorum.testkit.SharedJvm;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Runs the commands of docs/use/http.md in order, and checks that they print the documented
/// output.
@Timeout(600)
@Tag("store")
@SharedJvm
final class HttpDocumentIT {

  private static final Duration BOUND = Duration.ofMinutes(2);
  private static final String PAGES_HOST = "127.0.0.1";

  @TempDir private Path directory;

  @Test
  void commandsOfThePage_printWhatItSays() throws IOException {
    Program.needs("curl");
    List<Command> commands = Page.read("docs/use/http.md").commands();
    assertThat(commands).hasSizeGreaterThan(20);
    try (var member = new MemberCluster(Product.KVORUM, directory, 1).start()) {
      String host = member.endpoints().substring(0, member.endpoints().lastIndexOf(':'));
      for (Command command : commands) {
        String text = command.text().replace(PAGES_HOST, host);
        if (text.startsWith("curl -N ")) {
          try (Program curl = Program.command("bash", "-c", "exec " + text).start()) {
            curl.awaitWhileAlive(
                command.toString(), BOUND, () -> command.showsExactly(curl.output()));
          }
        } else {
          Program.Result curl = Program.command("bash", "-c", text).run(BOUND);
          String output = curl.output().replace(host, PAGES_HOST).replace("infra0", "infra1");
          assertThat(curl.exitCode()).as("%s: %s", text, curl.errors()).isZero();
          assertThat(command.showsExactly(output))
              .as("%s", command.report("the output differs", output))
              .isTrue();
        }
      }
    }
  }
}
