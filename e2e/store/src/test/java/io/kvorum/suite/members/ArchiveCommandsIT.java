package io.kvorum.suite.members;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.kvorum.testkit.Program;
import io.kvorum.testkit.SharedJvm;
import io.kvorum.testkit.s3.S3Server;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// `ctl backup`, `backup verify` and `restore`, with real members, real etcd and an S3 server.
@Timeout(1_200)
@Tag("store")
@SharedJvm
final class ArchiveCommandsIT {

  private static final Duration BOUND = Duration.ofMinutes(5);
  private static final ObjectMapper JSON = new ObjectMapper();

  @TempDir private Path directory;

  private final List<String> commonFlags = new ArrayList<>();

  @Test
  void kvorumsChain_isVerified_andRestoresToEachPoint() throws Exception {
    String uri = directory.resolve("archive").toString();
    try (var from = new MemberCluster(Product.KVORUM, dir("from"), 2).start();
        var contents = new StoreContents(from.member(0).endpoint())) {
      commonFlags.add("--endpoints=" + from.endpoints());
      from.succeed("put", "first", "1");
      JsonNode full = succeed("backup", uri, "--delta");
      assertThat(full.path("kind").asText()).isEqualTo("Full");

      // It compacts what no backup has yet, so only the hold lets the delta continue.
      List<Long> revisions = contents.fill();
      from.succeed("user", "add", "alice:wonder");
      JsonNode delta = succeed("backup", uri, "--delta");
      assertThat(delta.path("kind").asText()).as(delta.toString()).isEqualTo("Delta");
      StoreContents.Read saved = contents.read(revisions);

      from.succeed("put", "late", "1");
      JsonNode verified = succeed("backup", "verify", uri, "--keep-last=2");
      long newest = revisions.getLast() + 1;
      assertThat(verified.at("/verified/revision").asLong()).isEqualTo(newest);
      assertThat(verified.path("hash").asLong())
          .isEqualTo(Integer.toUnsignedLong(contents.hash(newest)));
      assertThat(verified.has("warning")).as(verified.toString()).isFalse();

      try (var to = new MemberCluster(Product.KVORUM, dir("to"), 1)) {
        restore(uri, to, "--time=" + delta.path("time").asText());
        requireSame(to, revisions, saved);
        assertThat(to.succeed("user", "list")).isEqualTo("alice\n");
      }
      JsonNode earlier =
          succeed("restore", uri, dataDir("earlier"), "--revision=" + revisions.get(1));
      assertThat(earlier.path("revision").asLong()).isEqualTo(revisions.get(1));
      assertThat(earlier.path("leases").asInt()).as("the one that keys have").isOne();
      newestIsRestoredOnce_andDamageIsRejected(uri, verified, delta);

      // A schedule quietly retries only StoreUnavailable.
      for (String line : List.of("user add root:pw", "user grant-role root root", "auth enable")) {
        from.succeed(line.split(" ", -1));
      }
      assertThat(run(1, "backup", uri, "--user=root:wrong").at("/error/reason").asText())
          .isEqualTo("RequestRejected");
    }
  }

  private void newestIsRestoredOnce_andDamageIsRejected(
      String uri, JsonNode verified, JsonNode delta) throws IOException {
    Files.write(file(verified), new byte[1]);
    JsonNode restored = succeed("restore", uri, dataDir("newest"), "--if-missing");
    assertThat(restored.path("revision")).isEqualTo(verified.path("revision"));
    assertThat(restored.path("warning").asText()).contains(verified.path("uri").asText());

    byte[] bytes = Files.readAllBytes(file(delta));
    bytes[bytes.length / 2] ^= 1;
    Files.write(file(delta), bytes);
    JsonNode again = succeed("restore", uri, dataDir("newest"), "--if-missing");
    assertThat(again.path("clusterID")).isEqualTo(restored.path("clusterID"));
    assertThat(again.path("sourceClusterID")).isEqualTo(verified.path("clusterID"));
    JsonNode error = run(1, "restore", uri, dataDir("never")).path("error");
    assertThat(error.path("reason").asText()).isEqualTo("Damaged");
    assertThat(error.path("message").asText())
        .contains(delta.path("uri").asText() + " is altered")
        .contains("can still be restored is 2 ");
    assertThat(directory.resolve("never")).doesNotExist();
  }

  @Test
  void etcd_goesIntoABucket_andComesBackAsEitherProduct() throws Exception {
    try (var s3 = new S3Server(dir("s3"));
        var from = new MemberCluster(Product.ETCD, dir("from"), 1).start();
        var contents = new StoreContents(from.member(0).endpoint())) {
      Path bucket = s3.createBucket("backups");
      commonFlags.addAll(List.of("--s3-endpoint=" + s3.endpoint(), "--s3-path-style"));
      List<Long> revisions = contents.fill();
      StoreContents.Read saved = contents.read(revisions);
      JsonNode verified =
          succeed("backup", "verify", "s3://backups/etcd", "--endpoints=" + from.endpoints());
      assertThat(verified.at("/verified/revision").asLong()).isEqualTo(revisions.getLast());
      assertThat(verified.path("fullBackups").asInt()).isOne();

      try (var to = new MemberCluster(Product.KVORUM, dir("kvorum"), 1)) {
        restore("s3://backups/etcd", to);
        requireSame(to, revisions, saved);
        verified =
            succeed("backup", "s3://backups/kvorum", "--endpoints=" + to.member(0).endpoint());
      }
      try (var to = new MemberCluster(Product.ETCD, dir("etcd"), 1)) {
        String object = verified.path("uri").asText().substring("s3://backups/".length());
        Backup.restore(to.member(0), Product.ETCD, to.initialCluster(), bucket.resolve(object));
        requireSame(to, revisions, saved);
      }

      // A quiet store is compacted at its newest revision.
      from.succeed("compact", "--physical", revisions.getLast().toString());
      succeed("backup", "verify", "s3://backups/etcd", "--endpoints=" + from.endpoints());
    }
  }

  @Test
  void etcd_isVerified_afterEachBump() throws Exception {
    String uri = directory.resolve("archive").toString();
    JsonNode saved;
    try (var etcd = new MemberCluster(Product.ETCD, dir("from"), 1).start()) {
      etcd.succeed("put", "first", "1");
      saved = succeed("backup", uri, "--endpoints=" + etcd.endpoints());
    }
    for (String round : List.of("once", "twice")) {
      try (var etcd = new MemberCluster(Product.ETCD, dir(round), 1)) {
        Backup.restore(
            etcd.member(0),
            Product.ETCD,
            etcd.initialCluster(),
            file(saved),
            "--bump-revision=1000",
            "--mark-compacted");
        String endpoints = "--endpoints=" + etcd.start().endpoints();
        long bumped = succeed("backup", "verify", uri, endpoints).path("revision").asLong();
        etcd.succeed("put", "later", "1");
        etcd.succeed("put", "later", "2");
        etcd.succeed("compact", "--physical", Long.toString(bumped + 1));
        saved = succeed("backup", "verify", uri, endpoints);
      }
    }
  }

  @Test
  void restarts_keepTheTimeline_andOldVolumesBeginAnother() throws Exception {
    String uri = directory.resolve("archive").toString();
    try (var store = new MemberCluster(Product.KVORUM, dir("store"), 1).start()) {
      commonFlags.addAll(List.of("--endpoints=" + store.endpoints(), "--writer=w"));
      Path data = store.member(0).dataDirectory();
      Path old = directory.resolve("old");
      store.succeed("user", "add", "alice:wonder");
      store.member(0).close();
      copy(data, old);
      store.start().succeed("put", "key", "1");
      JsonNode first = succeed("backup", uri);

      store.succeed("user", "add", "bob:builder");
      store.succeed("put", "key", "2");
      store.succeed("put", "key", "3");
      store.succeed("compact", "--physical", "4");
      store.member(0).close();
      store.start();
      assertThat(succeed("backup", uri).required("timeline")).isEqualTo(first.required("timeline"));

      store.member(0).close();
      Files.move(data, directory.resolve("new"));
      Files.move(old, data);
      store.start().succeed("user", "add", "bob:builder");
      for (String value : List.of("1", "2", "3", "4")) {
        store.succeed("put", "key", value);
      }
      store.succeed("compact", "--physical", "5");
      assertThat(succeed("backup", uri, "--delta").path("fork").asText())
          .contains("the newest may be " + first.path("timeline").asText());
    }
  }

  @Test
  void etcdOnAnOldVolume_isAFork_butOneThatRestartsIsNot() throws Exception {
    String uri = directory.resolve("archive").toString();
    try (var etcd = new MemberCluster(Product.ETCD, dir("store"), 1).start()) {
      commonFlags.addAll(List.of("--endpoints=" + etcd.endpoints(), "--keep-last=1"));
      Path data = etcd.member(0).dataDirectory();
      Path old = directory.resolve("old");
      etcd.succeed("put", "key", "0");
      etcd.member(0).close();
      copy(data, old);
      etcd.start().succeed("put", "only copy", "1");
      etcd.succeed("put", "key", "1");
      Path first = file(succeed("backup", uri));

      etcd.member(0).close();
      etcd.start().succeed("put", "key", "2");
      etcd.succeed("put", "key", "3");
      etcd.succeed("compact", "--physical", "6");
      JsonNode continued = succeed("backup", uri);
      assertThat(continued.has("fork")).as(continued.toString()).isFalse();
      assertThat(first).doesNotExist();

      etcd.member(0).close();
      Files.move(data, directory.resolve("new"));
      Files.move(old, data);
      etcd.start();
      for (String value : List.of("1", "2", "3", "4", "5", "6")) {
        etcd.succeed("put", "key", value);
      }
      etcd.succeed("compact", "--physical", "8");

      assertThat(succeed("backup", uri).path("fork").asText())
          .contains("the newest may be " + continued.path("timeline").asText());
      assertThat(file(continued)).exists();
    }
  }

  private static void copy(Path from, Path to) throws IOException {
    try (Stream<Path> paths = Files.walk(from)) {
      for (Path path : paths.toList()) {
        Files.copy(path, to.resolve(from.relativize(path)), LinkOption.NOFOLLOW_LINKS);
      }
    }
  }

  private void restore(String uri, MemberCluster to, String... more) throws IOException {
    MemberProcess member = to.member(0);
    var words = new ArrayList<>(List.of("restore", uri, "--bump-revision=0"));
    words.add("--name=" + member.name());
    words.add("--data-dir=" + member.dataDirectory());
    words.add("--initial-cluster=" + to.initialCluster());
    words.add("--initial-cluster-token=suite");
    words.add("--initial-advertise-peer-urls=" + member.peerUrl());
    words.addAll(List.of(more));
    succeed(words.toArray(String[]::new));
  }

  private static void requireSame(
      MemberCluster to, List<Long> revisions, StoreContents.Read saved) {
    to.start();
    try (var contents = new StoreContents(to.member(0).endpoint())) {
      assertThat(contents.revision()).isEqualTo(revisions.getLast());
      StoreContents.Read restored = contents.read(revisions);
      assertThat(restored.hashes()).isEqualTo(saved.hashes());
      assertThat(restored.leases()).isEqualTo(saved.leases());
    }
  }

  private JsonNode succeed(String... words) throws IOException {
    return run(0, words);
  }

  /// Runs ctl, and returns its result file. It must leave no work file.
  private JsonNode run(int exitCode, String... words) throws IOException {
    Path result = directory.resolve("result.json");
    Path work = directory.resolve("work");
    Program.Launch launch =
        Product.ctl()
            .with(words)
            .with(commonFlags.toArray(String[]::new))
            .with("--result-file=" + result, "--work-dir=" + work, "--command-timeout=2m");
    S3Server.CREDENTIALS.forEach(launch::environment);
    Program.Result ended = launch.run(BOUND);
    assertThat(ended.exitCode()).as(ended.errors()).isEqualTo(exitCode);
    assertThat(work).isEmptyDirectory();
    return JSON.readTree(result.toFile());
  }

  private static Path file(JsonNode result) {
    return Path.of(result.path("uri").asText().substring("file://".length()));
  }

  private String dataDir(String name) {
    return "--data-dir=" + directory.resolve(name);
  }

  private Path dir(String name) throws IOException {
    return Files.createDirectory(directory.resolve(name));
  }
}
