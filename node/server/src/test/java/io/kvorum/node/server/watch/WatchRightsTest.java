package io.kvorum.node.server.watch;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.core.kv.model.AuthCommand;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.core.kv.model.Identity;
import io.kvorum.node.core.kv.model.Permission;
import io.kvorum.node.proto.etcd.WatchResponse;
import io.kvorum.node.server.api.ClientIdentity;
import java.util.List;
import org.junit.jupiter.api.Test;

/// A watch ends with what allowed it, and with nothing else.
final class WatchRightsTest {

  private static final String DENIED =
      "rpc error: code = PermissionDenied desc = etcdserver: permission denied";
  private static final String UNKNOWN =
      "rpc error: code = Unauthenticated desc = etcdserver: invalid auth token";
  private static final Bytes ALL = Bytes.utf8("\0");

  private final HandDrivenHub hub = new HandDrivenHub();
  private final HandDrivenHub.Client client = hub.new Client();

  private void apply(Command... commands) {
    for (Command command : commands) {
      hub.apply(new Command.OnBehalf(Identity.CLUSTER, command));
    }
    hub.settle();
  }

  private void addUsers() {
    hub.apply(
        new AuthCommand.UserAdd("root", "hash", false),
        new AuthCommand.GrantRole("root", "root"),
        new AuthCommand.RoleAdd("reader"),
        new AuthCommand.GrantPermission("reader", new Permission(Permission.Type.READ, ALL, ALL)),
        new AuthCommand.UserAdd("alice", "hash", false),
        new AuthCommand.GrantRole("alice", "reader"),
        new AuthCommand.Enable());
  }

  /// The reason for the end of alice's watch; empty while it goes on.
  private String endAfter(Command... commands) {
    addUsers();
    client.watchAs(new ClientIdentity.Known(new Identity("alice", hub.accounts().revision())));
    hub.settle();
    apply(commands);
    apply(Command.Put.of(Bytes.utf8("k"), Bytes.utf8("v")));
    WatchResponse last = client.responses.getLast();
    assertThat(last.getCanceled()).isNotEqualTo(last.getEventsCount() > 0);
    return last.getCancelReason();
  }

  @Test
  void otherChanges_letItGoOn() {
    assertThat(
            endAfter(
                new AuthCommand.RoleAdd("other"),
                new AuthCommand.GrantRole("alice", "other"),
                new AuthCommand.ChangePassword("root", "new"),
                new AuthCommand.Disable()))
        .isEmpty();
  }

  @Test
  void permission() {
    assertThat(endAfter(new AuthCommand.RevokePermission("reader", ALL, ALL))).isEqualTo(DENIED);
  }

  @Test
  void role() {
    assertThat(endAfter(new AuthCommand.RevokeRole("alice", "reader"))).isEqualTo(DENIED);
  }

  @Test
  void password() {
    assertThat(endAfter(new AuthCommand.ChangePassword("alice", "new"))).isEqualTo(UNKNOWN);
  }

  @Test
  void user() {
    assertThat(endAfter(new AuthCommand.UserDelete("alice"))).isEqualTo(UNKNOWN);
  }

  @Test
  void authOffAndOnAgain() {
    assertThat(endAfter(new AuthCommand.Disable(), new AuthCommand.Enable())).isEqualTo(UNKNOWN);
  }

  @Test
  void nobodysWatch_endsWhenAuthIsEnabled() {
    client.watchAs(ClientIdentity.Known.NOBODY);
    hub.settle();
    addUsers();
    hub.settle();
    assertThat(client.responses.stream().map(WatchResponse::getCancelReason).toList())
        .isEqualTo(
            List.of("", "rpc error: code = InvalidArgument desc = etcdserver: user name is empty"));
  }

  /// The request was read before the change, and reached the hub behind it.
  @Test
  void changeOnTheWay_counts() {
    addUsers();
    var alice = new ClientIdentity.Known(new Identity("alice", hub.accounts().revision()));
    hub.apply(new Command.OnBehalf(Identity.CLUSTER, new AuthCommand.UserDelete("alice")));
    client.watchAs(alice);
    hub.settle();
    assertThat(client.responses).hasSize(1);
    assertThat(client.responses.getFirst().getCancelReason()).isEqualTo(UNKNOWN);
  }
}
