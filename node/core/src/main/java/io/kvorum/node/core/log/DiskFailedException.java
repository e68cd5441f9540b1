package io.kvorum.node.core.log;

/// A file operation failed. A failed write or sync of the log ends the process: the disk's content
/// is unknown afterwards, and a retry may falsely succeed.
public class DiskFailedException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  public DiskFailedException(String operation, String path, String reason, Throwable cause) {
    super("cannot " + operation + " " + path + ": " + reason, cause);
  }
}
