package io.kvorum.node.client.keys;

import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.proto.etcd.RangeResponse;
import io.kvorum.node.proto.mvcc.KeyValue;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/// Iterates over a key range at one revision, page by page. The page size adapts to the size of the
/// values, so memory stays bounded.
public final class KeyPager implements SortedKeys {

  private static final int FIRST_LIMIT = 32;
  private static final int LIMIT_MAX = 2_000;
  private static final int TARGET_PAGE_BYTES = 2 << 20;

  private final RemoteStore store;
  private final long revision;
  private final boolean keysOnly;
  private final Deque<KeyValue> fetched = new ArrayDeque<>();
  private KeySpan left;
  private int limit = FIRST_LIMIT;
  private boolean more = true;

  public KeyPager(RemoteStore store, long revision) {
    this(store, revision, false);
  }

  public KeyPager(RemoteStore store, long revision, boolean keysOnly) {
    this.store = store;
    this.revision = revision;
    this.keysOnly = keysOnly;
    this.left = store.scope();
  }

  /// Fetches a page if it must.
  ///
  /// @throws ClientFailure of the type `COMPACTED` if the revision has been compacted
  @Override
  public @Nullable KeyValue peek() throws ClientFailure, IOException {
    if (fetched.isEmpty() && more) {
      fetch();
    }
    return fetched.peek();
  }

  @Override
  public @Nullable KeyValue next() throws ClientFailure, IOException {
    KeyValue next = peek();
    fetched.poll();
    return next;
  }

  private void fetch() throws ClientFailure, IOException {
    RangeResponse page =
        store.range(
            left.range().setRevision(revision).setLimit(limit).setKeysOnly(keysOnly).build());
    fetched.addAll(page.getKvsList());
    more = page.getMore() && page.getKvsCount() > 0;
    if (more) {
      left = left.startingAfter(page.getKvs(page.getKvsCount() - 1).getKey());
    }
    int bytes = page.getSerializedSize();
    if (bytes > TARGET_PAGE_BYTES) {
      limit = Math.max(1, limit / 2);
    } else if (bytes < TARGET_PAGE_BYTES / 4) {
      limit = Math.min(LIMIT_MAX, limit * 2);
    }
  }
}
