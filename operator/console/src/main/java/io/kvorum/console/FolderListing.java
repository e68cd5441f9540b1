package io.kvorum.console;

import com.google.protobuf.ByteString;
import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.client.keys.KeySpan;
import io.kvorum.node.proto.etcd.RangeRequest;
import io.kvorum.node.proto.mvcc.KeyValue;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/// The children of a folder, found by seeking from one to the next. The cost depends on the number
/// of children, and not on that of the keys below them.
final class FolderListing {
  private static final int MAX_CHILDREN = 200;
  private static final int PAGE_KEYS = 32;
  private static final Duration LISTING_BUDGET = Duration.ofMillis(250);
  private static final Duration USAGE_BUDGET = Duration.ofSeconds(4);
  private static final int USAGE_BUDGET_KEYS = 40_000;
  private static final int USAGE_BUDGET_BYTES = 32 << 20;

  /// A folder within its share of this many keys is read whole, however busy the member is.
  private static final int EXACT_KEYS = 2_000;

  /// A folder with its number of keys, or a key with the revision of its last change.
  record Child(ByteString key, boolean folder, long count, long modified, boolean leased) {}

  /// @param next where the next page starts; null after the last
  record Page(long revision, long count, List<Child> children, @Nullable ByteString next) {}

  /// @param key the first key of the `others` that have no row of their own
  /// @param writes the versions of the keys since they were created
  /// @param read how many of the keys were read; the other statistics are scaled from those
  record Usage(
      ByteString key,
      boolean folder,
      boolean others,
      long count,
      long bytes,
      long writes,
      long read) {}

  private final VisibleKeys keys;
  private final ByteString prefix;
  private final ByteString start;
  private final String separator;
  private final KeySpan folder;
  private final long revision;
  private long usageBytes;

  FolderListing(VisibleKeys keys, ConsoleCall call) throws ClientFailure, IOException {
    this.keys = keys;
    prefix = call.bytes("prefix");
    start = call.bytes("start");
    separator = call.text("separator");
    folder = KeySpan.prefix(prefix);
    revision = keys.revision(call.number("revision"));
  }

  Page children() throws ClientFailure, IOException {
    long end = System.nanoTime() + LISTING_BUDGET.toNanos();
    var children = new ArrayList<Child>();
    Optional<KeySpan> left = from(start);
    while (left.isPresent()
        && children.size() < MAX_CHILDREN
        && (children.isEmpty() || System.nanoTime() < end)) {
      List<KeyValue> page =
          keys.first(
              left.get(),
              RangeRequest.newBuilder()
                  .setRevision(revision)
                  .setKeysOnly(true)
                  .setLimit(PAGE_KEYS));
      page.forEach(pair -> add(children, pair));
      if (page.isEmpty()) {
        left = Optional.empty();
      } else if (children.getLast().folder()) {
        // It may go on beyond the page.
        KeySpan last = KeySpan.prefix(children.removeLast().key());
        children.add(new Child(last.start(), true, keys.count(last, revision), 0, false));
        left = last.end().equals(KeySpan.ZERO) ? Optional.empty() : from(last.end());
      } else {
        left = from(children.getLast().key().concat(KeySpan.ZERO));
      }
    }
    return new Page(
        revision, keys.count(folder, revision), children, left.map(KeySpan::start).orElse(null));
  }

  private Optional<KeySpan> from(ByteString key) {
    return folder.intersect(new KeySpan(key, KeySpan.ZERO));
  }

  private void add(List<Child> children, KeyValue pair) {
    ByteString key = pair.getKey();
    int at =
        separator.isEmpty()
            ? -1
            : key.toString(StandardCharsets.ISO_8859_1).indexOf(separator, prefix.size());
    if (at < 0) {
      children.add(new Child(key, false, 1, pair.getModRevision(), pair.getLease() != 0));
      return;
    }
    ByteString name = key.substring(0, at + separator.length());
    long before =
        !children.isEmpty() && children.getLast().key().equals(name)
            ? children.removeLast().count()
            : 0;
    children.add(new Child(name, true, before + 1, 0, false));
  }

  /// What fills each child. The counts are exact. The children share a budget for reading values.
  List<Usage> usage() throws ClientFailure, IOException {
    Page page = children();
    int shares = page.children().size() + 1;
    var rows = new ArrayList<Usage>();
    for (Child child : page.children()) {
      rows.add(
          measure(
              child,
              child.folder()
                  ? KeySpan.prefix(child.key())
                  : KeySpan.between(child.key(), child.key()),
              shares));
    }
    long others = page.next() == null ? 0 : keys.count(from(page.next()).orElseThrow(), revision);
    if (page.next() != null && others > 0) {
      rows.add(
          measure(
              new Child(ByteString.EMPTY, false, others, 0, false),
              from(page.next()).orElseThrow(),
              shares));
    }
    return rows;
  }

  private Usage measure(Child child, KeySpan span, int shares) throws ClientFailure, IOException {
    long end = System.nanoTime() + USAGE_BUDGET.toNanos() / shares;
    long read = 0;
    long bytes = 0;
    long writes = 0;
    KeySpan left = span;
    while (usageBytes < USAGE_BUDGET_BYTES
        && (read == 0
            || (read < Math.min(child.count(), USAGE_BUDGET_KEYS / shares)
                && bytes < USAGE_BUDGET_BYTES / shares
                && (child.count() <= EXACT_KEYS / shares || System.nanoTime() < end)))) {
      long began = System.nanoTime();
      // The page grows slowly, because the values may be large.
      long limit = Math.clamp(Math.min(4 * read + 1, (1 << 20) * read / (bytes + 1)), 1, 100);
      List<KeyValue> page =
          keys.first(left, RangeRequest.newBuilder().setRevision(revision).setLimit(limit));
      if (page.isEmpty()) {
        break;
      }
      for (KeyValue pair : page) {
        read++;
        bytes += pair.getKey().size() + pair.getValue().size();
        writes += pair.getVersion();
      }
      left = left.startingAfter(page.getLast().getKey());
      // The member gets as much time for others as this has taken.
      LockSupport.parkNanos(System.nanoTime() - began);
    }
    usageBytes += bytes;
    double scale = (double) child.count() / Math.max(1, read);
    return new Usage(
        child.key().isEmpty() ? span.start() : child.key(),
        child.folder(),
        child.key().isEmpty(),
        child.count(),
        Math.round(bytes * scale),
        Math.round(writes * scale),
        read);
  }
}
