package io.kvorum.suite.members;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.Await;
import io.kvorum.testkit.Http;
import io.kvorum.testkit.Program;
import io.kvorum.testkit.Releases;
import io.kvorum.testkit.Releases.Release;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/// Three members that run from Debian packages, each with its own configuration file and data, and
/// what an administrator does to them.
final class PackagedCluster implements AutoCloseable {

  static final Duration BOUND = Duration.ofMinutes(3);

  /// A version, with its package unpacked.
  ///
  /// @param javaOptions for its members
  record Version(Release release, DebianPackage files, String javaOptions) {

    static Version of(Release release, Path root) {
      return new Version(release, DebianPackage.unpack(release, root), "");
    }

    /// Its members support one more feature level, which has no commands.
    Version withNextLevel() {
      return new Version(release, files, Releases.NEXT_LEVEL_OPTION);
    }
  }

  private final Path directory;
  private final MemberCluster cluster;

  PackagedCluster(Path directory) {
    this.directory = directory;
    this.cluster = MemberCluster.plain(Product.KVORUM, directory, 3, false);
  }

  List<MemberProcess> members() {
    return List.copyOf(cluster.members());
  }

  void form(Version version) throws IOException {
    for (MemberProcess member : members()) {
      install(member, version);
      start(member, version);
    }
    members().forEach(MemberProcess::awaitHealthy);
  }

  private void install(MemberProcess member, Version version) throws IOException {
    Path configuration = machine(member).resolve(DebianPackage.CONFIGURATION);
    Files.createDirectories(configuration.getParent());
    Files.createDirectories(machine(member).resolve("var/lib/kvorum"));
    Files.copy(version.files().root().resolve(DebianPackage.CONFIGURATION), configuration);
    DebianPackage.configure(
        machine(member), DebianPackage.settings(member, cluster.initialCluster()));
    // With the default, a member would have to miss 5,000 writes to need a snapshot.
    configure(member, "ETCD_SNAPSHOT_CATCHUP_ENTRIES=\"10\"");
  }

  private Path machine(MemberProcess member) {
    return directory.resolve(member.name());
  }

  /// Adds a line to a member's configuration file. Of two for one variable, the last counts.
  void configure(MemberProcess member, String line) throws IOException {
    DebianPackage.configure(machine(member), List.of(line));
  }

  void start(MemberProcess member, Version version) throws IOException {
    member.start(
        version
            .files()
            .service(machine(member))
            .environment("JAVA_TOOL_OPTIONS", version.javaOptions()));
  }

  void stop(MemberProcess member) {
    member.program().terminate();
    assertThat(member.program().awaitExit(BOUND)).as(member.program()::errors).isZero();
  }

  /// Adds a learner, and promotes it when it has caught up.
  MemberProcess add(String name, Version version) throws IOException {
    MemberProcess member = cluster.newMember(name);
    // A member rejects the change until it has been connected to all others for a while.
    retry(
        voters(member).with("member", "add", name, "--learner", "--peer-urls=" + member.peerUrl()));
    install(member, version);
    configure(member, "ETCD_INITIAL_CLUSTER_STATE=\"existing\"");
    start(member, version);
    Http.awaitOk(member.program(), member.clientUrl() + "/metrics", BOUND);
    retry(voters(member).with("member", "promote", id(member)));
    member.awaitHealthy();
    return member;
  }

  void remove(MemberProcess member) throws IOException {
    retry(voters(member).with("member", "remove", id(member)));
    assertThat(member.program().awaitExit(BOUND)).as(member.program()::errors).isZero();
    cluster.members().remove(member);
  }

  /// etcdctl at all members but one.
  private Program.Launch voters(MemberProcess without) {
    List<String> endpoints =
        members().stream()
            .filter(each -> !each.equals(without))
            .map(MemberProcess::endpoint)
            .toList();
    return Program.command("etcdctl", "--endpoints=" + String.join(",", endpoints))
        .withLongTimeouts();
  }

  private static void retry(Program.Launch command) {
    Await.until(
        command.words() + " succeeds",
        BOUND,
        () -> {
          Program.Result result = command.run(BOUND);
          if (result.exitCode() != 0) {
            throw new IOException(result.errors());
          }
          return true;
        });
  }

  /// Hands the leadership to a member, unless it has it.
  void lead(MemberProcess member) throws IOException {
    String id = id(member);
    Await.until(
        member.name() + " leads",
        BOUND,
        () -> {
          if (metric(member, "etcd_server_is_leader") == 1) {
            return true;
          }
          var _ = cluster.etcdctl("move-leader", id);
          return false;
        });
  }

  private static String id(MemberProcess member) throws IOException {
    return samples(member, "etcd_server_id").getFirst().split("\"", -1)[1];
  }

  /// Runs a version's ctl against all members. It must succeed.
  String ctl(Version version, String... arguments) {
    Program.Result result =
        version
            .release()
            .kvorum("ctl", "--endpoints=" + cluster.endpoints())
            .with(arguments)
            .withLongTimeouts()
            .run(BOUND);
    assertThat(result.exitCode())
        .as(() ->
            List.of(arguments) + ": " + result.output() + result.errors() + cluster.logTails())
        .isZero();
    return result.output();
  }

  /// The sum of a metric's samples.
  static long metric(MemberProcess member, String name) throws IOException {
    return samples(member, name).stream()
        .mapToLong(line -> (long) Double.parseDouble(line.substring(line.lastIndexOf(' ') + 1)))
        .sum();
  }

  private static List<String> samples(MemberProcess member, String name) throws IOException {
    return Http.get(member.clientUrl() + "/metrics")
        .body()
        .lines()
        .filter(line -> line.startsWith(name + " ") || line.startsWith(name + "{"))
        .toList();
  }

  @Override
  public void close() {
    cluster.close();
  }
}
