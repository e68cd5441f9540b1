package io.kvorum.testkit;

import java.nio.file.Files;
import java.nio.file.Path;

/// Finds the project's root directory from any test.
public final class ProjectRoot {

  private ProjectRoot() {}

  /// The directory that holds the launcher. Maven passes it as a property. In an IDE, it is found
  /// by searching up from the working directory.
  public static Path find() {
    String named = System.getProperty("kvorum.root");
    Path at = Path.of(named == null ? "" : named).toAbsolutePath();
    while (at != null && !Files.exists(at.resolve("kvorum"))) {
      at = at.getParent();
    }
    if (at == null) {
      throw new IllegalStateException(
          "no directory with the launcher 'kvorum' at or above " + named);
    }
    return at;
  }
}
