package io.kvorum.node.core.kv.v2;

import io.kvorum.node.core.kv.model.V2Node;
import io.kvorum.node.core.kv.store.KvStore;
import io.kvorum.node.core.kv.store.KvStore.Space;
import io.kvorum.node.core.kv.store.Rows;
import java.util.Arrays;
import java.util.Objects;

/// Fills an empty tree with the nodes of a [V2Walk]. The tree gets no events, so a watch from an
/// earlier index is told that its history is cleared.
public final class V2Import {

  private final KvStore.Batch batch;
  private boolean hasRoot;
  private byte[] lastKey = Rows.NOTHING;

  public V2Import(KvStore.Batch batch) {
    this.batch = batch;
  }

  /// Adds a node. Returns false if a walk could not have given it next.
  public boolean maybeAdd(V2Node node) {
    String path = node.path();
    if (!hasRoot) {
      hasRoot = true;
      batch.put(Space.V2, V2Rows.indexKey(), V2Rows.index(node.modifiedIndex()));
      return path.equals("/") && node.modifiedIndex() > 0;
    }
    if (!path.startsWith("/") || path.endsWith("/") || path.contains("//")) {
      return false;
    }
    byte[] key = V2Rows.nodeKey(path);
    if (Arrays.compareUnsigned(key, lastKey) <= 0) {
      return false;
    }
    lastKey = key;
    var entry =
        new V2Entry(
            node.directory(),
            node.createdIndex(),
            node.modifiedIndex(),
            node.expiration(),
            Objects.requireNonNullElse(node.value(), ""));
    batch.put(Space.V2, key, V2Rows.entry(entry));
    if (entry.expiration() != 0) {
      batch.put(Space.V2, V2Rows.expirationKey(entry.expiration(), path), Rows.NOTHING);
    }
    return true;
  }
}
