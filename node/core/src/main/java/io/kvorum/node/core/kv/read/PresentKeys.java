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
    byte[] row = reader.get(Space.LIVE, key.array());
    return row == null ? null : Rows.live(row);
  }

  @Override
  public KeyWalk walk(KeyRange range) {
    Bytes end = range.end();
    return new LiveWalk(
        reader.cursor(Space.LIVE, range.start().array(), end == null ? null : end.array()));
  }

  @Override
  public long count(KeyRange range) {
    return counts.count(range, part -> KeyWalk.count(this, part));
  }

  /// Reads rows through one buffer: an array costs several times as much if native code makes it.
  private static final class LiveWalk implements KeyWalk {
    private final KvStore.Cursor cursor;
    private final RowBuffer buffer = new RowBuffer(0);

    LiveWalk(KvStore.Cursor cursor) {
      this.cursor = cursor;
    }

    @Override
    public boolean next() {
      return cursor.next();
    }

    @Override
    public Bytes key() {
      buffer.cutTo(0);
      buffer.addKey(cursor);
      return Bytes.wrap(Arrays.copyOf(buffer.array(), buffer.used()));
    }

    @Override
    public StoredVersion stored() {
      buffer.cutTo(0);
      buffer.addValue(cursor);
      return Rows.live(buffer.array(), buffer.used());
    }

    @Override
    public void close() {
      cursor.close();
    }
  }
}
