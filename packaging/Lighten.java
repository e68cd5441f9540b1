import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassHierarchyResolver;
import java.lang.classfile.ClassModel;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.CodeTransform;

/// Takes the manifests out of the jars named. A JVM with a start-up cache reads a jar's manifest whenever it loads a class from
/// there, whether it says anything or not: some thousand times before `main`.
///
/// What remains is the word that a jar has other classes for newer JVMs, where it has some.
void main(String[] jars) throws IOException {
  for (String jar : new TreeSet<>(List.of(jars))) {
    try (FileSystem files = FileSystems.newFileSystem(Path.of(jar))) {
      Path manifest = files.getPath("META-INF/MANIFEST.MF");
      unsign(manifest.getParent());
      if (Files.exists(files.getPath("picocli"))) {
        renew(Path.of(jar), files.getPath("picocli"));
      }
      if (hasVersions(files.getPath("META-INF/versions"))) {
        Files.writeString(manifest, "Manifest-Version: 1.0\nMulti-Release: true\n\n");
      } else {
        Files.deleteIfExists(manifest);
      }
    }
  }
}

/// The JVM keeps classes for Java 5 out of its cache, and picocli's take 0.2 s to load. They get the format of Java 8, with the
/// same code.
void renew(Path jar, Path folder) throws IOException {
  try (var loader = new URLClassLoader(new URL[] {jar.toUri().toURL()}); Stream<Path> files = Files.walk(folder)) {
    ClassFile format = ClassFile.of(ClassFile.ClassHierarchyResolverOption.of(ClassHierarchyResolver.ofResourceParsing(loader)));
    // Code that is written anew gets the stack maps that the newer format needs.
    ClassTransform renewal = ClassTransform.transformingMethodBodies(CodeTransform.ACCEPT_ALL)
        .andThen(ClassTransform.endHandler(builder -> builder.withVersion(ClassFile.JAVA_8_VERSION, 0)));
    for (Path file : files.filter(each -> each.toString().endsWith(".class")).toList()) {
      ClassModel old = format.parse(file);
      if (old.majorVersion() < ClassFile.JAVA_6_VERSION) {
        Files.write(file, format.transformClass(old, renewal));
      }
    }
  }
}

/// A signature covers the manifest, and the JVM keeps signed classes out of its cache.
void unsign(Path folder) throws IOException {
  if (Files.exists(folder)) {
    try (DirectoryStream<Path> signatures = Files.newDirectoryStream(folder, "*.{SF,RSA}")) {
      for (Path signature : signatures) {
        Files.delete(signature);
      }
    }
  }
}

boolean hasVersions(Path versions) throws IOException {
  if (Files.notExists(versions)) {
    return false;
  }
  try (Stream<Path> files = Files.walk(versions)) {
    return files.anyMatch(file -> file.toString().endsWith(".class") && !file.endsWith("module-info.class"));
  }
}
