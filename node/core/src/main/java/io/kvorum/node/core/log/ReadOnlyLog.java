package io.kvorum.node.core.log;

import io.kvorum.node.core.raft.Entry;
import io.kvorum.node.core.raft.HardState;
import io.kvorum.node.core.raft.LogPosition;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The entries that [Log#open] would find, read without a change to any file.
public final class ReadOnlyLog implements AutoCloseable {
  /// How much of the log is in memory at a time.
  private static final long BATCH_BYTES = 1 << 20;

  private final String path;
  private final Recovery recovery;

  /// Scans the log.
  ///
  /// @param growing whether a member is writing it; the log then ends where the scan found it
  /// @throws DamagedLogException if durable data is missing or altered
  /// @throws IncompatibleLogException if the log is another member's or a newer program's
  public ReadOnlyLog(SegmentFiles files, LogIdentity identity, boolean growing) {
    path = files.path();
    recovery = new Recovery(files, LogOptions.DEFAULT, identity, growing);
  }

  public Recovered recovered() {
    return recovery.recovered();
  }

  /// Passes on every entry that a state lacks, in batches, whether it is committed or not.
  ///
  /// @param applied the state's last applied position
  /// @param installed the position of the installed snapshot, if the state still carries its mark
  /// @return the hard state that a member would start with
  /// @throws DamagedLogException if the log and the state do not fit, see [LogAlignment]
  public HardState replay(
      LogPosition applied, @Nullable LogPosition installed, Consumer<List<Entry>> batches) {
    Recovered found = recovered();
    if (!LogAlignment.continues(recovery.contents::term, found, path, applied, installed)) {
      return LogAlignment.following(found.hardState(), applied);
    }
    long next = applied.index() + 1;
    while (next <= found.last().index()) {
      List<Entry> batch = entriesFrom(next);
      batches.accept(batch);
      next += batch.size();
    }
    return found.hardState();
  }

  private List<Entry> entriesFrom(long from) {
    LogContents contents = recovery.contents;
    long until = contents.lastIndex() + 1;
    if (from >= contents.recentFirst()) {
      return contents.recent(from, until, BATCH_BYTES);
    }
    LogContents.Mark mark = contents.markFor(from);
    return recovery.segments.stream()
        .filter(segment -> segment.number == mark.place().segment())
        .findFirst()
        .orElseThrow()
        .read(recovery.newestHeader().salt(), mark, from, until, BATCH_BYTES);
  }

  /// The names of the segment files, oldest first.
  public List<String> segmentNames() {
    return recovery.segments.stream().map(segment -> segment.file.name()).toList();
  }

  @Override
  public void close() {
    recovery.dead().forEach(segment -> segment.file.close());
    recovery.segments.forEach(segment -> segment.file.close());
  }
}
