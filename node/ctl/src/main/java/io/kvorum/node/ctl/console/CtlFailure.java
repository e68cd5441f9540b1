package io.kvorum.node.ctl.console;

/// Ends a command with a one-line message and an exit code. An empty message is not printed.
public final class CtlFailure extends Exception {

  private static final long serialVersionUID = 1;

  private final ExitStatus exitCode;
  private final String text;

  private CtlFailure(ExitStatus exitCode, String text) {
    super(text);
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

  public ExitStatus exitCode() {
    return exitCode;
  }

  public String text() {
    return text;
  }
}
