package io.kvorum.suite.charts;

import com.google.common.base.Suppliers;
import io.kvorum.testkit.Program;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.Supplier;

/// The kubectl and the helm that `./kvorum up` uses. Tests are skipped if they cannot be had.
public final class KubernetesTools {

  /// The first run downloads them.
  private static final Duration BOUND = Duration.ofMinutes(15);

  private static final Supplier<Program.Result> SEARCH =
      Suppliers.memoize(() -> Program.kvorum("localkube", "programs").run(BOUND));

  private KubernetesTools() {}

  public static Path directory() {
    Program.Result result = SEARCH.get();
    if (result.exitCode() != 0) {
      Program.skipTest(result.errors().strip());
    }
    return Path.of(result.output().strip());
  }

  public static Program.Launch kubectl(String... arguments) {
    return Program.command(directory().resolve("kubectl").toString()).with(arguments);
  }

  public static Program.Launch helm(String... arguments) {
    return Program.command(directory().resolve("helm").toString()).with(arguments);
  }
}
