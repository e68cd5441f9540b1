package io.kvorum.suite.hostile;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyChannelBuilder;
import io.kvorum.node.proto.etcd.HashKVRequest;
import io.kvorum.node.proto.etcd.MaintenanceGrpc;
import io.kvorum.suite.history.StoreClient;
import io.kvorum.suite.members.MemberCluster;
import io.kvorum.suite.members.MemberProcess;
import io.kvorum.suite.members.Product;
import io.kvorum.testkit.Certificates;
import io.kvorum.testkit.Effort;
import io.kvorum.testkit.Http;
import io.kvorum.testkit.Loopback;
import io.kvorum.testkit.Pacing;
import io.kvorum.testkit.Program;
import io.kvorum.testkit.hostile.HostileClient;
import io.kvorum.testkit.hostile.Recorder;
import java.io.File;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// A hostile client attacks the client, peer and metrics ports of three members, while a normal
/// client puts and reads. It runs in plaintext and then with TLS. All members survive and end with
/// the same data.
@Timeout(value = 90, unit = TimeUnit.MINUTES)
@Tag("store")
final class AttackUnderLoadIT {

  /// Of each of the two attacks.
  private static final int SECONDS =
      Effort.wanted() == Effort.SOAK ? 1_800 : Effort.choose(15, 300);

  private static final int MEMBERS = 3;

  /// Calls of the polite client before anybody attacks, to compare its waits with.
  private static final int CALM_ROUNDS = 30;

  private static final Duration PAUSE = Duration.ofMillis(100);
  private static final Duration BOUND = Duration.ofMinutes(3);

  /// What the good clients of the recordings do.
  private static final List<List<String>> CALLS =
      List.of(
          List.of("put", "foo", "bar"),
          List.of("get", "--prefix", "f"),
          List.of("lease", "grant", "1000"),
          List.of("member", "list"),
          List.of("endpoint", "status"));

  /// Recordings, and who attacks.
  @TempDir private Path hostile;

  @TempDir private Path plain;
  @TempDir private Path secure;

  @Test
  void members_outliveAHostileClient() throws Exception {
    attackInPlaintext();
    attackWithTls();
  }

  /// With what was recorded in plaintext.
  private void attackWithTls() throws Exception {
    var certificates = new Certificates(hostile);
    try (var cluster = MemberCluster.withTls(Product.KVORUM, secure, MEMBERS, certificates)) {
      certificates.openssl(
          "pkcs12",
          "-export",
          "-in",
          "client.crt",
          "-inkey",
          "client.key",
          "-passout",
          "pass:" + HostileClient.PASSWORD,
          "-out",
          HostileClient.CERTIFICATE);
      cluster.start();
      runAttacks("https", cluster.members(), host -> secureChannel(certificates, host));
    }
  }

  /// The members call each other through recorders.
  private void attackInPlaintext() throws Exception {
    var members = new ArrayList<MemberProcess>();
    var recorders = new ArrayList<Recorder>();
    try {
      for (int i = 0; i < MEMBERS; i++) {
        String address = Loopback.next(MemberProcess.PEER_PORT);
        var member = MemberProcess.named("infra" + i, plain, address);
        members.add(member);
        recorders.add(recorder(address, member.address(), MemberProcess.PEER_PORT));
      }
      String all =
          members.stream()
              .map(member -> member.name() + "=" + member.peerUrl())
              .collect(Collectors.joining(","));
      for (MemberProcess member : members) {
        member.start(
            member
                .launch()
                .with(member.flags("--", true, all, "new").toArray(String[]::new))
                .with(
                    "--listen-metrics-urls=http://"
                        + member.address()
                        + ":"
                        + MemberProcess.METRICS_PORT));
      }
      members.forEach(MemberProcess::awaitHealthy);
      record(members.getFirst().address());
      for (Recorder recorder : recorders) {
        recorder.save(hostile, "member" + recorders.indexOf(recorder) + "-");
      }
      disguiseMembers();
      runAttacks(
          "http",
          members,
          host ->
              NettyChannelBuilder.forAddress(host, MemberProcess.CLIENT_PORT)
                  .usePlaintext()
                  .build());
    } finally {
      members.forEach(MemberProcess::close);
      for (Recorder recorder : recorders) {
        recorder.close();
      }
    }
  }

  private static Recorder recorder(String address, String target, int port) throws IOException {
    return new Recorder(new InetSocketAddress(address, port), new InetSocketAddress(target, port));
  }

  private void record(String host) throws IOException {
    String address = Loopback.next(MemberProcess.CLIENT_PORT);
    try (var recorder = recorder(address, host, MemberProcess.CLIENT_PORT)) {
      for (List<String> call : CALLS) {
        Program.Result result =
            Program.command("etcdctl", "--endpoints=" + address + ":" + MemberProcess.CLIENT_PORT)
                .withLongTimeouts()
                .with(call.toArray(String[]::new))
                .run(BOUND);
        assertThat(result.exitCode()).as(result.errors()).isZero();
      }
      var _ =
          Http.get(
              "http://" + address + ":" + MemberProcess.CLIENT_PORT + "/health?serializable=true");
      recorder.save(hostile, "client");
    }
  }

  /// Whoever speaks as a member is believed where there is no TLS, so the attacker speaks as one of
  /// another cluster.
  private void disguiseMembers() throws IOException {
    try (Stream<Path> files = Files.list(hostile)) {
      for (Path file : files.toList()) {
        String bytes = Files.readString(file, StandardCharsets.ISO_8859_1);
        Files.writeString(
            file,
            bytes.replaceAll("(?s)(kvorum-cluster.)[0-9a-f]{4}", "$1ffff"),
            StandardCharsets.ISO_8859_1);
      }
    }
  }

  private interface Dial {
    ManagedChannel to(String host) throws SSLException;
  }

  private static ManagedChannel secureChannel(Certificates certificates, String host)
      throws SSLException {
    return NettyChannelBuilder.forAddress(host, MemberProcess.CLIENT_PORT)
        .sslContext(
            GrpcSslContexts.forClient()
                .trustManager(new File(certificates.file("ca.crt")))
                .keyManager(
                    new File(certificates.file("client.crt")),
                    new File(certificates.file("client-pkcs8.key")))
                .build())
        .build();
  }

  private void runAttacks(String scheme, List<MemberProcess> members, Dial dial) throws Exception {
    var clients = new ArrayList<StoreClient>();
    try {
      for (MemberProcess member : members) {
        clients.add(new StoreClient(dial.to(member.address())));
      }
      long calmNanos = 0;
      for (int i = 0; i < CALM_ROUNDS; i++) {
        calmNanos =
            Math.max(calmNanos, putAndRead(members.get(i % MEMBERS), clients.get(i % MEMBERS), i));
      }
      long before = residentMegabytes(members);
      long most = before;
      long longestNanos = 0;
      int served = 0;
      long began = System.nanoTime();
      try (Program attacker = attacker(scheme, members)) {
        do {
          int next = served++ % MEMBERS;
          longestNanos =
              Math.max(longestNanos, putAndRead(members.get(next), clients.get(next), served));
          most = Math.max(most, residentMegabytes(members));
          Pacing.pause(PAUSE);
        } while (attacker.isAlive());
        assertThat(attacker.awaitExit(BOUND)).as(attacker.errors()).isZero();
        long seconds = TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - began);
        assertThat(seconds).as("length of the attack").isGreaterThanOrEqualTo(SECONDS);
        System.out.printf(
            "%s: %d attacks in %d s; a polite client was served %d times, and waited %d ms at most"
                + " (%d before); members took %d MB before, %d at most, %d after%n",
            scheme,
            attacker.output().lines().count(),
            seconds,
            served,
            TimeUnit.NANOSECONDS.toMillis(longestNanos),
            TimeUnit.NANOSECONDS.toMillis(calmNanos),
            before,
            most,
            residentMegabytes(members));
      }
      assertEqualContent(members, clients);
      for (MemberProcess member : members) {
        assertThat(member.program().errors())
            .as("what %s says about attackers", member.name())
            .doesNotContain("\"level\":\"error\"", "Exception", "\tat ");
      }
    } finally {
      clients.forEach(StoreClient::close);
    }
  }

  private Program attacker(String scheme, List<MemberProcess> members) {
    var arguments = new ArrayList<>(List.of(Integer.toString(SECONDS), hostile.toString()));
    for (MemberProcess member : members) {
      String host = member.address();
      arguments.add(scheme + "://" + host + ":" + MemberProcess.CLIENT_PORT);
      arguments.add(scheme + "://" + host + ":" + MemberProcess.PEER_PORT);
      arguments.add("http://" + host + ":" + MemberProcess.METRICS_PORT);
    }
    return Program.java("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC")
        .with("-cp", System.getProperty("java.class.path"), HostileClient.class.getName())
        .with(arguments.toArray(String[]::new))
        .start();
  }

  /// How long it takes until it has worked; a call may fail, as when another member comes to lead.
  private static long putAndRead(MemberProcess member, StoreClient client, int number) {
    long began = System.nanoTime();
    member
        .program()
        .awaitWhileAlive(
            "a polite client is served",
            BOUND,
            () -> {
              long revision = client.put("polite", "value " + number);
              return client.get("polite", false).getHeader().getRevision() >= revision;
            });
    return System.nanoTime() - began;
  }

  private static void assertEqualContent(List<MemberProcess> members, List<StoreClient> clients) {
    putAndRead(members.getFirst(), clients.getFirst(), 0);
    long revision = clients.getFirst().get("polite", false).getHeader().getRevision();
    var hashes = new HashSet<Integer>();
    for (int i = 0; i < MEMBERS; i++) {
      StoreClient client = clients.get(i);
      members
          .get(i)
          .program()
          .awaitWhileAlive(
              "it tells its hash",
              BOUND,
              () -> {
                hashes.add(hash(client, revision));
                return true;
              });
    }
    assertThat(hashes).as("contents").hasSize(1);
  }

  /// Fails while the member has not come so far.
  private static int hash(StoreClient client, long revision) throws StatusRuntimeException {
    return MaintenanceGrpc.newBlockingStub(client.channel())
        .withDeadlineAfter(BOUND)
        .hashKV(HashKVRequest.newBuilder().setRevision(revision).build())
        .getHash();
  }

  /// What the largest of the members takes.
  private static long residentMegabytes(List<MemberProcess> members) {
    long most = 0;
    for (MemberProcess member : members) {
      var page = new StringBuilder();
      member
          .program()
          .awaitWhileAlive(
              "it tells of its memory",
              BOUND,
              () -> {
                page.append(
                    Http.get(
                            "http://"
                                + member.address()
                                + ":"
                                + MemberProcess.METRICS_PORT
                                + "/metrics")
                        .body());
                return true;
              });
      most = Math.max(most, resident(page.toString()));
    }
    return most >> 20;
  }

  private static long resident(String page) {
    String name = "process_resident_memory_bytes ";
    return page.lines()
        .filter(line -> line.startsWith(name))
        .mapToLong(line -> (long) Double.parseDouble(line.substring(name.length())))
        .findFirst()
        .orElseThrow();
  }
}
