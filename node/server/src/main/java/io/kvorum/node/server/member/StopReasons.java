package io.kvorum.node.server.member;

import io.kvorum.node.core.kv.apply.FeatureLevelException;
import io.kvorum.node.core.log.DamagedLogException;
import io.kvorum.node.core.log.DiskFailedException;
import io.kvorum.node.core.log.RefusedLogException;
import io.kvorum.node.core.raft.LostEntriesException;
import io.kvorum.node.runtime.config.ExitCode;
import io.kvorum.node.runtime.config.StartFailure;
import io.kvorum.node.server.stage.MemberEvents.StopReason;
import io.kvorum.node.storage.rocksdb.StoreFailure;
import java.io.UncheckedIOException;
import java.util.Optional;

/// Maps a stage's failure to the reason for which the member stops.
public final class StopReasons {
  private StopReasons() {}

  static StopReason of(Throwable failure) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      switch (cause) {
        case DiskFailedException _, UncheckedIOException _ -> {
          return new StopReason.DiskFailed(failure);
        }
        case DamagedLogException _, LostEntriesException _ -> {
          return new StopReason.Damaged(cause);
        }
        case FeatureLevelException _ -> {
          return new StopReason.Newer(failure);
        }
        case RefusedLogException refused -> {
          return of(refused, failure);
        }
        case StoreFailure store -> {
          return of(store, failure);
        }
        default -> {}
      }
    }
    return new StopReason.Defect(failure);
  }

  /// Returns a start failure if the cause is a missing native library or class.
  public static Optional<StartFailure> ofInstallation(Throwable failure) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof UnsatisfiedLinkError || cause instanceof ClassNotFoundException) {
        return Optional.of(
            new StartFailure(
                ExitCode.BROKEN_INSTALLATION,
                "a library is missing or cannot be loaded: " + cause.getMessage(),
                failure));
      }
    }
    return Optional.empty();
  }

  /// Whether the damage is in the log rather than the state.
  public static boolean isOfTheLog(Throwable damage) {
    return damage instanceof DamagedLogException || damage instanceof LostEntriesException;
  }

  private static StopReason of(RefusedLogException refused, Throwable failure) {
    return switch (refused.reason()) {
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
    if (failure instanceof StartFailure known) {
      return known;
    }
    ExitCode code =
        switch (failure) {
          case DamagedLogException _ -> ExitCode.DAMAGED_LOG;
          case RefusedLogException refused
              when refused.reason() == RefusedLogException.Reason.NOT_OURS ->
              ExitCode.IDENTITY_LOST;
          default ->
              switch (of(failure)) {
                case StopReason.DiskFailed _ -> ExitCode.DISK_FAILED;
                case StopReason.Damaged _ -> ExitCode.DAMAGED_STATE;
                case StopReason.Newer _ -> ExitCode.NEWER_DATA;
                case StopReason.Removed _ -> ExitCode.REMOVED;
                case StopReason.Defect _ -> ExitCode.INTERNAL;
              };
        };
    return ofInstallation(failure)
        .orElseGet(() -> new StartFailure(code, String.valueOf(failure.getMessage()), failure));
  }
}
