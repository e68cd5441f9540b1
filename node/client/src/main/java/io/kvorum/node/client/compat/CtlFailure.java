package io.kvorum.node.client.compat;

import io.kvorum.node.client.ErrorType;

/// Ends a command with a one-line message and an exit code. An empty message is not printed.
public final class CtlFailure extends Exception {

  private static final long serialVersionUID = 1;

  private final ExitStatus exitCode;
  private final String text;
  private final ErrorType type;

  private CtlFailure(ExitStatus exitCode, String text) {
    this(exitCode, text, ErrorType.OTHER);
  }

  private CtlFailure(ExitStatus exitCode, String text, ErrorType type) {
    super(text);
    this.type = type;
    this.exitCode = exitCode;
    this.text = text;
  }

  /// A request failed or timed out.
  public static CtlFailure error(String text) {
    return new CtlFailure(ExitStatus.ERROR, text);
  }

  /// The arguments are invalid.
  public static CtlFailure badArguments(String text) {
    return new CtlFailure(ExitStatus.BAD_ARGUMENTS, text);
  }

  /// Standard input is invalid.
  public static CtlFailure invalidInput(String text) {
    return new CtlFailure(ExitStatus.INVALID_INPUT, text);
  }

  /// An output format or option value is not supported.
  public static CtlFailure badFeature(String text) {
    return new CtlFailure(ExitStatus.BAD_FEATURE, text);
  }

  /// Restores the thread's interrupt flag; for a `catch` of `InterruptedException`.
  public static CtlFailure interrupted() {
    Thread.currentThread().interrupt();
    return new CtlFailure(ExitStatus.INTERRUPTED, "interrupted");
  }

  public static CtlFailure of(ExitStatus exitCode, String text) {
    return new CtlFailure(exitCode, text);
  }

  public CtlFailure withType(ErrorType newType) {
    return new CtlFailure(exitCode, text, newType);
  }

  /// Why the store has failed the call; `OTHER` for ctl's own failures.
  public ErrorType type() {
    return type;
  }

  public ExitStatus exitCode() {
    return exitCode;
  }

  public String text() {
    return text;
  }
}
