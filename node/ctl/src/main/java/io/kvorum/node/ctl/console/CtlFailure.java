package io.kvorum.node.ctl.console;

/// A command that cannot go on: one line for the user and the exit code.
public final class CtlFailure extends Exception {

  private static final long serialVersionUID = 1;

  private final ExitStatus exitCode;
  private final String text;

  private CtlFailure(ExitStatus exitCode, String text) {
    super(text);
    this.exitCode = exitCode;
    this.text = text;
  }

  /// A request that the store refused or did not answer.
  public static CtlFailure error(String text) {
    return new CtlFailure(ExitStatus.ERROR, text);
  }

  /// Arguments that make no sense.
  public static CtlFailure badArguments(String text) {
    return new CtlFailure(ExitStatus.BAD_ARGUMENTS, text);
  }

  /// Input (not arguments) that makes no sense.
  public static CtlFailure invalidInput(String text) {
    return new CtlFailure(ExitStatus.INVALID_INPUT, text);
  }

  /// An output format or order that does not exist.
  public static CtlFailure badFeature(String text) {
    return new CtlFailure(ExitStatus.BAD_FEATURE, text);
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
