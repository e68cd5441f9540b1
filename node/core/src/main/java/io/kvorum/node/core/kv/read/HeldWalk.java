package io.kvorum.node.core.kv.read;

import io.kvorum.node.core.kv.codec.ByteReader;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.KeyValue;
import io.kvorum.node.core.kv.read.HistoryWalk.Change;
import io.kvorum.node.core.kv.store.ArchiveRows;
import io.kvorum.node.core.kv.store.KvStore;
import io.kvorum.node.core.kv.store.KvStore.Space;
import io.kvorum.node.core.kv.store.Rows;
import java.util.Comparator;
import org.jspecify.annotations.Nullable;

/// Iterates over the changes from a compacted revision on. It merges those that are still in the
/// history with those that the compaction has set aside for a hold. Each is in one of the two.
final class HeldWalk implements ChangeWalk {
  private static final Comparator<Change> ORDER =
      Comparator.comparingLong(Change::main).thenComparingInt(Change::sub);

  private final HistoryWalk history;
  private final KvStore.Cursor held;

  /// The next change of each source; null when it has no more.
  private @Nullable Change nextInHistory;

  private @Nullable Change nextHeld;
  private @Nullable Change current;
  private boolean hasBegun;

  HeldWalk(KvStore.Reader reader, long firstRevision) {
    history = new HistoryWalk(reader, firstRevision);
    byte[] from = ArchiveRows.heldKey(firstRevision, 0);
    held = reader.passing(Space.META, from, ArchiveRows.heldKey(Long.MAX_VALUE, 0));
  }

  @Override
  public boolean next() {
    if (!hasBegun) {
      hasBegun = true;
      nextInHistory = readHistory();
      nextHeld = readHeld();
    }
    if (nextHeld != null && (nextInHistory == null || ORDER.compare(nextHeld, nextInHistory) < 0)) {
      current = nextHeld;
      nextHeld = readHeld();
    } else {
      current = nextInHistory;
      nextInHistory = readHistory();
    }
    return current != null;
  }

  private @Nullable Change readHistory() {
    return history.next() ? history.change() : null;
  }

  private @Nullable Change readHeld() {
    if (!held.next()) {
      return null;
    }
    long main = ArchiveRows.heldMain(held.key());
    int sub = ArchiveRows.heldSub(held.key());
    var row = new ByteReader(held.value());
    Bytes key = row.bytes();
    byte[] version = row.rest().array();
    return Rows.isTombstone(version)
        ? new Change(sub, true, KeyValue.deleted(key, main))
        : new Change(sub, false, Rows.version(version, main, sub).of(key));
  }

  private Change here() {
    if (current == null) {
      throw new IllegalStateException("the walk stands on no change");
    }
    return current;
  }

  @Override
  public void copyKey(byte[] into, int from) {
    System.arraycopy(here().current().key().array(), 0, into, from, keyLength());
  }

  @Override
  public void copyValue(byte[] into, int from) {
    System.arraycopy(here().current().value().array(), 0, into, from, valueLength());
  }

  @Override
  public long main() {
    return here().main();
  }

  @Override
  public int sub() {
    return here().sub();
  }

  @Override
  public boolean isDeletion() {
    return here().isDeletion();
  }

  @Override
  public long createRevision() {
    return here().current().createRevision();
  }

  @Override
  public long version() {
    return here().current().version();
  }

  @Override
  public long lease() {
    return here().current().lease();
  }

  @Override
  public int keyLength() {
    return here().current().key().length();
  }

  @Override
  public int valueLength() {
    return here().current().value().length();
  }

  @Override
  public void close() {
    history.close();
    held.close();
  }
}
