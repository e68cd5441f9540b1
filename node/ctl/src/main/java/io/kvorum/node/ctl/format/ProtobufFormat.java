package io.kvorum.node.ctl.format;

import com.google.protobuf.Message;
import io.kvorum.node.ctl.console.ConsoleOutput;
import io.kvorum.node.ctl.console.CtlFailure;
import java.io.IOException;

/// The serialized response itself.
record ProtobufFormat(ConsoleOutput output) implements OutputFormat {

  @Override
  public void print(Printout answer) throws CtlFailure, ConsoleOutput.Closed {
    write(
        switch (answer) {
          case Printout.Put put -> put.response();
          case Printout.Get get -> get.response();
          case Printout.Delete delete -> delete.response();
          case Printout.Txn txn -> txn.response();
          case Printout.Watch watch -> watch.response();
          case Printout.LeaseGrant grant -> grant.response();
          case Printout.LeaseRevoke revoke -> revoke.response();
          case Printout.LeaseTimeToLive lease -> lease.response();
          case Printout.LeaseKeepAlive alive -> alive.response();
          case Printout.LeaseList leases -> leases.response();
          case Printout.MemberAdd add -> add.response();
          case Printout.MemberRemove remove -> remove.response();
          case Printout.MemberUpdate update -> update.response();
          case Printout.MemberPromote promote -> promote.response();
          case Printout.MemberList members -> members.response();
          case Printout.MoveLeader move -> move.response();
          case Printout.Alarms alarms -> alarms.response();
          case Printout.Downgrade downgrade -> downgrade.response();
          case Printout.Accounts accounts -> accounts.response();
          case Printout.EndpointHealth _,
              Printout.EndpointStatus _,
              Printout.EndpointHash _,
              Printout.BackupHash _,
              Printout.DatabaseStatus _ ->
              throw OutputFormat.unsupported("protobuf");
        });
  }

  private void write(Message message) throws ConsoleOutput.Closed {
    try {
      message.writeTo(output.stream());
    } catch (IOException e) {
      throw new ConsoleOutput.Closed(e);
    }
  }
}
