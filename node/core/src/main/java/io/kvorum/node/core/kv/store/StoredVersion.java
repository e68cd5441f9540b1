package io.kvorum.node.core.kv.store;

import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.KeyValue;

/// One version of a key as it is stored. `mod` and `sub` are its position in history.
///
/// @param value empty while a large value is still to be read from HISTORY
/// @param trail see [Trail]; only a current version has one
public record StoredVersion(
    long mod,
    int sub,
    long create,
    long version,
    long lease,
    Bytes value,
    int valueLength,
    Bytes trail) {
  public StoredVersion(long mod, int sub, long create, long version, long lease, Bytes value) {
    this(mod, sub, create, version, lease, value, value.length(), Bytes.EMPTY);
  }

  public KeyValue of(Bytes key) {
    return new KeyValue(key, create, mod, version, lease, value);
  }

  public boolean isAt(long main, int subRevision) {
    return mod == main && sub == subRevision;
  }

  public boolean lacksValue() {
    return value.length() < valueLength;
  }

  public StoredVersion withoutValue() {
    return new StoredVersion(mod, sub, create, version, lease, Bytes.EMPTY, valueLength, trail);
  }

  public StoredVersion withTrail(Bytes next) {
    return new StoredVersion(mod, sub, create, version, lease, value, valueLength, next);
  }
}
