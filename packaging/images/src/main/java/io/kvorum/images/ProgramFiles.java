package io.kvorum.images;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;

/// The programs of an image: unchanged jars, native libraries, AOT caches, and the JVM's arguments.
///
/// @param project the checkout
/// @param built the directory of its last build
record ProgramFiles(Path project, Path built) {

  /// How much training the AOT caches get.
  enum Training {
    NONE,
    SHORT,
    LONG;

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /// Adds jars, native libraries and the writable directories to the directory `root`.
  void add(Image image, Platform platform, Path root) throws IOException {
    Path home = root.resolve(Image.HOME);
    Files.createDirectories(home.resolve("lib"));
    for (String program : image.programs()) {
      List<String> jars =
          Stream.of(Files.readString(built.resolve(program + ".classpath")).split(":", -1))
              .map(platform::variantOf)
              .distinct()
              .toList();
      for (String jar : jars) {
        Files.copy(built.resolve(jar), home.resolve(jar), StandardCopyOption.REPLACE_EXISTING);
        // A JVM ignores its cache if a jar's modification time has changed since the training run.
        Files.setLastModifiedTime(home.resolve(jar), FileTime.from(Archive.FILE_TIME));
      }
      Files.writeString(home.resolve(program + ".classpath"), String.join(":", jars));
    }
    Directories.write(
        root.resolve("usr/share/doc/kvorum/copyright"),
        Files.readString(project.resolve("LICENSE")));
    for (String directory : List.of("tmp", image.workingDirectory())) {
      Files.setPosixFilePermissions(
          Files.createDirectories(root.resolve(directory)),
          PosixFilePermissions.fromString("rwxrwxrwx"));
    }
    if (image == Image.STORE) {
      unpackNativeCode(platform, home.resolve("lib"));
    }
    addCommands(image, root);
  }

  /// Copies the native libraries out of their jars. A container has no place to do so at its start.
  private static void unpackNativeCode(Platform platform, Path directory) throws IOException {
    for (Path file : Directories.walk(directory)) {
      try (var jar = new ZipFile(file.toFile())) {
        for (String library : platform.nativeLibraries()) {
          ZipEntry entry = jar.getEntry(library);
          if (entry != null) {
            Directories.write(
                directory.resolve(Path.of(library).getFileName()), jar.getInputStream(entry));
          }
        }
      }
    }
    for (String library : platform.nativeLibraries()) {
      if (Files.notExists(directory.resolve(Path.of(library).getFileName()))) {
        throw new ImageBuildException("no jar in " + directory + " has " + library);
      }
    }
  }

  /// Adds the commands as `#!` files. The kernel starts the JVM directly, so no shell is needed.
  private static void addCommands(Image image, Path root) throws IOException {
    for (Map.Entry<String, String> command : image.commands().entrySet()) {
      Path file = root.resolve("usr/local/bin").resolve(command.getKey());
      Directories.write(file, "#!" + String.join(" ", Image.command(command.getValue())) + "\n");
      Directories.makeExecutable(file);
    }
  }

  /// Creates the caches and argument files, with the same scripts as the launcher.
  ///
  /// @return the warnings that the scripts have printed
  List<String> finish(Image image, Training training, Path root) throws IOException {
    var words = new ArrayList<String>();
    words.add(project.resolve("packaging/images/finish.sh").toString());
    words.addAll(List.of(root.toString(), "/" + Image.HOME, training.toString()));
    words.addAll(image.programs());
    String task = "create the AOT caches of " + image + " (--training none skips them)";
    return Subprocess.run(task, words)
        .lines()
        .filter(line -> line.startsWith("kvorum: warning: "))
        .toList();
  }
}
