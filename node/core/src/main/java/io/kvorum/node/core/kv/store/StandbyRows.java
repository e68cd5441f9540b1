package io.kvorum.node.core.kv.store;

import io.kvorum.node.core.kv.codec.ByteReader;
import io.kvorum.node.core.kv.codec.ByteWriter;
import io.kvorum.node.core.kv.codec.StandbyCodec;
import io.kvorum.node.core.kv.model.Lease;
import io.kvorum.node.core.kv.model.Standby;
import io.kvorum.node.core.kv.model.StandbyCommand;
import io.kvorum.node.core.kv.store.KvStore.Space;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// The rows of an import. They are in META.
///
/// | letter | name | value |
/// |---|---|---|
/// | `S` | | the record |
/// | `R` | index (8) | a staged part |
/// | `P` | lease ID (8) | the TTL of a pinned lease |
public final class StandbyRows {
  private static final byte[] RECORD = Rows.meta('S', Rows.NOTHING);
  private static final byte[] PINS = Rows.meta('P', Rows.NOTHING);
  private static final int INITIAL_BYTES = 256;

  private StandbyRows() {}

  public static Standby read(KvStore.Reader reader) {
    return Optional.ofNullable(reader.get(Space.META, RECORD))
        .map(ByteReader::new)
        .map(row -> new Standby(row.i64(), row.constant(Standby.Mode.values()), row.bytes()))
        .orElse(Standby.NONE);
  }

  public static void write(KvStore.Batch batch, Standby standby) {
    var row = new ByteWriter(INITIAL_BYTES).i64(standby.version()).constant(standby.mode());
    batch.put(Space.META, RECORD, row.bytes(standby.note()).toArray());
  }

  public static void stage(KvStore.Batch batch, StandbyCommand.Part part) {
    var row = new ByteWriter(INITIAL_BYTES);
    StandbyCodec.writePart(row, part);
    batch.put(Space.META, key('R', part.index()), row.toArray());
  }

  /// Invariant: the indexes of the staged parts count from 0, without a gap.
  public static Optional<StandbyCommand.Part> staged(KvStore.Reader reader, int index) {
    return Optional.ofNullable(reader.get(Space.META, key('R', index)))
        .map(row -> StandbyCodec.readPart(new ByteReader(row)));
  }

  public static void deleteStaged(KvStore.Reader reader, KvStore.Batch batch) {
    for (int index = 0; reader.get(Space.META, key('R', index)) != null; index++) {
      batch.delete(Space.META, key('R', index));
    }
  }

  public static void pin(KvStore.Batch batch, Lease lease) {
    batch.put(Space.META, key('P', lease.id()), ArchiveRows.number(lease.ttlSeconds()));
  }

  public static void release(KvStore.Batch batch, long lease) {
    batch.delete(Space.META, key('P', lease));
  }

  /// The pinned leases. Clients may have revoked some.
  public static List<Lease> pinned(KvStore.Reader reader) {
    var leases = new ArrayList<Lease>();
    try (KvStore.Cursor rows = reader.passing(Space.META, PINS, Rows.prefixEnd(PINS))) {
      while (rows.next()) {
        leases.add(
            new Lease(new ByteReader(rows.key(), 1).i64(), new ByteReader(rows.value()).i64(), 0));
      }
    }
    return leases;
  }

  private static byte[] key(char letter, long number) {
    return Rows.meta(letter, ArchiveRows.number(number));
  }
}
