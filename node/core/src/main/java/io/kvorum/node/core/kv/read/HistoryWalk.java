package io.kvorum.node.core.kv.read;

import io.kvorum.node.core.invariant.Invariant;
import io.kvorum.node.core.kv.codec.ByteReader;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.KeyValue;
import io.kvorum.node.core.kv.store.HistoryRow;
import io.kvorum.node.core.kv.store.KvStore;
import io.kvorum.node.core.kv.store.KvStore.Space;
import io.kvorum.node.core.kv.store.Rows;
import io.kvorum.node.core.kv.store.StoredVersion;
import java.util.Arrays;
import java.util.Comparator;
import org.jspecify.annotations.Nullable;

/// Iterates over every version and deletion that a view retains, in the order of writing. That
/// includes what compaction has not removed yet.
///
/// Values are stored in key order. The walk therefore reads a few thousand changes at a time and
/// looks their values up in key order: the next value is often one step away, and a seek costs
/// twenty times as much. The buffer is bounded; values that do not fit are looked up individually.
public final class HistoryWalk implements ChangeWalk {

  /// One change.
  ///
  /// @param sub its index among the changes of its revision
  /// @param isDeletion whether it deleted the key; `current` then holds only the key and revision
  public record Change(int sub, boolean isDeletion, KeyValue current) {

    public long main() {
      return current.modRevision();
    }
  }

  private static final int MAX_ROWS = 4_096;
  private static final int MIN_ROWS = KvStore.Reader.KEYS_AT_ONCE;
  private static final int FIRST_ROWS = 512;
  private static final int MAX_KEY_BYTES = 1 << 20;
  private static final int MAX_VALUE_BYTES = 4 << 20;

  private final KvStore.Reader reader;
  private final KvStore.Cursor history;
  private final NearSearch live;
  private final NearSearch versions;

  private final byte[] place = new byte[Rows.HISTORY_KEY_BYTES];
  private final RowBuffer keys = new RowBuffer(MAX_KEY_BYTES);
  private final RowBuffer values = new RowBuffer(MAX_VALUE_BYTES);

  /// The buffered changes in history order. The first `count` are valid.
  private Slot[] slots = new Slot[0];

  /// The buffered changes whose values are looked up.
  private Slot[] wanted = new Slot[0];

  private int count;
  private int at = -1;

  /// How many changes are read at once, and whether their values overflowed the buffer last time.
  private int rowsAtOnce = FIRST_ROWS;

  private boolean limitReached;

  /// A buffered change. Its key and value are ranges in the buffers.
  private static final class Slot {
    long main;
    int sub;
    HistoryRow.Kind kind = HistoryRow.Kind.DELETE;
    int keyFrom;
    int keyTo;
    long create;
    long version;
    long lease;
    int valueFrom;
    int valueTo;

    /// Whether it is the key's current version.
    boolean isLive;

    /// Whether its version is missing, which only damage can cause.
    boolean isLost;

    /// Whether its value is still to be looked up.
    boolean isLate;

    /// The value, if it was looked up individually.
    byte @Nullable [] lateValue;

    int keyLength() {
      return keyTo - keyFrom;
    }

    /// Resets the fields to those of a deletion.
    void clear() {
      isLive = false;
      isLost = false;
      create = 0;
      version = 0;
      lease = 0;
      valueFrom = 0;
      valueTo = 0;
    }

    /// Parses the buffered row from the reader's position up to `end`.
    void take(ByteReader row, int end) {
      create = row.varint();
      version = row.varint();
      lease = row.varint();
      valueFrom = row.position();
      valueTo = end;
    }

    void takeLate(StoredVersion stored) {
      create = stored.create();
      version = stored.version();
      lease = stored.lease();
      lateValue = stored.value().array();
      valueFrom = 0;
      valueTo = stored.value().length();
    }
  }

  HistoryWalk(KvStore.Reader reader, long firstRevision) {
    this.reader = reader;
    history = reader.passing(Space.HISTORY, Rows.historyKey(firstRevision, 0), null);
    live = new NearSearch(reader.passing(Space.LIVE));
    versions = new NearSearch(reader.passing(Space.VERSIONS));
  }

  @Override
  public boolean next() {
    boolean found = advance();
    if (found && slots[at].isLost) {
      throw Invariant.unreachable(
          "history knows a version that is not there: %d, %d".formatted(main(), sub()));
    }
    return found;
  }

  /// Like [#next], but skips changes whose version is lost. A hash must show that damage, not fail.
  boolean nextIntact() {
    boolean found = advance();
    while (found && slots[at].isLost) {
      found = advance();
    }
    return found;
  }

  private boolean advance() {
    if (at >= 0 && at < count) {
      slots[at].lateValue = null;
    }
    at++;
    if (at >= count) {
      readOn();
      at = 0;
    }
    if (at < count && slots[at].isLate) {
      readLate(slots[at]);
    }
    return at < count;
  }

  private void readOn() {
    count = 0;
    keys.cutTo(0);
    values.cutTo(0);
    int puts = 0;
    while (count < rowsAtOnce && keys.used() < MAX_KEY_BYTES && history.next()) {
      Slot slot = slot(count++);
      readPlace(slot);
      if (slot.kind != HistoryRow.Kind.DELETE) {
        wanted[puts++] = slot;
      }
    }
    if (puts > 0) {
      readValues(puts);
    }
  }

  private Slot slot(int index) {
    if (index == slots.length) {
      int length = Math.max(MIN_ROWS, 2 * slots.length);
      slots = Arrays.copyOf(slots, length);
      wanted = Arrays.copyOf(wanted, length);
      for (int i = index; i < length; i++) {
        slots[i] = new Slot();
      }
    }
    return slots[index];
  }

  private void readPlace(Slot slot) {
    int length = history.key(place, 0);
    Invariant.check(length == place.length, "a key of history", length, place.length);
    var key = new ByteReader(place);
    slot.main = key.i64();
    slot.sub = key.i32();
    int from = keys.used();
    keys.addValue(history);
    slot.kind = Rows.kind(keys.array()[from]);
    slot.keyFrom = from + 1;
    slot.keyTo = keys.used();
    slot.clear();
  }

  /// Looks in LIVE first, where most values are. The others were overwritten or deleted since.
  private void readValues(int puts) {
    byte[] array = keys.array();
    Arrays.sort(wanted, 0, puts, newestFirstByKey(array));
    limitReached = false;
    live.reset();
    int older = 0;
    for (int i = 0; i < puts; i++) {
      Slot slot = wanted[i];
      if (!live.find(array, slot.keyFrom, slot.keyTo) || !maybeTakeLive(slot)) {
        wanted[older++] = slot;
      }
    }
    versions.reset();
    for (int i = 0; i < older; i++) {
      takeVersion(wanted[i]);
    }
    rowsAtOnce =
        limitReached ? Math.max(MIN_ROWS, rowsAtOnce / 2) : Math.min(MAX_ROWS, 2 * rowsAtOnce);
  }

  /// The order of VERSIONS. LIVE has the same order, with one row per key.
  private static Comparator<Slot> newestFirstByKey(byte[] array) {
    return (a, b) -> {
      int order = Arrays.compareUnsigned(array, a.keyFrom, a.keyTo, array, b.keyFrom, b.keyTo);
      if (order != 0) {
        return order;
      }
      return a.main != b.main ? Long.compare(b.main, a.main) : Integer.compare(b.sub, a.sub);
    };
  }

  /// Returns false if the live row is a later version.
  private boolean maybeTakeLive(Slot slot) {
    int from = values.used();
    if (!values.maybeAddValue(live.row())) {
      postpone(slot);
      return true;
    }
    var row = new ByteReader(values.array(), from);
    if (row.varint() != slot.main || row.varint() != slot.sub) {
      values.cutTo(from);
      return false;
    }
    slot.take(row, values.used());
    slot.isLive = true;
    return true;
  }

  private void takeVersion(Slot slot) {
    byte[] key = Rows.versionKey(keyOf(slot), slot.main, slot.sub);
    if (!versions.find(key, 0, key.length)) {
      slot.isLost = true;
      return;
    }
    int from = values.used();
    if (values.maybeAddValue(versions.row())) {
      slot.take(new ByteReader(values.array(), from), values.used());
    } else {
      postpone(slot);
    }
  }

  private void postpone(Slot slot) {
    slot.isLate = true;
    limitReached = true;
  }

  private void readLate(Slot slot) {
    slot.isLate = false;
    Bytes key = keyOf(slot);
    byte[] liveRow = reader.get(Space.LIVE, key.array());
    StoredVersion current = liveRow == null ? null : Rows.live(liveRow);
    if (current != null && current.isAt(slot.main, slot.sub)) {
      slot.isLive = true;
      slot.takeLate(current);
      return;
    }
    byte[] version = reader.get(Space.VERSIONS, Rows.versionKey(key, slot.main, slot.sub));
    if (version == null) {
      slot.isLost = true;
    } else {
      slot.takeLate(Rows.version(version, slot.main, slot.sub));
    }
  }

  /// Whether the current change wrote the version that its key has now.
  boolean isLive() {
    return slots[at].isLive;
  }

  private Bytes keyOf(Slot slot) {
    return Bytes.wrap(Arrays.copyOfRange(keys.array(), slot.keyFrom, slot.keyTo));
  }

  /// The current change.
  public Change change() {
    Slot slot = slots[at];
    Bytes key = keyOf(slot);
    if (isDeletion()) {
      return new Change(slot.sub, true, KeyValue.deleted(key, slot.main));
    }
    Bytes value = Bytes.wrap(Arrays.copyOfRange(valueArray(), slot.valueFrom, slot.valueTo));
    return new Change(
        slot.sub,
        false,
        new KeyValue(key, slot.create, slot.main, slot.version, slot.lease, value));
  }

  private byte[] valueArray() {
    byte[] late = slots[at].lateValue;
    return late == null ? values.array() : late;
  }

  @Override
  public void copyKey(byte[] into, int from) {
    System.arraycopy(keys.array(), slots[at].keyFrom, into, from, keyLength());
  }

  @Override
  public void copyValue(byte[] into, int from) {
    System.arraycopy(valueArray(), slots[at].valueFrom, into, from, valueLength());
  }

  @Override
  public long main() {
    return slots[at].main;
  }

  @Override
  public int sub() {
    return slots[at].sub;
  }

  @Override
  public boolean isDeletion() {
    return slots[at].kind == HistoryRow.Kind.DELETE;
  }

  @Override
  public long createRevision() {
    return slots[at].create;
  }

  @Override
  public long version() {
    return slots[at].version;
  }

  @Override
  public long lease() {
    return slots[at].lease;
  }

  @Override
  public int keyLength() {
    return slots[at].keyLength();
  }

  @Override
  public int valueLength() {
    return slots[at].valueTo - slots[at].valueFrom;
  }

  @Override
  public void close() {
    history.close();
    live.close();
    versions.close();
  }
}
