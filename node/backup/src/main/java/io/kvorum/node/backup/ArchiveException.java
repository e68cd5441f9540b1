package io.kvorum.node.backup;

import io.kvorum.node.backup.destination.DestinationException;
import java.io.IOException;
import java.io.Serial;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/// Work on an archive has failed. The message names what to fix, and the next step.
public final class ArchiveException extends RuntimeException {

  @Serial private static final long serialVersionUID = 1;

  /// The kind of a failure, as results and conditions name it.
  public enum Reason {
    ACCESS_DENIED("AccessDenied"),
    DESTINATION_FULL("DestinationFull"),
    DESTINATION_UNAVAILABLE("DestinationUnavailable"),
    DESTINATION_IN_USE("DestinationInUse"),
    DAMAGED("Damaged"),
    NO_BACKUP("NoBackup"),
    AMBIGUOUS_CLUSTER("AmbiguousCluster"),
    /// The newest backups are in another destination.
    BACKUPS_MOVED("BackupsMoved"),
    OUT_OF_RANGE("OutOfRange"),
    HASH_MISMATCH("HashMismatch"),
    STORE_UNAVAILABLE("StoreUnavailable"),
    /// The store answers, but denies the call, or is corrupt.
    REQUEST_REJECTED("RequestRejected"),
    DISK_FULL("DiskFull"),
    DATA_DIR_NOT_EMPTY("DataDirNotEmpty"),
    NO_DATA("NoData"),
    SOURCE_UNAVAILABLE("SourceUnavailable"),
    INVALID_ARGUMENT("InvalidArgument"),
    INTERNAL("Internal");

    private final String text;

    Reason(String text) {
      this.text = text;
    }

    public String text() {
      return text;
    }
  }

  private final Reason reason;

  public ArchiveException(Reason reason, String message) {
    this(reason, message, null);
  }

  public ArchiveException(Reason reason, String message, @Nullable Throwable cause) {
    super(message, cause);
    this.reason = reason;
  }

  public static ArchiveException of(DestinationException failure) {
    Reason reason =
        switch (failure.kind()) {
          case ACCESS_DENIED -> Reason.ACCESS_DENIED;
          case MISSING -> Reason.DAMAGED;
          case FULL -> Reason.DESTINATION_FULL;
          case UNAVAILABLE, NO_SUCH_BUCKET -> Reason.DESTINATION_UNAVAILABLE;
        };
    return new ArchiveException(reason, String.valueOf(failure.getMessage()), failure);
  }

  /// The failure of a work file.
  public static ArchiveException of(Path file, IOException failure) {
    String words = failure.toString();
    boolean full = words.contains("No space left") || words.contains("quota exceeded");
    return new ArchiveException(
        full ? Reason.DISK_FULL : Reason.INVALID_ARGUMENT,
        "cannot use %s: %s; give a --work-dir that is writable and has room for three backups"
            .formatted(file, words),
        failure);
  }

  public Reason reason() {
    return reason;
  }

  public String text() {
    return String.valueOf(getMessage());
  }
}
