package io.kvorum.node.config;

import com.google.common.base.Throwables;
import java.nio.file.AccessDeniedException;
import java.util.Locale;
import java.util.regex.Pattern;

/// A fatal error, with a one-line message for the log and an exit code.
public final class StartFailure extends RuntimeException {

  private static final long serialVersionUID = 1L;
  private static final Pattern FULL = Pattern.compile("(?i)no space left|quota exceeded");
  private static final Pattern DENIED =
      Pattern.compile("(?i)permission denied|read-only file system|operation not permitted");

  private final ExitCode exitCode;

  public StartFailure(ExitCode exitCode, String message) {
    super(message);
    this.exitCode = exitCode;
  }

  public StartFailure(ExitCode exitCode, String message, Throwable cause) {
    super(message, cause);
    this.exitCode = exitCode;
  }

  /// A configuration error. The message should give the name, the value and the fix.
  public static StartFailure configuration(String message) {
    return new StartFailure(ExitCode.FATAL, message);
  }

  /// The end of a removed member. Start scripts search the log for these words of etcd.
  public static StartFailure removed() {
    return new StartFailure(
        ExitCode.REMOVED, "the member has been permanently removed from the cluster");
  }

  /// A port that can't be opened.
  public static StartFailure cannotListen(String where, Throwable failure) {
    Throwable cause = failure.getCause() == null ? failure : failure.getCause();
    return new StartFailure(
        ExitCode.CANNOT_LISTEN, "cannot listen on " + where + ": " + cause.getMessage());
  }

  /// A file operation that failed. Neither Java nor RocksDB has types for all causes, so this
  /// matches the C library's messages.
  public static StartFailure ofDisk(String what, Throwable failure) {
    Throwable root = Throwables.getRootCause(failure);
    // The message of this exception is only the file's name.
    String why =
        root instanceof AccessDeniedException
            ? "permission denied: " + root.getMessage()
            : String.valueOf(root.getMessage());
    String message =
        what.toLowerCase(Locale.ROOT).contains(why.toLowerCase(Locale.ROOT))
            ? what
            : what + ": " + why;
    ExitCode code =
        FULL.matcher(message).find()
            ? ExitCode.DISK_FULL
            : DENIED.matcher(message).find() ? ExitCode.NO_PERMISSION : ExitCode.DISK_FAILED;
    return new StartFailure(code, message, failure);
  }

  public ExitCode exitCode() {
    return exitCode;
  }
}
