package io.kvorum.suite.console;

import io.kvorum.testkit.Program;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The console against members of Kvorum and etcd. The tests are in `operator/console/web/test`.
@Tag("tools")
final class ConsoleIT {
  /// If this fails, run `npm run build` in that directory.
  @Test
  void bundle_equalsAFreshBuild(@TempDir Path fresh) {
    BrowserTests.succeed(
        Program.command("npm", "run", "build", "--", "--outDir", fresh.toString()));
    BrowserTests.succeed(
        Program.command(
            "diff", "-rq", fresh.toString(), "../src/main/resources/io/kvorum/console/page"));
  }

  @Test
  void keys_areShownChangedAndPutBack() {
    BrowserTests.run("keys", Map.of());
  }

  @Test
  void users_seeWhatTheyMay() {
    Program.needs("etcd");
    BrowserTests.run("access", Map.of());
  }
}
