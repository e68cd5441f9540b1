package io.kvorum.node.client.keys;

import com.google.protobuf.ByteString;
import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.proto.mvcc.KeyValue;
import java.io.IOException;
import java.util.Comparator;
import org.jspecify.annotations.Nullable;

/// Iterates over the keys of source and target together, in key order.
public final class KeyMergeJoin {

  private static final Comparator<ByteString> ORDER =
      ByteString.unsignedLexicographicalComparator();

  /// The entries of both clusters for one key.
  public sealed interface Pair {
    record SourceOnly(KeyValue source) implements Pair {}

    record TargetOnly(KeyValue target) implements Pair {}

    record Both(KeyValue source, KeyValue target) implements Pair {}
  }

  private final SortedKeys source;
  private final SortedKeys target;

  public KeyMergeJoin(SortedKeys source, SortedKeys target) {
    this.source = source;
    this.target = target;
  }

  /// The next key's pair, or null when both sides are exhausted.
  public @Nullable Pair next() throws ClientFailure, IOException {
    KeyValue left = source.peek();
    KeyValue right = target.peek();
    if (left != null && (right == null || ORDER.compare(left.getKey(), right.getKey()) < 0)) {
      var _ = source.next();
      return new Pair.SourceOnly(left);
    }
    if (right == null) {
      return null;
    }
    var _ = target.next();
    if (left == null || !left.getKey().equals(right.getKey())) {
      return new Pair.TargetOnly(right);
    }
    var _ = source.next();
    return new Pair.Both(left, right);
  }
}
