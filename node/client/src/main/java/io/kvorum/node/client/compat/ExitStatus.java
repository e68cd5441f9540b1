package io.kvorum.node.client.compat;

/// An exit code, numbered as in etcdctl. `lock` passes on the exit code of its child process.
public record ExitStatus(int number) {
  public static final ExitStatus OK = new ExitStatus(0);
  public static final ExitStatus ERROR = new ExitStatus(1);
  public static final ExitStatus BAD_CONNECTION = new ExitStatus(2);
  public static final ExitStatus INVALID_INPUT = new ExitStatus(3);
  public static final ExitStatus BAD_FEATURE = new ExitStatus(4);
  public static final ExitStatus INTERRUPTED = new ExitStatus(5);
  public static final ExitStatus IO = new ExitStatus(6);
  static final ExitStatus BAD_ARGUMENTS = new ExitStatus(128);

  /// The code that a shell reports after SIGPIPE.
  public static final ExitStatus BROKEN_PIPE = new ExitStatus(128 + 13);
}
