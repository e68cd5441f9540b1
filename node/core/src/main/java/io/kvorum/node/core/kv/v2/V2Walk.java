package io.kvorum.node.core.kv.v2;

import io.kvorum.node.core.kv.model.V2Node;
import io.kvorum.node.core.kv.store.KvStore;
import io.kvorum.node.core.kv.store.Rows;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Iterates over all nodes of the tree, also hidden ones, for a backup. [V2Import] takes them in
/// this order. Close it before its view.
///
/// The root comes first, with the tree's index as its modified index. A tree that has never been
/// written to has no nodes at all.
public final class V2Walk implements AutoCloseable {

  private final long index;
  private final KvStore.Cursor rows;
  private boolean hasBegun;

  V2Walk(KvStore.Reader reader, long index) {
    this.index = index;
    byte[] prefix = V2Rows.nodes();
    rows = reader.passing(KvStore.Space.V2, prefix, Rows.prefixEnd(prefix));
  }

  /// The next node without its children and its time to live, or null at the end.
  public @Nullable V2Node next() {
    if (!hasBegun && index > 0) {
      hasBegun = true;
      return new V2Node("/", null, true, 0, 0, List.of(), index, 0);
    }
    if (!rows.next()) {
      return null;
    }
    V2Entry entry = V2Rows.entry(rows.value());
    return entry.shown(V2Rows.path(rows.key()), entry.expiration());
  }

  @Override
  public void close() {
    rows.close();
  }
}
