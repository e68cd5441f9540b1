package io.kvorum.node.ctl.format;

import com.google.protobuf.Message;
import io.kvorum.node.proto.etcd.AlarmResponse;
import io.kvorum.node.proto.etcd.DeleteRangeResponse;
import io.kvorum.node.proto.etcd.DowngradeResponse;
import io.kvorum.node.proto.etcd.HashKVResponse;
import io.kvorum.node.proto.etcd.LeaseGrantResponse;
import io.kvorum.node.proto.etcd.LeaseKeepAliveResponse;
import io.kvorum.node.proto.etcd.LeaseLeasesResponse;
import io.kvorum.node.proto.etcd.LeaseRevokeResponse;
import io.kvorum.node.proto.etcd.LeaseTimeToLiveResponse;
import io.kvorum.node.proto.etcd.MemberAddResponse;
import io.kvorum.node.proto.etcd.MemberListResponse;
import io.kvorum.node.proto.etcd.MemberPromoteResponse;
import io.kvorum.node.proto.etcd.MemberRemoveResponse;
import io.kvorum.node.proto.etcd.MemberUpdateResponse;
import io.kvorum.node.proto.etcd.MoveLeaderResponse;
import io.kvorum.node.proto.etcd.PutResponse;
import io.kvorum.node.proto.etcd.RangeResponse;
import io.kvorum.node.proto.etcd.StatusResponse;
import io.kvorum.node.proto.etcd.TxnResponse;
import io.kvorum.node.proto.etcd.WatchResponse;
import java.util.List;

/// What a command learned, to be printed in the chosen format.
public sealed interface Printout {

  record Put(PutResponse response) implements Printout {}

  record Get(RangeResponse response, boolean valuesOnly) implements Printout {}

  record Delete(DeleteRangeResponse response) implements Printout {}

  record Txn(TxnResponse response) implements Printout {}

  record Watch(WatchResponse response) implements Printout {}

  record LeaseGrant(LeaseGrantResponse response) implements Printout {}

  record LeaseRevoke(long id, LeaseRevokeResponse response) implements Printout {}

  record LeaseTimeToLive(LeaseTimeToLiveResponse response, boolean keysAskedFor)
      implements Printout {}

  record LeaseKeepAlive(LeaseKeepAliveResponse response) implements Printout {}

  record LeaseList(LeaseLeasesResponse response) implements Printout {}

  record MemberAdd(MemberAddResponse response) implements Printout {}

  record MemberRemove(long id, MemberRemoveResponse response) implements Printout {}

  record MemberUpdate(long id, MemberUpdateResponse response) implements Printout {}

  record MemberPromote(long id, MemberPromoteResponse response) implements Printout {}

  record MemberList(MemberListResponse response) implements Printout {}

  /// The health of one endpoint; `error` is empty when nothing went wrong.
  record Health(String endpoint, boolean healthy, long tookNanos, String error) {}

  record EndpointHealth(List<Health> healths) implements Printout {
    public EndpointHealth {
      healths = List.copyOf(healths);
    }
  }

  record Status(String endpoint, StatusResponse response) {}

  record EndpointStatus(List<Status> statuses) implements Printout {
    public EndpointStatus {
      statuses = List.copyOf(statuses);
    }
  }

  record Hash(String endpoint, HashKVResponse response) {}

  record EndpointHash(List<Hash> hashes) implements Printout {
    public EndpointHash {
      hashes = List.copyOf(hashes);
    }
  }

  record MoveLeader(long from, long to, MoveLeaderResponse response) implements Printout {}

  record Alarms(AlarmResponse response) implements Printout {}

  /// What became of an announced downgrade.
  ///
  /// @param what the action that was taken
  record Downgrade(String what, DowngradeResponse response) implements Printout {}

  /// What a saved file holds.
  ///
  /// @param hash a CRC32C over all of it
  /// @param keys the entries of all buckets
  record DatabaseStatus(long hash, long revision, long keys, long bytes) implements Printout {}

  /// What a member with the content of a saved file gives as its hash.
  record BackupHash(long hash, long revision, long compactRevision) implements Printout {}

  /// About users and roles: the response, and how it reads.
  record Accounts(Message response, List<String> lines) implements Printout {
    public Accounts {
      lines = List.copyOf(lines);
    }
  }
}
