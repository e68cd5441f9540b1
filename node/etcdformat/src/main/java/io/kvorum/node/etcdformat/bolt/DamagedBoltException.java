package io.kvorum.node.etcdformat.bolt;

/// The file is not a valid bbolt file.
public final class DamagedBoltException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  public DamagedBoltException(String message) {
    super(message);
  }
}
