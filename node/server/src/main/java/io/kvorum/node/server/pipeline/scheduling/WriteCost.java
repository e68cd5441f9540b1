package io.kvorum.node.server.pipeline.scheduling;

import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.core.kv.model.Compare;
import io.kvorum.node.core.kv.model.Operation;
import io.kvorum.node.core.kv.model.Quota;
import io.kvorum.node.core.kv.model.RangeQuery;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.core.kv.store.StoredVersion;

/// An estimate of what a write costs.
///
/// @param entryBytes the size of its log entry
/// @param storedBytes what it adds to the store; 0 if it must not wait for space
/// @param copies how many stored values it writes again. They may grow before it is applied
/// @param scannedRows what it reads, compares or deletes
public record WriteCost(Kind kind, int entryBytes, long storedBytes, int copies, long scannedRows) {
  private static final int SMALL_BYTES = 8 << 10;

  /// A call and a scanned row take about as long as this many bytes of a value.
  private static final int CALL_BYTES = 2 << 10;

  private static final int ROW_BYTES = 32;

  /// Stored values have any size. Reading one counts as this many rows.
  private static final int ROWS_PER_VALUE = 256;

  private static final int VALUES_PER_RANGE = 16;

  /// The rows are an upper bound, so one scan must not fill a window.
  private static final int MAX_SCAN_BYTES = 4 << 20;

  /// A copied value may have grown since the estimate.
  private static final int MIN_COPY_BYTES = 32 << 10;

  /// Writes of different kinds never wait for each other.
  public enum Kind {
    /// It needs no space, or frees some.
    UNPACED,
    SMALL,
    LARGE,
    /// It adds to the users and roles.
    ACCOUNTS;

    public static Kind storing(long bytes) {
      if (bytes == 0) {
        return UNPACED;
      }
      return bytes <= SMALL_BYTES ? SMALL : LARGE;
    }
  }

  /// Reads the size of each value that the command copies, and nothing else.
  ///
  /// @param mayWait false to read only [ReadView#cached]
  public static WriteCost of(Command command, int entryBytes, ReadView view, boolean mayWait) {
    var sums = new Sums(view, mayWait);
    if (command instanceof Operation operation) {
      sums.add(operation);
    }
    // A write puts a key at most once. Nested branches could otherwise save up many quotas.
    long stored = Quota.cost(command) + Math.min(sums.copiedBytes, view.liveBytes());
    Kind kind = view.accounts().wouldGrow(command) ? Kind.ACCOUNTS : Kind.storing(stored);
    return new WriteCost(kind, entryBytes, stored, sums.copies, sums.rows);
  }

  /// How long it occupies the log, the links and the apply stage, as the size of a value.
  long workBytes() {
    long scan = Math.min(scannedRows * ROW_BYTES, MAX_SCAN_BYTES);
    return CALL_BYTES
        + Math.max(Math.max(entryBytes, storedBytes), copies > 0 ? MIN_COPY_BYTES : 0)
        + scan;
  }

  private static final class Sums {
    private final ReadView view;
    private final boolean mayWait;
    private int copies;
    private long copiedBytes;
    private long rows;

    Sums(ReadView view, boolean mayWait) {
      this.view = view;
      this.mayWait = mayWait;
    }

    void add(Operation operation) {
      switch (operation) {
        case Command.Put put when put.ignoreValue() -> {
          StoredVersion current = (mayWait ? view : view.cached()).present().head(put.key());
          copies++;
          copiedBytes += current == null ? 0 : current.valueLength();
        }
        case Command.DeleteRange delete -> add(RangeQuery.of(delete.key(), delete.rangeEnd()));
        case Command.Put put -> rows += put.previousWanted() ? ROWS_PER_VALUE : 0;
        case RangeQuery read -> {
          boolean isLimited = read.limit() > 0 && read.target() != RangeQuery.SortTarget.VALUE;
          long values = isLimited ? Math.min(read.limit(), VALUES_PER_RANGE) : VALUES_PER_RANGE;
          rows += view.maxRowsOf(read) + ROWS_PER_VALUE * (read.rangeEnd().isEmpty() ? 1 : values);
        }
        case Command.Txn txn -> {
          for (Compare compare : txn.compares()) {
            boolean readsValues = compare.target() == Compare.Target.VALUE;
            if (readsValues && !compare.rangeEnd().isEmpty()) {
              // No response bounds what this reads.
              rows += MAX_SCAN_BYTES / ROW_BYTES;
            } else if (readsValues || !compare.rangeEnd().isEmpty()) {
              add(RangeQuery.of(compare.key(), compare.rangeEnd()));
            }
          }
          txn.success().forEach(this::add);
          txn.failure().forEach(this::add);
        }
      }
    }
  }
}
