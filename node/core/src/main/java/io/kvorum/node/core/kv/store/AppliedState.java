package io.kvorum.node.core.kv.store;

import io.kvorum.node.core.invariant.Invariant;
import io.kvorum.node.core.kv.codec.ByteReader;
import io.kvorum.node.core.kv.codec.ByteWriter;
import io.kvorum.node.core.kv.model.NewerFormatException;
import io.kvorum.node.core.kv.store.KvStore.Space;

/// The state machine's counters after some entry. They are one row, written with every batch.
///
/// Invariant: `compactRevision <= revision`. Neither of them decreases, nor does the feature level.
public record AppliedState(
    long appliedIndex,
    long appliedTerm,
    long revision,
    long compactRevision,
    int featureLevel,
    HistorySizes sizes) {

  /// A new store: the first write gets revision 2, and the feature level is 1.
  public static final AppliedState INITIAL = new AppliedState(0, 0, 1, -1, 1, HistorySizes.NONE);

  private static final byte[] KEY = Rows.meta('s', Rows.NOTHING);
  private static final int FORMAT = 1;
  private static final int ROW_BYTES = 96;

  public AppliedState {
    Invariant.check(
        compactRevision <= revision, "compacted up to current", compactRevision, revision);
  }

  public static AppliedState read(KvStore.Reader reader) {
    byte[] row = reader.get(Space.META, KEY);
    return row == null ? INITIAL : decode(row);
  }

  /// What a restart would find.
  public static AppliedState persisted(KvStore store) {
    byte[] row = store.getPersisted(Space.META, KEY);
    return row == null ? INITIAL : decode(row);
  }

  public void write(KvStore.Batch batch) {
    var writer = new ByteWriter(ROW_BYTES);
    writer.u8(FORMAT).i64(appliedIndex).i64(appliedTerm).i64(revision).i64(compactRevision);
    sizes.compacted().write(sizes.obsolete().write(sizes.added().write(writer.i32(featureLevel))));
    batch.put(Space.META, KEY, writer.toArray());
  }

  public AppliedState applied(long index, long term) {
    return new AppliedState(index, term, revision, compactRevision, featureLevel, sizes);
  }

  public AppliedState atRevision(long newRevision) {
    return new AppliedState(
        appliedIndex, appliedTerm, newRevision, compactRevision, featureLevel, sizes);
  }

  public AppliedState compacted(long newCompactRevision) {
    return new AppliedState(
        appliedIndex, appliedTerm, revision, newCompactRevision, featureLevel, sizes);
  }

  public AppliedState atFeatureLevel(int level) {
    return new AppliedState(appliedIndex, appliedTerm, revision, compactRevision, level, sizes);
  }

  public AppliedState withSizes(HistorySizes next) {
    return new AppliedState(
        appliedIndex, appliedTerm, revision, compactRevision, featureLevel, next);
  }

  private static AppliedState decode(byte[] row) {
    var reader = new ByteReader(row);
    int format = reader.u8();
    NewerFormatException.check("the state row", format, FORMAT);
    Invariant.check(format == FORMAT, "the state row has a known format", format, FORMAT);
    var state =
        new AppliedState(
            reader.i64(),
            reader.i64(),
            reader.i64(),
            reader.i64(),
            reader.i32(),
            new HistorySizes(Tally.read(reader), Tally.read(reader), Tally.read(reader)));
    reader.end();
    return state;
  }
}
