package io.kvorum.checks;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.ProjectRoot;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// A module with hand-written Java code, as the build left it.
///
/// @param name its directory, as `node/core`
record MavenModule(String name) {

  private static final Pattern LISTED = Pattern.compile("<module>(.*)</module>");

  /// Those that the root pom lists.
  static List<MavenModule> all() {
    List<MavenModule> all =
        LISTED
            .matcher(read(ProjectRoot.find().resolve("pom.xml")))
            .results()
            .map(found -> new MavenModule(found.group(1)))
            .filter(module -> !module.sources().isEmpty())
            .toList();
    assertThat(all).isNotEmpty();
    return all;
  }

  /// Its Java files, those of tests included.
  List<Path> sources() {
    if (!Files.isDirectory(directory().resolve("src"))) {
      return List.of();
    }
    try (Stream<Path> files = Files.walk(directory().resolve("src"))) {
      return files.filter(file -> file.toString().endsWith(".java")).sorted().toList();
    } catch (IOException e) {
      throw new UncheckedIOException("cannot list " + name, e);
    }
  }

  /// Whether it has hand-written code besides tests.
  boolean hasMainCode() {
    return Files.isDirectory(directory().resolve("src/main/java"));
  }

  /// The directory of its compiled classes, without those of tests.
  Path classes() {
    Path classes = directory().resolve("target/classes");
    assertThat(classes).as("the classes of %s; build the whole project first", name).exists();
    return classes;
  }

  private Path directory() {
    return ProjectRoot.find().resolve(name);
  }

  static String read(Path file) {
    try {
      return Files.readString(file);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read " + file, e);
    }
  }
}
