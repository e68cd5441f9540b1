package io.kvorum.suite.packaging;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.Program;
import io.kvorum.testkit.ProjectRoot;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// A release's clients for macOS and Windows, as far as Linux can test them.
@Tag("packaging")
final class PortableClientsIT {

  private static final String CLIENTS = "My Programs";

  @TempDir private static Path home;

  @BeforeAll
  static void assemble() {
    Path script = ProjectRoot.find().resolve("packaging/release/clients.sh");
    assertThat(output(Program.command(script.toString(), home.resolve(CLIENTS).toString())))
        .isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"kubectl-kvorum", "kvorum-ctl"})
  void jars_holdNoNativeCode(String client) throws IOException {
    Path lib = home.resolve(CLIENTS, "lib", client);
    assertThat(lib).isDirectoryContaining("glob:**.jar");
    try (var jars = Files.newDirectoryStream(lib, "*.jar")) {
      for (Path jar : jars) {
        try (var zip = new ZipFile(jar.toFile())) {
          assertThat(zip.stream().map(ZipEntry::getName))
              .as("the files of %s", jar)
              .noneMatch(name -> name.matches(".*\\.(so|dll|dylib|jnilib)"));
        }
      }
    }
  }

  /// Krew puts a link on the PATH.
  @Test
  void plugin_startsThroughLinks() throws IOException {
    Path relative = Files.createSymbolicLink(home.resolve("a"), Path.of(CLIENTS, "kubectl-kvorum"));
    Path absolute = Files.createSymbolicLink(home.resolve("b"), relative);

    assertThat(output(Program.command(absolute.toString(), "console", "--help")))
        .contains("--endpoints");
  }

  @Test
  void ctl_reportsTheEtcdVersionOfTheMember() {
    String member = output(Program.kvorum("node", "--version")).lines().findFirst().orElseThrow();

    assertThat(output(Program.command(home.resolve(CLIENTS, "kvorum-ctl").toString(), "version")))
        .startsWith(member.replace("etcd Version", "etcdctl version") + "\n");
  }

  @ParameterizedTest
  @ValueSource(strings = {"inspect", "snapshot restore any.db", "restore /tmp", "etcdutl defrag"})
  void ctl_rejectsOfflineCommands(String command) {
    Path data = home.resolve("data");
    Program.Result result =
        Program.command(home.resolve(CLIENTS, "kvorum-ctl").toString())
            .with(command.split(" ", -1))
            .with("--data-dir=" + data)
            .run(Duration.ofMinutes(2));
    assertThat(result.errors()).contains("Error: this portable client cannot read or write");
    assertThat(result.exitCode()).isOne();
    assertThat(data).doesNotExist();
  }

  private static String output(Program.Launch launch) {
    Program.Result result = launch.run(Duration.ofMinutes(2));
    assertThat(result.exitCode()).as(result.errors()).isZero();
    return result.output();
  }
}
