package io.kvorum.node.core.replica;

import io.kvorum.node.core.raft.Entry;
import io.kvorum.node.core.raft.EntryType;
import io.kvorum.node.core.raft.LogPosition;
import io.kvorum.node.core.raft.MemberId;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;

/// The entries for `--force-new-cluster`: they make this member a voter and remove all others. They
/// are appended to its log and need no quorum.
public final class ForceNewCluster {

  /// These entries belong to no client request.
  private static final long REQUEST_ID = 0;

  private static final int MAX_LEARNERS = 0;

  private ForceNewCluster() {}

  /// Returns the entries to append.
  ///
  /// @param cluster the members as of some entry
  /// @param since the entries after that one; only membership changes are needed
  /// @param last the end of the log, with the term for the new entries
  /// @return an empty list if there are no other members
  public static List<Entry> of(
      MemberId self, Cluster cluster, List<Entry> since, LogPosition last) {
    var others = new TreeSet<>(cluster.members().keySet());
    for (Entry entry : since) {
      MemberCodec.Asked asked =
          entry.type() == EntryType.MEMBERSHIP ? MemberCodec.maybeAsked(entry.data()) : null;
      if (asked != null) {
        others.add(asked.request().member());
      }
    }
    others.remove(self);
    if (others.isEmpty()) {
      return List.of();
    }
    var requests = new ArrayList<MembershipRequest>();
    requests.add(new MembershipRequest.Promote(self));
    others.forEach(other -> requests.add(new MembershipRequest.Remove(other)));
    var entries = new ArrayList<Entry>();
    for (MembershipRequest request : requests) {
      byte[] change = MemberCodec.change(REQUEST_ID, MAX_LEARNERS, request).encode();
      long index = last.index() + 1 + entries.size();
      entries.add(new Entry(last.term(), index, EntryType.MEMBERSHIP, change));
    }
    return List.copyOf(entries);
  }
}
