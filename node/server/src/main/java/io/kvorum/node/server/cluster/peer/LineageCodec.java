package io.kvorum.node.server.cluster.peer;

import io.kvorum.node.core.replica.Lineage;
import io.kvorum.node.core.replica.Lineage.LogEpoch;
import io.kvorum.node.core.replica.StateOrigin;
import io.kvorum.node.proto.peer.LogLineage;

/// Converts the recent part of a [Lineage] to and from its protobuf form.
final class LineageCodec {
  private LineageCodec() {}

  static LogLineage write(Lineage lineage) {
    var message =
        LogLineage.newBuilder()
            .setOriginRevision(lineage.origin().revision())
            .setOriginChecksum(lineage.origin().checksum())
            .setCommitted(lineage.committed());
    for (LogEpoch epoch : lineage.recent().epochs()) {
      message
          .addEpochsBuilder()
          .setId(epoch.id())
          .setFirstIndex(epoch.firstIndex())
          .setTerm(epoch.term());
    }
    return message.build();
  }

  static Lineage read(LogLineage message) {
    return new Lineage(
            new StateOrigin(message.getOriginRevision(), message.getOriginChecksum()),
            message.getEpochsList().stream()
                .map(epoch -> new LogEpoch(epoch.getId(), epoch.getFirstIndex(), epoch.getTerm()))
                .toList(),
            message.getCommitted())
        .recent();
  }
}
