package io.kvorum.node.ctl.format;

import com.google.protobuf.ByteString;
import io.kvorum.node.ctl.console.ConsoleOutput;
import io.kvorum.node.ctl.console.GoText;
import io.kvorum.node.proto.etcd.AlarmMember;
import io.kvorum.node.proto.etcd.DeleteRangeResponse;
import io.kvorum.node.proto.etcd.LeaseStatus;
import io.kvorum.node.proto.etcd.LeaseTimeToLiveResponse;
import io.kvorum.node.proto.etcd.PutResponse;
import io.kvorum.node.proto.etcd.RangeResponse;
import io.kvorum.node.proto.etcd.ResponseOp;
import io.kvorum.node.proto.etcd.TxnResponse;
import io.kvorum.node.proto.etcd.WatchResponse;
import io.kvorum.node.proto.mvcc.Event;
import io.kvorum.node.proto.mvcc.KeyValue;
import java.util.List;

/// The format for people and scripts: keys and values on lines of their own.
public record SimpleFormat(boolean hex, ConsoleOutput output) implements OutputFormat {

  @Override
  public void print(Printout answer) throws ConsoleOutput.Closed {
    switch (answer) {
      case Printout.Put put -> put(put.response());
      case Printout.Get get -> get(get.response(), get.valuesOnly());
      case Printout.Delete delete -> delete(delete.response());
      case Printout.Txn txn -> txn(txn.response());
      case Printout.Watch watch -> watch(watch.response());
      case Printout.LeaseGrant grant ->
          output.line(
              "lease %016x granted with TTL(%ds)"
                  .formatted(grant.response().getID(), grant.response().getTTL()));
      case Printout.LeaseRevoke revoke -> output.line("lease %016x revoked".formatted(revoke.id()));
      case Printout.LeaseTimeToLive lease -> timeToLive(lease.response(), lease.keysAskedFor());
      case Printout.LeaseKeepAlive alive ->
          output.line(
              "lease %016x keepalived with TTL(%d)"
                  .formatted(alive.response().getID(), alive.response().getTTL()));
      case Printout.LeaseList leases -> leases(leases.response().getLeasesList());
      case Printout.MemberAdd add ->
          member(add.response().getMember().getID(), "added to", cluster(add));
      case Printout.MemberRemove remove ->
          member(remove.id(), "removed from", remove.response().getHeader().getClusterId());
      case Printout.MemberUpdate update ->
          member(update.id(), "updated in", update.response().getHeader().getClusterId());
      case Printout.MemberPromote promote ->
          member(promote.id(), "promoted in", promote.response().getHeader().getClusterId());
      case Printout.MemberList members -> rows(TableRows.members(members));
      case Printout.EndpointHealth _ ->
          throw new IllegalStateException("printed as it comes, on two streams");
      case Printout.EndpointStatus status -> rows(TableRows.status(status));
      case Printout.EndpointHash hashes -> rows(TableRows.hashes(hashes));
      case Printout.MoveLeader move ->
          output.line("Leadership transferred from %x to %x".formatted(move.from(), move.to()));
      case Printout.Downgrade(String what, var response) ->
          output.line(
              "Downgrade %s success, cluster version %s".formatted(what, response.getVersion()));
      case Printout.DatabaseStatus status -> rows(TableRows.database(status));
      case Printout.BackupHash hash -> rows(TableRows.backupHash(hash));
      case Printout.Alarms alarms -> alarms(alarms.response().getAlarmsList());
      case Printout.Accounts accounts -> {
        for (String line : accounts.lines()) {
          output.line(line);
        }
      }
    }
  }

  private static long cluster(Printout.MemberAdd add) {
    return add.response().getHeader().getClusterId();
  }

  private void put(PutResponse response) throws ConsoleOutput.Closed {
    output.line("OK");
    if (response.hasPrevKv()) {
      keyValue(response.getPrevKv(), false);
    }
  }

  private void get(RangeResponse response, boolean valuesOnly) throws ConsoleOutput.Closed {
    for (KeyValue kv : response.getKvsList()) {
      keyValue(kv, valuesOnly);
    }
  }

  private void delete(DeleteRangeResponse response) throws ConsoleOutput.Closed {
    output.line(Long.toString(response.getDeleted()));
    for (KeyValue kv : response.getPrevKvsList()) {
      keyValue(kv, false);
    }
  }

  private void txn(TxnResponse response) throws ConsoleOutput.Closed {
    output.line(response.getSucceeded() ? "SUCCESS" : "FAILURE");
    for (ResponseOp op : response.getResponsesList()) {
      output.line("");
      switch (op.getResponseCase()) {
        case RESPONSE_PUT -> put(op.getResponsePut());
        case RESPONSE_RANGE -> get(op.getResponseRange(), false);
        case RESPONSE_DELETE_RANGE -> delete(op.getResponseDeleteRange());
        case RESPONSE_TXN, RESPONSE_NOT_SET -> output.line("unexpected response " + op);
      }
    }
  }

  private void watch(WatchResponse response) throws ConsoleOutput.Closed {
    for (Event event : response.getEventsList()) {
      output.line(event.getType().name());
      if (event.hasPrevKv()) {
        keyValue(event.getPrevKv(), false);
      }
      keyValue(event.getKv(), false);
    }
  }

  private void keyValue(KeyValue kv, boolean valueOnly) throws ConsoleOutput.Closed {
    if (!valueOnly) {
      bytes(kv.getKey());
      output.text("\n");
    }
    bytes(kv.getValue());
    output.text("\n");
  }

  private void bytes(ByteString bytes) throws ConsoleOutput.Closed {
    if (hex) {
      output.text(GoText.hex(bytes));
    } else {
      output.bytes(bytes);
    }
  }

  private void timeToLive(LeaseTimeToLiveResponse lease, boolean keys) throws ConsoleOutput.Closed {
    if (lease.getGrantedTTL() == 0 && lease.getTTL() == -1) {
      output.line("lease %016x already expired".formatted(lease.getID()));
      return;
    }
    output.text(
        "lease %016x granted with TTL(%ds), remaining(%ds)"
            .formatted(lease.getID(), lease.getGrantedTTL(), lease.getTTL()));
    if (keys) {
      output.text(", attached keys([");
      for (int i = 0; i < lease.getKeysCount(); i++) {
        output.text(i == 0 ? "" : " ");
        output.bytes(lease.getKeys(i));
      }
      output.text("])");
    }
    output.line("");
  }

  private void leases(List<LeaseStatus> leases) throws ConsoleOutput.Closed {
    output.line("found " + leases.size() + " leases");
    for (LeaseStatus lease : leases) {
      output.line("%016x".formatted(lease.getID()));
    }
  }

  private void member(long id, String what, long cluster) throws ConsoleOutput.Closed {
    output.line("Member %16x %s cluster %16x".formatted(id, what, cluster));
  }

  private void rows(TableRows rows) throws ConsoleOutput.Closed {
    for (List<String> row : rows.rows()) {
      output.line(String.join(", ", row));
    }
  }

  private void alarms(List<AlarmMember> alarms) throws ConsoleOutput.Closed {
    for (AlarmMember alarm : alarms) {
      output.line(
          "memberID:%s alarm:%s "
              .formatted(Long.toUnsignedString(alarm.getMemberID()), alarm.getAlarm().name()));
    }
  }
}
