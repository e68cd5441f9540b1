package io.kvorum.operator.model;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.List;

/// A member's response to a status request.
public sealed interface MemberHealth {

  /// The member responds. `leaderId` is empty if it has no leader. `degradation` is the member's
  /// evidence that it serves much worse than its peers, or empty. `closed` is whether it rejects
  /// all clients until its accounts are set up. `version` is empty if it is unknown.
  @RecordBuilder
  record Up(
      String memberId,
      String leaderId,
      boolean learner,
      SpaceUsage space,
      List<StoreAlarm> alarms,
      Hash dataHash,
      String clusterId,
      String degradation,
      boolean closed,
      String version,
      List<IncompatiblePeer> incompatiblePeers)
      implements MemberHealth, MemberHealthUpBuilder.With {
    /// A member that reports no statistics and no alarm.
    public Up(String memberId, String leaderId, boolean learner) {
      this(
          memberId,
          leaderId,
          learner,
          SpaceUsage.UNKNOWN,
          List.of(),
          new Hash.Unknown(),
          "",
          "",
          false,
          "",
          List.of());
    }
  }

  /// A peer that the member cannot work with. See [Incompatibility].
  record IncompatiblePeer(String id, String version, String cause) {}

  /// The member does not respond.
  record Silent(String why) implements MemberHealth {}

  /// The member responds with another cluster's ID.
  record WrongCluster(String clusterId) implements MemberHealth {}

  /// The hash of a member's data. Only the alarm CORRUPT makes the operator ask for it.
  sealed interface Hash {
    /// It was not asked for, or the comparison fails.
    record Unknown() implements Hash {}

    record Running() implements Hash {}

    /// It can be compared with those of the same observation.
    record Known(String value) implements Hash {}
  }
}
