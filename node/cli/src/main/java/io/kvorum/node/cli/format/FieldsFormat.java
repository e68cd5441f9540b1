package io.kvorum.node.cli.format;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.kvorum.node.cli.terminal.ConsoleOutput;
import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.client.compat.GoText;
import io.kvorum.node.proto.auth.Permission;
import io.kvorum.node.proto.etcd.AlarmMember;
import io.kvorum.node.proto.etcd.AlarmResponse;
import io.kvorum.node.proto.etcd.AuthRoleGetResponse;
import io.kvorum.node.proto.etcd.AuthRoleListResponse;
import io.kvorum.node.proto.etcd.AuthStatusResponse;
import io.kvorum.node.proto.etcd.AuthUserGetResponse;
import io.kvorum.node.proto.etcd.AuthUserListResponse;
import io.kvorum.node.proto.etcd.DeleteRangeResponse;
import io.kvorum.node.proto.etcd.DowngradeResponse;
import io.kvorum.node.proto.etcd.LeaseGrantResponse;
import io.kvorum.node.proto.etcd.LeaseKeepAliveResponse;
import io.kvorum.node.proto.etcd.LeaseLeasesResponse;
import io.kvorum.node.proto.etcd.LeaseStatus;
import io.kvorum.node.proto.etcd.LeaseTimeToLiveResponse;
import io.kvorum.node.proto.etcd.Member;
import io.kvorum.node.proto.etcd.MemberAddResponse;
import io.kvorum.node.proto.etcd.MemberListResponse;
import io.kvorum.node.proto.etcd.MemberPromoteResponse;
import io.kvorum.node.proto.etcd.MemberRemoveResponse;
import io.kvorum.node.proto.etcd.MemberUpdateResponse;
import io.kvorum.node.proto.etcd.MoveLeaderResponse;
import io.kvorum.node.proto.etcd.PutResponse;
import io.kvorum.node.proto.etcd.RangeResponse;
import io.kvorum.node.proto.etcd.ResponseHeader;
import io.kvorum.node.proto.etcd.ResponseOp;
import io.kvorum.node.proto.etcd.StatusResponse;
import io.kvorum.node.proto.etcd.TxnResponse;
import io.kvorum.node.proto.etcd.WatchResponse;
import io.kvorum.node.proto.mvcc.Event;
import io.kvorum.node.proto.mvcc.KeyValue;
import java.util.List;
import java.util.Set;

/// The `fields` format: one `"Name" : value` per line.
public record FieldsFormat(boolean hex, ConsoleOutput output) implements OutputFormat {
  /// The responses that etcdctl does not print in this format.
  private static final Set<Class<?>> UNSUPPORTED =
      Set.of(
          MemberAddResponse.class,
          MemberRemoveResponse.class,
          MemberUpdateResponse.class,
          MemberPromoteResponse.class,
          MoveLeaderResponse.class,
          DowngradeResponse.class,
          AuthStatusResponse.class,
          AuthUserGetResponse.class,
          AuthUserListResponse.class);

  @Override
  public void print(Printout result) throws ClientFailure, ConsoleOutput.Closed {
    switch (result) {
      case Printout.Response single when UNSUPPORTED.contains(single.response().getClass()) ->
          throw OutputFormat.unsupported("fields");
      case Printout.Response single -> response(single.response());
      case Printout.EndpointHealth healths -> {
        for (Printout.Health health : healths.healths()) {
          health(health);
        }
      }
      case Printout.EndpointStatus statuses -> {
        for (Printout.Status status : statuses.statuses()) {
          status(status.endpoint(), status.response());
        }
      }
      case Printout.EndpointHash hashes -> {
        for (Printout.Hash hash : hashes.hashes()) {
          header(hash.response().getHeader());
          quoted("Endpoint", hash.endpoint());
          field("Hash", Integer.toUnsignedString(hash.response().getHash()));
          field("HashRevision", hash.response().getHashRevision());
          output.line("");
        }
      }
      case Printout.DatabaseStatus status -> {
        field("Hash", status.hash());
        field("Revision", status.revision());
        field("Keys", status.keys());
        field("Size", status.bytes());
        field("Version", status.version());
      }
      case Printout.BackupHash hash -> {
        field("Hash", hash.hash());
        field("Hash revision", hash.revision());
        field("Compact revision", hash.compactRevision());
      }
    }
  }

  /// Prints the header, and then the fields of those responses for which etcdctl prints more.
  private void response(Message response) throws ConsoleOutput.Closed {
    FieldDescriptor header = response.getDescriptorForType().findFieldByName("header");
    header((ResponseHeader) response.getField(header));
    switch (response) {
      case PutResponse put when put.hasPrevKv() -> keyValue("Prev", put.getPrevKv());
      case RangeResponse range -> get(range);
      case DeleteRangeResponse delete -> delete(delete);
      case TxnResponse txn -> txn(txn);
      case WatchResponse watch -> watch(watch);
      case LeaseGrantResponse grant -> lease(grant.getID(), grant.getTTL());
      case LeaseKeepAliveResponse alive -> lease(alive.getID(), alive.getTTL());
      case LeaseTimeToLiveResponse lease -> timeToLive(lease);
      case LeaseLeasesResponse leases -> {
        for (LeaseStatus lease : leases.getLeasesList()) {
          field("ID", leaseId(lease.getID()));
        }
      }
      case MemberListResponse members -> {
        for (Member member : members.getMembersList()) {
          member(member);
        }
      }
      case AlarmResponse alarms -> {
        for (AlarmMember alarm : alarms.getAlarmsList()) {
          field("MemberID", id(alarm.getMemberID()));
          field("AlarmType", alarm.getAlarm().name());
          output.line("");
        }
      }

      case Message _ -> auth(response);
    }
  }

  private void field(String name, Object value) throws ConsoleOutput.Closed {
    output.line("\"" + name + "\" : " + value);
  }

  private void quoted(String name, ByteString value) throws ConsoleOutput.Closed {
    field(name, GoText.quote(value));
  }

  private void quoted(String name, String value) throws ConsoleOutput.Closed {
    field(name, GoText.quote(value));
  }

  private String id(long id) {
    return hex ? Long.toHexString(id) : Long.toUnsignedString(id);
  }

  private String leaseId(long id) {
    return hex ? "%016x".formatted(id) : Long.toString(id);
  }

  private void header(ResponseHeader header) throws ConsoleOutput.Closed {
    field("ClusterID", id(header.getClusterId()));
    field("MemberID", id(header.getMemberId()));
    if (header.getRevision() > 0) {
      field("Revision", header.getRevision());
    }
    field("RaftTerm", Long.toUnsignedString(header.getRaftTerm()));
  }

  private void keyValue(String prefix, KeyValue kv) throws ConsoleOutput.Closed {
    quoted(prefix + "Key", kv.getKey());
    field(prefix + "CreateRevision", kv.getCreateRevision());
    field(prefix + "ModRevision", kv.getModRevision());
    field(prefix + "Version", kv.getVersion());
    quoted(prefix + "Value", kv.getValue());
    field(prefix + "Lease", leaseId(kv.getLease()));
  }

  private void get(RangeResponse response) throws ConsoleOutput.Closed {
    for (KeyValue kv : response.getKvsList()) {
      keyValue("", kv);
    }
    field("More", response.getMore());
    field("Count", response.getCount());
  }

  private void delete(DeleteRangeResponse response) throws ConsoleOutput.Closed {
    field("Deleted", response.getDeleted());
    for (KeyValue kv : response.getPrevKvsList()) {
      keyValue("Prev", kv);
    }
  }

  private void txn(TxnResponse response) throws ConsoleOutput.Closed {
    field("Succeeded", response.getSucceeded());
    for (ResponseOp op : response.getResponsesList()) {
      switch (op.getResponseCase()) {
        case RESPONSE_PUT -> response(op.getResponsePut());
        case RESPONSE_RANGE -> response(op.getResponseRange());
        case RESPONSE_DELETE_RANGE -> response(op.getResponseDeleteRange());
        case RESPONSE_TXN -> response(op.getResponseTxn());
        case RESPONSE_NOT_SET -> field("Response", "none");
      }
    }
  }

  private void watch(WatchResponse response) throws ConsoleOutput.Closed {
    for (Event event : response.getEventsList()) {
      field("Type", event.getType().name());
      if (event.hasPrevKv()) {
        keyValue("Prev", event.getPrevKv());
      }
      keyValue("", event.getKv());
    }
  }

  private void lease(long id, long timeToLive) throws ConsoleOutput.Closed {
    field("ID", leaseId(id));
    field("TTL", timeToLive);
  }

  private void timeToLive(LeaseTimeToLiveResponse lease) throws ConsoleOutput.Closed {

    lease(lease.getID(), lease.getTTL());
    field("GrantedTTL", lease.getGrantedTTL());
    for (ByteString key : lease.getKeysList()) {
      quoted("Key", key);
    }
  }

  private void member(Member member) throws ConsoleOutput.Closed {
    field("ID", id(member.getID()));
    quoted("Name", member.getName());
    for (String url : member.getPeerURLsList()) {
      quoted("PeerURL", url);
    }
    for (String url : member.getClientURLsList()) {
      quoted("ClientURL", url);
    }
    field("IsLearner", member.getIsLearner());
    output.line("");
  }

  private void health(Printout.Health health) throws ConsoleOutput.Closed {
    quoted("Endpoint", health.endpoint());
    field("Health", health.healthy());
    field("Took", GoText.duration(health.tookNanos()));
    field("Error", health.error());
    output.line("");
  }

  private void auth(Message response) throws ConsoleOutput.Closed {
    switch (response) {
      case AuthRoleListResponse roles -> roles(roles.getRolesList());
      case AuthRoleGetResponse role -> {
        for (Permission permission : role.getPermList()) {
          field("PermType", " " + permission.getPermType());
          quoted("Key", permission.getKey());
          quoted("RangeEnd", permission.getRangeEnd());
        }
      }
      case Message _ -> {}
    }
  }

  private void roles(List<String> names) throws ConsoleOutput.Closed {
    output.text("\"Roles\" :");
    for (String name : names) {
      output.text(" " + GoText.quote(name));
    }
    output.line("");
  }

  private void status(String endpoint, StatusResponse response) throws ConsoleOutput.Closed {
    header(response.getHeader());
    quoted("Version", response.getVersion());
    quoted("StorageVersion", response.getStorageVersion());
    field("DBSize", response.getDbSize());
    field("DBSizeInUse", response.getDbSizeInUse());
    field("DBSizeQuota", response.getDbSizeQuota());
    field("Leader", Long.toUnsignedString(response.getLeader()));
    field("IsLearner", response.getIsLearner());
    field("RaftIndex", Long.toUnsignedString(response.getRaftIndex()));

    field("RaftAppliedIndex", Long.toUnsignedString(response.getRaftAppliedIndex()));
    field("Errors", "[" + String.join(" ", response.getErrorsList()) + "]");
    quoted("Endpoint", endpoint);
    quoted("DowngradeTargetVersion", response.getDowngradeInfo().getTargetVersion());
    field("DowngradeEnabled", response.getDowngradeInfo().getEnabled());
    output.line("");
  }
}
