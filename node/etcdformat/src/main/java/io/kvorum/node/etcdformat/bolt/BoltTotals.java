package io.kvorum.node.etcdformat.bolt;

/// The size of a bucket. It is known before the first row is written and does not depend on the
/// order of the rows.
///
/// @param rows the number of rows
/// @param bytes the size of all keys and values
/// @param longestKey the bytes of the longest key, or more
/// @param longestRow the bytes of the longest key and value together, or more
public record BoltTotals(long rows, long bytes, int longestKey, long longestRow) {

  public static final BoltTotals NONE = new BoltTotals(0, 0, 0, 0);

  /// Returns the totals with one more row.
  public BoltTotals plus(int keyBytes, int valueBytes) {
    long row = (long) keyBytes + valueBytes;
    return new BoltTotals(
        rows + 1, bytes + row, Math.max(longestKey, keyBytes), Math.max(longestRow, row));
  }

  /// With more rows than this, `longestRow` does not matter.
  public static boolean mayBeOneLeaf(long rows) {
    return (rows - 1) * BoltFormat.ELEMENT_BYTES <= TreeSize.LEAF_BYTES;
  }
}
