package io.kvorum.node.etcdformat.bolt;

import static io.kvorum.node.etcdformat.bolt.BoltFormat.HEADER_BYTES;
import static io.kvorum.node.etcdformat.bolt.BoltFormat.META_BYTES;

import io.kvorum.node.core.invariant.Invariant;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// Streams a bbolt file without holding it in memory or on disk. It assigns pages from the totals
/// of the buckets, then writes the file front to back in one pass over their rows.
///
/// The meta pages come first and name the root and the page count, so both must be known before any
/// row is read. Pages that a tree does not use go into the free list.
///
/// ```
/// 0, 1  meta pages, equal but for their transaction
/// 2     the directory: a leaf with the buckets' roots
/// 3…    the buckets by name, each leaves first and root last
/// last  the free list
/// ```
public final class BoltImage {

  private static final int DIRECTORY_PAGE = 2;
  private static final int FIRST_BUCKET_PAGE = 3;

  /// In a free list's header, this count means that the real count precedes the first id.
  private static final int MANY = 0xFFFF;

  /// Receives the file's bytes chunk by chunk, and takes ownership of each array.
  @FunctionalInterface
  public interface Sink {
    /// Receives the next chunk: the first `length` bytes of the array.
    void accept(byte[] bytes, int length);
  }

  private final List<BucketTree> trees;
  private final long freeListPage;
  private final int freeListPages;

  private BoltImage(List<BucketTree> trees, long freeListPage) {
    this.trees = trees;
    this.freeListPage = freeListPage;
    long maxFree = trees.stream().mapToLong(tree -> tree.size().maxFree()).sum();
    freeListPages = BoltFormat.pages(HEADER_BYTES + (1 + maxFree) * Long.BYTES);
  }

  /// Assigns pages to the buckets.
  ///
  /// @param buckets sorted by name
  public static BoltImage layOut(List<BoltBucket> buckets) {
    var trees = new ArrayList<BucketTree>();
    long page = FIRST_BUCKET_PAGE;
    String before = "";
    for (BoltBucket bucket : buckets) {
      Invariant.check(before.compareTo(bucket.name()) < 0, "buckets are sorted", bucket.name());
      before = bucket.name();
      var tree = new BucketTree(bucket, page);
      trees.add(tree);
      page = tree.endPage();
    }
    return new BoltImage(List.copyOf(trees), page);
  }

  private long pages() {
    return freeListPage + freeListPages;
  }

  public long sizeBytes() {
    return pages() * BoltFormat.PAGE_BYTES;
  }

  /// Writes the file in one pass over the rows of all buckets.
  ///
  /// @throws IllegalStateException if the rows do not match the totals
  public void writeTo(Sink sink) {
    var out = new PageWriter(sink);
    out.write(meta(0));
    out.write(meta(1));
    writeDirectory(out);
    var free = new ArrayList<BucketTree.FreePages>();
    trees.forEach(tree -> free.add(tree.writeTo(out)));
    out.write(freeList(free));
  }

  private byte[] meta(long transaction) {
    byte[] page = BoltFormat.page(transaction, BoltFormat.META, 0, 1);
    int at = HEADER_BYTES;
    BoltFormat.putInt(page, at, BoltFormat.MAGIC);
    BoltFormat.putInt(page, at + 4, BoltFormat.VERSION);
    BoltFormat.putInt(page, at + 8, BoltFormat.PAGE_BYTES);
    BoltFormat.putLong(page, at + 16, DIRECTORY_PAGE);
    BoltFormat.putLong(page, at + 32, freeListPage);
    BoltFormat.putLong(page, at + 40, pages());
    BoltFormat.putLong(page, at + 48, transaction);
    BoltFormat.putLong(page, at + META_BYTES - Long.BYTES, BoltFormat.metaChecksum(page, at));
    return page;
  }

  private void writeDirectory(PageWriter out) {
    Map<byte[], byte[]> roots = new TreeMap<>(Arrays::compareUnsigned);
    for (BucketTree tree : trees) {
      var header = new byte[BoltFormat.BUCKET_BYTES];
      BoltFormat.putLong(header, 0, tree.root());
      roots.put(tree.bucket().name().getBytes(StandardCharsets.UTF_8), header);
    }
    var leaf = new LeafPage(BoltFormat.IS_BUCKET, BoltFormat.PAGE_BYTES);
    try (BoltRows rows = BoltBucket.of("directory", roots).rows().get()) {
      while (rows.next()) {
        Invariant.check(leaf.maybeAdd(rows), "the directory is sorted");
      }
    }
    Invariant.check(leaf.pages() == 1, "the directory is one page", leaf.pages(), 1);
    leaf.writeTo(out);
  }

  private byte[] freeList(List<BucketTree.FreePages> free) {
    long count = free.stream().mapToLong(pages -> pages.to() - pages.from()).sum();
    int stored = (int) Math.min(count, MANY);
    byte[] page = BoltFormat.page(freeListPage, BoltFormat.FREE_LIST, stored, freeListPages);
    int at = HEADER_BYTES;
    if (stored == MANY) {
      BoltFormat.putLong(page, at, count);
      at += Long.BYTES;
    }
    for (BucketTree.FreePages pages : free) {
      for (long id = pages.from(); id < pages.to(); id++) {
        BoltFormat.putLong(page, at, id);
        at += Long.BYTES;
      }
    }
    return page;
  }
}
