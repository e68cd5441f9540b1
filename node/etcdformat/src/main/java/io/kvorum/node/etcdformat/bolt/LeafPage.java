package io.kvorum.node.etcdformat.bolt;

import java.util.Arrays;

/// A leaf page being filled. It overflows into as many pages as its rows need.
///
/// The element table and the data are separate arrays, because the table's length is known only
/// after the last row.
final class LeafPage {

  private static final int INITIAL_ROWS = 64;

  private final int elementFlags;
  private byte[] data;
  private int used;
  private int[] keyBytes = new int[INITIAL_ROWS];
  private int[] valueBytes = new int[INITIAL_ROWS];
  private int rows;

  /// The offset of the last key in `data`.
  private int lastKey;

  /// @param elementFlags `IS_BUCKET`, or 0
  /// @param expectedBytes the approximate final size
  LeafPage(int elementFlags, int expectedBytes) {
    this.elementFlags = elementFlags;
    data = new byte[expectedBytes + BoltFormat.PAGE_BYTES];
  }

  boolean isEmpty() {
    return rows == 0;
  }

  int rows() {
    return rows;
  }

  /// The bytes of its rows, with their elements.
  long bytes() {
    return (long) rows * BoltFormat.ELEMENT_BYTES + used;
  }

  /// Adds the current row. Returns false if its key is not above the previous one.
  boolean maybeAdd(BoltRows row) {
    int keyLength = row.keyBytes();
    int valueLength = row.valueBytes();
    int key = used;
    reserve(keyLength + valueLength);
    row.writeKey(data, key);
    if (rows > 0
        && Arrays.compareUnsigned(
                data, lastKey, lastKey + keyBytes[rows - 1], data, key, key + keyLength)
            >= 0) {
      return false;
    }
    row.writeValue(data, key + keyLength);
    if (rows == keyBytes.length) {
      keyBytes = Arrays.copyOf(keyBytes, 2 * rows);
      valueBytes = Arrays.copyOf(valueBytes, 2 * rows);
    }
    keyBytes[rows] = keyLength;
    valueBytes[rows] = valueLength;
    rows++;
    lastKey = key;
    used = key + keyLength + valueLength;
    return true;
  }

  /// Also reserves room for the padding of the last page.
  private void reserve(int bytes) {
    int needed = Math.addExact(used, Math.addExact(bytes, BoltFormat.PAGE_BYTES));
    if (needed > data.length) {
      data = Arrays.copyOf(data, Math.max(needed, data.length + data.length / 2));
    }
  }

  byte[] firstKey() {
    return rows == 0 ? new byte[0] : Arrays.copyOf(data, keyBytes[0]);
  }

  byte[] lastKey() {
    return rows == 0
        ? new byte[0]
        : Arrays.copyOfRange(data, lastKey, lastKey + keyBytes[rows - 1]);
  }

  int pages() {
    return BoltFormat.pages(BoltFormat.HEADER_BYTES + bytes());
  }

  /// Writes the page. No rows may be added afterwards.
  void writeTo(PageWriter out) {
    int table = BoltFormat.HEADER_BYTES + rows * BoltFormat.ELEMENT_BYTES;
    var head = new byte[table];
    BoltFormat.putHeader(head, out.next(), BoltFormat.LEAF, rows, pages());
    int element = BoltFormat.HEADER_BYTES;
    int at = table;
    for (int i = 0; i < rows; i++) {
      BoltFormat.putInt(head, element, elementFlags);
      BoltFormat.putInt(head, element + 4, at - element);
      BoltFormat.putInt(head, element + 8, keyBytes[i]);
      BoltFormat.putInt(head, element + 12, valueBytes[i]);
      at += keyBytes[i] + valueBytes[i];
      element += BoltFormat.ELEMENT_BYTES;
    }
    out.write(pages(), head, data);
  }
}
