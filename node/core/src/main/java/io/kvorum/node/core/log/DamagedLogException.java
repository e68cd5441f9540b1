package io.kvorum.node.core.log;

/// Durable data in the log is lost or altered. This is not a torn tail, which recovery truncates.
/// The member may have acknowledged the data, so it must not continue.
public final class DamagedLogException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  private final String path;
  private final long offset;

  /// A header or record is corrupt.
  public DamagedLogException(String path, long offset, String damage) {
    this("the log is damaged: %s at offset %d: %s".formatted(path, offset, damage), path, offset);
  }

  /// The log or the state has lost data that the other depends on.
  public DamagedLogException(String path, String loss) {
    this("the log does not match the state: %s: %s".formatted(path, loss), path, 0);
  }

  private DamagedLogException(String damage, String path, long offset) {
    super(
        damage
            + "; nothing was changed. If the other members are healthy, remove this member from the cluster, move its data directory aside and add it again. Otherwise keep the directory, and restore every member from the same backup");
    this.path = path;
    this.offset = offset;
  }

  public String path() {
    return path;
  }

  /// Where the damaged header or record begins.
  public long offset() {
    return offset;
  }
}
