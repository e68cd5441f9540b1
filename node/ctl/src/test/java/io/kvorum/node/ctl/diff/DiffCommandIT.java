package io.kvorum.node.ctl.diff;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.kvorum.node.client.keys.KeySpan;
import io.kvorum.node.client.keys.TxnBatch;
import io.kvorum.node.ctl.CommandRun;
import io.kvorum.node.etcdformat.BackupContents;
import io.kvorum.node.etcdformat.BackupFile;
import io.kvorum.node.etcdformat.bolt.BoltFile;
import io.kvorum.node.net.json.JsonTrees;
import io.kvorum.node.proto.etcd.KVGrpc;
import io.kvorum.node.proto.etcd.TxnRequest;
import io.kvorum.node.proto.mvcc.KeyValue;
import io.kvorum.testkit.EtcdServer;
import io.kvorum.testkit.Seeds;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// `diff` against stock etcd, whose limit for a transaction is below ctl's.
@Tag("tools")
final class DiffCommandIT {
  private static final int MAX_OPERATIONS = 50;

  @TempDir Path directory;
  private EtcdServer etcd;
  private ManagedChannel channel;

  @BeforeEach
  void start() {
    etcd = new EtcdServer(directory, "--max-txn-ops=" + MAX_OPERATIONS);
    channel = NettyChannelBuilder.forTarget(etcd.endpoint()).usePlaintext().build();
  }

  @AfterEach
  void stop() {
    channel.shutdownNow();
    etcd.close();
  }

  @Test
  void eachKindOfChange_isShownAndPutBackOrSkipped() {
    String lease = ctl("lease grant 600").output().split(" ", -1)[1];
    String padding = "x".repeat(100);
    ctl("put /a/leased 1 --lease=" + lease);
    List.of("gone 1", "same 1", "edited 1", "raced 1", "long " + padding + "1")
        .forEach(pair -> ctl("put /a/" + pair));
    List.of("same 1", "edited 2", "raced 2", "long " + padding + "2", "new 1")
        .forEach(pair -> ctl("put /a/" + pair));
    ctl("del /a/gone");
    ctl("lease revoke " + lease);
    ctl("put /b outside");
    assertThat(ctl("diff --from 7 --prefix /a/g").output())
        .isEqualTo(
            "deleted  \"/a/gone\"  \"1\"\n0 added, 0 changed, 1 deleted from revision 7 to 15\n");
    ctl("put /a/raced 3");

    String expected =
        """
        changed  "/a/edited"  "1" -> "2": undone
        deleted  "/a/gone"  "1": undone
        deleted  "/a/leased"  "1" (lease %s): SKIPPED, its lease has ended
        changed  "/a/long"  ..."xxxxxxxxxxxx1" -> ..."xxxxxxxxxxxx2": undone
        added    "/a/new"  "1": kept
        changed  "/a/raced"  "1" -> "2": SKIPPED, it has changed again
        1 added, 3 changed, 2 deleted from revision 7 to 15; 3 undone, 1 kept, 2 skipped
        """
            .formatted(lease.replaceFirst("^0+", ""));
    for (int run = 0; run < 2; run++) {
      CommandRun revert = ctl("diff --from 7 --to 15 --prefix /a/ --revert");
      assertThat(revert.output()).isEqualTo(expected);
      assertThat(revert.exitCode()).isOne();
    }
    assertThat(read("/a/"))
        .isEqualTo(
            Map.of(
                "/a/edited", "1",
                "/a/gone", "1",
                "/a/long", padding + "1",
                "/a/new", "1",
                "/a/raced", "3",
                "/a/same", "1"));
  }

  @Test
  void putBack_restoresEveryKeyButThoseThatChangedAgain() {
    Path backup = directory.resolve("backup.db");
    Seeds.forEachSeed(
        2,
        (seed, random) -> {
          String prefix = "/" + seed + "/";
          long from = change(prefix, 400, random);
          Map<String, String> expected = read(prefix);
          long to = change(prefix, 400, random);
          ctl("snapshot save " + backup);
          assertThat(readInSmallPages(backup, prefix, from))
              .containsExactlyElementsOf(pairs(expected));

          for (int i = 0; i < 5; i++) {
            String key = prefix + random.nextInt(300);
            ctl("put " + key + " again");
            expected.put(key, "again");
          }
          String source = seed % 2 == 0 ? " --from-file " + backup : "";
          String output =
              ctl("diff -w json --revert --delete-added --prefix %s --from %d --to %d%s"
                      .formatted(prefix, from, to, source))
                  .output();
          assertThat(read(prefix)).isEqualTo(expected);
          ObjectNode report = JsonTrees.parseObject(output);
          assertThat((long) JsonTrees.objects(report, "changes").size())
              .isEqualTo(
                  JsonTrees.number(report, "reverted") + JsonTrees.number(report, "skipped"));
        });
  }

  @Test
  void compactedHistory_isRejected_andComesFromABackup() throws IOException {
    Path backup = directory.resolve("backup.db");
    ctl("put k 1");
    ctl("snapshot save " + backup);
    ctl("del k");
    ctl("compact 3");
    rejected("diff --from 2 -w json", "revision 2 has been compacted: use a later --from");
    rejected("diff --from 9", "revision 9 is in the future");
    rejected("diff --from 3 --to 2", "--to 2 is before --from 3");
    rejected("diff --prefix k", "diff needs --from");
    rejected("diff --from 3 --revert", "--revert needs --prefix");
    rejected("diff --from 3 --from-file " + backup, "holds revisions 1 to 2, but not 3");
    byte[] sound = Files.readAllBytes(backup);
    Path cut = Files.write(directory.resolve("cut.db"), Arrays.copyOf(sound, sound.length / 2));
    rejected("diff --from-file " + cut, "truncated");

    assertThat(ctl("diff --prefix k --revert --from-file " + backup).exitCode()).isZero();
    assertThat(read("k")).isEqualTo(Map.of("k", "1"));
  }

  private void rejected(String line, String message) {
    CommandRun run = ctl(line);
    assertThat(run.exitCode()).isNotZero();
    assertThat(run.errors()).contains(message);
    assertThat(run.output()).isEmpty();
  }

  /// Puts and deletes random keys, and returns the revision after that.
  private long change(String prefix, int changes, RandomGenerator random) {
    long revision = 0;
    for (int done = 0; done < changes; done += MAX_OPERATIONS) {
      var keys = new TreeSet<String>();
      random.ints(MAX_OPERATIONS, 0, 300).forEach(number -> keys.add(prefix + number));
      TxnRequest.Builder txn = TxnRequest.newBuilder();
      for (String name : keys) {
        ByteString key = ByteString.copyFromUtf8(name);
        ByteString value = ByteString.copyFromUtf8("v".repeat(random.nextInt(4)));
        txn.addSuccess(
            random.nextInt(3) == 0
                ? TxnBatch.delete(key)
                : TxnBatch.put(KeyValue.newBuilder().setKey(key).setValue(value).build()));
      }
      revision = KVGrpc.newBlockingStub(channel).txn(txn.build()).getHeader().getRevision();
    }
    return revision;
  }

  private Map<String, String> read(String prefix) {
    var found = new TreeMap<String, String>();
    KVGrpc.newBlockingStub(channel)
        .range(KeySpan.prefix(ByteString.copyFromUtf8(prefix)).range().build())
        .getKvsList()
        .forEach(pair -> found.put(pair.getKey().toStringUtf8(), pair.getValue().toStringUtf8()));
    return found;
  }

  private static List<String> pairs(Map<String, String> keys) {
    return keys.entrySet().stream().map(pair -> pair.getKey() + "=" + pair.getValue()).toList();
  }

  private static List<String> readInSmallPages(Path backup, String prefix, long revision)
      throws IOException {
    var found = new ArrayList<String>();
    try (BackupFile file = BackupFile.open(backup)) {
      var contents = new BackupContents(BoltFile.open(file));
      var keys = new BackupKeys(contents, ByteString.copyFromUtf8(prefix), revision, 3_000);
      for (KeyValue pair = keys.next(); pair != null; pair = keys.next()) {
        found.add(pair.getKey().toStringUtf8() + "=" + pair.getValue().toStringUtf8());
      }
    }
    return found;
  }

  private CommandRun ctl(String line) {
    return CommandRun.of(
        List.of(line.split(" ", -1)),
        "",
        Map.of(
            "ETCDCTL_ENDPOINTS", etcd.endpoint(),
            "ETCDCTL_COMMAND_TIMEOUT", "2m",
            "ETCDCTL_DIAL_TIMEOUT", "2m"));
  }
}
