package io.kvorum.operator.store;

import io.kvorum.operator.model.SpaceUsage;
import io.kvorum.operator.model.StoreAlarm;
import java.util.List;

/// A member's response to Status. IDs are hexadecimal. `leader` is empty if it has no leader, and
/// `featureLevel` is 0 for upstream etcd. `throttlingMillicores` is its CPU limit while that slows
/// it down, and otherwise 0. `sickness` is empty unless the member has found itself sick.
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
    String dataHash,
    String sickness) {
  public StatusReply with(SpaceUsage otherSpace, String otherHash) {
    return new StatusReply(
        clusterId,
        memberId,
        leader,
        learner,
        version,
        featureLevel,
        throttlingMillicores,
        otherSpace,
        alarms,
        revision,
        otherHash,
        sickness);
  }

  public StatusReply withoutLeader() {
    return new StatusReply(
        clusterId,
        memberId,
        "",
        learner,
        version,
        featureLevel,
        throttlingMillicores,
        space,
        alarms,
        revision,
        dataHash,
        sickness);
  }
}
