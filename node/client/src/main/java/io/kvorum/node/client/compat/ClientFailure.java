package io.kvorum.node.client.compat;

import io.kvorum.node.client.ErrorType;

/// Ends a command with a one-line message and an exit code. An empty message is not printed.
public final class ClientFailure extends Exception {

  private static final long serialVersionUID = 1;

  private final ExitStatus exitCode;
  private final String text;
  private final ErrorType type;

  private ClientFailure(ExitStatus exitCode, String text) {
    this(exitCode, text, ErrorType.OTHER);
  }

  private ClientFailure(ExitStatus exitCode, String text, ErrorType type) {
    super(text);
    this.type = type;
    this.exitCode = exitCode;
    this.text = text;
  }

  /// A request failed or timed out.
  public static ClientFailure error(String text) {
    return new ClientFailure(ExitStatus.ERROR, text);
  }

  /// The arguments are invalid.
  public static ClientFailure badArguments(String text) {
    return new ClientFailure(ExitStatus.BAD_ARGUMENTS, text);
  }

  /// Standard input is invalid.
  public static ClientFailure invalidInput(String text) {
    return new ClientFailure(ExitStatus.INVALID_INPUT, text);
  }

  /// An output format or option value is not supported.
  public static ClientFailure badFeature(String text) {
    return new ClientFailure(ExitStatus.BAD_FEATURE, text);
  }

  /// Restores the thread's interrupt flag; for a `catch` of `InterruptedException`.
  public static ClientFailure interrupted() {
    Thread.currentThread().interrupt();
    return new ClientFailure(ExitStatus.INTERRUPTED, "interrupted");
  }

  public static ClientFailure of(ExitStatus exitCode, String text) {
    return new ClientFailure(exitCode, text);
  }

  public ClientFailure withType(ErrorType newType) {
    return new ClientFailure(exitCode, text, newType);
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
