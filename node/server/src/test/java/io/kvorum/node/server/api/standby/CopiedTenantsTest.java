package io.kvorum.node.server.api.standby;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.core.fakes.MemoryStore;
import io.kvorum.node.core.kv.auth.Access;
import io.kvorum.node.core.kv.auth.Accounts;
import io.kvorum.node.core.kv.model.AuthCommand;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.core.kv.model.Identity;
import io.kvorum.node.core.kv.model.KeyValue;
import io.kvorum.node.core.kv.model.Lease;
import io.kvorum.node.core.kv.model.Standby;
import io.kvorum.node.core.kv.model.StandbyCommand;
import io.kvorum.node.core.kv.model.Tenant;
import io.kvorum.node.datadir.StandbyRecords;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/// The source has the tenants `a` and `b`, and the user `other`.
final class CopiedTenantsTest {
  private static final List<String> USERS = List.of("a", "b", "other");
  private static final String ROLE = "kvorum:tenant:";
  private static final Bytes KEY = Bytes.utf8("a/lock");

  private SimulatedStore store = new SimulatedStore(new MemoryStore(), () -> 0, 1);

  private void update(StandbyCommand.Update update) {
    var _ = store.apply(new StandbyCommand(store.view.standby().version(), update));
  }

  /// Lease 1 is in the snapshot. Lease 2 is listed later, and lease 3 comes with its key.
  private void open() {
    var _ = store.apply(new Command.LeaseGrant(1, 60));
    store = store.copy(StandbyRecords.following(0), 1);
    var accounts = new ArrayList<AuthCommand>();
    for (String name : USERS) {
      accounts.add(new AuthCommand.UserAdd(name, "", true));
      accounts.add(new AuthCommand.RoleAdd(ROLE + name));
      accounts.add(new AuthCommand.GrantRole(name, ROLE + name));
    }
    update(
        new StandbyCommand.SetAccounts(true, 9, new StandbyCommand.Part(0, List.of(), accounts)));
    update(new StandbyCommand.SetLeases(List.of(new Lease(2, 60, 0))));
    var put = new KeyValue(KEY, 2, 2, 1, 3, Bytes.EMPTY);
    update(new StandbyCommand.Append(new StandbyCommand.Part(0, List.of(put), List.of())));
    update(new StandbyCommand.Replace(Standby.Mode.DRAINING, Bytes.EMPTY, 0));
  }

  private void cutOver() {
    open();
    setTenants();
  }

  private void setTenants() {
    for (String name : List.of("a", "b")) {
      var _ =
          store.apply(
              new AuthCommand.SetTenant(ROLE + name, new Tenant(Bytes.utf8(name + "/"), 0)));
    }
  }

  private List<String> usersOf(long lease) {
    Accounts accounts = store.view.accounts();
    return USERS.stream()
        .filter(name ->
            Access.of(accounts, new Identity(name, accounts.revision())).use(lease, store.view)
                == null)
        .toList();
  }

  @Test
  void leaseFromJustAfterTheOpening_staysUsable_whenTheTenantsAreSet() {
    open();
    var _ =
        store.apply(
            new Identity("a", store.view.accounts().revision()), new Command.LeaseGrant(4, 60));
    setTenants();
    assertThat(store.view.lease(4)).isPresent();
    assertThat(usersOf(4)).contains("a");
  }

  @Test
  void copiedLease_staysWithItsTenant_whenItsKeysAreGone() {
    cutOver();
    assertThat(usersOf(3)).containsExactly("a", "other");
    var _ = store.apply(new Command.DeleteRange(KEY, Bytes.EMPTY, false));
    assertThat(usersOf(3)).containsExactly("a", "other");
  }

  /// A restore guesses such a lease if it began and ended between two backups. etcd has only such.
  @Test
  void leaseWithoutAnOwner_staysWithItsTenant_afterAnUnlock() {
    cutOver();
    var _ = store.apply(new Command.LeaseGrant(4, 60));
    var lock = new Command.Put(KEY, Bytes.EMPTY, 4, false, false, false);
    var _ = store.apply(lock);
    assertThat(usersOf(4)).containsExactly("a", "other");

    var _ = store.apply(new Command.DeleteRange(KEY, Bytes.EMPTY, false));

    assertThat(usersOf(4)).containsExactly("a", "other");
  }

  @Test
  void leaseThatHadNoKey_isOpenToTenants_onlyIfItWasCopied() {
    cutOver();
    var _ = store.apply(new Command.LeaseGrant(4, 60));
    assertThat(usersOf(1)).isEqualTo(USERS);
    assertThat(usersOf(2)).isEqualTo(USERS);
    assertThat(usersOf(4)).containsExactly("other");
  }

  @Test
  void leaseThatHadNoKey_isClosedToOtherTenants_onceItHoldsALock() {
    cutOver();
    var _ = store.apply(new Command.Put(KEY, Bytes.EMPTY, 2, false, false, false));
    assertThat(usersOf(2)).containsExactly("a", "other");
  }

  /// The standby sees neither the revocation nor the grant.
  @Test
  void leaseThatAnotherTenantHasGrantedAgain_followsItsKey() {
    cutOver();
    var _ =
        store.apply(
            new Identity("b", store.view.accounts().revision()), new Command.LeaseGrant(4, 60));
    assertThat(usersOf(4)).containsExactly("b");
    store = store.copy(StandbyRecords.following(0), 1);
    append(new KeyValue(Bytes.utf8("b/lock"), 3, 3, 1, 4, Bytes.EMPTY));
    assertThat(usersOf(4)).containsExactly("b");
    append(KeyValue.deleted(Bytes.utf8("b/lock"), 4));
    append(new KeyValue(KEY, 2, 5, 2, 4, Bytes.EMPTY));
    update(new StandbyCommand.Replace(Standby.Mode.DRAINING, Bytes.EMPTY, 0));
    assertThat(usersOf(4)).containsExactly("a", "other");
  }

  private void append(KeyValue change) {
    update(new StandbyCommand.Append(new StandbyCommand.Part(0, List.of(change), List.of())));
  }
}
