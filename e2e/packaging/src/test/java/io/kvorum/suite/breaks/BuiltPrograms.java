package io.kvorum.suite.breaks;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.Program;
import io.kvorum.testkit.Releases.Release;
import java.io.IOException;
import java.net.URISyntaxException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The programs of one version.
///
/// @param directory an empty one, in which they run
record BuiltPrograms(Release release, Path directory) {

  static final Duration BOUND = Duration.ofMinutes(5);

  /// Keeps picocli from wrapping a help text in the middle of a default.
  private static final String WIDE_HELP = "-Dpicocli.usage.width=1000";

  /// What a command line has printed: its output, or else its errors.
  record Outcome(boolean succeeded, String text) {}

  /// The `--help` of a program, or nothing if the version lacks it.
  String help(String program) {
    Program.Result result =
        release
            .kvorum(program.split(" ", -1))
            .with("--help")
            .environment("JAVA_TOOL_OPTIONS", WIDE_HELP)
            .run(BOUND);
    return result.exitCode() == 0 ? result.output() : "";
  }

  /// Runs command lines of `ctl` or `kubectl`, one after the other.
  List<Outcome> run(String program, List<String> lines) throws IOException, URISyntaxException {
    Path outputs = Files.createTempDirectory(directory, program);
    Path tests =
        Path.of(ManyCommands.class.getProtectionDomain().getCodeSource().getLocation().toURI());
    String classPath =
        Stream.concat(classPath(program).stream(), Stream.of(tests))
            .map(Path::toString)
            .collect(Collectors.joining(":"));
    Program.Result result =
        Program.java("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", WIDE_HELP)
            .with(
                "--enable-native-access=ALL-UNNAMED",
                "-Djava.library.path=" + built().resolve("lib"))
            .with("-cp", classPath, ManyCommands.class.getName(), program, outputs.toString())
            .with(lines.toArray(String[]::new))
            .withLongTimeouts()
            .in(directory)
            .run(BOUND);
    assertThat(result.exitCode()).as(result.errors()).isZero();
    var outcomes = new ArrayList<Outcome>();
    for (int at = 0; at < lines.size(); at++) {
      boolean succeeded = Files.exists(outputs.resolve(at + ".out"));
      String text = Files.readString(outputs.resolve(at + (succeeded ? ".out" : ".failed")));
      outcomes.add(new Outcome(succeeded, text));
    }
    return outcomes;
  }

  /// A program's classes, to look at.
  URLClassLoader classes(String program) throws IOException {
    var urls = new ArrayList<URL>();
    for (Path entry : classPath(program)) {
      urls.add(entry.toUri().toURL());
    }
    return new URLClassLoader(urls.toArray(URL[]::new), ClassLoader.getPlatformClassLoader());
  }

  private List<Path> classPath(String program) throws IOException {
    String entries = Files.readString(built().resolve(program + ".classpath")).strip();
    return Stream.of(entries.split(":", -1)).map(built()::resolve).toList();
  }

  private Path built() {
    return release.directory().resolve("target/dist/current");
  }
}
