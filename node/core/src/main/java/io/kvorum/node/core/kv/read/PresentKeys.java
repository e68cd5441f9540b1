package io.kvorum.node.core.kv.read;

import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.KeyRange;
import io.kvorum.node.core.kv.store.KvStore;
import io.kvorum.node.core.kv.store.KvStore.Space;
import io.kvorum.node.core.kv.store.Rows;
import io.kvorum.node.core.kv.store.StoredVersion;
import java.util.Arrays;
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
    Bytes end = range.end();
    return new LiveWalk(
        reader, reader.cursor(Space.LIVE, range.start().array(), end == null ? null : end.array()));
  }

  @Override
  public long count(KeyRange range) {
    return counts.count(range, part -> KeyWalk.count(this, part));
  }

  /// Reads rows through one buffer: an array costs several times as much if native code makes it.
  private static final class LiveWalk implements KeyWalk {
    private static final int BUFFER_BYTES = 768;

    private final KvStore.Reader reader;
    private final KvStore.Cursor cursor;
    private final byte[] buffer = new byte[BUFFER_BYTES];

    LiveWalk(KvStore.Reader reader, KvStore.Cursor cursor) {
      this.reader = reader;
      this.cursor = cursor;
    }

    @Override
    public boolean next() {
      return cursor.next();
    }

    @Override
    public Bytes key() {
      int length = cursor.key(buffer, 0);
      return Bytes.wrap(length > buffer.length ? cursor.key() : Arrays.copyOf(buffer, length));
    }

    @Override
    public StoredVersion stored() {
      return HistoryRow.withValue(reader, head());
    }

    @Override
    public StoredVersion head() {
      int length = cursor.value(buffer, 0);
      return length > buffer.length ? Rows.live(cursor.value()) : Rows.live(buffer, length);
    }

    @Override
    public void close() {
      cursor.close();
    }
  }
}
