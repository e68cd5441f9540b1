package io.kvorum.node.etcdformat;

import io.kvorum.node.etcdformat.bolt.BoltBucket;
import io.kvorum.node.etcdformat.bolt.BoltRows;
import io.kvorum.node.etcdformat.bolt.BoltTotals;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// The bucket of a backup that holds the tree of API v2. etcd keeps it without reading it.
///
/// Each row is one of the [V2Nodes]. Its key is its number, because a path may be longer than bbolt
/// allows for a key.
public final class V2Bucket {

  public static final String NAME = "kvorum_v2";

  private V2Bucket() {}

  /// Empty if there are no nodes, so that a store without API v2 has only etcd's buckets.
  public static Optional<BoltBucket> of(V2Nodes nodes) {
    BoltTotals totals = BoltTotals.NONE;
    try (V2Nodes.Cursor cursor = nodes.open()) {
      for (byte[] node = cursor.next(); node != null; node = cursor.next()) {
        totals = totals.plus(Long.BYTES, node.length);
      }
    }
    return totals.rows() == 0
        ? Optional.empty()
        : Optional.of(new BoltBucket(NAME, totals, () -> new NumberedRows(nodes.open())));
  }

  private static final class NumberedRows implements BoltRows {
    private final V2Nodes.Cursor nodes;
    private long number;
    private byte @Nullable [] node;

    NumberedRows(V2Nodes.Cursor nodes) {
      this.nodes = nodes;
    }

    @Override
    public boolean next() {
      number++;
      node = nodes.next();
      return node != null;
    }

    @Override
    public int keyBytes() {
      return Long.BYTES;
    }

    @Override
    public int valueBytes() {
      return Objects.requireNonNull(node).length;
    }

    @Override
    public void writeKey(byte[] into, int at) {
      ByteBuffer.wrap(into).putLong(at, number);
    }

    @Override
    public void writeValue(byte[] into, int at) {
      System.arraycopy(Objects.requireNonNull(node), 0, into, at, valueBytes());
    }

    @Override
    public void close() {
      nodes.close();
    }
  }
}
