package io.kvorum.node.core.kv.model;

/// The replicated record of an import. A closed store takes writes only from the admin port, and
/// lets no lease expire. Only a restore makes one, and once it is open it stays so.
///
/// @param note what the store keeps for those who run the import
public record Standby(long version, boolean closed, Bytes note) {
  public static final Standby NONE = new Standby(0, false, Bytes.EMPTY);
  public static final Standby NEW = new Standby(0, true, Bytes.EMPTY);
}
