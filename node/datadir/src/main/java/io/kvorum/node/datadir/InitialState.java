package io.kvorum.node.datadir;

import io.kvorum.node.core.kv.apply.Committed;
import io.kvorum.node.core.kv.apply.KvStateMachine;
import io.kvorum.node.core.raft.LogPosition;
import io.kvorum.node.core.raft.MemberId;
import io.kvorum.node.core.replica.Cluster;
import io.kvorum.node.core.replica.MemberRecord;
import io.kvorum.node.core.replica.StateOrigin;
import io.kvorum.node.storage.rocksdb.RocksStore;
import java.util.ArrayList;
import java.util.List;

/// The initial state of a cluster. All initial members have applied the same single entry, which
/// holds the member list and the origin, and their logs start after it.
public final class InitialState {

  public static final LogPosition BOOTSTRAPPED = new LogPosition(1, 1);

  private InitialState() {}

  /// Applies the initial entry to an empty state, and flushes it.
  public static void bootstrap(
      KvStateMachine kv, RocksStore store, List<NamedMember> members, StateOrigin origin) {
    Cluster cluster = Cluster.of(members.stream().map(InitialState::initialMember).toList());
    var records = new ArrayList<>(cluster.records());
    records.add(origin.record());
    var bootstrapMode =
        new Committed.RecordsEntry(BOOTSTRAPPED.index(), BOOTSTRAPPED.term(), records);
    kv.apply(List.of(bootstrapMode)).view().close();
    store.flush();
  }

  private static MemberRecord initialMember(NamedMember member) {
    return new MemberRecord(
        new MemberId(member.memberId()),
        member.peerUrls(),
        false,
        MemberRecord.Attributes.UNPUBLISHED);
  }
}
