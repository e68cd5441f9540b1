package io.kvorum.node.client.keys;

import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.proto.mvcc.KeyValue;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/// The keys of one revision with their values, in key order.
public interface SortedKeys {
  SortedKeys NONE =
      new SortedKeys() {
        @Override
        public @Nullable KeyValue peek() {
          return null;
        }

        @Override
        public @Nullable KeyValue next() {
          return null;
        }
      };

  /// Returns the next pair without consuming it, or null at the end.
  @Nullable KeyValue peek() throws ClientFailure, IOException;

  /// Takes the next pair; null at the end.
  @Nullable KeyValue next() throws ClientFailure, IOException;
}
