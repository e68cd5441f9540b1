package io.kvorum.node.core.kv.read;

import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.KeyRange;
import io.kvorum.node.core.kv.store.StoredVersion;
import org.jspecify.annotations.Nullable;

/// The keys that exist at one revision.
public interface Keyspace {

  @Nullable StoredVersion get(Bytes key);

  /// Like [#get], but it may lack a large value.
  default @Nullable StoredVersion head(Bytes key) {
    return get(key);
  }

  /// Iterates over the range in ascending order. The caller must close the walk.
  KeyWalk walk(KeyRange range);

  /// The exact number of keys in the range.
  long count(KeyRange range);
}
