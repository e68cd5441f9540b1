package io.kvorum.launcher;

import java.io.IOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassHierarchyResolver;
import java.lang.classfile.ClassModel;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.CodeTransform;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/// Rewrites a jar so that a JVM with a start-up cache loads its classes faster.
///
/// Such a JVM reads a jar's manifest for every class that it loads from the jar: about a thousand
/// times before `main`. So the manifest is removed, except for `Multi-Release` where it is needed.
final class JarOptimizer {

  private JarOptimizer() {}

  static void optimize(Path jar) throws IOException {
    try (FileSystem files = FileSystems.newFileSystem(jar)) {
      // A signature covers the manifest, and the JVM does not cache signed classes.
      for (Path signature : FileTrees.list(files.getPath("META-INF"), "*.{SF,RSA}")) {
        Files.delete(signature);
      }
      if (Files.exists(files.getPath("picocli"))) {
        upgradeClasses(jar, files.getPath("picocli"));
      }
      Path manifest = files.getPath("META-INF/MANIFEST.MF");
      if (classes(files.getPath("META-INF/versions")).isEmpty()) {
        Files.deleteIfExists(manifest);
      } else {
        Files.writeString(manifest, "Manifest-Version: 1.0\nMulti-Release: true\n\n");
      }
    }
  }

  /// The JVM does not cache Java 5 classes, and picocli's take 0.2 s to load. This converts them to
  /// the class file format of Java 8, with the same code.
  private static void upgradeClasses(Path jar, Path directory) throws IOException {
    try (var loader = new URLClassLoader(new URL[] {jar.toUri().toURL()})) {
      ClassFile format =
          ClassFile.of(
              ClassFile.ClassHierarchyResolverOption.of(
                  ClassHierarchyResolver.ofResourceParsing(loader)));
      // Rewriting the code generates the stack maps that the newer format requires.
      ClassTransform upgrade =
          ClassTransform.transformingMethodBodies(CodeTransform.ACCEPT_ALL)
              .andThen(
                  ClassTransform.endHandler(
                      builder -> builder.withVersion(ClassFile.JAVA_8_VERSION, 0)));
      for (Path file : classes(directory)) {
        ClassModel old = format.parse(file);
        if (old.majorVersion() < ClassFile.JAVA_6_VERSION) {
          Files.write(file, format.transformClass(old, upgrade));
        }
      }
    }
  }

  private static List<Path> classes(Path directory) throws IOException {
    if (Files.notExists(directory)) {
      return List.of();
    }
    try (Stream<Path> files = Files.walk(directory)) {
      return files
          .filter(file -> file.toString().endsWith(".class") && !file.endsWith("module-info.class"))
          .toList();
    }
  }
}
