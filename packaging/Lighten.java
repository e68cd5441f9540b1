/// Takes the manifests out of the jars named. A JVM with a start-up cache reads a jar's manifest whenever it loads a class from
/// there, whether it says anything or not: some thousand times before `main`.
///
/// What remains is the word that a jar has other classes for newer JVMs, where it has some.
void main(String[] jars) throws IOException {
  for (String jar : new TreeSet<>(List.of(jars))) {
    try (FileSystem files = FileSystems.newFileSystem(Path.of(jar))) {
      Path manifest = files.getPath("META-INF/MANIFEST.MF");
      unsign(manifest.getParent());
      if (hasVersions(files.getPath("META-INF/versions"))) {
        Files.writeString(manifest, "Manifest-Version: 1.0\nMulti-Release: true\n\n");
      } else {
        Files.deleteIfExists(manifest);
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
