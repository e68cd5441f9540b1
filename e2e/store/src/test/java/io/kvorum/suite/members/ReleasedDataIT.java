package io.kvorum.suite.members;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.protobuf.ByteString;
import io.kvorum.node.proto.mvcc.KeyValue;
import io.kvorum.testkit.Http;
import io.kvorum.testkit.Program;
import io.kvorum.testkit.Releases;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Today's programs open the data directory and the archive of every release, and respond as that
/// release did.
@Tag("store")
final class ReleasedDataIT {

  private static final String DATA = "data.tar.gz";
  private static final String CONTENTS = "contents.txt";
  private static final String ARCHIVE = "archive.tar.gz";
  private static final String RESTORED = "restored.txt";
  private static final String WRITER = "--writer=kept";
  private static final String V2_KEY = "/v2/keys/kept/v2";
  private static final Pattern REVISION = Pattern.compile("(?m)^revision (\\d+):");
  private static final Duration BOUND = Duration.ofMinutes(2);

  @TempDir private Path directory;

  @ParameterizedTest
  @MethodSource("io.kvorum.testkit.Releases#kept")
  void dataOfARelease_opensWithItsContents_andContinuesItsArchive(Path release) throws Exception {
    assertOpens(release);
  }

  @ParameterizedTest
  @MethodSource("io.kvorum.testkit.Releases#kept")
  void archiveOfARelease_restoresWhatThatReleaseRestored(Path release) throws Exception {
    String expected = Files.readString(release.resolve(RESTORED));

    assertThat(restored(release, revisions(expected))).isEqualTo(expected);
  }

  /// This makes the files that the next release keeps.
  @Test
  void dataOfThisVersion_opensAndRestoresWithItsContents() throws Exception {
    Path next = Releases.next(directory);
    Path archive = directory.resolve("written-archive");
    String contents;
    try (MemberCluster cluster = oneMember("written")) {
      contents = describe(cluster, fill(cluster, archive));
      raiseAlarm(cluster);
      Files.writeString(next.resolve(CONTENTS), cluster.succeed("alarm", "list") + contents);
      cluster.member(0).program().kill();
      pack(cluster.member(0).dataDirectory(), next.resolve(DATA));
      pack(archive, next.resolve(ARCHIVE));
    }
    Files.writeString(next.resolve(RESTORED), restored(next, revisions(contents)));

    assertOpens(next);
    assertThat(next.resolve(RESTORED)).hasContent(contents);
  }

  private void assertOpens(Path release) throws Exception {
    String contents = Files.readString(release.resolve(CONTENTS));
    try (MemberCluster cluster = oneMember("opened")) {
      unpack(release.resolve(DATA), cluster.member(0).dataDirectory());

      start(cluster);

      String alarms = cluster.succeed("alarm", "list");
      cluster.succeed("alarm", "disarm");
      assertThat(alarms + describe(cluster, revisions(contents))).isEqualTo(contents);
      assertContinues(cluster, unpack(release.resolve(ARCHIVE), directory.resolve("continued")));
      cluster.succeed("auth", "enable");
      assertThat(cluster.succeed("--user=app:secret", "put", "k/new", "written")).contains("OK");
      assertThat(cluster.etcdctl("--user=app:secret", "get", "last").errors())
          .contains("permission denied");
    }
  }

  /// A run that took the old backups for damaged, or for another history, would save a full one.
  private static void assertContinues(MemberCluster cluster, Path archive) {
    cluster.succeed("put", "k/later", "written");
    assertThat(ctl(cluster, "backup", archive.toString(), WRITER, "--delta", "-w=json"))
        .contains("\"kind\":\"Delta\"")
        .doesNotContain("\"gap\"", "\"fork\"", "\"warning\"");
    assertThat(ctl(cluster, "backup", "verify", archive.toString(), WRITER, "-w=json"))
        .contains("\"verified\"")
        .doesNotContain("\"gap\"", "\"fork\"", "\"warning\"");
  }

  /// Describes the store that the release's archive restores.
  private String restored(Path release, List<Long> revisions) throws Exception {
    try (MemberCluster cluster = oneMember("restored")) {
      restore(cluster, unpack(release.resolve(ARCHIVE), directory.resolve("archive")));
      start(cluster);
      return describe(cluster, revisions);
    }
  }

  private MemberCluster oneMember(String name) throws IOException {
    Path own = Files.createDirectories(directory.resolve(name));
    return MemberCluster.plain(Product.KVORUM, own, 1, false);
  }

  /// Writes every kind of data, and returns revisions that can be read. The restore leaves an
  /// origin in the state, and a second timeline in the archive. What comes before the restart is in
  /// the state's files, what comes after it is in the log.
  private static List<Long> fill(MemberCluster cluster, Path archive) throws IOException {
    MemberProcess member = cluster.member(0);
    var revisions = new ArrayList<Long>();
    start(cluster);
    try (var store = new StoreContents(member.endpoint())) {
      revisions.addAll(store.fill());
    }
    cluster.succeed("user", "add", "root:secret");
    cluster.succeed("user", "grant-role", "root", "root");
    ctl(cluster, "backup", archive.toString(), WRITER);
    member.program().kill();
    Files.move(member.dataDirectory(), member.dataDirectory().resolveSibling("lost"));

    String ancestor =
        new ObjectMapper().readTree(restore(cluster, archive)).required("ancestor").asText();
    start(cluster);
    cluster.succeed("role", "add", "writer");
    ctl(cluster, "backup", archive.toString(), WRITER, "--ancestors=" + ancestor);
    run("curl", "-fsS", "-XPUT", member.clientUrl() + V2_KEY, "-d", "value=two");
    cluster.succeed("del", "k/0100");
    ctl(cluster, "backup", archive.toString(), WRITER, "--delta");
    member.program().terminate();
    assertThat(member.program().awaitExit(BOUND)).isZero();

    start(cluster);
    cluster.succeed("role", "grant-permission", "writer", "--prefix", "readwrite", "k/");
    cluster.succeed("user", "add", "app:secret");
    cluster.succeed("user", "grant-role", "app", "writer");
    try (var store = new StoreContents(member.endpoint())) {
      revisions.add(store.fill(200));
    }
    ctl(cluster, "backup", archive.toString(), WRITER, "--delta");
    return revisions;
  }

  /// The other alarm, NOSPACE, would end by itself.
  private static void raiseAlarm(MemberCluster cluster) {
    String request = "{\"action\":\"ACTIVATE\",\"memberID\":\"1\",\"alarm\":\"CORRUPT\"}";
    run("curl", "-fsS", cluster.member(0).clientUrl() + "/v3/maintenance/alarm", "-d", request);
  }

  private static void start(MemberCluster cluster) {
    MemberProcess member = cluster.member(0);
    List<String> flags = member.flags("--", true, cluster.initialCluster(), "new");
    member.start(Program.kvorum("node").with(flags.toArray(String[]::new)).with("--enable-v2"));
    Http.awaitOk(member.program(), member.healthUrl() + "/health?exclude=CORRUPT", BOUND);
  }

  private static String restore(MemberCluster cluster, Path archive) {
    MemberProcess member = cluster.member(0);
    return ctl(
        cluster,
        "restore",
        "-w=json",
        archive.toString(),
        "--bump-revision=0",
        "--data-dir=" + member.dataDirectory(),
        "--name=" + member.name(),
        "--initial-cluster=" + cluster.initialCluster(),
        "--initial-advertise-peer-urls=" + member.peerUrl());
  }

  private static List<Long> revisions(String contents) {
    return REVISION.matcher(contents).results().map(found -> Long.valueOf(found.group(1))).toList();
  }

  /// The kept texts have this form, so it must not change.
  private static String describe(MemberCluster cluster, List<Long> revisions) throws Exception {
    MemberProcess member = cluster.member(0);
    var lines = new ArrayList<String>();
    try (var store = new StoreContents(member.endpoint())) {
      StoreContents.Read read = store.read(revisions);
      for (var at : read.keys().entrySet()) {
        List<KeyValue> keys = at.getValue();
        lines.add("revision %d: %d keys, %s".formatted(at.getKey(), keys.size(), sha256(keys)));
      }
      read.hashes().forEach((at, hash) -> lines.add("history up to %d: %x".formatted(at, hash)));
      read.leases()
          .forEach((id, lease) ->
              lines.add("lease %x: %d s, %s".formatted(id, lease.seconds(), sizes(lease.keys()))));
      lines.add("latest revision: " + store.revision());
    }
    lines.add("users: " + cluster.succeed("user", "list").lines().toList());
    lines.add("roles: " + cluster.succeed("role", "list").lines().toList());
    lines.add("API v2: " + Http.get(member.clientUrl() + V2_KEY).body().strip());
    return String.join("\n", lines) + "\n";
  }

  private static String sizes(List<ByteString> keys) {
    return "keys of " + keys.stream().map(ByteString::size).toList() + " bytes";
  }

  private static String sha256(List<KeyValue> keys) throws NoSuchAlgorithmException {
    MessageDigest digest = MessageDigest.getInstance("SHA-256");
    keys.forEach(key -> digest.update(key.toByteArray()));
    return HexFormat.of().formatHex(digest.digest());
  }

  /// RocksDB's own messages, the reserve and the empty next segment of the log are not data.
  private static void pack(Path from, Path file) {
    run(
        "tar",
        "--exclude=LOG*",
        "--exclude=*.spare",
        "--exclude=RESERVE",
        "--numeric-owner",
        "-czf",
        file.toString(),
        "-C",
        from.toString(),
        ".");
  }

  private static Path unpack(Path file, Path into) throws IOException {
    Files.createDirectories(into);
    run("tar", "--no-same-owner", "-xzf", file.toString(), "-C", into.toString());
    return into;
  }

  private static String ctl(MemberCluster cluster, String... arguments) {
    return run(Program.kvorum("ctl").with("--endpoints=" + cluster.endpoints()).with(arguments));
  }

  private static void run(String... command) {
    run(Program.command(command));
  }

  private static String run(Program.Launch launch) {
    Program.Result result = launch.run(BOUND);
    assertThat(result.exitCode()).as("%s: %s", launch.words(), result.errors()).isZero();
    return result.output();
  }
}
