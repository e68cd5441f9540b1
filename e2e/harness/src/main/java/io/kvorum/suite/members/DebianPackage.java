package io.kvorum.suite.members;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.Program;
import io.kvorum.testkit.Releases.Release;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;

/// The files of a Debian package below a directory, and the member that systemd would start from
/// them.
public record DebianPackage(Path root) {

  public static final String CONFIGURATION = "etc/kvorum/kvorum.conf";

  private static final String UNIT = "usr/lib/systemd/system/kvorum.service";
  private static final Duration BOUND = Duration.ofMinutes(2);

  /// The `.deb` file of a version.
  public static Path file(Release release) {
    Path file =
        release
            .directory()
            .resolve("packaging/deb/target/kvorum_%s_amd64.deb".formatted(release.version()));
    assertThat(file).as("the package, which ./kvorum test builds first").exists();
    return file;
  }

  /// Unpacks a version's package, which needs no root.
  static DebianPackage unpack(Release release, Path root) {
    Program.Result result =
        Program.command("dpkg-deb", "-x", file(release).toString(), root.toString()).run(BOUND);
    assertThat(result.exitCode()).as(result.errors()).isZero();
    return new DebianPackage(root);
  }

  /// Adds lines to the configuration file of a machine, whose root is that directory.
  public static void configure(Path machine, List<String> lines) throws IOException {
    Files.write(machine.resolve(CONFIGURATION), lines, StandardOpenOption.APPEND);
  }

  /// The settings that the manual has an administrator add for a member.
  public static List<String> settings(MemberProcess member, String initialCluster) {
    return List.of(
        "ETCD_NAME=\"" + member.name() + '"',
        "ETCD_LISTEN_PEER_URLS=\"" + member.peerUrl() + '"',
        "ETCD_LISTEN_CLIENT_URLS=\"" + member.clientUrl() + '"',
        "ETCD_INITIAL_ADVERTISE_PEER_URLS=\"" + member.peerUrl() + '"',
        "ETCD_ADVERTISE_CLIENT_URLS=\"" + member.clientUrl() + '"',
        "ETCD_INITIAL_CLUSTER=\"" + initialCluster + '"');
  }

  /// The unit's command, with the unit's variables and those of its environment file.
  ///
  /// @param machine the root for the configuration and the data
  public Program.Launch service(Path machine) throws IOException {
    Program.Launch launch =
        Program.command((root + unit("ExecStart").getFirst()).split(" ", -1))
            .environment("JAVA_HOME", System.getProperty("java.home"))
            .in(Path.of(machine + unit("WorkingDirectory").getFirst()));
    unit("Environment").forEach(line -> set(launch, line.replace("=/", "=" + machine + "/")));
    Files.readAllLines(Path.of(machine + unit("EnvironmentFile").getFirst().replaceFirst("^-", "")))
        .stream()
        .filter(line -> !line.isBlank() && !line.startsWith("#"))
        .forEach(line -> set(launch, line.replace("\"", "")));
    return launch;
  }

  private List<String> unit(String key) throws IOException {
    return Files.readAllLines(root.resolve(UNIT)).stream()
        .filter(line -> line.startsWith(key + "="))
        .map(line -> line.substring(key.length() + 1))
        .toList();
  }

  private static void set(Program.Launch launch, String assignment) {
    String[] parts = assignment.split("=", 2);
    launch.environment(parts[0], parts[1]);
  }
}
