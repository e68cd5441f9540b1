package io.kvorum.node.etcdformat.bolt;

import java.util.Arrays;

/// One bucket's tree in the file: leaves first, then each level of branches. The root's position
/// must be known before anything is written, so the root takes the last reserved pages. Pages
/// before it may stay unused.
///
/// @param firstPage the tree's first page
record BucketTree(BoltBucket bucket, TreeSize size, long firstPage) {

  /// Pages that nothing refers to.
  record FreePages(long from, long to) {}

  BucketTree(BoltBucket bucket, long firstPage) {
    this(bucket, new TreeSize(bucket.totals()), firstPage);
  }

  long root() {
    return size.isOneLeaf() ? firstPage : endPage() - size.branchPages();
  }

  long endPage() {
    return firstPage + size.maxPages();
  }

  /// Writes the tree and returns its unused pages.
  ///
  /// @throws IllegalStateException if the bucket's rows do not match its totals
  FreePages writeTo(PageWriter out) {
    require(out.next() == firstPage, "it starts on a different page");
    PageList level = writeLeaves(out);
    require(size.isOneLeaf() == (level.size() == 1), "it has a different number of leaves");
    if (size.isOneLeaf()) {
      require(out.next() == endPage(), "it has a different length");
      return new FreePages(endPage(), endPage());
    }
    long levelStart = firstPage;
    while (level.size() > size.fanout()) {
      long start = out.next();
      level = new BranchLevel(level, levelStart, size).writeTo(out);
      levelStart = start;
    }
    long free = out.next();
    require(free <= root(), "it needs more pages");
    out.writeEmptyUpTo(root());
    new BranchLevel(level, levelStart, size).writeTo(out);
    return new FreePages(free, root());
  }

  /// A bucket without rows has one empty leaf.
  private PageList writeLeaves(PageWriter out) {
    var leaves = new PageList();
    long bytes = 0;
    long rows = 0;
    byte[] before = null;
    LeafPage leaf = newLeaf();
    try (BoltRows walk = bucket.rows().get()) {
      while (walk.next()) {
        if (leaf.bytes() >= TreeSize.LEAF_BYTES && !size.isOneLeaf()) {
          bytes += leaf.bytes();
          rows += leaf.rows();
          before = leaf.lastKey();
          finish(leaf, leaves, out);
          leaf = newLeaf();
        }
        boolean first = leaf.isEmpty();
        require(leaf.maybeAdd(walk), "its keys are not in ascending order");
        require(
            !first || before == null || Arrays.compareUnsigned(before, leaf.firstKey()) < 0,
            "its keys are not in ascending order");
      }
    }
    bytes += leaf.bytes();
    rows += leaf.rows();
    finish(leaf, leaves, out);
    BoltTotals totals = bucket.totals();
    require(
        rows == totals.rows() && bytes == rows * BoltFormat.ELEMENT_BYTES + totals.bytes(),
        "its row count or size differs");
    return leaves;
  }

  private LeafPage newLeaf() {
    long wanted = Math.min(bucket.totals().bytes(), TreeSize.LEAF_BYTES);
    return new LeafPage(0, (int) wanted);
  }

  private static void finish(LeafPage leaf, PageList leaves, PageWriter out) {
    leaves.add(leaf.firstKey(), leaf.pages());
    leaf.writeTo(out);
  }

  private void require(boolean asExpected, String problem) {
    if (!asExpected) {
      throw new IllegalStateException(
          "bucket %s does not match its planned layout: %s".formatted(bucket.name(), problem));
    }
  }
}
