package io.kvorum.node.core.kv.store;

import io.kvorum.node.core.kv.codec.ByteReader;
import io.kvorum.node.core.kv.codec.ByteWriter;

/// The size of some versions and tombstones.
///
/// @param cost what the quota charges for them, see [Rows#cost]
/// @param backupBytes their keys and values in a backup
public record Tally(long rows, long cost, long backupBytes) {
  public static final Tally NONE = new Tally(0, 0, 0);

  public Tally plus(Tally other) {
    return new Tally(rows + other.rows, cost + other.cost, backupBytes + other.backupBytes);
  }

  public Tally minus(Tally other) {
    return new Tally(rows - other.rows, cost - other.cost, backupBytes - other.backupBytes);
  }

  public static Tally read(ByteReader reader) {
    return new Tally(reader.varint(), reader.varint(), reader.varint());
  }

  public ByteWriter write(ByteWriter writer) {
    return writer.varint(rows).varint(cost).varint(backupBytes);
  }
}
