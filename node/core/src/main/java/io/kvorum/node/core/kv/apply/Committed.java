package io.kvorum.node.core.kv.apply;

import io.kvorum.node.core.kv.model.RecordChange;
import java.util.List;

/// A committed log entry, as input to the state machine.
public sealed interface Committed {

  long index();

  long term();

  /// An entry with a command that `CommandCodec` encoded.
  @SuppressWarnings("ArrayRecordComponent")
  record CommandEntry(long index, long term, byte[] data) implements Committed {}

  /// A leader's first entry.
  record EpochEntry(long index, long term, long epochId) implements Committed {}

  /// An entry that the replica has interpreted, such as a membership change. It advances the
  /// applied index and changes the named records atomically.
  record RecordsEntry(long index, long term, List<RecordChange> changes) implements Committed {

    public RecordsEntry {
      changes = List.copyOf(changes);
    }
  }
}
