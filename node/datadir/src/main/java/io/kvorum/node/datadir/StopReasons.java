package io.kvorum.node.datadir;

import io.kvorum.node.config.ExitCode;
import io.kvorum.node.config.StartFailure;
import io.kvorum.node.config.Version;
import io.kvorum.node.core.kv.apply.FeatureLevelException;
import io.kvorum.node.core.kv.model.NewerFormatException;
import io.kvorum.node.core.log.DamagedLogException;
import io.kvorum.node.core.log.DiskFailedException;
import io.kvorum.node.core.log.IncompatibleLogException;
import io.kvorum.node.core.raft.LostEntriesException;
import io.kvorum.node.core.replica.OtherHistoryException;
import io.kvorum.node.net.limits.OversizedEntries;
import io.kvorum.node.storage.rocksdb.StoreFailure;
import java.io.UncheckedIOException;

/// Maps a stage's failure to the reason for which the member stops.
public final class StopReasons {
  private StopReasons() {}

  public static StopReason of(Throwable failure) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      switch (cause) {
        case DiskFailedException _, UncheckedIOException _ -> {
          return new StopReason.DiskFailed(failure);
        }
        case DamagedLogException _, LostEntriesException _ -> {
          return new StopReason.Damaged(cause);
        }
        case OtherHistoryException _ -> {
          return new StopReason.OtherHistory(cause);
        }
        case FeatureLevelException _, NewerFormatException _ -> {
          return new StopReason.Newer(failure);
        }
        case IncompatibleLogException rejected -> {
          return of(rejected, failure);
        }
        case StoreFailure store -> {
          return of(store, failure);
        }
        default -> {}
      }
    }
    return new StopReason.Defect(failure);
  }

  /// The exit code and the termination message of a member that stops by itself.
  public static StartFailure explain(StopReason reason) {
    return switch (reason) {
      case StopReason.Removed() -> StartFailure.removed();
      case StopReason.DiskFailed(Throwable cause) ->
          StartFailure.ofDisk(String.valueOf(cause.getMessage()), cause);
      case StopReason.Damaged(Throwable cause) ->
          cause instanceof DamagedLogException || cause instanceof LostEntriesException
              ? new StartFailure(ExitCode.DAMAGED_LOG, String.valueOf(cause.getMessage()), cause)
              : new StartFailure(
                  ExitCode.DAMAGED_STATE,
                  "the state database is damaged: " + cause.getMessage(),
                  cause);
      case StopReason.OtherHistory(Throwable cause) ->
          new StartFailure(ExitCode.OTHER_HISTORY, String.valueOf(cause.getMessage()));
      case StopReason.Newer(Throwable cause) ->
          new StartFailure(
              ExitCode.NEWER_DATA,
              "a newer version is needed: %s (this member runs %s)"
                  .formatted(cause.getMessage(), Version.product()));
      case StopReason.Defect(Throwable cause) -> ofDefect(cause);
    };
  }

  /// Explains an unexpected failure. It is a bug, unless memory, a library or a class is missing.
  public static StartFailure ofDefect(Throwable failure) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof StartFailure known) {
        return known;
      }
      if (cause instanceof OutOfMemoryError) {
        return new StartFailure(
            ExitCode.OUT_OF_MEMORY,
            OversizedEntries.advice().orElse("the memory limit is too low") + ": " + cause,
            failure);
      }
      if (cause instanceof UnsatisfiedLinkError || cause instanceof ClassNotFoundException) {
        return new StartFailure(
            ExitCode.BROKEN_INSTALLATION,
            "a library is missing or cannot be loaded: " + cause.getMessage());
      }
    }
    return new StartFailure(ExitCode.INTERNAL, "a bug in Kvorum: " + failure, failure);
  }

  private static StopReason of(IncompatibleLogException rejected, Throwable failure) {
    return switch (rejected.reason()) {
      case NEWER_FORMAT -> new StopReason.Newer(failure);
      case NOT_OURS -> new StopReason.Damaged(failure);
    };
  }

  private static StopReason of(StoreFailure store, Throwable failure) {
    return switch (store.kind()) {
      case FAILED_DISK, NO_SPACE -> new StopReason.DiskFailed(failure);
      case DAMAGED -> new StopReason.Damaged(failure);
      case NEWER_FORMAT -> new StopReason.Newer(failure);
      case MISUSED -> new StopReason.Defect(failure);
    };
  }

  /// Converts a failure during start to one with an exit code.
  public static StartFailure atStart(RuntimeException failure) {
    return switch (failure) {
      case StartFailure known -> known;
      case IncompatibleLogException rejected
          when rejected.reason() == IncompatibleLogException.Reason.NOT_OURS ->
          new StartFailure(ExitCode.IDENTITY_LOST, String.valueOf(failure.getMessage()), failure);
      default -> explain(of(failure));
    };
  }
}
