package io.kvorum.node.etcdformat.bolt;

import java.util.Arrays;

/// The first key and the position of each page on one level of a bucket's tree. It is kept until
/// the level above is written, so it is packed to about 30 bytes per page.
final class PageList {

  private static final int INITIAL_PAGES = 16;

  private byte[] keys = new byte[INITIAL_PAGES * 18];
  private int[] keyEnds = new int[INITIAL_PAGES];
  private int[] starts = new int[INITIAL_PAGES];
  private int size;
  private int pages;

  /// Appends a page that spans `pageCount` pages, including overflow.
  void add(byte[] firstKey, int pageCount) {
    if (size == starts.length) {
      keyEnds = Arrays.copyOf(keyEnds, 2 * size);
      starts = Arrays.copyOf(starts, 2 * size);
    }
    int keyStart = keyStart(size);
    int keyEnd = Math.addExact(keyStart, firstKey.length);
    if (keyEnd > keys.length) {
      keys = Arrays.copyOf(keys, Math.max(keyEnd, (int) Math.min(2L * keys.length, 1 << 30)));
    }
    System.arraycopy(firstKey, 0, keys, keyStart, firstKey.length);
    keyEnds[size] = keyEnd;
    starts[size] = pages;
    pages = Math.addExact(pages, pageCount);
    size++;
  }

  int size() {
    return size;
  }

  /// The pages of the whole level.
  int pages() {
    return pages;
  }

  /// A page's offset in pages from the start of its level.
  int start(int index) {
    return starts[index];
  }

  byte[] firstKey(int index) {
    return Arrays.copyOfRange(keys, keyStart(index), keyEnds[index]);
  }

  /// The memory that the list uses.
  long heldBytes() {
    return keys.length + (long) Integer.BYTES * (keyEnds.length + starts.length);
  }

  private int keyStart(int index) {
    return index == 0 ? 0 : keyEnds[index - 1];
  }
}
