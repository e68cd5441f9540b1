package io.kvorum.node.etcdformat;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.OutputStream;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/// A large file reaches the disk in chunks, and no failed sync is lost.
final class SyncingOutputTest {
  private static final int WRITES_PER_CHUNK = 8;

  private final AtomicInteger syncs = new AtomicInteger();

  @Test
  void eachChunk_andTheRest_isSynced() throws IOException {
    write(3 * WRITES_PER_CHUNK + 1, syncs::incrementAndGet);

    assertThat(syncs).hasValue(4);
  }

  @Test
  void failedSync_isReported_thoughLaterOnesSucceed() {
    for (int writes : new int[] {1, WRITES_PER_CHUNK, 3 * WRITES_PER_CHUNK}) {
      syncs.set(0);
      assertThatThrownBy(() -> write(writes, this::failOnce))
          .isInstanceOf(IOException.class)
          .hasMessage("No space left on device");
    }
  }

  private void failOnce() throws IOException {
    if (syncs.incrementAndGet() == 1) {
      throw new IOException("No space left on device");
    }
  }

  private static void write(int writes, SyncingOutput.Sync sync) throws IOException {
    var bytes = new byte[SyncingOutput.CHUNK_BYTES / WRITES_PER_CHUNK];
    try (var out = new SyncingOutput(OutputStream.nullOutputStream(), sync)) {
      for (int i = 0; i < writes; i++) {
        out.write(bytes);
      }
    }
  }
}
