package io.kvorum.node.datadir.offline;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchRuntimeException;

import io.kvorum.node.config.ExitCode;
import io.kvorum.node.config.StartFailure;
import io.kvorum.node.core.kv.apply.KvStateMachine;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.core.kv.store.KvStore;
import io.kvorum.node.core.kv.store.Rows;
import io.kvorum.node.datadir.StateHolder;
import io.kvorum.node.datadir.StopReasons;
import io.kvorum.node.etcdformat.BackupFile;
import io.kvorum.node.etcdformat.bolt.BoltBucket;
import io.kvorum.node.etcdformat.bolt.BoltImage;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// What a later release has stored is rejected with both versions. It counts neither as damage nor
/// as a bug.
final class LaterFormatsTest {

  private static final String BOTH = "has format 9, but this version supports formats up to 1";

  @TempDir Path directory;
  private final MemberHistory history = new MemberHistory();

  @ParameterizedTest
  @CsvSource({"s, ''", "w, ''", "p, ''", "r, member/0000000000000001"})
  void row_stopsTheMemberAsNewerData(char letter, String name) {
    KvStore.Batch batch = history.store.newBatch();
    batch.put(KvStore.Space.META, Rows.meta(letter, Bytes.utf8(name).array()), new byte[] {9});
    history.store.write(batch);

    StartFailure failure = StopReasons.atStart(catchRuntimeException(this::open));

    assertThat(failure).hasMessageContaining(BOTH);
    assertThat(failure.exitCode()).isEqualTo(ExitCode.NEWER_DATA);
  }

  @Test
  void backupFile_isNotRestored() throws IOException {
    var image = new ByteArrayOutputStream();
    Map<byte[], byte[]> meta = Map.of("kvorumFormat".getBytes(UTF_8), new byte[] {9});
    BoltImage.layOut(List.of(BoltBucket.of("key", Map.of()), BoltBucket.of("meta", meta)))
        .writeTo((bytes, length) -> image.write(bytes, 0, length));
    Path backup = Files.write(directory.resolve("later.db"), image.toByteArray());
    BackupFile.addHash(backup);

    new TestRestore(backup, directory.resolve("data")).run().assertFailed("InvalidArgument", BOTH);
  }

  @Test
  void restoredDirectory_isNotTakenForAFinishedRestore() throws IOException {
    Path data = directory.resolve("data");
    var restore = new TestRestore(history.save(directory.resolve("backup.db")), data).ifMissing();
    restore.run().success();
    Files.writeString(data.resolve("member/FORMAT"), "9\n");
    Map<Path, String> before = OfflineRun.fingerprint(data);

    restore.run().assertFailed("InvalidArgument", BOTH);

    assertThat(OfflineRun.fingerprint(data)).isEqualTo(before);
  }

  private void open() {
    try (ReadView view = KvStateMachine.open(history.store).view()) {
      var _ = StateHolder.cluster(view);
    }
  }
}
