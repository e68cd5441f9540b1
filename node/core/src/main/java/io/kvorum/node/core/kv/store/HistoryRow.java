package io.kvorum.node.core.kv.store;

import io.kvorum.node.core.kv.model.Bytes;

/// One change in the order of history.
public record HistoryRow(long main, int sub, Kind kind, Bytes key) {

  /// CREATE is the put of a key that did not exist, UPDATE that of one that did.
  public enum Kind {
    CREATE,
    UPDATE,
    DELETE
  }
}
