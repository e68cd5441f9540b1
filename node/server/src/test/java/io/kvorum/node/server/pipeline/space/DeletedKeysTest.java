package io.kvorum.node.server.pipeline.space;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.core.kv.apply.Committed;
import io.kvorum.node.core.kv.apply.KvStateMachine;
import io.kvorum.node.core.kv.codec.CommandCodec;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.storage.rocksdb.RocksStore;
import io.kvorum.node.storage.rocksdb.StoreSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// The estimate covers the files that RocksDB writes for a deletion, whatever the keys look like.
final class DeletedKeysTest {
  private static final int KEYS = 1_000;
  private static final long LEASE = 1;

  private final SplittableRandom random = new SplittableRandom(1);
  @TempDir private Path directory;

  @ParameterizedTest
  @CsvSource({
    "0, 8, 0",
    "0, 8, 256",
    "40, 20, 4000",
    "0, 500, 0",
    "1000, 8, 0",
    "3800, 8, 0",
    "8000, 8, 0"
  })
  void estimate_coversTheNewFiles(int sharedBytes, int ownBytes, int valueBytes)
      throws IOException {
    Path empty = directory.resolve("empty");
    Path copy = directory.resolve("copy");
    RocksStore.open(empty, StoreSettings.DEFAULT, _ -> {}).close();
    // A copy runs no compactions, so its files only grow.
    RocksStore store = RocksStore.openCopy(empty, copy, StoreSettings.DEFAULT);
    try {
      KvStateMachine kv = KvStateMachine.open(store);
      apply(kv, new Command.LeaseGrant(LEASE, 60));
      String prefix = "k" + text(sharedBytes);
      for (int i = 0; i < KEYS; i++) {
        Bytes key = Bytes.utf8(prefix + text(ownBytes));
        apply(kv, new Command.Put(key, Bytes.utf8(text(valueBytes)), LEASE, false, false, false));
      }
      store.flush();
      long before = tableBytes(copy);
      try (ReadView view = kv.view()) {
        var deletion = new Command.DeleteRange(Bytes.utf8("k"), Bytes.utf8("l"), false);
        long keyBytes = DeletedKeys.bytesOf(deletion, view, Long.MAX_VALUE);
        assertThat(DeletedKeys.bytesOf(new Command.LeaseRevoke(LEASE), view, Long.MAX_VALUE))
            .isEqualTo(keyBytes);

        apply(kv, deletion);
        store.flush();

        assertThat(tableBytes(copy) - before)
            .isBetween(1L, 4 * keyBytes)
            .isLessThan(4 * Math.min(view.liveKeyBytes(), before));
      }
    } finally {
      store.close();
    }
  }

  private static long tableBytes(Path store) throws IOException {
    try (Stream<Path> files = Files.list(store)) {
      return files.filter(RocksStore::isTable).mapToLong(file -> file.toFile().length()).sum();
    }
  }

  private String text(int length) {
    var noise = new byte[length];
    random.nextBytes(noise);
    return Base64.getEncoder().encodeToString(noise).substring(0, length);
  }

  private static void apply(KvStateMachine kv, Command command) {
    long index = kv.appliedIndex() + 1;
    var entry = new Committed.CommandEntry(index, 1, CommandCodec.encode(index, command));
    kv.apply(List.of(entry)).view().close();
  }
}
