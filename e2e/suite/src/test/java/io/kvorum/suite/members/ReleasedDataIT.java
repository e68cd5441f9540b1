package io.kvorum.suite.members;

import static org.assertj.core.api.Assertions.assertThat;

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
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// The current member opens the data directory of every release, and responds as that release did.
@Tag("store")
final class ReleasedDataIT {

  private static final String DATA = "data.tar.gz";
  private static final String CONTENTS = "contents.txt";
  private static final String V2 = "--enable-v2";
  private static final String V2_KEY = "/v2/keys/kept/v2";
  private static final Pattern REVISION = Pattern.compile("(?m)^revision (\\d+):");
  private static final Duration BOUND = Duration.ofMinutes(2);

  /// The SHA-256 of each release's data. Data that the current member wrote would always open.
  private static final Map<String, String> CHECKSUMS =
      Map.of("0.1.0", "0b9e4a847cf1da34a7ffe119ab3c1e05959bfb8e9ba610d664d38a45be46d084");

  @TempDir private Path directory;

  @ParameterizedTest
  @MethodSource("io.kvorum.testkit.Releases#kept")
  void dataOfARelease_opensWithItsContents(Path release) throws Exception {
    byte[] data = Files.readAllBytes(release.resolve(DATA));
    assertThat(HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(data)))
        .as("checksum of %s: do not regenerate it, make the member read it", release.resolve(DATA))
        .isEqualTo(CHECKSUMS.get(release.getFileName().toString()));
    assertOpens(release);
  }

  /// This makes the files that the next release keeps.
  @Test
  void dataOfThisVersion_opensWithItsContents() throws Exception {
    Path next = Releases.next(directory);
    try (MemberCluster cluster = oneMember("written").start(V2)) {
      MemberProcess member = cluster.member(0);
      Files.writeString(next.resolve(CONTENTS), describe(cluster, fill(cluster)));
      member.program().kill();
      String archive = next.resolve(DATA).toString();
      String data = member.dataDirectory().toString();
      // RocksDB's own messages and the empty next segment of the log are not data.
      run(
          "tar",
          "--exclude=LOG*",
          "--exclude=*.spare",
          "--exclude=RESERVE",
          "-czf",
          archive,
          "-C",
          data,
          ".");
    }

    assertOpens(next);
  }

  private void assertOpens(Path release) throws Exception {
    String contents = Files.readString(release.resolve(CONTENTS));
    List<Long> revisions =
        REVISION.matcher(contents).results().map(found -> Long.valueOf(found.group(1))).toList();
    try (MemberCluster cluster = oneMember("opened")) {
      String data = Files.createDirectories(cluster.member(0).dataDirectory()).toString();
      run("tar", "--no-same-owner", "-xzf", release.resolve(DATA).toString(), "-C", data);

      cluster.start(V2);

      assertThat(describe(cluster, revisions)).isEqualTo(contents);
      cluster.succeed("auth", "enable");
      assertThat(cluster.succeed("--user=app:secret", "put", "k/new", "written")).contains("OK");
      assertThat(cluster.etcdctl("--user=app:secret", "get", "last").errors())
          .contains("permission denied");
    }
  }

  private MemberCluster oneMember(String name) throws IOException {
    Path own = Files.createDirectories(directory.resolve(name));
    return MemberCluster.plain(Product.KVORUM, own, 1, false);
  }

  /// Writes every kind of data. What comes before the restart is in the state's files, what comes
  /// after it is in the log. Returns revisions that can be read.
  private static List<Long> fill(MemberCluster cluster) {
    MemberProcess member = cluster.member(0);
    var revisions = new ArrayList<Long>();
    try (var store = new StoreContents(member.endpoint())) {
      revisions.addAll(store.fill());
    }
    cluster.succeed("user", "add", "root:secret");
    cluster.succeed("user", "grant-role", "root", "root");
    cluster.succeed("role", "add", "writer");
    run("curl", "-fsS", "-XPUT", member.clientUrl() + V2_KEY, "-d", "value=two");
    member.program().terminate();
    assertThat(member.program().awaitExit(BOUND)).isZero();
    cluster.start(V2);
    cluster.succeed("role", "grant-permission", "writer", "--prefix", "readwrite", "k/");
    cluster.succeed("user", "add", "app:secret");
    cluster.succeed("user", "grant-role", "app", "writer");
    try (var store = new StoreContents(member.endpoint())) {
      revisions.add(store.fill(200));
    }
    return revisions;
  }

  /// A change of this text's form needs the same change in the `contents.txt` of every release.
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

  private static void run(String... command) {
    Program.Result result = Program.command(command).run(BOUND);
    assertThat(result.exitCode()).as("%s: %s", List.of(command), result.errors()).isZero();
  }
}
