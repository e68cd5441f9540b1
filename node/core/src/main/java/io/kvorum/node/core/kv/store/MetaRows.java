package io.kvorum.node.core.kv.store;

import io.kvorum.node.core.kv.codec.ByteReader;
import io.kvorum.node.core.kv.codec.ByteWriter;
import io.kvorum.node.core.kv.model.Alarm;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.KeyRange;
import io.kvorum.node.core.kv.model.Lease;
import io.kvorum.node.core.kv.model.NamedRecord;
import io.kvorum.node.core.kv.store.KvStore.Space;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Reads the rows other than keys: leases, alarms and named records.
public final class MetaRows {

  private static final Alarm.Type[] ALARM_TYPES = Alarm.Type.values();

  private MetaRows() {}

  public static byte[] alarmRow(Alarm alarm) {
    var name = new ByteWriter(Long.BYTES + 1).i64(alarm.memberId()).constant(alarm.type());
    return Rows.meta('a', name.toArray());
  }

  /// Sorted by member, then type.
  public static List<Alarm> alarms(KvStore.Reader reader) {
    var alarms = new ArrayList<Alarm>();
    byte[] from = Rows.meta('a', Rows.NOTHING);
    try (KvStore.Cursor cursor = reader.cursor(Space.META, from, Rows.prefixEnd(from))) {
      while (cursor.next()) {
        var name = new ByteReader(Rows.metaName(cursor.key()));
        alarms.add(new Alarm(name.i64(), name.constant(ALARM_TYPES)));
      }
    }
    return List.copyOf(alarms);
  }

  public static List<NamedRecord> records(KvStore.Reader reader, Bytes prefix) {
    var records = new ArrayList<NamedRecord>();
    byte[] from = Rows.meta('r', prefix.array());
    try (KvStore.Cursor cursor = reader.cursor(Space.META, from, Rows.prefixEnd(from))) {
      while (cursor.next()) {
        Bytes name = Bytes.wrap(Rows.metaName(cursor.key()));
        records.add(new NamedRecord(name, Bytes.wrap(cursor.value())));
      }
    }
    return records;
  }

  /// Visits the leases by id. With their tenants, they may not fit in memory.
  public static void forEachLease(KvStore.Reader reader, Consumer<Lease> visitor) {
    try (KvStore.Cursor cursor = reader.cursor(Space.LEASE, Rows.NOTHING, null)) {
      while (cursor.next()) {
        visitor.accept(Rows.lease(cursor.key(), cursor.value()));
      }
    }
  }

  /// Tests the keys of a lease and their rows in order, starting at `from`, until one fails.
  public static boolean allAttached(
      KvStore.Reader reader, long id, Bytes from, BiPredicate<Bytes, KvStore.Cursor> predicate) {
    try (KvStore.Cursor cursor = attachments(reader, id, from)) {
      while (cursor.next()) {
        if (!predicate.test(Rows.attachedKey(cursor.key()), cursor)) {
          return false;
        }
      }
    }
    return true;
  }

  /// Whether all keys of a lease are in a set. It reads one key of each range.
  ///
  /// @param ranges returns a range of the set that has the key, or null
  public static boolean allWithin(
      KvStore.Reader reader, long id, Function<Bytes, @Nullable KeyRange> ranges) {
    try (KvStore.Cursor cursor = attachments(reader, id, Bytes.EMPTY)) {
      for (boolean found = cursor.next(); found; ) {
        KeyRange around = ranges.apply(Rows.attachedKey(cursor.key()));
        if (around == null) {
          return false;
        }
        Bytes end = around.end();
        found = end != null && cursor.seek(Rows.attachment(id, end));
      }
    }
    return true;
  }

  private static KvStore.Cursor attachments(KvStore.Reader reader, long id, Bytes from) {
    byte[] to = id == -1 ? null : Rows.leaseKey(id + 1);
    return reader.cursor(Space.LEASE_KEYS, Rows.attachment(id, from), to);
  }
}
