package io.kvorum.suite.console;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.Program;
import io.kvorum.testkit.ProjectRoot;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;

/// Runs Node in the directory of the console's page, with the packages of its lock file.
public final class BrowserTests {
  static final Path WEB = ProjectRoot.find().resolve("operator/console/web");
  private static final Duration BOUND = Duration.ofMinutes(30);
  private static boolean installed;

  private BrowserTests() {}

  /// Runs `test/NAME.test.js`, with these variables.
  public static void run(String name, Map<String, String> variables) {
    Program.needs("chromium", "setpriv");
    Program.Launch node =
        Program.command("node", "--test", "--test-reporter=spec", "test/" + name + ".test.js");
    for (Map.Entry<String, String> variable : variables.entrySet()) {
      node = node.environment(variable.getKey(), variable.getValue());
    }
    succeed(node);
  }

  static void succeed(Program.Launch program) {
    install();
    require(program);
  }

  private static synchronized void install() {
    Program.needs("node", "npm");
    if (!installed) {
      require(Program.command("npm", "ci", "--ignore-scripts", "--no-audit", "--no-fund"));
      installed = true;
    }
  }

  private static void require(Program.Launch program) {
    Program.Result result = program.in(WEB).run(BOUND);
    assertThat(result.exitCode()).as("%s%s", result.output(), result.errors()).isZero();
  }
}
