package io.kvorum.operator.store;

import io.kvorum.operator.model.MemberHealth.Hash;
import io.kvorum.operator.model.MemberHealth.IncompatiblePeer;
import io.kvorum.operator.model.SpaceUsage;
import io.kvorum.operator.model.StoreAlarm;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.List;
import java.util.Map;

/// A member's response to Status. IDs are hexadecimal. `leader` is empty if it has no leader, and
/// `featureLevel` is 0 for upstream etcd. `throttlingMillicores` is its CPU limit while that slows
/// it down, and otherwise 0. `degradation` is empty unless the member has found itself degraded.
/// `snapshotPercents` has the progress of the members that fetch a snapshot from it, by their IDs.
/// `stateId` differs after a restart or an installed snapshot, and is empty for upstream etcd.
/// `closed` is whether it rejects all clients until its accounts are set up.
@RecordBuilder
public record StatusReply(
    String clusterId,
    String memberId,
    String leader,
    boolean learner,
    String version,
    int featureLevel,
    int throttlingMillicores,
    SpaceUsage space,
    List<StoreAlarm> alarms,
    long revision,
    String stateId,
    Hash dataHash,
    String degradation,
    boolean closed,
    Map<String, Integer> snapshotPercents,
    List<IncompatiblePeer> incompatiblePeers)
    implements StatusReplyBuilder.With {
  public StatusReply with(SpaceUsage otherSpace, Hash otherHash) {
    return withSpace(otherSpace).withDataHash(otherHash);
  }

  public StatusReply withoutLeader() {
    return withLeader("");
  }
}
