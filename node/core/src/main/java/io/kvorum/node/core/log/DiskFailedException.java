package io.kvorum.node.core.log;

/// A file operation failed. A failed write or sync of the log ends the process: the disk's content
/// is unknown afterwards, and a retry may falsely succeed.
public class DiskFailedException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  private final String operation;
  private final String path;

  public DiskFailedException(String operation, String path, String reason, Throwable cause) {
    super("cannot " + operation + " " + path + ": " + reason, cause);
    this.operation = operation;
    this.path = path;
  }

  /// What was tried, as a verb: `write`, `sync`, `open`.
  public final String operation() {
    return operation;
  }

  public final String path() {
    return path;
  }
}
