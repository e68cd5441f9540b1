package io.kvorum.node.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.node.etcdformat.BackupContents;
import io.kvorum.node.etcdformat.BackupFile;
import io.kvorum.node.etcdformat.bolt.BoltBucket;
import io.kvorum.node.etcdformat.bolt.BoltFile;
import io.kvorum.node.etcdformat.bolt.BoltImage;
import io.kvorum.node.proto.auth.User;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The users that each kind of `ctl restore` ends with.
@Tag("slow")
final class RestoredAccountsTest {
  @TempDir Path directory;
  private String archive;
  private int serial;

  @BeforeEach
  void createArchive() throws IOException {
    archive = Files.createDirectory(directory.resolve("archive")).toString();
  }

  @Test
  void deletedUser_staysDeleted_unlessTheOldAccountsAreAskedFor() throws IOException {
    String early = save(true, 5, "mallory", "root");
    String file = firstFullBackup();
    save(true, 6, "root");

    assertThat(restore(archive, "--revision=5")).isEqualTo("on at 6: [root]");
    assertThat(restore(archive, "--backup=" + file)).isEqualTo("on at 6: [root]");
    assertThat(restore(file)).isEqualTo("on at 6: [root]");
    assertThat(restore(early, "--from-data-dir", "--accounts-from=" + archive))
        .isEqualTo("on at 6: [root]");
    assertThat(restore(archive, "--revision=5", "--old-accounts"))
        .isEqualTo("on at 5: [mallory, root]");
    assertThat(
            restore(
                member(true, 7, "new", "root"), "--from-data-dir", "--accounts-from=" + archive))
        .as("a volume that is ahead of its backups")
        .isEqualTo("on at 7: [new, root]");
  }

  @Test
  void authentication_isOn_ifItWasThenOrIsNow() throws IOException {
    save(false, 4, "mallory", "root");
    save(true, 5, "mallory", "root");
    assertThat(restore(archive, "--revision=4")).isEqualTo("on at 5: [mallory, root]");

    save(false, 6, "root");
    assertThat(restore(archive, "--revision=5")).isEqualTo("on at 6: [root]");
    assertThat(restore(archive)).isEqualTo("off at 6: [root]");

    save(false, 7);
    assertThat(CommandRun.of("restore", archive, "--revision=5", "--data-dir=" + next()).errors())
        .contains("has no user root", "--old-accounts");
  }

  @Test
  void runningStoreThatCannotBeRead_stopsOnlyARestoreOfItsOwnPast() throws IOException {
    save(true, 5, "mallory", "root");
    String own = Objects.requireNonNull(Path.of(archive).toFile().list())[0];
    Function<String, CommandRun> restoreBeside =
        clusterId ->
            CommandRun.of(
                "restore",
                archive,
                "--running-accounts",
                "--expect-cluster-id=" + clusterId,
                "--endpoints=unix://" + directory.resolve("gone:0"),
                "--dial-timeout=100ms",
                "--command-timeout=100ms",
                "--data-dir=" + next());

    assertThat(restoreBeside.apply(own).errors())
        .contains("the newest users and roles cannot be read", "--old-accounts");
    assertThat(restoreBeside.apply("b2").exitCode()).isZero();
  }

  private String firstFullBackup() throws IOException {
    try (Stream<Path> files = Files.walk(Path.of(archive))) {
      return files
          .map(Path::toString)
          .filter(name -> name.endsWith(".db"))
          .findFirst()
          .orElseThrow();
    }
  }

  /// Adds a backup to the archive, and returns the data directory that it was made of.
  private String save(boolean isEnabled, long revision, String... users) throws IOException {
    String member = member(isEnabled, revision, users);
    succeed("restore", member, "--from-data-dir", "--save-to=" + archive, "--data-dir=" + next());
    return member;
  }

  /// A data directory whose revision and auth revision are both `revision`.
  private String member(boolean isEnabled, long revision, String... users) throws IOException {
    Map<byte[], byte[]> auth = rows();
    auth.put(utf8("authEnabled"), new byte[] {(byte) (isEnabled ? 1 : 0)});
    auth.put(utf8("authRevision"), ByteBuffer.allocate(Long.BYTES).putLong(revision).array());
    Map<byte[], byte[]> accounts = rows();
    for (String name : users) {
      var user = User.newBuilder().setName(ByteString.copyFromUtf8(name)).addRoles("root");
      accounts.put(utf8(name), user.build().toByteArray());
    }
    var out = new ByteArrayOutputStream();
    BoltImage.layOut(
            List.of(
                BoltBucket.of("auth", auth),
                BoltBucket.of("authUsers", accounts),
                BoltBucket.of("key", rows()),
                BoltBucket.of("meta", rows())))
        .writeTo((bytes, length) -> out.write(bytes, 0, length));
    out.writeBytes(BackupFile.sha256().digest(out.toByteArray()));
    Path file = Files.write(Path.of(next()), out.toByteArray());
    String data = next();
    succeed("restore", file.toString(), "--bump-revision=" + (revision - 1), "--data-dir=" + data);
    return data;
  }

  /// Restores, and describes the accounts of the result.
  private String restore(String... words) throws IOException {
    String data = "--data-dir=" + next();
    succeed(Stream.concat(Stream.of("restore", data), Stream.of(words)).toArray(String[]::new));
    String saved = next();
    succeed("save-snapshot", saved, data);
    try (BackupFile file = BackupFile.open(Path.of(saved))) {
      var accounts = new BackupContents(BoltFile.open(file)).usersAndRoles();
      return "%s at %d: %s"
          .formatted(
              accounts.enabled() ? "on" : "off",
              accounts.revision(),
              accounts.users().stream().map(user -> user.name()).toList());
    }
  }

  private String next() {
    return directory.resolve("file-" + serial++).toString();
  }

  private static Map<byte[], byte[]> rows() {
    return new TreeMap<>(Arrays::compareUnsigned);
  }

  private static byte[] utf8(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  private static void succeed(String... words) {
    CommandRun run = CommandRun.of(words);
    assertThat(run.exitCode()).as(run.errors()).isZero();
  }
}
