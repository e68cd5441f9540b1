package io.kvorum.images;

import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import java.util.zip.ZipOutputStream;

/// The programs of an image: jars, native libraries, start-up caches, and the JVM's arguments.
///
/// @param project the checkout
/// @param built the folder of its last build
record ProgramFiles(Path project, Path built) {

  /// How much training the start-up caches get.
  enum Training {
    NONE,
    SHORT,
    LONG;

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  private static final Pattern NATIVE_CODE = Pattern.compile(".*\\.(so|dll|dylib|jnilib)");

  /// Adds jars, native libraries and the writable folders to the folder `root`.
  void add(Image image, Platform platform, Path root) throws IOException {
    Path home = root.resolve(Image.HOME);
    Files.createDirectories(home.resolve("lib"));
    for (String program : image.programs()) {
      var jars = new ArrayList<String>();
      for (String jar : Files.readString(built.resolve(program + ".classpath")).split(":", -1)) {
        // Without native code a jar is the same for all platforms.
        String name = jar.replaceFirst("-linux-\\w+\\.jar$", ".jar");
        if (Files.notExists(home.resolve(name))) {
          repack(built.resolve(jar), home.resolve(name));
        }
        if (!jars.contains(name)) {
          jars.add(name);
        }
      }
      Files.writeString(home.resolve(program + ".classpath"), String.join(":", jars));
    }
    Folders.write(
        root.resolve("usr/share/doc/kvorum/copyright"),
        Files.readString(project.resolve("LICENSE")));
    for (String folder : List.of("tmp", image.workingFolder())) {
      Files.setPosixFilePermissions(
          Files.createDirectories(root.resolve(folder)),
          PosixFilePermissions.fromString("rwxrwxrwx"));
    }
    if (image == Image.STORE) {
      for (Platform.NativeLibrary library : platform.nativeLibraries()) {
        unpack(library, home.resolve("lib"));
      }
      addClientCommands(root);
    }
  }

  /// Copies a jar without its native code. Entries are stored uncompressed, because compressing the
  /// whole layer works better than compressing each class.
  private static void repack(Path from, Path to) throws IOException {
    try (var jar = new ZipFile(from.toFile());
        var out = new ZipOutputStream(new BufferedOutputStream(Files.newOutputStream(to)))) {
      out.setMethod(ZipOutputStream.STORED);
      for (ZipEntry entry : Collections.list(jar.entries())) {
        if (!NATIVE_CODE.matcher(entry.getName()).matches()) {
          var plain = new ZipEntry(entry.getName());
          plain.setSize(entry.getSize());
          plain.setCrc(entry.getCrc());
          plain.setTimeLocal(LocalDateTime.ofInstant(Archive.FILE_TIME, ZoneOffset.UTC));
          out.putNextEntry(plain);
          jar.getInputStream(entry).transferTo(out);
        }
      }
    }
    // A JVM ignores its cache if a jar's modification time has changed since the training run.
    Files.setLastModifiedTime(to, FileTime.from(Archive.FILE_TIME));
  }

  private void unpack(Platform.NativeLibrary library, Path folder) throws IOException {
    var jars = new ArrayList<Path>();
    try (DirectoryStream<Path> found =
        Files.newDirectoryStream(built.resolve("lib"), library.jar())) {
      found.forEach(jars::add);
    }
    if (jars.size() != 1) {
      throw new ImageBuildException(
          "expected one jar %2$s in the build, found %1$d: %3$s. Run mvn clean, then try again"
              .formatted(jars.size(), library.jar(), jars));
    }
    try (var jar = new ZipFile(jars.getFirst().toFile())) {
      ZipEntry entry = jar.getEntry(library.entry());
      if (entry == null) {
        throw new ImageBuildException(jars.getFirst() + " has no " + library.entry());
      }
      try (InputStream in = jar.getInputStream(entry)) {
        Folders.write(folder.resolve(Path.of(library.entry()).getFileName()), in);
      }
    }
  }

  /// Adds the client commands as `#!` files. The kernel starts the JVM directly, so no shell is
  /// needed.
  private static void addClientCommands(Path root) throws IOException {
    for (String name : List.of("ctl", "etcdctl")) {
      Path file = root.resolve("usr/local/bin").resolve(name);
      Folders.write(file, "#!" + String.join(" ", Image.command("ctl")) + "\n");
      Folders.makeExecutable(file);
    }
  }

  /// Creates the caches and argument files, with the same scripts as the launcher.
  void finish(Image image, Training training, Path root) throws IOException {
    var words = new ArrayList<String>();
    words.add(project.resolve("packaging/images/finish.sh").toString());
    words.addAll(List.of(root.toString(), "/" + Image.HOME, training.toString()));
    words.addAll(image.programs());
    Subprocess.run(
        "create the start-up caches of " + image + " (--training none skips them)", words);
  }
}
