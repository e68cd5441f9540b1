package io.kvorum.node.transport.logging;

import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayDeque;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import org.slf4j.LoggerFactory;

/// The lines that wait for one output of the log. A thread of its own writes them, so a full pipe
/// or a stuck disk holds up nobody who logs.
///
/// Lines that find no room, or that the output rejects, are counted and dropped. The reason of an
/// exit always finds room, and goes to standard error if the output rejects it.
final class LogQueue {

  /// Some thousand lines.
  static final int MAX_BYTES = 1 << 20;

  /// The dropped lines of all outputs.
  static final LongAdder DROPPED = new LongAdder();

  @SuppressWarnings("ArrayRecordComponent") // Equal text does not make two lines the same.
  private record Line(byte[] bytes, boolean isReason) {}

  private final String name;
  private final OutputStream output;

  /// The first line stays here while it is being written.
  private final ArrayDeque<Line> lines = new ArrayDeque<>();

  private long queuedBytes;
  private long unreported;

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
    lines.add(new Line(line, isReason));
    queuedBytes += line.length;
    notifyAll();
  }

  /// Waits until all lines are written, or until the deadline.
  synchronized void awaitEmpty(long deadlineNanos) throws InterruptedException {
    while (!lines.isEmpty() && deadlineNanos - System.nanoTime() > 0) {
      TimeUnit.NANOSECONDS.timedWait(this, deadlineNanos - System.nanoTime());
    }
  }

  /// Drops the lines that stand between a slow reader and the reason of the exit.
  synchronized void keepOnlyReason() {
    lines.removeIf(line -> !line.isReason());
  }

  private void run() {
    try {
      while (true) {
        Line line = next();
        long dropped = finish(line, write(line));
        if (dropped > 0) {
          LoggerFactory.getLogger("node")
              .warn("dropped {} lines of the log, because {} did not take them", dropped, name);
        }
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  private synchronized Line next() throws InterruptedException {
    while (lines.isEmpty()) {
      wait();
    }
    return lines.getFirst();
  }

  private boolean write(Line line) {
    return write(output, line)
        || (line.isReason() && write(new FileOutputStream(FileDescriptor.err), line));
  }

  private static boolean write(OutputStream to, Line line) {
    try {
      to.write(line.bytes());
      return true;
    } catch (IOException _) {
      return false;
    }
  }

  /// Returns how many dropped lines to report, once the output has caught up.
  private synchronized long finish(Line line, boolean isWritten) {
    lines.remove(line);
    queuedBytes -= line.bytes().length;
    notifyAll();
    if (!isWritten) {
      countDropped();
    }
    long dropped = isWritten && lines.isEmpty() ? unreported : 0;
    unreported -= dropped;
    return dropped;
  }

  private void countDropped() {
    DROPPED.increment();
    unreported++;
  }
}
