package io.kvorum.node.core.kv.model;

/// One version of a key, as clients see it.
///
/// The key of a delete event carries only its key and mod revision; all else is zero or empty.
public record KeyValue(
    Bytes key, long createRevision, long modRevision, long version, long lease, Bytes value) {
  /// The longest key that may be written. The store keeps whole keys in its indexes, which are in
  /// memory. Applying an entry does not depend on this limit.
  public static final int MAX_KEY_BYTES = 8 << 10;

  /// The highest revision that is taken from another store. Bumps and writes cannot make it
  /// overflow.
  public static final long MAX_IMPORTED_REVISION = 1L << 62;

  /// Returns the key-value of a delete event.
  public static KeyValue deleted(Bytes key, long modRevision) {
    return new KeyValue(key, 0, modRevision, 0, 0, Bytes.EMPTY);
  }

  /// The same version without its value.
  public KeyValue withoutValue() {
    return new KeyValue(key, createRevision, modRevision, version, lease, Bytes.EMPTY);
  }
}
