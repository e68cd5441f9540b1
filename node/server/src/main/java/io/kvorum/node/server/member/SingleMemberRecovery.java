package io.kvorum.node.server.member;

import io.kvorum.node.core.log.Log;
import io.kvorum.node.core.raft.Entry;
import io.kvorum.node.core.raft.EntryType;
import io.kvorum.node.core.raft.HardState;
import io.kvorum.node.core.raft.MemberId;
import io.kvorum.node.core.replica.Cluster;
import io.kvorum.node.core.replica.ForceNewCluster;
import io.kvorum.node.core.replica.MemberRecord;
import io.kvorum.node.server.api.PeerUrls;
import io.kvorum.node.server.cluster.peer.ClusterProbe.Answer;
import io.kvorum.node.server.cluster.peer.GrpcClusterProbe;
import io.kvorum.node.server.config.MemberConfig;
import java.net.URI;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// `--force-new-cluster`: makes this member the only one. It keeps its whole log, because entries
/// that it does not know to be committed may have been acknowledged.
///
/// Nothing happens while another member responds. That member would learn that it was removed and
/// stop permanently, although its data may be newer.
final class SingleMemberRecovery {

  private static final Logger LOG = LoggerFactory.getLogger(SingleMemberRecovery.class);

  /// How long to wait for each other member.
  private static final long TIMEOUT_MILLIS = 2_000;

  /// How much of the log is read at a time.
  private static final long READ_BYTES = 8 << 20;

  private final MemberConfig config;
  private final Log log;

  SingleMemberRecovery(MemberConfig config, Log log) {
    this.config = config;
    this.log = log;
  }

  /// Appends the removal of all other members, and returns the hard state to start with.
  ///
  /// @param applied the applied index of the state and of `cluster`
  HardState claim(long applied, Cluster cluster, HardState before) {
    var self = new MemberId(config.identity().memberId());
    for (MemberRecord member : cluster.members().values()) {
      if (!member.id().equals(self) && answers(member)) {
        LOG.warn(
            "--force-new-cluster has no effect: member {} answers at {}; stop that"
                + " member first if this one should continue without it",
            member.id(),
            member.peerUrls());
        return before;
      }
    }
    long term = before.term() + 1;
    // These entries must not lengthen the last leader's epoch.
    Entry first = Entry.first(term, log.lastIndex() + 1, new SecureRandom().nextLong());
    List<Entry> departures =
        ForceNewCluster.of(self, cluster, changesAfter(log, applied), first.position());
    if (departures.isEmpty()) {
      return before;
    }
    var after = new HardState(term, self, departures.getLast().index());
    log.append(Stream.concat(Stream.of(first), departures.stream()).toList(), after);
    log.sync();
    LOG.warn(
        "this member now forms a one-member cluster; remove --force-new-cluster"
            + " before the next start");
    return after;
  }

  private boolean answers(MemberRecord member) {
    List<URI> urls = PeerUrls.dialable(member.peerUrls());
    return isOfThisCluster(
        new GrpcClusterProbe()
            .ask(urls, config.peers().tls(), TIMEOUT_MILLIS, this::isOfThisCluster));
  }

  private boolean isOfThisCluster(Answer answer) {
    return answer instanceof Answer.Known known
        && known.view().clusterId() == config.identity().clusterId();
  }

  /// The changes of the members that are in the log, but not yet in the state.
  static List<Entry> changesAfter(Log log, long applied) {
    var changes = new ArrayList<Entry>();
    long next = applied + 1;
    while (next <= log.lastIndex()) {
      List<Entry> some = log.entries(next, log.lastIndex() + 1, READ_BYTES);
      some.stream().filter(entry -> entry.type() == EntryType.MEMBERSHIP).forEach(changes::add);
      next += some.size();
    }
    return changes;
  }
}
