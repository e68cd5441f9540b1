package io.kvorum.node.ctl;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.cfg.JsonNodeFeature;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.ByteString;
import io.kvorum.node.backup.ArchiveException;
import io.kvorum.node.backup.catalog.BackupManifest;
import io.kvorum.node.backup.catalog.Catalog;
import io.kvorum.node.backup.delta.DeltaChanges;
import io.kvorum.node.backup.delta.DeltaReader;
import io.kvorum.node.cli.command.CommandParser;
import io.kvorum.node.cli.flags.ShellWords;
import io.kvorum.node.client.ClientEndpoint;
import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.client.compat.GoText;
import io.kvorum.node.etcdformat.DamagedBackupException;
import io.kvorum.node.etcdformat.KeyBucket;
import io.kvorum.node.net.json.JsonTrees;
import io.kvorum.node.proto.archive.ChangesResponse;
import io.kvorum.node.proto.auth.User;
import io.kvorum.node.proto.mvcc.KeyValue;
import io.kvorum.testkit.fuzz.FuzzTarget;
import io.kvorum.testkit.fuzz.FuzzedParser;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.function.ThrowingConsumer;

/// What ctl reads: command lines, the input of `txn`, and an archive's names, manifests and deltas.
final class CtlFuzzTest extends FuzzTarget {

  private static final String NAME =
      "00000002-delta-5-9-20260101T000000.000Z-c1-s100-00000000-0123abcd";

  private final Method checksum =
      method("node.backup.catalog.BackupManifest", "checksum", String.class);
  private final Method manifest =
      method("node.backup.catalog.BackupManifest", "parse", String.class, String.class);
  private final Path file = temporaryFile();

  CtlFuzzTest() throws Exception {}

  @Override
  protected List<FuzzedParser> parsers() throws Exception {
    var commands = new CommandParser(Commands.all(), List.of());
    Method compare = method("node.ctl.v3.CompareParser", "parse", String.class);
    Method operation = method("node.ctl.v3.TxnCommand", "operation", String.class);
    Method ancestor = method("node.backup.catalog.Ancestor", "parse", String.class);
    Method bucket = method("node.backup.destination.BucketAddress", "parse", String.class);
    return List.of(
        line(text -> commands.parse(ShellWords.split(text)))
            .seeds(
                "member add a --peer-urls=http://a:1 --learner",
                "watch -i --rev 3 -- a",
                "help lease")
            .findings("a ".repeat(2_000) + "--prefix ".repeat(400)),
        line(text -> call(compare, text))
            .seeds("mod(\"a\\x00\\u00e9\") > \"1\"", "lease(`a`) != \"1f\""),
        line(text -> call(operation, text))
            .seeds(
                "put 'a b' \"\\101\" --lease=1f",
                "get a --prefix --limit 2 --order=DESCEND --sort-by=KEY",
                "del a z --prev-kv"),
        FuzzedParser.ofBytes(CtlFuzzTest::quoteAndRead).seeds("a\n\"é\0"),
        FuzzedParser.ofText(ClientEndpoint::parse).seeds("https://[::1]:2379/", "unix://a"),
        FuzzedParser.ofText(text -> call(bucket, "s3://" + text), IllegalArgumentException.class)
            .seeds("bucket/a/b/"),
        FuzzedParser.ofText(text -> call(ancestor, text)).seeds("ancestors/same-site_a-1_1_2_3_4"),
        FuzzedParser.ofText(Catalog::backupOf).seeds("manifests/" + NAME + ".json"),
        FuzzedParser.ofText(this::readManifest, ArchiveException.class).seeds(manifest()),
        FuzzedParser.ofBytes(this::readDelta, ArchiveException.class, DamagedBackupException.class)
            .seeds(delta()));
  }

  /// ctl keeps each byte of its input in one character.
  private static FuzzedParser line(ThrowingConsumer<String> reader) {
    return FuzzedParser.ofBytes(
        bytes -> reader.accept(new String(bytes, ISO_8859_1)), ClientFailure.class);
  }

  private static void quoteAndRead(byte[] bytes) throws ClientFailure {
    byte[] quoted = GoText.quote(ByteString.copyFrom(bytes)).getBytes(UTF_8);
    assertThat(ShellWords.split(new String(quoted, ISO_8859_1)))
        .containsExactly(new String(bytes, ISO_8859_1));
  }

  private static String manifest() {
    var sample =
        new BackupManifest(
            1,
            NAME,
            "delta",
            "2026-01-01T00:00:00Z",
            100,
            "ab",
            new BackupManifest.Contents(5, 9, 0, 9, "ab", 1, "ab", true, List.of("ab"), null),
            new BackupManifest.Origin(
                "1", "3.6.0", "0.1.0", 1, List.of("a"), new BackupManifest.Position("e1", 12), 7L),
            new BackupManifest.Labels("owner", "id"),
            new BackupManifest.Notes(1, 3L),
            new BackupManifest.Predecessor(NAME, "ab"),
            new BackupManifest.Verification(9, "2026-01-01T00:00:00Z", 1.5, 7));
    return new ObjectMapper()
        .configure(JsonNodeFeature.READ_NULL_PROPERTIES, false)
        .valueToTree(sample)
        .toString();
  }

  /// Reads the text as it is, and with a correct checksum.
  private void readManifest(String text) {
    call(manifest, text, NAME);
    JsonNode json;
    try {
      json = JsonTrees.parse(text);
    } catch (IllegalArgumentException _) {
      return;
    }
    if (json instanceof ObjectNode fields) {
      fields.put("checksum", (String) call(checksum, JsonTrees.write(fields)));
      call(manifest, fields.toString(), NAME);
    }
  }

  private static byte[] delta() throws IOException {
    ByteString name = ByteString.copyFromUtf8("a");
    var changes = ChangesResponse.newBuilder();
    changes
        .addRowsBuilder()
        .setBucket(KeyBucket.NAME)
        .setKey(ByteString.fromHex("00000000000000065f0000000000000000"))
        .setValue(KeyValue.newBuilder().setKey(name).setVersion(1).build().toByteString());
    changes
        .addRowsBuilder()
        .setBucket("authUsers")
        .setKey(name)
        .setValue(User.newBuilder().setName(name).build().toByteString());
    changes.addClockBuilder().setRevision(6);
    var bytes = new ByteArrayOutputStream();
    changes.build().writeDelimitedTo(bytes);
    return bytes.toByteArray();
  }

  private void readDelta(byte[] input) throws IOException {
    try (var out = new GZIPOutputStream(Files.newOutputStream(file))) {
      out.write(input);
    }
    DeltaReader.leasesAndAccounts(file).accountsSha256();
    try (var changes = new DeltaChanges(List.of(file), 5, Long.MAX_VALUE)) {
      while (changes.next()) {
        KeyBucket.changedKey(changes.key(), changes.value());
      }
    }
  }
}
