package io.kvorum.testkit;

import java.io.IOException;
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

  /// The directory of each release.
  public static List<Path> kept() throws IOException {
    try (Stream<Path> entries = Files.list(ProjectRoot.find().resolve("e2e/releases"))) {
      return entries.filter(Files::isDirectory).sorted().toList();
    }
  }

  /// The directory for this version's test input. `./kvorum release` sets it with `-Drelease.keep`.
  /// Other runs use a temporary directory.
  public static Path next(Path temporary) throws IOException {
    String named = System.getProperty("release.keep");
    return Files.createDirectories(named == null ? temporary.resolve("next") : Path.of(named));
  }
}
