package io.kvorum.node.runtime.config;

import java.io.IOException;
import java.net.BindException;

/// A fatal error, with a one-line message for the log and an exit code.
public final class StartFailure extends RuntimeException {

  private static final long serialVersionUID = 1L;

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

  /// A port that can't be opened.
  public static StartFailure cannotListen(String where, IOException failure) {
    Throwable cause = failure.getCause() == null ? failure : failure.getCause();
    String why = String.valueOf(cause.getMessage());
    // Netty's native transport has its own exception type, so also match the text.
    String remedy =
        cause instanceof BindException || why.contains("in use") || why.contains("assign requested")
            ? "; the address must belong to this machine and the port must be free: stop"
                + " the process that uses it, or choose another port"
            : "";
    return configuration("cannot listen on " + where + ": " + why + remedy);
  }

  public ExitCode exitCode() {
    return exitCode;
  }
}
