package io.kvorum.node.datadir;

import com.google.protobuf.InvalidProtocolBufferException;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.Standby;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.proto.standby.SourceStatus;
import io.kvorum.node.proto.standby.StandbyRecord;

/// A standby's record, as the state holds it.
public final class StandbyRecords {

  private StandbyRecords() {}

  /// A new standby of the cluster with this ID; 0 accepts any.
  public static Standby following(long sourceId) {
    return following(sourceId, 0);
  }

  private static Standby following(long sourceId, long sourceRevision) {
    var record = StandbyRecord.newBuilder();
    record.getSourceBuilder().setClusterId(sourceId).setRevision(sourceRevision);
    return new Standby(0, Standby.Mode.CLOSED, Bytes.wrap(record.build().toByteArray()));
  }

  /// What a store that is recovered from this one begins with. A standby keeps only its source.
  public static Standby recovered(ReadView view) {
    SourceStatus source = record(view.standby()).getSource();
    return view.standby().closed()
        ? following(source.getClusterId(), source.getRevision())
        : view.standby();
  }

  /// The record as it is stored.
  public static StandbyRecord record(Standby standby) {
    try {
      return StandbyRecord.parseFrom(standby.note().array());
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("the member has written this record itself", e);
    }
  }
}
