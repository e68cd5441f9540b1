package io.kvorum.launcher;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.jar.JarFile;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Assembles and publishes generations from the jars of a fake build.
final class DistributionTest {

  @TempDir private Path root;

  @BeforeEach
  void build() throws IOException {
    // A jar holds the time of its making, so all modules get copies of one.
    Path library = root.resolve("library-7.jar");
    jar(library);
    for (String module : Distribution.MODULES.values()) {
      Path target = root.resolve(module).resolve("target");
      Path lib = Files.createDirectories(target.resolve("lib"));
      jar(target.resolve(module.replace('/', '-') + "-1.0.jar"));
      jar(target.resolve(module.replace('/', '-') + "-1.0-tests.jar"));
      Files.write(lib.resolve("library-7.jar"), Files.readAllBytes(library));
      Files.writeString(lib.resolve("native.so"), "");
    }
  }

  @Test
  void generation_hasEachProgramsJarFirst_andUnchangedLibraries() throws IOException {
    Path generation = new Distribution(root).assemble();

    assertThat(generation.resolve("node.classpath"))
        .hasContent("lib/node-server-1.0.jar:lib/library-7.jar");
    assertThat(generation.resolve("lib/native.so")).exists();
    assertThat(generation.resolve("lib/library-7.jar"))
        .hasSameBinaryContentAs(root.resolve("library-7.jar"));
  }

  @Test
  void nextBuild_doesNotChangeAGeneration() throws IOException {
    Path classified = root.resolve("node/sim/target/lib/core-1.0-fakes.jar");
    jar(classified);
    Path generation = new Distribution(root).assemble();

    Files.writeString(root.resolve("operator/target/operator-1.0.jar"), "rebuilt");
    Files.writeString(classified, "rebuilt");

    assertThat(hasManifest(generation.resolve("lib/operator-1.0.jar"))).isTrue();
    assertThat(hasManifest(generation.resolve("lib/core-1.0-fakes.jar"))).isTrue();
  }

  @Test
  void publish_deletesOlderGenerations_unlessAProcessUsesThem() throws IOException {
    var distribution = new Distribution(root);
    Path unused = distribution.assemble();
    Path used = distribution.assemble();
    Path latest = distribution.assemble();
    Process process = new ProcessBuilder("sh", "-c", "echo; read line", used + "/lib").start();
    try {
      assertThat(process.getInputStream().read()).isEqualTo('\n');
      distribution.publish(latest);
    } finally {
      process.destroy();
    }

    assertThat(root.resolve("target/dist/current").toRealPath()).isEqualTo(latest.toRealPath());
    assertThat(used).exists();
    assertThat(unused).doesNotExist();
  }

  private static void jar(Path file) throws IOException {
    new JarOutputStream(Files.newOutputStream(file), new Manifest()).close();
  }

  private static boolean hasManifest(Path file) throws IOException {
    try (var jar = new JarFile(file.toFile())) {
      return jar.getManifest() != null;
    }
  }
}
