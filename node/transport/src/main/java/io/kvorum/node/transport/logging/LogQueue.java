package io.kvorum.node.transport.logging;

import io.kvorum.node.net.limits.HeapBudget;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongFunction;
import org.slf4j.LoggerFactory;

/// The lines that wait for one output of the log. A thread of its own writes them, so a full pipe
/// or a stuck disk holds up nobody who logs.
///
/// Lines that find no room, or that the output rejects, are counted and dropped. The reason of an
/// exit always finds room, and goes to standard error if the output rejects it.
///
/// Audit lines have room of their own, so neither kind displaces the other. Each of them says how
/// many were lost just before it. Many go out in one write.
final class LogQueue {

  /// The room for ordinary lines: some thousand of them.
  static final int MAX_BYTES = (int) (HeapBudget.ofProcess().logLineBytes() / 5);

  /// The room for audit lines. From a memory limit of 1Gi on, it is half a second of a busy
  /// member's writes.
  static final int MAX_AUDIT_BYTES = 4 * MAX_BYTES;

  private static final int BATCH_BYTES = 64 << 10;

  /// An audit line waits this long for others, so that few of them wake the thread.
  private static final long BATCH_MILLIS = 10;

  /// The dropped lines of all outputs.
  static final LongAdder DROPPED = new LongAdder();

  /// @param audited the audit lines that are lost with it; 0 for an ordinary line
  @SuppressWarnings("ArrayRecordComponent") // Equal text does not make two lines the same.
  private record Line(byte[] bytes, boolean isReason, long audited) {}

  private final String name;
  private final OutputStream output;

  /// The first lines stay here while they are being written.
  private final ArrayDeque<Line> lines = new ArrayDeque<>();

  private long queuedBytes;
  private long unreported;
  private long auditBytes;
  private long lostAuditLines;

  private LogQueue(String name, OutputStream output) {
    this.name = name;
    this.output = output;
  }

  static LogQueue start(String name, OutputStream output) {
    var queue = new LogQueue(name, output);
    Thread.ofPlatform().daemon().name("log-output").start(queue::run);
    return queue;
  }

  synchronized void add(byte[] line, boolean isReason) {
    if (!isReason && queuedBytes + line.length > MAX_BYTES) {
      countDropped();
      return;
    }
    lines.add(new Line(line, isReason, 0));
    queuedBytes += line.length;
    notifyAll();
  }

  /// Queues an audit line, or counts it as lost if there is no room.
  ///
  /// @param encoder makes the line from the number of audit lines that were lost before it
  synchronized void addAudit(LongFunction<byte[]> encoder) {
    if (auditBytes >= MAX_AUDIT_BYTES) {
      DROPPED.increment();
      lostAuditLines++;
      return;
    }
    if (lines.isEmpty()) {
      notifyAll();
    }
    byte[] line = encoder.apply(lostAuditLines);
    lines.add(new Line(line, false, lostAuditLines + 1));
    auditBytes += line.length;
    lostAuditLines = 0;
  }

  /// Waits until all lines are written, or until the deadline.
  synchronized void awaitEmpty(long deadlineNanos) throws InterruptedException {
    while (!lines.isEmpty() && deadlineNanos - System.nanoTime() > 0) {
      TimeUnit.NANOSECONDS.timedWait(this, deadlineNanos - System.nanoTime());
    }
  }

  /// Drops all queued lines but the reason of the exit, so that a slow reader still gets that.
  synchronized void keepOnlyReason() {
    lines.removeIf(line -> !line.isReason());
  }

  private void run() {
    try {
      while (true) {
        List<Line> batch = next();
        long dropped = finish(batch, write(batch));
        if (dropped > 0) {
          LoggerFactory.getLogger("node")
              .warn("dropped {} lines of the log, because {} did not take them", dropped, name);
        }
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  /// Returns one ordinary line, or some audit lines. The journal takes each write as a message.
  private synchronized List<Line> next() throws InterruptedException {
    while (lines.isEmpty()) {
      wait();
      if (auditBytes > 0) {
        wait(BATCH_MILLIS);
      }
    }
    var batch = new ArrayList<Line>();
    long room = output instanceof JournalStream ? 0 : BATCH_BYTES;
    for (Line line : lines) {
      room -= line.audited() > 0 ? line.bytes().length : Integer.MAX_VALUE;
      if (room < 0 && !batch.isEmpty()) {
        break;
      }
      batch.add(line);
    }
    return batch;
  }

  private boolean write(List<Line> batch) {
    var bytes = ByteBuffer.allocate(batch.stream().mapToInt(line -> line.bytes().length).sum());
    batch.forEach(line -> bytes.put(line.bytes()));
    return write(output, bytes.array())
        || (batch.getFirst().isReason()
            && write(new FileOutputStream(FileDescriptor.err), bytes.array()));
  }

  private static boolean write(OutputStream to, byte[] bytes) {
    try {
      to.write(bytes);
      return true;
    } catch (IOException _) {
      return false;
    }
  }

  /// Dequeues a batch. Returns the number of dropped lines to report; 0 until the queue is empty.
  private synchronized long finish(List<Line> batch, boolean isWritten) {
    for (Line line : batch) {
      lines.remove(line);
      if (line.audited() > 0) {
        auditBytes -= line.bytes().length;
        lostAuditLines += isWritten ? 0 : line.audited();
        DROPPED.add(isWritten ? 0 : 1);
      } else {
        queuedBytes -= line.bytes().length;
        if (!isWritten) {
          countDropped();
        }
      }
    }
    notifyAll();
    long dropped = isWritten && queuedBytes == 0 ? unreported : 0;
    unreported -= dropped;
    return dropped;
  }

  private void countDropped() {
    DROPPED.increment();
    unreported++;
  }
}
