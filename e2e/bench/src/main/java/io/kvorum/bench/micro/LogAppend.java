package io.kvorum.bench.micro;

import io.kvorum.node.core.log.LogIdentity;
import io.kvorum.node.core.log.LogOptions;
import io.kvorum.node.core.raft.Entry;
import io.kvorum.node.core.raft.EntryType;
import io.kvorum.node.core.raft.LogPosition;
import io.kvorum.node.storage.log.DiskLog;
import java.util.ArrayList;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;

/// Appends and syncs a batch of entries as one record.
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.MICROSECONDS)
public class LogAppend {

  /// The entries kept by log compaction, as in a member between two snapshots.
  private static final long KEPT_ENTRIES = 100_000;

  @Param({"1", "100", "1000"})
  public int batch;

  private final byte[] command = Puts.entry(1);

  @SuppressWarnings("NullAway.Init")
  private ScratchDirectory scratch;

  @SuppressWarnings("NullAway.Init")
  private DiskLog keeper;

  private long index;

  @Setup
  public void open() {
    scratch = ScratchDirectory.make();
    keeper =
        DiskLog.create(
            scratch.folder(), LogOptions.DEFAULT, new LogIdentity(1, 2), LogPosition.ZERO);
    index = 0;
  }

  @TearDown
  public void close() {
    keeper.close();
    scratch.close();
  }

  @Benchmark
  public long appendAndSync() {
    var entries = new ArrayList<Entry>(batch);
    for (int i = 0; i < batch; i++) {
      index++;
      entries.add(new Entry(1, index, EntryType.COMMAND, command));
    }
    keeper.log().append(entries, null);
    keeper.log().sync();
    if (index % KEPT_ENTRIES < batch && index > 2 * KEPT_ENTRIES) {
      keeper.log().compactTo(index - KEPT_ENTRIES);
    }
    return index;
  }
}
