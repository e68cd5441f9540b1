package io.kvorum.node.etcdformat;

/// The file is not a backup, or is damaged or truncated.
public final class DamagedBackupException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  DamagedBackupException(String message) {
    super(message);
  }
}
