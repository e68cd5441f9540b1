package io.kvorum.node.runtime.config;

import java.io.IOException;
import java.net.BindException;

/// A reason not to start, or not to go on, in one line for the person who reads the log, with the
/// code the process ends with.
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

  /// Bad configuration: one line with the name, the value, and what would be right.
  public static StartFailure configuration(String message) {
    return new StartFailure(ExitCode.FATAL, message);
  }

  /// A port that can't be opened.
  public static StartFailure cannotListen(String where, IOException failure) {
    Throwable cause = failure.getCause() == null ? failure : failure.getCause();
    String why = String.valueOf(cause.getMessage());
    // Netty tells the same by an exception and in words of its own.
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
