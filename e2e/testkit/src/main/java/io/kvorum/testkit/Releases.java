package io.kvorum.testkit;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/// The test input that each release leaves for later versions, in `e2e/releases`.
public final class Releases {

  /// The JVM option that makes a member act as a later release, which supports [#NEXT_LEVEL].
  public static final String NEXT_LEVEL_OPTION = "-Dkvorum.unsafe-test-feature-level=true";

  /// One more than the highest feature level of this version.
  public static final int NEXT_LEVEL = 2;

  private Releases() {}

  /// A release's checkout, with its programs and its Debian package built.
  public record Release(String version, Path directory) {
    /// One of its programs, started through its own launcher.
    public Program.Launch kvorum(String... arguments) {
      return Program.command(directory.resolve("kvorum").toString())
          .with(arguments)
          .environment("KVORUM_BUILD", "skip");
    }
  }

  /// The last release, which `./kvorum test` builds from Git's history. Skips the test if it could
  /// not. With `CI=true` the test fails instead.
  public static Release last() {
    Path link = ProjectRoot.find().resolve("target/tools/last-release");
    if (!Files.isDirectory(link)) {
      Program.skipTest("the last release is not built; ./kvorum test --prepare builds it");
    }
    try {
      Path directory = link.toRealPath();
      return new Release(Files.readString(directory.resolve("built")).strip(), directory);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read the build of the last release, " + link, e);
    }
  }

  /// The directory of each release, and of the earlier build whose data must still open.
  public static List<Path> kept() throws IOException {
    try (Stream<Path> entries = Files.list(ProjectRoot.find().resolve("e2e/releases"))) {
      return entries.filter(Files::isDirectory).sorted().toList();
    }
  }

  /// The directory of each release, which names its commit.
  public static List<Path> published() throws IOException {
    return kept().stream().filter(release -> Files.exists(release.resolve("commit"))).toList();
  }

  /// The directory for this version's test input. `./kvorum release` sets it with `-Drelease.keep`.
  /// Other runs use a temporary directory.
  public static Path next(Path temporary) throws IOException {
    String named = System.getProperty("release.keep");
    return Files.createDirectories(named == null ? temporary.resolve("next") : Path.of(named));
  }
}
