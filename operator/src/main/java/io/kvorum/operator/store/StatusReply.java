package io.kvorum.operator.store;

import io.kvorum.operator.model.MemberDetails;
import java.util.List;

/// A member's response to Status. IDs are hexadecimal. `leader` is empty if it has no leader, and
/// `featureLevel` is 0 for upstream etcd.
public record StatusReply(
    String clusterId,
    String memberId,
    String leader,
    boolean learner,
    String version,
    int featureLevel,
    long dbSize,
    List<MemberDetails.Alarm> alarms,
    long revision) {}
