package io.kvorum.node.core.replica;

import io.kvorum.node.core.kv.codec.ByteReader;
import io.kvorum.node.core.kv.codec.ByteWriter;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.RecordChange;
import io.kvorum.node.core.kv.model.RecordNames;
import io.kvorum.node.core.kv.read.ReadView;

/// The state on which a cluster's log began. A restore records it in the state, so it reaches every
/// member that joins later.
///
/// @param revision the revision after the restore
/// @param checksum covers all that was restored, and nothing that differs between the members
public record StateOrigin(long revision, int checksum) {

  /// A cluster that began without data. It has no record.
  public static final StateOrigin EMPTY = new StateOrigin(0, 0);

  static StateOrigin read(ReadView view) {
    return view.record(RecordNames.ORIGIN)
        .map(record -> new ByteReader(record.array()))
        .map(fields -> new StateOrigin(fields.i64(), fields.i32()))
        .orElse(EMPTY);
  }

  public RecordChange record() {
    var fields = new ByteWriter(Long.BYTES + Integer.BYTES).i64(revision).i32(checksum);
    return new RecordChange(
        RecordNames.ORIGIN, equals(EMPTY) ? null : Bytes.wrap(fields.toArray()));
  }

  @Override
  public String toString() {
    return equals(EMPTY)
        ? "an empty store"
        : "a backup at revision %d with the checksum %08x".formatted(revision, checksum);
  }
}
