package io.kvorum.suite.members;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.Await;
import io.kvorum.testkit.Http;
import io.kvorum.testkit.Program;
import io.kvorum.testkit.SharedJvm;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Each way to copy a store carries its keys of API v2, or fails.
@Tag("store")
@SharedJvm
final class V2BackupIT {

  private static final Duration BOUND = Duration.ofMinutes(2);
  private static final String V2 = "--enable-v2";
  private static final String HAS_KEYS = "has keys of API v2";

  @TempDir private Path directory;

  @Test
  void backupsAndSnapshots_restoreTheTree() throws Exception {
    String archive = directory.resolve("archive").toString();
    Path snapshot = directory.resolve("snapshot.db");
    String tree;
    try (MemberProcess member = start(member(Product.KVORUM, "saved"))) {
      change(member, "PUT", "/gone?value=soon");
      change(member, "PUT", "/dir/message?value=gr%C3%BC%C3%9Fe");
      change(member, "PUT", "/empty?dir=true&ttl=9000");
      change(member, "PUT", "/_hidden?value=too");
      succeed(at(member, "backup", archive));
      change(member, "DELETE", "/gone");
      change(member, "POST", "/queue?value=job&ttl=9000");
      assertThat(succeed(at(member, "backup", archive, "--delta"))).contains("Saved a delta");
      assertThat(succeed(at(member, "backup", "verify", archive)))
          .contains("keys of API v2 at index 6");
      succeed(at(member, "put", "k", "v"));
      succeed(at(member, "backup", archive, "--delta"));
      assertThat(Files.readString(files(archive, ".json").getLast())).contains("\"savedBytes\": 0");
      change(member, "PUT", "/dir/message?value=newer");
      succeed(at(member, "backup", archive, "--delta"));
      tree = tree(member);
      fail(at(member, "migrate", "fence"), HAS_KEYS);
      fail(importing(member, member(Product.KVORUM, "standby")), HAS_KEYS);

      change(member, "PUT", "/brief?value=v&ttl=2");
      succeed(at(member, "snapshot", "save", snapshot.toString()));
    }

    try (MemberProcess member = member(Product.KVORUM, "restored")) {
      succeed(ctl("restore", archive).with(identity(member)));
      assertThat(tree(start(member))).isEqualTo(tree).contains("newer", "too", "expiration");
      assertThat(get(member, "/queue?wait=true&recursive=true&waitIndex=6"))
          .contains("history has been cleared [8/6]");
      assertThat(change(member, "PUT", "/next?value=v")).contains("\"modifiedIndex\":8");
    }

    Program.Result forEtcd =
        ctl("restore", archive, "--for-etcd=" + directory.resolve("etcd"))
            .with("--data-dir=" + directory.resolve("for-etcd"))
            .run(BOUND);
    assertThat(forEtcd.errors()).contains("Warning: ", HAS_KEYS);
    assertThat(forEtcd.exitCode()).isZero();

    // The member takes over etcdutl's directory.
    try (MemberProcess member = member(Product.KVORUM, "taken")) {
      Backup.restore(member, Product.ETCD, cluster(member), snapshot);
      start(member);
      Await.until("a restored key expires", BOUND, () -> isMissing(member, "/brief"));
      assertThat(tree(member)).isEqualTo(tree);
    }

    // etcd's snapshots then repeat the bucket of ours, without the keys that etcd has.
    try (MemberProcess etcd = member(Product.OLD_ETCD, "rolled-back")) {
      Backup.restore(etcd, Product.OLD_ETCD, cluster(etcd), snapshot);
      change(start(etcd), "PUT", "/later?value=v");
      fail(at(etcd, "snapshot", "save", directory.resolve("later.db").toString()), HAS_KEYS);
    }
  }

  @Test
  void keysOfOldEtcd_areNotLeftBehindSilently() throws Exception {
    String archive = directory.resolve("archive").toString();
    String snapshot = directory.resolve("snapshot.db").toString();
    try (MemberProcess etcd = start(member(Product.OLD_ETCD, "etcd"));
        MemberProcess standby = member(Product.KVORUM, "standby")) {
      succeed(at(etcd, "put", "k", "v"));
      change(etcd, "PUT", "/gone?value=v");
      change(etcd, "DELETE", "/gone");
      succeed(importing(etcd, standby));
      start(standby);

      change(etcd, "PUT", "/_hidden/key?value=v");
      fail(at(etcd, "snapshot", "save", snapshot), HAS_KEYS);
      change(etcd, "PUT", "/listed?value=v");
      fail(at(etcd, "backup", "verify", archive), HAS_KEYS);
      assertThat(files(archive, ".db")).singleElement().asString().contains("-full-2-");

      Program.Launch cutOver =
          at(standby, "migrate", "cut-over", "--accept-weak-fence", "--without-witness")
              .with("--max-pause=1m");
      try (Program agent =
          at(standby, "migrate", "follow", etcd.endpoint(), "--work-dir=" + directory).start()) {
        agent.awaitLine(HAS_KEYS, BOUND);
        fail(cutOver, HAS_KEYS);
        Program.Launch fromDirectory =
            ctl("restore", etcd.dataDirectory().toString(), "--from-data-dir")
                .with("--data-dir=" + directory.resolve("offline"));
        fail(fromDirectory, HAS_KEYS);

        change(etcd, "DELETE", "/listed");
        change(etcd, "DELETE", "/_hidden?recursive=true");
        succeed(cutOver);
        succeed(fromDirectory);
      }
    }
  }

  @Test
  void directoryOfOldEtcd_hasTheKeysThatItsLoggedRequestsHaveLeft() throws Exception {
    try (MemberProcess etcd = start(member(Product.OLD_ETCD, "etcd"))) {
      succeed(at(etcd, "put", "k", "v"));
      Program.Launch fromDirectory =
          ctl("restore", etcd.dataDirectory().toString(), "--from-data-dir")
              .with("--data-dir=" + directory.resolve("offline"));
      change(etcd, "PUT", "/kept?value=v");
      assertThat(send(etcd, "DELETE", "/kept?prevValue=other").statusCode()).isEqualTo(412);
      assertThat(send(etcd, "PUT", "/kept?prevExist=false&ttl=0").statusCode()).isEqualTo(412);
      fail(fromDirectory, HAS_KEYS);

      change(etcd, "DELETE", "/kept?prevValue=v");
      change(etcd, "PUT", "/dir/key?value=v");
      change(etcd, "DELETE", "/dir/key");
      change(etcd, "DELETE", "/dir?dir=true");
      succeed(fromDirectory);
    }
  }

  @Test
  void oldEtcd_isAskedThroughItsUnixSocket() throws Exception {
    try (MemberProcess etcd = member(Product.OLD_ETCD, "etcd")) {
      // etcd wants a socket's name to have a port, and makes it in its working directory.
      String listen = "--listen-client-urls=unix://socket:1," + etcd.clientUrl();
      etcd.start(cluster(etcd), "new", V2, listen);
      etcd.awaitHealthy();
      Program.Launch save =
          ctl("snapshot", "save", directory.resolve("snapshot.db").toString())
              .with("--endpoints=unix://" + directory.resolve("socket:1"));
      change(etcd, "PUT", "/gone?value=v");
      change(etcd, "DELETE", "/gone");
      succeed(save);
      change(etcd, "PUT", "/_hidden/key?value=v");
      fail(save, HAS_KEYS);
    }
  }

  private static List<Path> files(String archive, String suffix) throws IOException {
    try (Stream<Path> files = Files.walk(Path.of(archive))) {
      return files.filter(file -> file.toString().endsWith(suffix)).sorted().toList();
    }
  }

  private MemberProcess member(Product product, String name) {
    return new MemberProcess(product, name, directory);
  }

  private static String cluster(MemberProcess member) {
    return member.name() + "=" + member.peerUrl();
  }

  private static String[] identity(MemberProcess member) {
    return member.identityFlags(cluster(member)).toArray(String[]::new);
  }

  private static MemberProcess start(MemberProcess member) {
    member.start(cluster(member), "new", V2);
    member.awaitHealthy();
    return member;
  }

  private static Program.Launch importing(MemberProcess source, MemberProcess standby) {
    return ctl("restore", source.endpoint(), "--from-store").with(identity(standby));
  }

  /// All nodes with their indexes and expirations, but without the seconds that are left.
  private static String tree(MemberProcess member) throws IOException {
    return (get(member, "/?recursive=true&sorted=true") + get(member, "/_hidden"))
        .replaceAll("\"ttl\":\\d+", "");
  }

  private static boolean isMissing(MemberProcess member, String key) {
    try {
      return get(member, key).contains("Key not found");
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  private static String get(MemberProcess member, String key) throws IOException {
    return Http.get(member.clientUrl() + "/v2/keys" + key).body();
  }

  private static String change(MemberProcess member, String method, String key) throws Exception {
    HttpResponse<String> response = send(member, method, key);
    assertThat(response.statusCode()).as(response.body()).isIn(List.of(200, 201));
    return response.body();
  }

  private static HttpResponse<String> send(MemberProcess member, String method, String key)
      throws Exception {
    try (HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
      return http.send(
          HttpRequest.newBuilder(URI.create(member.clientUrl() + "/v2/keys" + key))
              .method(method, HttpRequest.BodyPublishers.noBody())
              .build(),
          HttpResponse.BodyHandlers.ofString());
    }
  }

  private static String succeed(Program.Launch launch) {
    Program.Result result = launch.run(BOUND);
    assertThat(result.exitCode()).as(result.errors()).isZero();
    assertThat(result.errors()).doesNotContain("API v2");
    return result.output();
  }

  private static void fail(Program.Launch launch, String reason) {
    Program.Result result = launch.run(BOUND);
    assertThat(result.errors()).contains("Error: ", reason);
    assertThat(result.exitCode()).isNotZero();
  }

  private static Program.Launch at(MemberProcess member, String... words) {
    return ctl(words).with("--endpoints=" + member.endpoint());
  }

  private static Program.Launch ctl(String... words) {
    return Product.ctl().withLongTimeouts().with(words);
  }
}
