package io.kvorum.node.core.kv.read;

import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.KeyRange;
import io.kvorum.node.core.kv.store.KvStore;
import io.kvorum.node.core.kv.store.KvStore.Space;
import io.kvorum.node.core.kv.store.Rows;
import io.kvorum.node.core.kv.store.StoredVersion;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// The keys that exist at the current revision.
public record PresentKeys(KvStore.Reader reader, KeyCounts counts) implements Keyspace {

  @Override
  public @Nullable StoredVersion get(Bytes key) {
    StoredVersion head = head(key);
    return head == null ? null : HistoryRow.withValue(reader, head);
  }

  /// Like [#get], but it may lack a large value.
  @Nullable StoredVersion head(Bytes key) {
    byte[] row = reader.get(Space.LIVE, key.array());
    return row == null ? null : Rows.live(row);
  }

  @Override
  public KeyWalk walk(KeyRange range) {
    return new LiveWalk(range);
  }

  @Override
  public long count(KeyRange range) {
    return counts.count(range, part -> KeyWalk.count(this, part));
  }

  /// Reads rows through one buffer: an array costs several times as much if native code makes it.
  private final class LiveWalk implements KeyWalk {
    private static final int BUFFER_BYTES = 768;

    private final byte[] buffer = new byte[BUFFER_BYTES];

    /// What follows the stretch that the cursor reads; null if nothing does.
    private @Nullable KeyRange rest;

    private KvStore.@Nullable Cursor open;

    LiveWalk(KeyRange range) {
      rest = range;
    }

    @Override
    public boolean next() {
      while (open == null || !open.next()) {
        close();
        KeyRange stretch = rest == null ? null : counts.firstStretch(rest);
        if (rest == null || stretch == null || stretch.isEmpty()) {
          return false;
        }
        Bytes end = stretch.end();
        rest = end == null ? null : new KeyRange(end, rest.end());
        open = reader.cursor(Space.LIVE, stretch.start().array(), end == null ? null : end.array());
      }
      return true;
    }

    @Override
    public Bytes key() {
      KvStore.Cursor cursor = Objects.requireNonNull(open);
      int length = cursor.key(buffer, 0);
      return Bytes.wrap(length > buffer.length ? cursor.key() : Arrays.copyOf(buffer, length));
    }

    @Override
    public StoredVersion stored() {
      return HistoryRow.withValue(reader, head());
    }

    @Override
    public StoredVersion head() {
      KvStore.Cursor cursor = Objects.requireNonNull(open);
      int length = cursor.value(buffer, 0);
      return length > buffer.length ? Rows.live(cursor.value()) : Rows.live(buffer, length);
    }

    @Override
    public void close() {
      if (open != null) {
        open.close();
        open = null;
      }
    }
  }
}
