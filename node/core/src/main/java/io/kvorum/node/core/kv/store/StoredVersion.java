package io.kvorum.node.core.kv.store;

import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.KeyValue;

/// One version of a key as it is stored. `mod` and `sub` are its position in history.
public record StoredVersion(long mod, int sub, long create, long version, long lease, Bytes value) {

  public KeyValue of(Bytes key) {
    return new KeyValue(key, create, mod, version, lease, value);
  }

  public boolean isAt(long main, int subRevision) {
    return mod == main && sub == subRevision;
  }
}
