package io.kvorum.node.etcdformat.bolt;

import static io.kvorum.node.etcdformat.bolt.BoltFormat.ELEMENT_BYTES;
import static io.kvorum.node.etcdformat.bolt.BoltFormat.HEADER_BYTES;
import static io.kvorum.node.etcdformat.bolt.BoltFormat.PAGE_BYTES;

/// The maximum number of pages in a bucket's tree, computed from its totals alone, for any order of
/// rows. A leaf is filled to a fixed size and rounded up to whole pages, so only the number of
/// leaves and their padding are uncertain.
///
/// Long leaves keep the uncertainty small: at most one page in 64.
record TreeSize(BoltTotals totals) {

  /// A leaf takes no more rows once it has this many bytes of them.
  static final int LEAF_BYTES = 256 << 10;

  /// A lower fanout could leave a page with a single child.
  private static final int MIN_FANOUT = 3;

  private long bytes() {
    return totals.rows() * ELEMENT_BYTES + totals.bytes();
  }

  /// Whether the tree is a single leaf. If not, the rows before the last one already fill a leaf,
  /// so there are at least two.
  boolean isOneLeaf() {
    return bytes() <= LEAF_BYTES + ELEMENT_BYTES + totals.longestRow();
  }

  /// The maximum number of leaves. All but the last are full.
  private long maxLeaves() {
    return isOneLeaf() ? 1 : bytes() / LEAF_BYTES + 1;
  }

  /// How many children a branch has, unless it is the last of its level.
  int fanout() {
    return Math.max(
        MIN_FANOUT, (PAGE_BYTES - HEADER_BYTES) / (ELEMENT_BYTES + totals.longestKey()));
  }

  /// The length of one branch, in pages.
  int branchPages() {
    return BoltFormat.pages(HEADER_BYTES + (long) fanout() * (ELEMENT_BYTES + totals.longestKey()));
  }

  /// The maximum number of pages in the tree.
  long maxPages() {
    long leaves = maxLeaves();
    if (leaves == 1) {
      return BoltFormat.pages(HEADER_BYTES + bytes());
    }
    long branches = 0;
    for (long level = leaves; level > 1; ) {
      level = Math.ceilDiv(level, (long) fanout());
      branches += level;
    }
    long rounding = HEADER_BYTES + PAGE_BYTES - 1;
    return (bytes() + leaves * rounding) / PAGE_BYTES + branches * branchPages();
  }

  /// The maximum number of pages that stay unused.
  long maxFree() {
    long least = Math.ceilDiv(HEADER_BYTES + bytes(), (long) PAGE_BYTES);
    return isOneLeaf() ? 0 : maxPages() - least - branchPages();
  }
}
