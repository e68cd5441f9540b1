package io.kvorum.node.client.identity;

import io.kvorum.node.proto.etcd.Member;
import io.kvorum.node.proto.etcd.MemberListResponse;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.ConcurrentHashMap;

/// The member or cluster that a client's calls are meant for. Any thread may ask it.
@FunctionalInterface
public interface Addressee {

  /// Whoever answers. No server is asked who it is, so a connection costs no extra round trip.
  Addressee ANYONE = (_, _) -> Verdict.ACCEPTED;

  /// Whether a connection may carry calls.
  enum Verdict {
    ACCEPTED,
    /// Calls wait.
    UNDECIDED,
    /// Calls fail as unavailable without being sent, or use another connection.
    REJECTED;

    public static Verdict of(boolean isMeant) {
      return isMeant ? ACCEPTED : REJECTED;
    }
  }

  /// Judges the server at an endpoint. It is asked again each second until it accepts.
  ///
  /// @param endpoint the host as it was given, unresolved
  Verdict judge(InetSocketAddress endpoint, Identity found);

  /// Any member of a cluster.
  ///
  /// @param clusterId 0 for the cluster that answers first at each endpoint
  static Addressee cluster(long clusterId) {
    var first = new ConcurrentHashMap<InetSocketAddress, Long>();
    return (endpoint, found) ->
        Verdict.of(
            found.clusterId()
                == (clusterId == 0
                    ? first.computeIfAbsent(endpoint, _ -> found.clusterId())
                    : clusterId));
  }

  /// The members that advertise a client URL. Several do so if it leads to a load balancer.
  static Addressee advertising(MemberListResponse list, String url) {
    long clusterId = list.getHeader().getClusterId();
    // A proxy may list itself instead of the members.
    if (clusterId == 0
        || list.getMembersList().stream()
            .noneMatch(m -> m.getID() == list.getHeader().getMemberId())) {
      return ANYONE;
    }
    List<Long> ids =
        list.getMembersList().stream()
            .filter(member -> member.getClientURLsList().contains(url))
            .map(Member::getID)
            .toList();
    return (_, found) ->
        Verdict.of(found.clusterId() == clusterId && ids.contains(found.memberId()));
  }
}
