package io.kvorum.node.server.pipeline;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.core.kv.store.KvStore;
import io.kvorum.node.storage.rocksdb.RocksStore;
import io.kvorum.node.storage.rocksdb.StoreSettings;
import io.kvorum.testkit.Await;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Threads that stand for the apply stage's, on a real store.
final class ApplyProgressTest {
  private static final Duration BOUND = Duration.ofSeconds(30);

  private final CompletableFuture<Void> end = new CompletableFuture<>();
  private RocksStore store;
  private Thread thread = Thread.currentThread();
  private ApplyProgress progress;

  @BeforeEach
  void open(@TempDir Path directory) {
    store = RocksStore.open(directory, new StoreSettings(4 << 20, 1 << 20), _ -> {});
    progress = new ApplyProgress(() -> Optional.of(thread), () -> store);
  }

  @AfterEach
  void close() throws InterruptedException {
    end.complete(null);
    store.limitCompactions(1 << 30, 0);
    assertThat(thread.join(BOUND)).isTrue();
    store.close();
  }

  @Test
  void threadThatComputes_hasNoObstacle_althoughItWritesNothing() {
    thread = Thread.ofPlatform().start(this::compute);
    for (int i = 0; i < 5; i++) {
      Await.until("it has worked", BOUND, () -> progress.obstacle() == null);
    }
  }

  @Test
  void threadThatIsBlocked_isFoundWhereItWaits() {
    thread = Thread.ofPlatform().start(this::awaitEnd);
    Await.until("it waits", BOUND, () -> thread.getState() == Thread.State.WAITING);
    var _ = progress.obstacle();

    assertThat(progress.obstacle()).contains("is blocked in").endsWith("Test.awaitEnd");
  }

  @Test
  void writeThatIsHeldBack_isNoWork() {
    store.limitCompactions(0, 0);
    thread = Thread.ofPlatform().start(this::writeFiles);

    Await.until(
        "it names RocksDB",
        BOUND,
        () -> String.valueOf(progress.obstacle()).contains("wait for RocksDB"));
  }

  private void compute() {
    while (!end.isDone()) {
      Thread.onSpinWait();
    }
  }

  private void awaitEnd() {
    end.join();
  }

  private void writeFiles() {
    while (!end.isDone()) {
      KvStore.Batch batch = store.newBatch();
      batch.put(KvStore.Space.LIVE, new byte[1], new byte[1]);
      store.write(batch);
      store.flush();
    }
  }
}
