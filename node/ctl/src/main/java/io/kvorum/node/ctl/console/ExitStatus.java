package io.kvorum.node.ctl.console;

/// What the process answers its shell; the numbers are etcdctl's. Under a lock it is that of the
/// user's own command.
public record ExitStatus(int number) {
  public static final ExitStatus OK = new ExitStatus(0);
  public static final ExitStatus ERROR = new ExitStatus(1);
  public static final ExitStatus BAD_CONNECTION = new ExitStatus(2);
  public static final ExitStatus INVALID_INPUT = new ExitStatus(3);
  public static final ExitStatus BAD_FEATURE = new ExitStatus(4);
  public static final ExitStatus INTERRUPTED = new ExitStatus(5);
  public static final ExitStatus IO = new ExitStatus(6);
  static final ExitStatus BAD_ARGUMENTS = new ExitStatus(128);

  /// The reader of our output is gone: what a shell reports for a program that SIGPIPE ended.
  public static final ExitStatus BROKEN_PIPE = new ExitStatus(128 + 13);
}
