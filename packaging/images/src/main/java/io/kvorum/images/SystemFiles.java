package io.kvorum.images;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/// The operating system files that the JVM and RocksDB need, taken from Debian packages: some
/// shared libraries, a locale and the public CAs. No executables are included.
final class SystemFiles {

  private static final List<String> PACKAGES =
      List.of(
          "base-files",
          "ca-certificates",
          "gcc-14-base",
          "libc-bin",
          "libc6",
          "libgcc-s1",
          "libstdc++6",
          "zlib1g");

  private static final String AUTHORITIES = "usr/share/ca-certificates";

  private static final Pattern WANTED =
      Pattern.compile(
          String.join(
              "|",
              "etc/debian_version",
              "usr/lib/os-release",
              "usr/lib/[^/]+-linux-gnu/[^/]+\\.so[.0-9]*",
              "usr/lib/locale/C.utf8/.*",
              "usr/share/common-licenses/.*",
              "usr/share/doc/[^/]+/copyright",
              AUTHORITIES + "/.*"));

  private SystemFiles() {}

  /// Adds the files to `root`, which must already contain the Java runtime.
  static void add(Debian debian, Platform platform, Path root) throws IOException {
    for (String name : PACKAGES) {
      DebianPackage found = debian.fetch(name);
      found.unpack(root, WANTED.asMatchPredicate());
      found.register(root);
    }
    keepLinkedNames(root.resolve(platform.libraries()));
    Path loader = root.resolve(platform.loader());
    Files.createDirectories(loader.getParent());
    Files.copy(root.resolve(platform.libraries()).resolve(loader.getFileName()), loader);
    Directories.makeExecutable(loader);
    Files.copy(root.resolve("usr/lib/os-release"), root.resolve("etc/os-release"));
    Directories.write(root.resolve("etc/nsswitch.conf"), "hosts: files dns\n");
    // The users that a compose file can name with etcd's image.
    Directories.write(
        root.resolve("etc/passwd"),
        """
        root:x:0:0::/:/sbin/nologin
        nonroot:x:65532:65532::/:/sbin/nologin
        nobody:x:65534:65534::/:/sbin/nologin
        """);
    Directories.write(root.resolve("etc/group"), "root:x:0:\nnonroot:x:65532:\nnobody:x:65534:\n");
    trustPublicAuthorities(root);
  }

  /// Jib's layers cannot hold symbolic links. The loader uses the link's name, so each library
  /// replaces its link.
  private static void keepLinkedNames(Path directory) throws IOException {
    for (Path file : Directories.walk(directory)) {
      if (Files.isSymbolicLink(file)) {
        Files.move(file.toRealPath(), file, StandardCopyOption.REPLACE_EXISTING);
      }
    }
  }

  /// Replaces the JDK's trust store, which may contain private CAs of the build machine.
  private static void trustPublicAuthorities(Path root) throws IOException {
    Path list = root.resolve(Image.JAVA).resolve("lib/security/cacerts");
    Files.deleteIfExists(list);
    try (OutputStream out = Files.newOutputStream(list)) {
      var store = KeyStore.getInstance("PKCS12");
      store.load(null, null);
      for (Path file : Directories.walk(root.resolve(AUTHORITIES))) {
        if (Files.isRegularFile(file)) {
          try (InputStream in = Files.newInputStream(file)) {
            store.setCertificateEntry(
                file.getFileName().toString(),
                CertificateFactory.getInstance("X.509").generateCertificate(in));
          }
        }
      }
      store.store(out, null);
    } catch (GeneralSecurityException e) {
      throw new ImageBuildException(
          "cannot read the certificates of Debian's ca-certificates: " + e, e);
    }
    Directories.delete(root.resolve(AUTHORITIES));
  }

  /// Uses the image's own loader to check that all required shared libraries are present. A JDK
  /// that was built for another distribution may need additional ones.
  static void checkLibraries(Platform platform, Path root) throws IOException {
    Path java = root.resolve(Image.JAVA);
    String path = "%s:%s/lib:%2$s/lib/server".formatted(root.resolve(platform.libraries()), java);
    String remedy =
        ". Build with Eclipse Temurin as JAVA_HOME, or choose a suitable image with --base";
    for (Path file : Directories.walk(root.resolve(Image.HOME))) {
      if (!file.toString().endsWith(".so")) {
        continue;
      }
      String loader = root.resolve(platform.loader()).toString();
      String task = "load " + root.relativize(file) + " with the image's libraries";
      Optional<String> foreign =
          Subprocess.run(
                  task + remedy, List.of(loader, "--library-path", path, "--list", file.toString()))
              .lines()
              .filter(line -> line.contains(" => ") && !line.contains(" => " + root))
              .findFirst();
      if (foreign.isPresent()) {
        throw new ImageBuildException(
            "cannot " + task + ", which lack " + foreign.get().strip() + remedy);
      }
    }
  }
}
