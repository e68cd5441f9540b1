package io.kvorum.node.core.kv.model;

import org.jspecify.annotations.Nullable;

/// One change of the API v2 tree.
///
/// @param previous the node before the change, if any
/// @param silent whether the event is kept in history without notifying watchers
public record V2Event(Action action, V2Node node, @Nullable V2Node previous, boolean silent) {

  /// The kinds, by their number in the store.
  public enum Action {
    GET("get"),
    CREATE("create"),
    SET("set"),
    UPDATE("update"),
    DELETE("delete"),
    COMPARE_AND_SWAP("compareAndSwap"),
    COMPARE_AND_DELETE("compareAndDelete"),
    EXPIRE("expire");

    private final String text;

    Action(String text) {
      this.text = text;
    }

    /// The name in responses.
    public String text() {
      return text;
    }
  }

  /// The v2 index of the change.
  public long index() {
    return node.modifiedIndex();
  }

  /// Whether a directory was deleted or expired.
  public boolean endsDirectory() {
    return previous != null
        && previous.directory()
        && (action == Action.DELETE || action == Action.EXPIRE);
  }
}
