package io.kvorum.suite.faults;

import static io.kvorum.suite.faults.FaultyCluster.BOUND;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.io.Closer;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.kvorum.suite.history.SteadyGoClient;
import io.kvorum.suite.history.StoreClient;
import io.kvorum.suite.members.LoopDisk;
import io.kvorum.suite.members.MemberCluster;
import io.kvorum.suite.members.MemberProcess;
import io.kvorum.suite.members.Product;
import io.kvorum.suite.members.ProxyProcess;
import io.kvorum.testkit.Await;
import io.kvorum.testkit.Certificates;
import io.kvorum.testkit.Http;
import io.kvorum.testkit.Loopback;
import io.kvorum.testkit.Program;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Clients that list all members, and have no load balancer, are served by the others once a member
/// drains. An administrator still reaches that member.
@Timeout(value = 10, unit = TimeUnit.MINUTES)
@Tag("store")
final class ListingClientsIT {
  private static final String DRAINS_CLIENTS = "drains its clients";
  private static final ByteSequence KEY = ByteSequence.from("k", UTF_8);
  private static final int CALLS = 12;

  @TempDir private Path directory;

  private final Closer closer = Closer.create();

  @AfterEach
  void close() throws IOException {
    closer.close();
  }

  @Test
  void fullDisk() throws Exception {
    var disk = new LoopDisk(directory, "512M");
    closer.register(disk::close);
    FaultyCluster cluster = cluster(3);
    MemberProcess full = cluster.member(0);
    Files.createSymbolicLink(
        full.dataDirectory(), Files.createDirectory(disk.root().resolve("data")));
    cluster.start();
    long id = cluster.id(full);
    Client jetcd = jetcd(cluster);
    Await.until("jetcd uses the member", BOUND, () -> writers(jetcd).contains(id));
    Path filler = disk.root().resolve("filler");

    drainUnderLoad(all(cluster), List.of(full), () -> fill(filler));
    stopWriting(cluster, full, filler);

    assertThat(writers(jetcd)).doesNotContain(id);
    assertGoClientIsServed(cluster);
    assertOurClientsAreServed(cluster);
    assertAdministratorReaches(full);
    assertThat(etcdctl(full.endpoint(), "get", "k", "--consistency=s", "--command-timeout=1s"))
        .as("as etcd, which has exited, it gives out no old data")
        .extracting(Program.Result::exitCode)
        .isEqualTo(1);
    Files.delete(filler);
    Await.until("jetcd uses the member again", BOUND, () -> writers(jetcd).contains(id));
  }

  /// Two of five are a zone. gRPC repeats a refused call only once, and it may meet both of them.
  @ParameterizedTest
  @ValueSource(ints = {3, 5})
  void partition(int size) throws Exception {
    FaultyCluster cluster = cluster(size).start();
    var cutOff = IntStream.range(0, size / 2).mapToObj(cluster::member).toList();

    drainUnderLoad(
        all(cluster), cutOff, () -> cutOff.forEach(each -> cluster.network().isolate(each.name())));

    assertGoClientIsServed(cluster);
    assertAdministratorReaches(cutOff.getFirst());
    assertServesOldData(cutOff.getFirst());
  }

  @Test
  void stalledDisk() throws Exception {
    FaultyCluster cluster = cluster(3).start();
    MemberProcess stalled = cluster.member(0);
    long id = cluster.id(stalled);
    Client jetcd = jetcd(cluster);
    Await.until("jetcd uses the member", BOUND, () -> writers(jetcd).contains(id));

    drainUnderLoad(
        all(cluster), List.of(stalled), () -> closer.register(stalled.delaySyncs("300s")::close));

    assertThat(writers(jetcd)).doesNotContain(id);
    assertGoClientIsServed(cluster);
    assertOurClientsAreServed(cluster);
    assertGatewayIsServed(cluster);
    assertV2ProxyIsServed(cluster);
    assertAdministratorReaches(stalled);
    assertServesOldData(stalled);
  }

  /// Each etcdctl logs in at one member, and sends that token to the next.
  @Test
  void partition_withPasswords() throws Exception {
    FaultyCluster cluster = cluster(3).start();
    String root = "--user=root:secret";
    succeed(all(cluster), "user", "add", "root:secret");
    succeed(all(cluster), "auth", "enable");
    MemberProcess cutOff = cluster.member(0);

    drainUnderLoad(
        all(cluster), List.of(cutOff), () -> cluster.network().isolate(cutOff.name()), root);

    for (int i = 0; i < CALLS; i++) {
      succeed(all(cluster), root, "put", "k", "v");
      succeed(all(cluster), root, "get", "k", "--consistency=s");
    }
  }

  /// The member has missed the user. A login that waited for it would outlast the five seconds.
  @Test
  void stalledDisk_withANewPassword() throws Exception {
    FaultyCluster cluster = cluster(3).start();
    MemberProcess stalled = cluster.member(0);
    drainUnderLoad(
        all(cluster), List.of(stalled), () -> closer.register(stalled.delaySyncs("300s")::close));

    succeed(cluster.endpoints().getLast(), "user", "add", "root:secret");
    succeed(cluster.endpoints().getLast(), "auth", "enable");

    for (int i = 0; i < 2 * CALLS; i++) {
      Program.Result put =
          etcdctl(all(cluster), "--user=root:secret", "--dial-timeout=5s", "put", "k", "v");
      assertThat(put.exitCode()).as(put.errors()).isZero();
    }
  }

  @Test
  void stalledDisk_withTls() throws Exception {
    var certificates = new Certificates(directory);
    var cluster = MemberCluster.withTls(Product.KVORUM, directory, 3, certificates);
    closer.register(cluster::close);
    MemberProcess stalled = cluster.start().member(0);
    String all =
        cluster.members().stream().map(MemberProcess::clientUrl).collect(Collectors.joining(","));
    String[] tls = {
      "--cacert=" + certificates.file("ca.crt"),
      "--cert=" + certificates.file("client.crt"),
      "--key=" + certificates.file("client.key")
    };

    drainUnderLoad(
        all, List.of(stalled), () -> closer.register(stalled.delaySyncs("300s")::close), tls);

    try (var client = new SteadyGoClient(all, tls)) {
      for (int i = 0; i < CALLS; i++) {
        assertThat(cluster.succeedAt(stalled.endpoint(), "endpoint", "status")).isNotEmpty();
      }
      assertThat(client.finish()).contains("failed calls: 0 ");
    }
  }

  private FaultyCluster cluster(int size) throws IOException {
    var cluster = new FaultyCluster(directory, size);
    closer.register(cluster::close);
    return cluster.launching((_, usual) -> usual.with("--enable-v2"));
  }

  /// The first is always a member that drains.
  private static String all(FaultyCluster cluster) {
    return String.join(",", cluster.endpoints());
  }

  /// A client that lives through the fault keeps its lock, and misses no event.
  private static void drainUnderLoad(
      String endpoints, List<MemberProcess> victims, Runnable fault, String... flags) {
    try (var client = new SteadyGoClient(endpoints, flags)) {
      fault.run();
      victims.forEach(victim -> victim.program().awaitLine(DRAINS_CLIENTS, BOUND));
      var _ = client.finish();
    }
    String[] unlock = {"del", "--prefix", "/steady"};
    succeed(
        endpoints.substring(endpoints.lastIndexOf(',') + 1),
        Stream.concat(Stream.of(flags), Stream.of(unlock)).toArray(String[]::new));
  }

  /// It fails after it has taken all that there is.
  private static void fill(Path file) {
    var _ = Program.command("fallocate", "--length=1G", file.toString()).run(BOUND);
  }

  /// The member first uses up what it has set aside.
  private static void stopWriting(FaultyCluster cluster, MemberProcess full, Path filler) {
    try (var client = new StoreClient(cluster.endpoints().getLast(), BOUND)) {
      Await.until(
          "it has stopped writing",
          BOUND,
          () -> {
            fill(filler);
            long revision = client.put("large", "v".repeat(1 << 20));
            return cluster.status(full).getHeader().getRevision() < revision - 10;
          });
    }
  }

  private Client jetcd(FaultyCluster cluster) {
    Client client =
        Client.builder()
            .endpoints(
                cluster.endpoints().stream().map(each -> URI.create("http://" + each)).toList())
            .build();
    closer.register(client::close);
    return client;
  }

  /// Makes puts side by side, which jetcd does not repeat. Returns the members that have answered.
  private static Set<Long> writers(Client jetcd) throws Exception {
    var members = new HashSet<Long>();
    for (var put : Stream.generate(() -> jetcd.getKVClient().put(KEY, KEY)).limit(CALLS).toList()) {
      members.add(put.get().getHeader().getMemberId());
    }
    return members;
  }

  /// gRPC for Go does not keep a large request, and so cannot send it again by itself.
  private static void assertGoClientIsServed(FaultyCluster cluster) {
    try (var client = new SteadyGoClient(all(cluster))) {
      assertThat(client.finish()).contains("failed calls: 0 ");
    }
    for (int i = 0; i < CALLS; i++) {
      Program.Result put =
          Program.command("etcdctl", "--endpoints=" + all(cluster), "put", "large")
              .withLongTimeouts()
              .run("v".repeat(300_000).getBytes(UTF_8), BOUND);
      assertThat(put.exitCode()).as(put.errors()).isZero();
    }
  }

  private void assertOurClientsAreServed(FaultyCluster cluster) throws Exception {
    Program.Result put =
        Program.kvorum("ctl", "--endpoints=" + all(cluster), "put", "k", "v")
            .withLongTimeouts()
            .run(BOUND);
    assertThat(put.exitCode()).as(put.errors()).isZero();
    try (var proxy = new ProxyProcess(directory).start(all(cluster));
        var client = new StoreClient(proxy.endpoint(), BOUND)) {
      for (int i = 0; i < CALLS; i++) {
        assertThat(client.put("k", "v")).isPositive();
      }
    }
    HttpResponse<String> json =
        send("POST", cluster.endpoints().getFirst() + "/v3/kv/put", "{\"key\":\"aw==\"}");
    assertThat(json.statusCode()).isEqualTo(503);
    assertThat(json.body()).contains("use another member");
  }

  private void assertGatewayIsServed(FaultyCluster cluster) {
    String address = Loopback.next(23790) + ":23790";
    try (Program gateway =
        Program.kvorum("node", "gateway", "start", "--listen-addr=" + address)
            .with("--endpoints=" + all(cluster))
            .start()) {
      gateway.awaitLine("ready to proxy client requests", BOUND);
      for (int i = 0; i < CALLS; i++) {
        succeed(address, "put", "k", "v");
      }
    }
  }

  private void assertV2ProxyIsServed(FaultyCluster cluster) throws Exception {
    String address = Loopback.next(23790) + ":23790";
    var members = new ArrayList<String>();
    for (int i = 0; i < cluster.size(); i++) {
      members.add("m" + i + "=http://" + cluster.member(i).address() + ":2380");
    }
    try (Program proxy =
        Program.kvorum("node", "--proxy=on", "--listen-client-urls=http://" + address)
            .with("--data-dir=" + directory.resolve("v2-proxy"))
            .with("--initial-cluster=" + String.join(",", members))
            .start()) {
      Http.awaitOk(proxy, "http://" + address + "/v2/keys/", BOUND);
      for (int i = 0; i < CALLS; i++) {
        assertThat(send("POST", address + "/v2/keys/queue", "").statusCode()).isEqualTo(201);
      }
    }
  }

  private static HttpResponse<String> send(String method, String url, String body)
      throws Exception {
    try (var http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
      return http.send(
          HttpRequest.newBuilder(URI.create("http://" + url))
              .method(method, HttpRequest.BodyPublishers.ofString(body))
              .build(),
          HttpResponse.BodyHandlers.ofString());
    }
  }

  private static void assertAdministratorReaches(MemberProcess member) throws IOException {
    succeed(member.endpoint(), "endpoint", "status");
    succeed(member.endpoint(), "endpoint", "hashkv");
    String pages = "http://" + member.endpoint();
    assertThat(Http.get(pages + "/livez").status()).isEqualTo(200);
    assertThat(Http.get(pages + "/readyz").body()).contains("this member is degraded");
    assertThat(Http.get(pages + "/health").status()).isEqualTo(503);
    assertThat(Http.get(pages + "/health?serializable=true").status()).isEqualTo(200);
    assertThat(Http.get(pages + "/metrics").body()).contains("kvorum_member_degraded");
  }

  private static void assertServesOldData(MemberProcess member) {
    succeed(member.endpoint(), "get", "/steady/1", "--consistency=s");
    succeed(member.endpoint(), "member", "list", "--consistency=s");
  }

  private static void succeed(String endpoints, String... words) {
    Program.Result result =
        Program.command("etcdctl", "--endpoints=" + endpoints)
            .with(words)
            .withLongTimeouts()
            .run(BOUND);
    assertThat(result.exitCode()).as(result.errors()).isZero();
  }

  private static Program.Result etcdctl(String endpoints, String... words) {
    return Program.command("etcdctl", "--endpoints=" + endpoints).with(words).run(BOUND);
  }
}
