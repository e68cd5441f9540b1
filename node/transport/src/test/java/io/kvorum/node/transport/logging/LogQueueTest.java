package io.kvorum.node.transport.logging;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

@Isolated
final class LogQueueTest {
  private static final int LINE_BYTES = 1 << 10;

  private final Semaphore reader = new Semaphore(0);
  private final ByteArrayOutputStream pipe =
      new ByteArrayOutputStream() {
        @Override
        public void write(byte[] line) {
          reader.acquireUninterruptibly();
          writeBytes(line);
        }
      };
  private final LogQueue queue = LogQueue.start("pipe", pipe);

  @Test
  void stuckOutput_losesLines_butNotTheReason() throws InterruptedException {
    long before = Logs.droppedLines();
    addLines(LogQueue.MAX_BYTES / LINE_BYTES + 7);
    queue.add("reason".getBytes(StandardCharsets.UTF_8), true);
    assertThat(Logs.droppedLines() - before).isEqualTo(7);

    assertThat(read(Integer.MAX_VALUE)).hasSize(LogQueue.MAX_BYTES + 6).endsWith("reason");
  }

  /// One line may be on its way already.
  @Test
  void slowOutput_getsTheReasonNext() throws InterruptedException {
    addLines(100);
    queue.add("reason".getBytes(StandardCharsets.UTF_8), true);
    queue.keepOnlyReason();

    assertThat(read(2)).endsWith("reason");
  }

  @Test
  void floodOfAuditLines_displacesNoOther_andTheNextOneCountsTheLost() throws InterruptedException {
    for (int i = 0; i < LogQueue.MAX_AUDIT_BYTES / LINE_BYTES + 7; i++) {
      queue.addAudit(_ -> new byte[LINE_BYTES]);
    }
    queue.add("ordinary".getBytes(StandardCharsets.UTF_8), false);

    // Far fewer writes than lines.
    assertThat(read(100)).hasSize(LogQueue.MAX_AUDIT_BYTES + 8).endsWith("ordinary");
    queue.addAudit(lost -> (" lost " + lost).getBytes(StandardCharsets.UTF_8));
    queue.addAudit(lost -> (" lost " + lost).getBytes(StandardCharsets.UTF_8));
    assertThat(read(2)).endsWith("ordinary lost 7 lost 0");
  }

  private void addLines(int count) {
    for (int i = 0; i < count; i++) {
      queue.add(new byte[LINE_BYTES], false);
    }
  }

  private String read(int lines) throws InterruptedException {
    reader.release(lines);
    queue.awaitEmpty(System.nanoTime() + TimeUnit.MINUTES.toNanos(2));
    return pipe.toString(StandardCharsets.UTF_8);
  }
}
