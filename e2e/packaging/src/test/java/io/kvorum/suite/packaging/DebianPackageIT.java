package io.kvorum.suite.packaging;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.suite.members.DebianPackage;
import io.kvorum.suite.members.MemberCluster;
import io.kvorum.suite.members.MemberProcess;
import io.kvorum.suite.members.Product;
import io.kvorum.testkit.Checkout;
import io.kvorum.testkit.Http;
import io.kvorum.testkit.Program;
import io.kvorum.testkit.ProjectRoot;
import io.kvorum.testkit.Releases;
import io.kvorum.testkit.Releases.Release;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Tests the Debian package in a separate root directory: it installs, the member runs as its own
/// user, an upgrade from the last release and the way back keep data and configuration, and a purge
/// asks before it deletes data.
@Timeout(600)
@Tag("packaging")
final class DebianPackageIT {

  private static final Duration BOUND = Duration.ofMinutes(2);
  private static final Path ROOT = ProjectRoot.find();

  @TempDir private Path tempDir;

  private static Path built() throws IOException {
    return DebianPackage.file(Checkout.today());
  }

  private static Program.Result run(String... command) {
    return Program.command(command).run(BOUND);
  }

  private static String printed(String... command) {
    Program.Result result = run(command);
    assertThat(result.exitCode()).as("%s: %s", List.of(command), result.errors()).isZero();
    return result.output();
  }

  @Test
  void package_holdsProgramsServiceAndConfiguration() throws IOException {
    String deb = built().toString();
    assertThat(printed("dpkg-deb", "-f", deb, "Package", "Architecture", "Depends"))
        .contains("Package: kvorum")
        .contains("Architecture: amd64")
        .contains("openjdk-25-jre-headless |");
    List<String> contents = printed("dpkg-deb", "-c", deb).lines().toList();
    assertThat(contents).allMatch(line -> line.contains(" root/root "));
    for (String file :
        List.of(
            "-rwxr-xr-x .* ./usr/lib/kvorum/kvorum",
            "l.* ./usr/bin/kvorum -> ../lib/kvorum/kvorum",
            "-rw-r--r-- .* ./usr/lib/systemd/system/kvorum.service",
            "-rw-r--r-- .* ./etc/kvorum/kvorum.conf",
            "-rw-r--r-- .* ./usr/lib/kvorum/programs.sh",
            "-rw-r--r-- .* ./usr/lib/kvorum/lib/node-server-.*.jar",
            "-rw-r--r-- .* ./usr/lib/kvorum/lib/node-ctl-.*.jar")) {
      assertThat(contents).anyMatch(line -> line.matches(file));
    }
    assertThat(Files.readString(ROOT.resolve("manifests/systemd/kvorum.service")))
        .contains("\nUser=kvorum\n")
        .contains("\nEnvironmentFile=-/etc/kvorum/kvorum.conf\n")
        .contains("\nExecStart=/usr/bin/kvorum node\n");
    printed("dpkg-deb", "-x", deb, tempDir.toString());
    ThirdPartyJarsIT.assertUnchanged(tempDir.resolve("usr/lib/kvorum/lib"));
    ThirdPartyJarsIT.assertOnlyCtlHasClouds(tempDir.resolve("usr/lib/kvorum"));
    for (String script : List.of("postinst", "prerm", "postrm")) {
      assertThat(
              printed("sh", "-n", ROOT.resolve("packaging/deb/src/control/" + script).toString()))
          .isEmpty();
    }
  }

  @Test
  void packageOverTheLastRelease_andTheWayBack_keepConfigurationAndData() throws IOException {
    Path root = emptyRoot();
    Path configuration = root.resolve(DebianPackage.CONFIGURATION);
    Release old = Releases.last();
    dpkg(root, "-i", DebianPackage.file(old).toString());
    MemberProcess member = configure(root);
    String edited = Files.readString(configuration);
    serves(root, member, "first");

    String kept = "first";
    for (Release release : List.of(Checkout.today(), old)) {
      dpkg(root, "--force-confold", "-i", DebianPackage.file(release).toString());

      assertThat(printed("dpkg-query", "--admindir=" + admin(root), "-W", "kvorum"))
          .isEqualTo("kvorum\t" + release.version() + "\n");
      assertThat(configuration).hasContent(edited);
      assertThat(serves(root, member, release.version())).containsExactly("OK", "key", kept);
      kept = release.version();
    }
  }

  @Test
  void packageIsInstalled_removed_andPurged() throws IOException {
    Path root = emptyRoot();
    Path stock =
        Files.writeString(
            Files.createDirectories(root.resolve("usr/bin")).resolve("etcdctl"), "etcd's");
    dpkg(root, "-i", built().toString());
    answersToTheNamesOfEtcd(root);
    Path data = root.resolve("var/lib/kvorum");
    assertThat(printed("stat", "-c", "%a", data.toString()).strip()).isEqualTo("700");
    assertThat(serves(root, configure(root), "value")).containsExactly("OK");

    Path configuration = root.resolve(DebianPackage.CONFIGURATION);
    dpkg(root, "-r", "kvorum");
    assertThat(root.resolve("usr/bin/kvorum")).doesNotExist();
    assertThat(root.resolve("usr/bin").toFile().list()).containsExactly("etcdctl");
    assertThat(stock).hasContent("etcd's");
    assertThat(configuration).exists();
    assertThat(dpkg(root, "-P", "kvorum")).contains("was kept");
    assertThat(configuration).doesNotExist();
    assertThat(data.resolve("default.etcd/member/IDENTITY")).exists();
    purgeIsAsked(root, data);
  }

  /// The installed links are absolute, so they lead out of the root. Links of the same names run.
  private void answersToTheNamesOfEtcd(Path root) throws IOException {
    assertThat(root.resolve("usr/bin/etcd")).isSymbolicLink();
    assertThat(root.resolve("usr/bin/etcdutl")).isSymbolicLink();
    for (String name : List.of("etcd", "etcdctl", "etcdutl")) {
      Path target = Files.readSymbolicLink(root.resolve("etc/alternatives/" + name));
      Path link =
          Files.createSymbolicLink(tempDir.resolve(name), Path.of(root + target.toString()));
      Program.Result version =
          Program.command(link.toString(), name.equals("etcd") ? "--version" : "version")
              .environment("JAVA_HOME", System.getProperty("java.home"))
              .run(BOUND);
      assertThat(version.output())
          .as(version.errors())
          .startsWithIgnoringCase(name + " version: 3.6.");
    }
  }

  private static void purgeIsAsked(Path root, Path data) throws IOException {
    for (String answer : List.of("no", "yes")) {
      dpkg(root, "-i", built().toString());
      String purge = String.join(" ", words(root, "-P", "kvorum"));
      Program.Result result =
          Program.command("script", "-qec", purge, "/dev/null")
              .run((answer + "\n").getBytes(StandardCharsets.UTF_8), BOUND);
      assertThat(result.output()).contains("Permanently delete the data of all members in");
      assertThat(Files.exists(data)).isEqualTo(answer.equals("no"));
    }
  }

  /// What dpkg needs to take a directory for a machine.
  private Path emptyRoot() throws IOException {
    if (!printed("id", "-u").strip().equals("0")) {
      Program.skipTest("only root installs packages");
    }
    Files.setPosixFilePermissions(tempDir, PosixFilePermissions.fromString("rwxr-xr-x"));
    Path root = Files.createDirectories(tempDir.resolve("root"));
    for (String directory : List.of("etc", "var/lib/dpkg/info", "var/lib/dpkg/updates")) {
      Files.createDirectories(root.resolve(directory));
    }
    for (String file :
        List.of("etc/passwd", "etc/group", "etc/shadow", "etc/gshadow", "var/lib/dpkg/status")) {
      Files.createFile(root.resolve(file));
    }
    return root;
  }

  private static Path admin(Path root) {
    return root.resolve("var/lib/dpkg");
  }

  /// Scripts run on this machine with the root in `DPKG_ROOT`; nothing that they depend on is in
  /// it.
  private static String[] words(Path root, String... arguments) {
    return Stream.concat(
            Stream.of(
                "dpkg",
                "--root=" + root,
                "--log=" + root.resolve("log"),
                "--force-script-chrootless",
                "--force-depends"),
            Stream.of(arguments))
        .toArray(String[]::new);
  }

  private static String dpkg(Path root, String... arguments) {
    return printed(words(root, arguments));
  }

  /// Edits the configuration file for a member that is alone.
  private MemberProcess configure(Path root) throws IOException {
    MemberProcess member = MemberCluster.plain(Product.KVORUM, tempDir, 1, false).member(0);
    DebianPackage.configure(
        root, DebianPackage.settings(member, member.name() + "=" + member.peerUrl()));
    return member;
  }

  /// The installed member runs as the package's user, as the unit has it, and the installed client
  /// overwrites a key there. Returns what the client prints, with the key's former value.
  private static List<String> serves(Path root, MemberProcess configured, String value)
      throws IOException {
    String[] user =
        Files.readAllLines(root.resolve("etc/passwd")).stream()
            .filter(line -> line.startsWith("kvorum:"))
            .findFirst()
            .orElseThrow()
            .split(":", -1);
    String client = configured.clientUrl();
    String program = root.resolve("usr/bin/kvorum").toString();
    Path data = root.resolve("var/lib/kvorum/default.etcd");
    try (Program member =
        new DebianPackage(root)
            .service(root)
            .under("setpriv", "--reuid=" + user[2], "--regid=" + user[3], "--clear-groups")
            .start()) {
      Http.awaitOk(member, client + "/health", BOUND);
      assertThat(printed("stat", "-c", "%u", data.resolve("member").toString()).strip())
          .isEqualTo(user[2]);
      assertThat(printed("ps", "-o", "uid=", "-p", "" + member.pid()).strip()).isEqualTo(user[2]);
      Program.Result put =
          Program.command(program, "ctl", "--endpoints=" + client, "put", "key", value, "--prev-kv")
              .withLongTimeouts()
              .environment("JAVA_HOME", System.getProperty("java.home"))
              .run(BOUND);
      assertThat(put.exitCode()).as(put.errors()).isZero();
      member.terminate();
      assertThat(member.awaitExit(BOUND)).isZero();
      return put.output().lines().toList();
    }
  }
}
