package io.kvorum.node.core.replica;

import io.kvorum.node.core.raft.MemberId;
import java.util.Optional;
import java.util.function.Predicate;

/// The strict reconfiguration check: rejects membership changes that could cost the cluster its
/// quorum.
///
/// A change must leave a quorum of *started* members, which have published themselves at least
/// once, and a quorum of members *in contact*, whose connection to this member has been stable for
/// a while.
final class ReconfigurationRules {
  private final Cluster cluster;
  private final MemberId self;
  private final Contacts contacts;

  /// The state of this member's connections.
  interface Contacts {
    /// Connected for at least the health interval.
    boolean held(MemberId member);

    /// Not connected at all.
    boolean down(MemberId member);
  }

  ReconfigurationRules(Cluster cluster, MemberId self, Contacts contacts) {
    this.cluster = cluster;
    this.self = self;
    this.contacts = contacts;
  }

  /// Why the request is too dangerous now, if it is.
  Optional<MembershipRejection> rejection(MembershipRequest request) {
    return switch (request) {
      case MembershipRequest.Add add -> adding(add);
      case MembershipRequest.Promote promote -> promoting(promote.member());
      case MembershipRequest.Remove remove -> removing(remove.member());
      case MembershipRequest.UpdatePeerUrls _ -> Optional.empty();
    };
  }

  /// Adding a learner does not change the quorum, so it is always allowed. (etcd checks learners
  /// like voters.)
  private Optional<MembershipRejection> adding(MembershipRequest.Add add) {
    int voters = cluster.voters().size();
    if (add.learner() || voters == 1) {
      return Optional.empty();
    }
    int quorumAfter = quorum(voters + 1);
    if (started(_ -> true) < quorumAfter) {
      return Optional.of(MembershipRejection.NOT_ENOUGH_STARTED);
    }
    return inContact() < quorumAfter
        ? Optional.of(MembershipRejection.UNHEALTHY)
        : Optional.empty();
  }

  /// The learner counts as started: it follows the leader's log.
  private Optional<MembershipRejection> promoting(MemberId learner) {
    int startedAfter = started(id -> !id.equals(learner)) + 1;
    return startedAfter < quorum(cluster.voters().size() + 1)
        ? Optional.of(MembershipRejection.NOT_ENOUGH_STARTED)
        : Optional.empty();
  }

  private Optional<MembershipRejection> removing(MemberId leaving) {
    if (cluster.isLearner(leaving) || cluster.maybeMember(leaving).isEmpty()) {
      return Optional.empty();
    }
    int voters = cluster.voters().size();
    if (started(id -> !id.equals(leaving)) < quorum(voters - 1)) {
      return Optional.of(MembershipRejection.NOT_ENOUGH_STARTED);
    }
    if (!leaving.equals(self) && contacts.down(leaving)) {
      return Optional.empty();
    }
    return inContact() - 1 < 1 + (voters - 1) / 2
        ? Optional.of(MembershipRejection.UNHEALTHY)
        : Optional.empty();
  }

  private int started(Predicate<MemberId> counts) {
    return (int)
        cluster.voters().stream()
            .filter(member -> counts.test(member.id()))
            .filter(MemberRecord::started)
            .count();
  }

  private int inContact() {
    return (int)
        cluster.voters().stream()
            .map(MemberRecord::id)
            .filter(id -> id.equals(self) || contacts.held(id))
            .count();
  }

  private static int quorum(int voters) {
    return voters / 2 + 1;
  }

  /// Whether a learner has caught up enough to be promoted: to 90 % of the leader's index.
  static boolean isReady(long learnerMatch, long leaderMatch) {
    return learnerMatch >= leaderMatch * 0.9;
  }
}
