package io.kvorum.node.etcdformat.bolt;

/// Writes a file's pages to a sink in order, and tracks the next page id.
final class PageWriter {

  private static final int MAX_EMPTY_PAGES = 16;

  private final BoltImage.Sink sink;
  private long next;

  PageWriter(BoltImage.Sink sink) {
    this.sink = sink;
  }

  /// The id of the next page.
  long next() {
    return next;
  }

  /// Writes whole pages.
  void write(byte[] pages) {
    sink.accept(pages, pages.length);
    next += pages.length / BoltFormat.PAGE_BYTES;
  }

  /// Writes this many pages: `head`, then as much of `rest` as fills them.
  void write(int pages, byte[] head, byte[] rest) {
    sink.accept(head, head.length);
    sink.accept(rest, Math.toIntExact((long) pages * BoltFormat.PAGE_BYTES - head.length));
    next += pages;
  }

  /// Writes empty pages up to the one with the id.
  void writeEmptyUpTo(long id) {
    while (next < id) {
      write(new byte[(int) Math.min(MAX_EMPTY_PAGES, id - next) * BoltFormat.PAGE_BYTES]);
    }
  }
}
