package io.kvorum.suite.packaging;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.ProjectRoot;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Other people's jars go out byte for byte, so that their checksums and signatures fit. The tests
/// of the Debian package and the images use the same check.
@Tag("packaging")
final class ThirdPartyJarsIT {

  @Test
  void builtPrograms_haveTheJarsThatMavenDownloaded() throws IOException {
    assertUnchanged(ProjectRoot.find().resolve("target/dist/current/lib"));
  }

  /// Each jar in a directory is ours, or equals one of the same name in Maven's local repository.
  static void assertUnchanged(Path directory) throws IOException {
    List<Path> downloaded = jarsIn(mavenRepository());
    assertThat(jarsIn(directory))
        .hasSizeGreaterThan(20)
        .allSatisfy(jar -> {
          if (!isOurs(jar)) {
            assertThat(downloaded.stream().filter(each -> each.endsWith(jar.getFileName())))
                .as("the original of %s", jar)
                .anySatisfy(original -> assertThat(Files.mismatch(jar, original)).isEqualTo(-1));
          }
        });
  }

  private static boolean isOurs(Path jar) throws IOException {
    try (var entries = new ZipFile(jar.toFile())) {
      return entries.getEntry("META-INF/maven/io.kvorum/") != null;
    }
  }

  private static Path mavenRepository() {
    String junit = Test.class.getProtectionDomain().getCodeSource().getLocation().toString();
    return Path.of(URI.create(junit.substring(0, junit.lastIndexOf("/org/junit/"))));
  }

  private static List<Path> jarsIn(Path directory) throws IOException {
    try (Stream<Path> files = Files.walk(directory.toRealPath())) {
      return files.filter(file -> file.toString().endsWith(".jar")).toList();
    }
  }
}
