package io.kvorum.suite.packaging;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.ProjectRoot;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Other people's jars go out byte for byte, so that their checksums and signatures fit. The tests
/// of the Debian package and the images use the same check. The clouds' libraries go only to `ctl`.
@Tag("packaging")
final class ThirdPartyJarsIT {

  private static final List<String> PACKAGES_FOR_CLOUDS =
      List.of(
          "com/azure/",
          "com/google/api/client/",
          "com/google/api/core/",
          "com/google/api/gax/",
          "com/google/api/services/",
          "com/google/auth/",
          "com/google/cloud/storage/",
          "io/opencensus/",
          "io/opentelemetry/",
          "org/threeten/",
          "software/amazon/awssdk/");

  @Test
  void builtPrograms_haveTheJarsThatMavenDownloaded() throws IOException {
    assertUnchanged(ProjectRoot.find().resolve("target/dist/current/lib"));
  }

  @Test
  void builtMember_hasNoLibraryOfACloud() throws IOException {
    assertOnlyCtlHasClouds(ProjectRoot.find().resolve("target/dist/current"));
  }

  /// The programs in `home` share their jars, but each has its own class path.
  static void assertOnlyCtlHasClouds(Path home) throws IOException {
    assertThat(packagesForClouds(home, "ctl")).isEqualTo(PACKAGES_FOR_CLOUDS);
    assertThat(packagesForClouds(home, "node")).isEmpty();
  }

  private static List<String> packagesForClouds(Path home, String program) throws IOException {
    var names = new ArrayList<String>();
    for (String jar : Files.readString(home.resolve(program + ".classpath")).split(":", -1)) {
      try (var entries = new ZipFile(home.resolve(jar).toFile())) {
        entries.stream().map(ZipEntry::getName).forEach(names::add);
      }
    }
    return PACKAGES_FOR_CLOUDS.stream()
        .filter(prefix -> names.stream().anyMatch(name -> name.startsWith(prefix)))
        .toList();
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
