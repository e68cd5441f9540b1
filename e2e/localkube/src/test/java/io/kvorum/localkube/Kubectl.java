package io.kvorum.localkube;

import io.kvorum.testkit.Program;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// A kubectl program that tests use.
///
/// @param minor the version after `1.`
record Kubectl(Path program, int minor) {

  private static final Duration VERSION_BOUND = Duration.ofMinutes(2);
  private static final Pattern MINOR = Pattern.compile("GitVersion:\"v1\\.(\\d+)\\.");
  private static final Pattern NEWER_MINOR = Pattern.compile("Client Version: v1\\.(\\d+)\\.");

  /// From this version on it lets the server check fields, and hides managed fields.
  private static final int CURRENT = 24;

  /// Whether it speaks as those of today, or as Debian's 1.20.
  boolean isCurrent() {
    return minor >= CURRENT;
  }

  /// One program of each kind that this machine has, as `kubectl` or `kubectl-current`.
  static List<Kubectl> all() {
    var found = new ArrayList<Kubectl>();
    for (String name : List.of("kubectl", "kubectl-current")) {
      onPath(name).ifPresent(program -> addOther(found, program));
    }
    return found;
  }

  private static void addOther(List<Kubectl> found, Path program) {
    var kubectl = new Kubectl(program, minorOf(program));
    if (found.stream().noneMatch(other -> other.isCurrent() == kubectl.isCurrent())) {
      found.add(kubectl);
    }
  }

  private static int minorOf(Path program) {
    Program.Result result =
        Program.command(program.toString(), "version", "--client").run(VERSION_BOUND);
    for (Pattern pattern : List.of(MINOR, NEWER_MINOR)) {
      Matcher version = pattern.matcher(result.output());
      if (version.find()) {
        return Integer.parseInt(version.group(1));
      }
    }
    throw new AssertionError(program + " tells no version: " + result.output() + result.errors());
  }

  private static Stream<Path> folders() {
    return Stream.of(System.getenv("PATH").split(":")).map(Path::of);
  }

  private static Optional<Path> onPath(String name) {
    return folders().map(folder -> folder.resolve(name)).filter(Files::isExecutable).findFirst();
  }
}
