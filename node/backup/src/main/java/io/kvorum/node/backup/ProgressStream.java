package io.kvorum.node.backup;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.function.Consumer;
import java.util.function.IntConsumer;

/// Reports the share of a stream that has been read.
public final class ProgressStream extends FilterInputStream {
  private final long totalBytes;
  private final IntConsumer percent;
  private long readBytes;

  public ProgressStream(InputStream in, long totalBytes, IntConsumer percent) {
    super(in);
    this.totalBytes = Math.max(1, totalBytes);
    this.percent = percent;
  }

  /// Names a step, and returns what adds its percentage.
  public static IntConsumer begin(Consumer<String> progress, String step) {
    progress.accept(step);
    return percent -> progress.accept(step + ": " + percent + "%");
  }

  @Override
  public int read(byte[] into, int from, int length) throws IOException {
    int count = super.read(into, from, length);
    readBytes += Math.max(0, count);
    percent.accept(Math.clamp(100 * readBytes / totalBytes, 0, 100));
    return count;
  }
}
