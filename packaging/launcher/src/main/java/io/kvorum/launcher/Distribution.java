package io.kvorum.launcher;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/// The built programs in `target/dist`.
///
/// Each build assembles a new generation, a directory with `lib/` and one `NAME.classpath` for each
/// program, and then points the link `current` to it. So a build never changes the jars of a
/// running program.
///
/// @param root the project's root
record Distribution(Path root) {

  /// The Maven module of each program.
  static final Map<String, String> MODULES =
      Map.of(
          "node", "node/server",
          "ctl", "node/ctl",
          "sim", "node/sim",
          "operator", "operator",
          "kubectl", "operator/plugin",
          "localkube", "e2e/localkube",
          "bench", "e2e/bench",
          "images", "packaging/images",
          "launcher", "packaging/launcher");

  /// Collects what Maven has built in a new generation, and returns its directory.
  Path assemble() throws IOException {
    Path generation = Files.createTempDirectory(Files.createDirectories(dist()), "g.");
    Files.setPosixFilePermissions(generation, PosixFilePermissions.fromString("rwxr-xr-x"));
    Files.createDirectory(generation.resolve("lib"));
    for (Map.Entry<String, String> program : MODULES.entrySet()) {
      add(program.getKey(), root.resolve(program.getValue()).resolve("target"), generation);
    }
    return generation;
  }

  private static void add(String program, Path target, Path generation) throws IOException {
    Path main =
        FileTrees.list(target, "*-[0-9]*.jar").stream()
            .filter(jar -> !jar.toString().endsWith("-tests.jar"))
            .findFirst()
            .orElseThrow(() -> new LauncherException("the build left no jar in " + target));
    String version = main.getFileName().toString().replaceFirst("^.*?(-\\d.*)\\.jar$", "$1");
    var files = new ArrayList<>(List.of(main));
    files.addAll(FileTrees.list(target.resolve("lib"), "*"));
    var classpath = new ArrayList<String>();
    for (Path file : files) {
      String name = "lib/" + file.getFileName();
      Path copy = generation.resolve(name);
      // The next build overwrites the project's own jars in place, so those are never linked.
      if (Files.notExists(copy) && (name.contains(version) || !link(copy, file))) {
        Files.copy(file, copy);
      }
      if (name.endsWith(".jar")) {
        classpath.add(name);
      }
    }
    Files.writeString(generation.resolve(program + ".classpath"), String.join(":", classpath));
  }

  private static boolean link(Path link, Path existing) {
    try {
      Files.createLink(link, existing);
      return true;
    } catch (IOException | UnsupportedOperationException _) {
      return false;
    }
  }

  /// Makes a generation the current one, and deletes the older ones that no process uses.
  void publish(Path generation) throws IOException {
    Path link = dist().resolve("current.new");
    Files.deleteIfExists(link);
    Files.createSymbolicLink(link, generation.getFileName());
    Files.move(link, dist().resolve("current"), StandardCopyOption.ATOMIC_MOVE);
    for (Path old : FileTrees.list(dist(), "g.*")) {
      if (!Files.isSameFile(old, generation) && !isInUse(old)) {
        FileTrees.delete(old);
      }
    }
  }

  private static boolean isInUse(Path generation) throws IOException {
    String prefix = generation + "/";
    return FileTrees.list(Path.of("/proc"), "[0-9]*").stream()
        .flatMap(process -> Stream.of(process.resolve("cmdline"), process.resolve("maps")))
        .anyMatch(file -> contains(file, prefix));
  }

  private static boolean contains(Path file, String text) {
    try {
      return new String(Files.readAllBytes(file), StandardCharsets.UTF_8).contains(text);
    } catch (IOException _) {
      // The process has exited, or belongs to another user.
      return false;
    }
  }

  private Path dist() {
    return root.resolve("target/dist");
  }
}
