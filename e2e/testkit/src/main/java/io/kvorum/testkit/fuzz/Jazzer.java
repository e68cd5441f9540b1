package io.kvorum.testkit.fuzz;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.Program;
import io.kvorum.testkit.ProjectRoot;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.platform.commons.support.ReflectionSupport;

/// Starts Jazzer as a process, and is the class that it calls there.
public final class Jazzer {

  private static final Duration START_AND_STOP = Duration.ofMinutes(5);

  private static @Nullable FuzzTarget target;

  private Jazzer() {}

  /// Fuzzes until the first finding, or until the time is over.
  static void fuzz(Class<?> type, int seconds) throws IOException {
    Path testkit = ProjectRoot.find().resolve("e2e/testkit");
    Path corpus = ProjectRoot.find().resolve("target/fuzz/corpus").resolve(type.getSimpleName());
    Path reports =
        Files.createDirectories(
            Path.of("target/fuzz-reports", type.getSimpleName()).toAbsolutePath());
    Program.Result result =
        Program.java(
                "-cp",
                System.getProperty("java.class.path") + ":" + testkit.resolve("target/jazzer/*"),
                "-Dfuzz.target=" + type.getName(),
                "-Dfuzz.corpus=" + corpus,
                "@" + testkit.resolve("jazzer.args"),
                "-dict=" + testkit.resolve("jazzer.dict"),
                "--reproducer_path=" + reports,
                "-artifact_prefix=" + reports + "/",
                "-max_total_time=" + seconds,
                corpus.toString())
            .fromUnitTest()
            .run(START_AND_STOP.plusSeconds(seconds));
    Files.writeString(reports.resolve("jazzer.log"), result.rawErrors());
    assertThat(result.exitCode()).as("Jazzer's exit code; see %s", reports).isZero();
  }

  /// Jazzer calls this before it reads the corpus.
  public static void fuzzerInitialize() throws Exception {
    var loaded =
        (FuzzTarget)
            ReflectionSupport.newInstance(Class.forName(System.getProperty("fuzz.target")));
    Path corpus = Files.createDirectories(Path.of(System.getProperty("fuzz.corpus")));
    for (var input : loaded.load().entrySet()) {
      Files.write(corpus.resolve(input.getKey()), input.getValue());
    }
    target = loaded;
  }

  public static void fuzzerTestOneInput(byte[] input) throws Throwable {
    Objects.requireNonNull(target).check(input);
  }
}
