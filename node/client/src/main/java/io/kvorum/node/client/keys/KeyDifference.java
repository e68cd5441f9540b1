package io.kvorum.node.client.keys;

import com.google.protobuf.ByteString;
import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.client.keys.KeyMergeJoin.Pair;
import io.kvorum.node.proto.mvcc.KeyValue;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/// A key whose value or lease differs between the old state and the new one.
///
/// @param before null if the key was added
/// @param after null if the key was deleted
public record KeyDifference(ByteString key, @Nullable KeyValue before, @Nullable KeyValue after) {
  /// What has happened to the key.
  public enum Kind {
    ADDED,
    CHANGED,
    DELETED
  }

  /// Returns the next difference in a join of old and new keys, or null at its end.
  public static @Nullable KeyDifference next(KeyMergeJoin join) throws ClientFailure, IOException {
    for (Pair pair = join.next(); pair != null; pair = join.next()) {
      KeyDifference found = of(pair);
      if (!found.isNone()) {
        return found;
      }
    }
    return null;
  }

  public static KeyDifference of(Pair pair) {
    return switch (pair) {
      case Pair.SourceOnly(KeyValue before) -> new KeyDifference(before.getKey(), before, null);
      case Pair.TargetOnly(KeyValue after) -> new KeyDifference(after.getKey(), null, after);
      case Pair.Both(KeyValue before, KeyValue after) ->
          new KeyDifference(before.getKey(), before, after);
    };
  }

  /// Whether value and lease are the same in both states.
  public boolean isNone() {
    return wasBefore(after);
  }

  public long bytes() {
    return (before == null ? 0L : before.getSerializedSize())
        + (after == null ? 0L : after.getSerializedSize());
  }

  /// Whether this is the key's old content. Revisions and versions do not count.
  boolean wasBefore(@Nullable KeyValue content) {
    if (before == null || content == null) {
      return before == null && content == null;
    }
    return before.getValue().equals(content.getValue()) && before.getLease() == content.getLease();
  }

  public Kind kind() {
    if (before == null) {
      return Kind.ADDED;
    }
    return after == null ? Kind.DELETED : Kind.CHANGED;
  }
}
