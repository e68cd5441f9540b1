package io.kvorum.node.core.kv.model;

/// The replicated record of an import. Only a restore makes a standby, and its mode never goes
/// back.
///
/// @param note what the store keeps for those who run the import
public record Standby(long version, Mode mode, Bytes note) {
  public static final Standby NONE = new Standby(0, Mode.OPEN, Bytes.EMPTY);

  /// What clients may do.
  public enum Mode {
    /// Only a [StandbyCommand] changes keys, leases and users.
    CLOSED,
    /// Clients write. The copied leases are pinned: they do not expire, because their holders may
    /// still renew them at the source.
    DRAINING,
    OPEN
  }

  public boolean closed() {
    return mode == Mode.CLOSED;
  }
}
