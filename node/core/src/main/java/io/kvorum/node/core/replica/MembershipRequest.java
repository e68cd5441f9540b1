package io.kvorum.node.core.replica;

import io.kvorum.node.core.raft.MemberId;
import java.util.List;

/// A request to change the membership.
public sealed interface MembershipRequest {
  MemberId member();

  /// Adds a member. The member that receives the request generates the id, because the id depends
  /// on the time.
  record Add(MemberId member, List<String> peerUrls, boolean learner) implements MembershipRequest {
    public Add {
      peerUrls = List.copyOf(peerUrls);
    }
  }

  /// Promotes a learner to a voter.
  record Promote(MemberId member) implements MembershipRequest {}

  /// Removes a member permanently.
  record Remove(MemberId member) implements MembershipRequest {}

  /// Changes only a member's peer URLs. Its name and learner status are kept.
  record UpdatePeerUrls(MemberId member, List<String> peerUrls) implements MembershipRequest {
    public UpdatePeerUrls {
      peerUrls = List.copyOf(peerUrls);
    }
  }
}
