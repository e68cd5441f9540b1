package io.kvorum.operator.model;

import java.util.List;

/// A member's response to a status request.

public sealed interface MemberHealth {
  /// The `dataHash` of a member that is still computing it.
  String HASHING = "hashing";

  /// The member responds. `leaderId` is empty if it has no leader. `dataHash` is empty unless the
  /// alarm CORRUPT is raised; it can be compared with those of the same observation. `degradation`
  /// is the member's evidence that it serves much worse than its peers, or empty.
  record Up(
      String memberId,
      String leaderId,
      boolean learner,
      SpaceUsage space,
      List<StoreAlarm> alarms,
      String dataHash,
      String clusterId,
      String degradation)
      implements MemberHealth {
    /// A member that reports no statistics and no alarm.
    public Up(String memberId, String leaderId, boolean learner) {
      this(memberId, leaderId, learner, SpaceUsage.UNKNOWN, List.of(), "", "", "");
    }
  }

  /// The member does not respond.
  record Silent(String why) implements MemberHealth {}

  /// The member responds with another cluster's ID.
  record WrongCluster(String clusterId) implements MemberHealth {}
}
