package io.kvorum.node.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.Http;
import io.kvorum.testkit.Loopback;
import io.kvorum.testkit.Program;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.unix.DomainSocketAddress;
import io.netty.channel.unix.Socket;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// The process as whoever starts it sees it: what it prints, which signals it hears, and the codes
/// it ends with.
@Tag("store")
final class ProcessIT {

  private static final Duration BOUND = Duration.ofMinutes(2);

  @TempDir Path directory;

  @Test
  void version_isPrinted() {
    Program.Result result = node("--version").run(BOUND);
    assertThat(result.exitCode()).isZero();
    assertThat(result.output())
        .startsWith("etcd Version: 3.6.")
        .contains("Git SHA: ", "Go Version: ", "Go OS/Arch: linux/", "Kvorum Version: ");
    assertThat(result.errors()).isEmpty();
  }

  @Test
  void wrongFlags_areOneLine() {
    Program.Result unknown = node("--bogus").run(BOUND);
    assertThat(unknown.exitCode()).isEqualTo(2);
    assertThat(unknown.errors())
        .startsWith("kvorum node: flag provided but not defined: -bogus; ")
        .hasLineCount(1);
    Program.Result wrong = node("--heartbeat-interval=x").run(BOUND);
    assertThat(wrong.exitCode()).isEqualTo(1);
    assertThat(wrong.errors())
        .contains("invalid value \\\"x\\\" for --heartbeat-interval")
        .hasLineCount(1);
    assertThat(wrong.output()).isEmpty();
  }

  @Test
  void terminated_stopsInOrderAndStartsAgain() {
    String address = Loopback.next(2379, 2380);
    for (int round = 0; round < 2; round++) {
      try (Program node = trial(address).start()) {
        awaitServing(node, address);
        node.terminate();
        assertThat(node.awaitExit(BOUND)).as(node.errors()).isZero();
        assertThat(node.output()).isEmpty();
        assertThat(node.errors().lines()).allMatch(line -> line.startsWith("{\"level\":\"info\""));
        assertThat(node.errors()).contains(round == 0 ? "\"NewCluster\"" : "\"Resume\"");
      }
    }
  }

  /// Testcontainers and jetcd's launcher wait for the line, systemd for the datagram, here at a
  /// file and at a name of its own.
  @ParameterizedTest
  @ValueSource(strings = {"", "@"})
  void member_saysWhenItServes(String prefix) throws IOException {
    String address = Loopback.next(2379, 2380);
    String place = directory.resolve("notify").toString();
    Epoll.ensureAvailability();
    var systemd = Socket.newSocketDomainDgram();
    systemd.bind(new DomainSocketAddress(prefix.isEmpty() ? place : "\0" + place));
    try (Program node = member(address).environment("NOTIFY_SOCKET", prefix + place).start()) {
      node.awaitLine("ready to serve client requests", BOUND);
      assertThat(Http.get("http://" + address + ":2379/health").status()).isEqualTo(200);
      ByteBuffer heard = ByteBuffer.allocateDirect(100);
      node.awaitWhileAlive(
          "a datagram", BOUND, () -> systemd.recvFromDomainSocket(heard, 0, 100) != null);
      assertThat(StandardCharsets.US_ASCII.decode(heard.limit(7)).toString()).isEqualTo("READY=1");
    } finally {
      systemd.close();
    }
  }

  /// Scripts and log filters match these messages.
  @Test
  void log_hasEtcdsMessages() {
    String address = Loopback.next(2379, 2380, 2381);
    try (Program node =
        member(address)
            .with(
                "--warning-apply-duration=1ns", "--listen-metrics-urls=http://" + address + ":2381")
            .start()) {
      node.awaitLine("now serving peer/client/metrics", BOUND);
      node.awaitLine("serving client traffic insecurely", BOUND);
      ask(address, "a\tb");
      node.awaitLine("\"prefix\":\"read-only range \",\"request\":\"key:\\\"a\\\\tb\\\"", BOUND);
      node.signal("TERM");
      assertThat(node.awaitExit(BOUND)).as(node.errors()).isZero();
      assertThat(node.errors())
          .contains("serving metrics")
          .containsSubsequence(
              "\"serving peer traffic\",\"address\":\"" + address + ":2380\"",
              " became leader at term ",
              "published local member to cluster through raft",
              "ready to serve client requests",
              "apply request took too long",
              "received signal; shutting down",
              "closing etcd server",
              "skipped leadership transfer for single voting member cluster",
              "stopped serving peer traffic",
              "closed etcd server");
    }
  }

  @Test
  void takenPeerPort_isNoDiskFailure() throws IOException {
    String address = Loopback.next(2379, 2380);
    try (var _ = new ServerSocket(2380, 0, InetAddress.ofLiteral(address))) {
      Program.Result result = member(address).run(BOUND);
      assertThat(result.exitCode()).isEqualTo(71);
      assertThat(result.errors().lines().toList().getLast())
          .contains("cannot listen on http://" + address + ":2380: Address already in use");
    }
  }

  /// It waits for others, perhaps for long, and holds nothing that would have to be saved.
  @Test
  void terminatedWhileItSearchesItsCluster_stopsAtOnce() {
    String address = Loopback.next(2379, 2380);
    Program.Launch searching =
        node(
            "--name=trial",
            "--data-dir=" + directory.resolve("data"),
            "--listen-client-urls=http://" + address + ":2379",
            "--advertise-client-urls=http://" + address + ":2379",
            "--listen-peer-urls=http://" + address + ":2380",
            "--initial-advertise-peer-urls=http://" + address + ":2380",
            "--discovery=http://" + address + ":2379/v2/keys/token");
    try (Program node = searching.start()) {
      node.awaitLine("failed, retrying in", BOUND);
      node.terminate();
      assertThat(node.awaitExit(BOUND)).as(node.errors()).isZero();
    }
  }

  @Test
  void secondSignal_stopsAtOnce() {
    String address = Loopback.next(2379, 2380);
    try (Program node = trial(address).start()) {
      awaitServing(node, address);
      ask(address, "hang");
      node.signal("INT");
      node.awaitLine("received signal; shutting down", BOUND);
      node.signal("TERM");
      assertThat(node.awaitExit(BOUND)).isEqualTo(128 + 15);
    }
  }

  /// Here it is a library that is missing.
  @Test
  void libraryThatIsMissingBeforeTheFlagsAreRead_isNamed() throws IOException {
    Path file = Files.writeString(directory.resolve("config.yaml"), "name: trial");
    String classes =
        Stream.of(System.getProperty("java.class.path").split(":"))
            .filter(path -> !path.contains("snakeyaml"))
            .collect(Collectors.joining(":"));
    Program.Result result =
        java(List.of("-cp", classes), Main.class, List.of("--config-file=" + file)).run(BOUND);
    assertThat(result.exitCode()).isEqualTo(69);
    assertThat(result.errors()).contains("a library is missing", "snakeyaml");
  }

  @Test
  void readerOfTheLogWhoHangs_holdsNoEndUp() {
    String address = Loopback.next(2379, 2380);
    try (Program node = startWithFullLog(trial(address), address)) {
      node.signal("TERM");
      assertThat(node.awaitExit(BOUND)).isZero();
    }
  }

  /// The member logs each of these reads as slow, with the start of its key.
  @Test
  void readerOfTheLogWhoHangs_holdsNoClientUp() throws IOException {
    String address = Loopback.next(2379, 2380);
    Program.Launch member = member(address).with("--warning-apply-duration=1ns");
    try (Program _ = startWithFullLog(member, address)) {
      ask(address, "slow");
      assertThat(Http.get("http://" + address + ":2379/livez").status()).isEqualTo(200);
      assertThat(Http.get("http://" + address + ":2379/metrics").body())
          .contains("\nkvorum_log_lines_dropped_total 0");
    }
  }

  @Test
  void readerOfTheLogWhoComesBack_getsTheReasonOfTheExit() throws IOException {
    String address = Loopback.next(2379, 2380);
    try (Program node = startWithFullLog(trial(address), address)) {
      ask(address, "Input/output error");
      try (Program reader = Program.command("cat", directory.resolve("pipe").toString()).start()) {
        assertThat(node.awaitExit(BOUND)).isEqualTo(74);
        assertThat(reader.awaitExit(BOUND)).isZero();
        assertThat(reader.output().lines().toList().getLast()).contains("Input/output error");
      }
    }
  }

  @Test
  void logOnAFullDisk_isCounted_andTheReasonOfTheExitGoesToStandardError() throws IOException {
    String address = Loopback.next(2379, 2380);
    try (Program node = trial(address).with("--log-outputs=/dev/full").start()) {
      awaitServing(node, address);
      assertThat(Http.get("http://" + address + ":2379/metrics").body())
          .containsPattern("\nkvorum_log_lines_dropped_total [1-9]");
      ask(address, "No space left on device");
      assertThat(node.awaitExit(BOUND)).isEqualTo(73);
      assertThat(node.errors().lines().toList().getLast()).contains("what-to-do");
    }
  }

  /// Standard error becomes a full pipe that nobody reads.
  private Program startWithFullLog(Program.Launch launch, String address) {
    String pipe = directory.resolve("pipe").toString();
    assertThat(Program.command("mkfifo", pipe).run(BOUND).exitCode()).isZero();
    Program node =
        Program.command("sh", "-c", "exec 2<>\"$0\"; exec \"$@\"", pipe)
            .with(launch.words().toArray(String[]::new))
            .start();
    awaitServing(node, address);
    Program.Result filled =
        Program.command("dd", "if=/dev/zero", "of=" + pipe, "bs=1", "oflag=nonblock").run(BOUND);
    assertThat(filled.errors()).contains("Resource temporarily unavailable");
    return node;
  }

  @Test
  void dataDirectoryThatOthersMayEnter_bringsAWarning() throws IOException {
    String address = Loopback.next(2379, 2380);
    Path data = Files.createDirectory(directory.resolve("data"));
    Files.setPosixFilePermissions(data, PosixFilePermissions.fromString("rwxrwxrwx"));
    try (Program node = trial(address).start()) {
      awaitServing(node, address);
      node.terminate();
      assertThat(node.awaitExit(BOUND)).isZero();
      assertThat(node.errors())
          .containsOnlyOnce("check file permission")
          .contains("chmod 700 " + data);
    }
  }

  @Test
  void takenMetricsPort_endsTheMember() throws IOException {
    String address = Loopback.next(2379, 2380);
    try (var taken = new ServerSocket(0, 0, InetAddress.ofLiteral(address))) {
      String url = "http://" + address + ":" + taken.getLocalPort();
      Program.Result result = member(address).with("--listen-metrics-urls=" + url).run(BOUND);
      assertThat(result.exitCode()).isEqualTo(71);
      assertThat(result.errors().lines().toList().getLast())
          .contains("cannot listen on " + url, "Address already in use");
    }
  }

  /// The JVM's own way out would wait for it.
  @Test
  void threadOfRocksDbInsideTheJvm_holdsNoEndUp() {
    Program.Result result =
        java(List.of(), HeldMain.class, List.of(directory.resolve("state").toString())).run(BOUND);
    assertThat(result.exitCode()).as(result.errors()).isEqualTo(HeldMain.EXIT_CODE);
  }

  @Test
  void damagedMember_runsAgainOnlyIfAsked() {
    String address = Loopback.next(2379, 2380);
    try (Program node = trial(address).start()) {
      awaitServing(node, address);
      ask(address, "damaged");
      assertThat(node.awaitExit(BOUND)).isEqualTo(67);
    }
    Program.Result again = trial(address).run(BOUND);
    assertThat(again.exitCode()).isEqualTo(67);
    assertThat(again.errors().lines().toList().getLast())
        .contains("a bad block", "--ignore-damage");
    try (Program node = trial(address).environment("ETCD_IGNORE_DAMAGE", "true").start()) {
      awaitServing(node, address);
    }
  }

  @Test
  void removedMember_neverRunsAgain() {
    String address = Loopback.next(2379, 2380);
    try (Program node = trial(address).start()) {
      awaitServing(node, address);
      ask(address, "removed");
      assertThat(node.awaitExit(BOUND)).isZero();
    }
    Program.Result again = trial(address).run(BOUND);
    assertThat(again.exitCode()).isZero();
    assertThat(again.errors()).contains("permanently removed");
  }

  @ParameterizedTest
  @CsvSource({
    "No space left on device, 73, No space left",
    "Input/output error, 74, Input/output error",
    "Permission denied, 77, Permission denied",
    "Read-only file system, 77, Read-only",
    "defect, 70, IllegalStateException: a defect",
    "allocate, 75, OutOfMemoryError",
    "leak, 75, OutOfMemoryError",
    "removed, 0, permanently removed"
  })
  void failure_hasItsCode_andTheLastLine(String failure, int code, String reason) {
    String address = Loopback.next(2379, 2380);
    try (Program node = trial(address).start()) {
      awaitServing(node, address);
      ask(address, failure);
      assertThat(node.awaitExit(BOUND)).isEqualTo(code);
      assertThat(node.errors().lines().toList().getLast())
          .contains(reason, "what-to-do")
          .doesNotContain("\\tat ");
    }
  }

  @Test
  void secondProcess_isToldWhatIsTaken_andAKilledOneHoldsNothing() {
    String address = Loopback.next(2379, 2380);
    try (Program node = member(address).start()) {
      awaitServing(node, address);
      Program.Result sameDirectory = member(address).run(BOUND);
      assertThat(sameDirectory.exitCode()).isEqualTo(1);
      assertThat(sameDirectory.errors()).contains("is in use by process " + node.pid());
      Program.Result samePort =
          member(address).with("--data-dir=" + directory.resolve("other")).run(BOUND);
      assertThat(samePort.exitCode()).isEqualTo(71);
      assertThat(samePort.errors())
          .contains("cannot listen on http://" + address + ":2379: Address already in use");
      node.kill();
    }
    try (Program node = member(address).start()) {
      awaitServing(node, address);
    }
  }

  /// As those of Pods, whatever the JVM would remember.
  @Test
  void peersWhoseNameAppearsOrMovesLater_areFound() throws IOException {
    String address = Loopback.next(2379, 2380);
    Path hosts = directory.resolve("hosts");
    Path security = directory.resolve("security");
    Files.writeString(
        security, "networkaddress.cache.ttl=-1\nnetworkaddress.cache.negative.ttl=-1\n");
    List<String> options =
        List.of("-Djdk.net.hosts.file=" + hosts, "-Djava.security.properties=" + security);
    var flags = new ArrayList<>(flags(address));
    flags.add(
        "--initial-cluster=trial=http://%s:2380,moves=http://moves_pod:2380,late=http://late_pod:2380"
            .formatted(address));
    try (ServerSocket before = peer();
        ServerSocket after = peer();
        ServerSocket late = peer()) {
      Files.writeString(hosts, host(before, "moves_pod"));
      try (Program _ = java(options, Main.class, flags).start()) {
        // Both are asked at once, so when one is asked again the other's name was not found.
        for (int i = 0; i < 5; i++) {
          before.accept().close();
        }
        Files.writeString(hosts, host(after, "moves_pod") + host(late, "late_pod"));
        after.accept().close();
        late.accept().close();
      }
    }
  }

  private static ServerSocket peer() throws IOException {
    var socket = new ServerSocket(2380, 0, InetAddress.ofLiteral(Loopback.next(2380)));
    socket.setSoTimeout((int) BOUND.toMillis());
    return socket;
  }

  private static String host(ServerSocket peer, String name) {
    return peer.getInetAddress().getHostAddress() + " " + name + "\n";
  }

  private Program.Launch member(String address) {
    return node(flags(address).toArray(String[]::new)).with(alone(address));
  }

  /// A process without a store, which ends or hangs as it is asked to.
  private Program.Launch trial(String address) {
    return java(List.of("-Xmx64m"), FakeMemberMain.class, flags(address)).with(alone(address));
  }

  private static String alone(String address) {
    return "--initial-cluster=trial=http://" + address + ":2380";
  }

  private List<String> flags(String address) {
    return List.of(
        "--name=trial",
        "--data-dir=" + directory.resolve("data"),
        "--listen-client-urls=http://" + address + ":2379",
        "--advertise-client-urls=http://" + address + ":2379",
        "--listen-peer-urls=http://" + address + ":2380",
        "--initial-advertise-peer-urls=http://" + address + ":2380");
  }

  private static Program.Launch node(String... flags) {
    return Program.ofThisModule("node").with(flags);
  }

  private static Program.Launch java(List<String> options, Class<?> main, List<String> flags) {
    var arguments =
        new ArrayList<>(
            List.of(
                "--enable-native-access=ALL-UNNAMED",
                "--sun-misc-unsafe-memory-access=allow",
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-XX:+UnlockDiagnosticVMOptions",
                "-XX:-BytecodeVerificationRemote",
                "-cp",
                System.getProperty("java.class.path")));
    arguments.addAll(options);
    arguments.add(main.getName());
    arguments.addAll(flags);
    return Program.java(arguments.toArray(String[]::new));
  }

  private static void awaitServing(Program node, String address) {
    node.awaitWhileAlive(
        "an answer of /health",
        BOUND,
        () -> Http.get("http://" + address + ":2379/health").status() > 0);
  }

  private static void ask(String address, String key) {
    Program.command("etcdctl", "--endpoints=http://" + address + ":2379", "get", key).run(BOUND);
  }
}
