package io.kvorum.node.core.kv.model;

/// What a role may do with a range of keys, in etcd's notation of ranges.
public record Permission(Type type, Bytes key, Bytes rangeEnd) {

  /// The kinds of access.
  public enum Type {
    READ,
    WRITE,
    READ_WRITE
  }

  /// Whether the range may be granted: it has a start key and is not empty.
  public boolean isValid() {
    return !key.isEmpty() && !range().isEmpty();
  }

  public KeyRange range() {
    return KeyRange.of(key, rangeEnd);
  }

  public boolean isOn(Bytes otherKey, Bytes otherEnd) {
    return key.equals(otherKey) && rangeEnd.equals(otherEnd);
  }
}
