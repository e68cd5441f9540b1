package io.kvorum.node.core.replica;

import io.kvorum.node.core.raft.MemberId;
import io.kvorum.node.core.raft.Raft;
import io.kvorum.node.core.raft.Status;
import java.util.Optional;

/// Decides whether a membership request may be proposed. Only a leader promotes, and only a learner
/// that has caught up. In strict mode the [ReconfigurationRules] apply too.
final class MembershipAdmission {

  private final ReplicaConfig config;
  private final Raft raft;
  private final PeerContacts contacts;

  MembershipAdmission(ReplicaConfig config, Raft raft, PeerContacts contacts) {
    this.config = config;
    this.raft = raft;
    this.contacts = contacts;
  }

  Optional<MembershipRejection> rejection(MembershipRequest request, Cluster cluster, long tick) {
    if (request instanceof MembershipRequest.Promote promote) {
      Optional<MembershipRejection> rejection = promotionRejection(promote, cluster);
      if (rejection.isPresent()) {
        return rejection;
      }
    }
    return config.reconfiguration().isStrict()
        ? new ReconfigurationRules(cluster, config.self(), healthyContacts(tick)).rejection(request)
        : Optional.empty();
  }

  private Optional<MembershipRejection> promotionRejection(
      MembershipRequest.Promote promote, Cluster cluster) {
    if (!raft.isLeader()) {
      return Optional.of(MembershipRejection.NOT_LEADER);
    }
    Optional<MembershipRejection> unfit =
        cluster.rejection(promote, config.reconfiguration().maxLearners());
    if (unfit.isPresent()) {
      return unfit;
    }
    Status status = raft.status();
    boolean ready =
        status.peers().stream()
            .filter(peer -> peer.id().equals(promote.member()))
            .anyMatch(peer -> ReconfigurationRules.isReady(peer.match(), status.syncedIndex()));
    return ready ? Optional.empty() : Optional.of(MembershipRejection.LEARNER_NOT_READY);
  }

  private ReconfigurationRules.Contacts healthyContacts(long tick) {
    long healthySince = tick - config.timing().healthTicks();
    return new ReconfigurationRules.Contacts() {
      @Override
      public boolean held(MemberId member) {
        return contacts.heldSince(member, healthySince);
      }

      @Override
      public boolean down(MemberId member) {
        return !contacts.isConnected(member);
      }
    };
  }
}
