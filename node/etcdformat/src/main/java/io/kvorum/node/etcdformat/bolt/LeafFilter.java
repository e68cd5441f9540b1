package io.kvorum.node.etcdformat.bolt;

import static io.kvorum.node.etcdformat.bolt.BoltFormat.HEADER_BYTES;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.util.Arrays;
import java.util.function.Predicate;

/// Finds the leaves that a reader will not need, while a file passes by page for page.
///
/// A free page or a value may look like such a leaf. So every other page that looks like the start
/// of a run keeps all of that run, whatever its content. A mistake can only keep too much.
public final class LeafFilter {

  /// The first key follows the elements, of which a leaf has at most 65,535.
  private static final int MAX_LOOKAHEAD_BYTES = 2 << 20;

  private final BufferedInputStream rest;
  private final Predicate<byte[]> isUnneeded;
  private long id = -1;
  private long keptUpTo = -1;
  private long droppedUpTo = -1;

  /// @param rest the stream from which the caller reads the pages
  /// @param isUnneeded tests a leaf by its first key
  public LeafFilter(BufferedInputStream rest, Predicate<byte[]> isUnneeded) {
    this.rest = rest;
    this.isUnneeded = isUnneeded;
  }

  /// Whether the page that was just read must be kept.
  public boolean keeps(byte[] page) throws IOException {
    id++;
    if (BoltFormat.getLong(page, 0) == id) {
      long last = id + Integer.toUnsignedLong(BoltFormat.getInt(page, 12));
      if (isUnneededLeaf(page)) {
        droppedUpTo = last;
      } else {
        keptUpTo = Math.max(keptUpTo, last);
      }
    }
    return id <= keptUpTo || id > droppedUpTo;
  }

  private boolean isUnneededLeaf(byte[] page) throws IOException {
    long from = HEADER_BYTES + Integer.toUnsignedLong(BoltFormat.getInt(page, HEADER_BYTES + 4));
    long to = from + Integer.toUnsignedLong(BoltFormat.getInt(page, HEADER_BYTES + 8));
    if (BoltFormat.getShort(page, 8) != BoltFormat.LEAF
        || BoltFormat.getShort(page, 10) == 0
        || to > MAX_LOOKAHEAD_BYTES) {
      return false;
    }
    byte[] start = Arrays.copyOf(page, (int) to);
    if (to > page.length) {
      rest.mark(start.length);
      var _ = rest.readNBytes(start, page.length, start.length - page.length);
      rest.reset();
    }
    return isUnneeded.test(Arrays.copyOfRange(start, (int) from, start.length));
  }
}
