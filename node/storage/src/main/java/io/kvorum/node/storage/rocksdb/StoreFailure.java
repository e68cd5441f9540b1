package io.kvorum.node.storage.rocksdb;

import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;

/// The store can no longer be read or written safely. The process stops, and the kind determines
/// its exit code.
public final class StoreFailure extends RuntimeException {

  /// The kind of failure.
  public enum Kind {
    /// The disk failed a read, a write or a sync.
    FAILED_DISK,
    /// The disk is full.
    NO_SPACE,
    /// The stored data is corrupt.
    DAMAGED,
    /// The state was written by a newer program.
    NEWER_FORMAT,
    /// The store was used after closing, or with an invalid argument.
    MISUSED
  }

  private final Kind kind;

  public StoreFailure(Kind kind, String message, @Nullable Throwable cause) {
    super(message, cause);
    this.kind = kind;
  }

  static StoreFailure of(String operation, RocksDBException cause) {
    return new StoreFailure(kind(cause.getStatus()), operation + ": " + cause.getMessage(), cause);
  }

  /// At open, a missing file means damage, not a disk failure. The status does not distinguish
  /// them, so this matches the C library's message.
  static StoreFailure atOpen(String operation, RocksDBException cause) {
    boolean missing = String.valueOf(cause.getMessage()).contains("No such file or directory");
    return missing
        ? new StoreFailure(Kind.DAMAGED, operation + ": " + cause.getMessage(), cause)
        : of(operation, cause);
  }

  public Kind kind() {
    return kind;
  }

  /// Whether a write found no room, or a compaction was refused because it might find none. The
  /// refusal is the only code that RocksDB's Java API reports as `Undefined`.
  static boolean isNoSpace(Status status) {
    return status.getSubCode() == Status.SubCode.NoSpace
        || status.getCode() == Status.Code.Undefined;
  }

  private static Kind kind(@Nullable Status status) {
    if (status == null || status.getCode() == null) {
      return Kind.FAILED_DISK;
    }
    if (isNoSpace(status)) {
      return Kind.NO_SPACE;
    }
    return switch (status.getCode()) {
      case Corruption, NotSupported -> Kind.DAMAGED;
      case InvalidArgument, ShutdownInProgress -> Kind.MISUSED;
      case Ok,
          NotFound,
          IOError,
          MergeInProgress,
          Incomplete,
          TimedOut,
          Aborted,
          Busy,
          Expired,
          TryAgain,
          Undefined ->
          Kind.FAILED_DISK;
    };
  }
}
