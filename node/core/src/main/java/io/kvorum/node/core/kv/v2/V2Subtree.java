package io.kvorum.node.core.kv.v2;

import io.kvorum.node.core.kv.model.ResponseBudget;
import io.kvorum.node.core.kv.model.V2Node;
import io.kvorum.node.core.kv.store.Rows;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Reads a directory with its children or all its descendants. It does not recurse, because a tree
/// may be thousands of levels deep.
final class V2Subtree {

  /// A response is in memory several times: as nodes, as text and as bytes in transit.
  private static final int FORMS = 4;

  private final V2Rows.V2Reader rows;
  private final boolean recursive;
  private final long now;
  private final ResponseBudget room;

  /// The directories from the root down to the one being read.
  private final Deque<Open> open = new ArrayDeque<>();

  /// A directory with children still to be read.
  private record Open(V2Node directory, Iterator<V2Node> rest, List<V2Node> done) {}

  V2Subtree(V2Rows.V2Reader rows, boolean recursive, long now, ResponseBudget room) {
    this.rows = rows;
    this.recursive = recursive;
    this.now = now;
    this.room = room;
  }

  /// Returns the directory with its contents; null if they do not fit in the budget.
  @Nullable V2Node maybeRead(V2Node root) {
    boolean fits = maybeOpen(root);
    while (fits) {
      Open lowest = open.element();
      if (lowest.rest().hasNext()) {
        V2Node child = lowest.rest().next();
        if (recursive && child.directory()) {
          fits = maybeOpen(child);
        } else {
          lowest.done().add(child);
        }
      } else {
        open.pop();
        V2Node whole = lowest.directory().with(lowest.done());
        if (open.isEmpty()) {
          return whole;
        }
        open.element().done().add(whole);
      }
    }
    return null;
  }

  private boolean maybeOpen(V2Node directory) {
    String path = directory.path().isEmpty() ? "/" : directory.path();
    byte[] prefix = V2Rows.childrenOf(path);
    var children = new ArrayList<V2Node>();
    var fits = new boolean[] {true};
    rows.scan(
        prefix,
        Rows.prefixEnd(prefix),
        (key, row) -> {
          String name = V2Rows.name(key, prefix);
          if (!name.startsWith("_")) {
            children.add(V2Rows.entry(row).shown(V2Rows.child(path, name), now));
            long bytes = (long) path.length() + name.length() + row.length;
            fits[0] = room.tryAcquire(ResponseBudget.OVERHEAD_BYTES + FORMS * bytes);
          }
          return fits[0];
        });
    open.push(new Open(directory, children.iterator(), new ArrayList<>()));
    return fits[0];
  }
}
