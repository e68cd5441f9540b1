package io.kvorum.suite.members;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.kvorum.suite.history.StoreClient;
import io.kvorum.testkit.Await;
import io.kvorum.testkit.Http;
import io.kvorum.testkit.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// A member's name leads to a member of another cluster for a while, as when DNS is late and the
/// address was reused. The proxies and ctl leave the stranger alone, and find the member again.
@Timeout(600)
@Tag("store")
final class MovedNamesIT {

  private static final Duration BOUND = Duration.ofMinutes(2);

  /// Less than the JVM would cache an address for.
  private static final Duration SOON = Duration.ofSeconds(25);

  private static final String NAME = "own.test";
  private static final String ENDPOINT = NAME + ":" + MemberProcess.CLIENT_PORT;
  private static final String ADVERTISE = "--advertise-client-urls=http://" + ENDPOINT;
  private static final String REJECTED = "a different member answers";

  private final Path directory;
  private final Path hosts;
  private final MemberCluster own;

  MovedNamesIT(@TempDir Path directory) throws IOException {
    this.directory = directory;
    hosts = directory.resolve("hosts");
    own = cluster(Product.KVORUM, "own").start(ADVERTISE, "--enable-v2");
  }

  @AfterEach
  void stop() {
    own.close();
  }

  @Test
  void grpcProxy_leavesAStrangerAlone_andFollowsARestore() throws IOException {
    leadTo(own);
    try (MemberCluster stranger = cluster(Product.KVORUM, "stranger").start();
        var proxy = new ProxyProcess(directory).withHosts(hosts).start(ENDPOINT);
        var client = new StoreClient(proxy.endpoint());
        var theirs = new StoreClient(stranger.endpoints())) {
      leadTo(stranger);
      Await.until(
          "the proxy meets the stranger",
          BOUND,
          () -> put(client).contains(REJECTED) || theirs.get("key", true).getCount() > 0);
      assertThat(theirs.get("key", true).getCount()).as("keys in the other cluster").isZero();

      leadTo(own);
      Await.until("the proxy finds its member", SOON, () -> put(client).isEmpty());

      own.close();
      try (MemberCluster restored = cluster(Product.KVORUM, "restored").start(ADVERTISE)) {
        leadTo(restored);
        Await.until("the proxy follows the new cluster", SOON, () -> put(client).isEmpty());
      }
    }
  }

  @Test
  void watchThatBeganAtAStranger_movesToTheMember() throws IOException {
    try (MemberCluster stranger = cluster(Product.KVORUM, "stranger").start();
        var ours = new StoreClient(own.endpoints());
        var theirs = new StoreClient(stranger.endpoints())) {
      leadTo(stranger);
      theirs.put("key", "theirs");
      try (Program watch = ctl(ENDPOINT).with("watch", "--rev=1", "key").start()) {
        watch.awaitLine("theirs", BOUND);
        leadTo(own);
        ours.put("key", "ours");
        ours.put("key", "ours");
        watch.awaitLine("ours", SOON);
      }
    }
  }

  /// With authentication, etcd tells its IDs only in the rejection of a watch.
  @Test
  void commands_sendNothingToAStranger() throws IOException {
    try (MemberCluster stranger = cluster(Product.ETCD, "stranger").start();
        var ours = new StoreClient(own.endpoints())) {
      ctl(stranger.endpoints()).with("user", "add", "root:secret").run(BOUND);
      ctl(stranger.endpoints()).with("auth", "enable").run(BOUND);
      assertThat(ctl(stranger.endpoints()).with("get", "key").run(BOUND).errors())
          .contains("user name is empty");
      leadTo(stranger);

      Program.Result defrag = ctl(own.endpoints()).with("defrag", "--cluster").run(BOUND);
      assertThat(defrag.errors()).contains(REJECTED);

      String id = Long.toHexString(ours.get("key", true).getHeader().getClusterId());
      Program.Result backup =
          ctl(ENDPOINT + "," + own.endpoints())
              .with("backup", Files.createDirectory(directory.resolve("archive")).toString())
              .with("--user=root:secret", "--expect-cluster-id=" + id)
              .run(BOUND);
      assertThat(backup.exitCode()).as(backup.errors()).isZero();
      assertThat(directory.resolve("archive").resolve(id)).isDirectory();
    }
  }

  /// A gRPC proxy does not tell a new connection which cluster is behind it.
  @Test
  void backupThroughAProxy_rejectsAnotherCluster() throws IOException {
    Path archive = Files.createDirectory(directory.resolve("archive"));
    try (var proxy = new ProxyProcess(directory).start(own.endpoints())) {
      Program.Result backup =
          ctl(proxy.endpoint())
              .with("backup", archive.toString(), "--expect-cluster-id=bad")
              .run(BOUND);
      assertThat(backup.errors()).contains("not to bad");
      assertThat(archive).isEmptyDirectory();
    }
  }

  @Test
  void v2Proxy_writesNothingToAStranger() throws IOException {
    leadTo(own);
    try (MemberCluster stranger = cluster(Product.KVORUM, "stranger").start("--enable-v2");
        var proxy = new MemberProcess(Product.KVORUM, "proxy", directory)) {
      proxy.start(
          proxy
              .launch()
              .environment("JDK_JAVA_OPTIONS", "-Djdk.net.hosts.file=" + hosts)
              .with("--proxy=on", "--proxy-failure-wait=100", "--data-dir=" + proxy.dataDirectory())
              .with("--initial-cluster=" + own.initialCluster())
              .with("--listen-client-urls=" + proxy.clientUrl())
              .with("--advertise-client-urls=" + proxy.clientUrl()));
      Await.until("the proxy forwards", BOUND, () -> set(proxy).contains("\"set\""));

      leadTo(stranger);
      assertThat(set(proxy)).contains("unable to get response");
      assertThat(Http.get(stranger.member(0).clientUrl() + "/v2/keys/key").body())
          .contains("Key not found");

      leadTo(own);
      Await.until("the proxy finds its member", SOON, () -> set(proxy).contains("\"set\""));
    }
  }

  private static String set(MemberProcess proxy) {
    String url = proxy.clientUrl() + "/v2/keys/key";
    return Program.command("curl", "-s", "-X", "PUT", url, "-d", "value=v").run(BOUND).output();
  }

  /// Returns the error; empty if there is none.
  private static String put(StoreClient client) {
    Throwable failure = catchThrowable(() -> client.put("key", "value"));
    return failure == null ? "" : failure.toString();
  }

  private Program.Launch ctl(String endpoints) {
    return Program.kvorum("ctl", "--endpoints=" + endpoints)
        .environment("JDK_JAVA_OPTIONS", "-Djdk.net.hosts.file=" + hosts);
  }

  private MemberCluster cluster(Product product, String name) throws IOException {
    return new MemberCluster(product, Files.createDirectory(directory.resolve(name)), 1);
  }

  private void leadTo(MemberCluster cluster) throws IOException {
    Path next = directory.resolve("hosts.next");
    Files.writeString(next, cluster.member(0).address() + " " + NAME + "\n");
    Files.move(next, hosts, StandardCopyOption.ATOMIC_MOVE);
  }
}
