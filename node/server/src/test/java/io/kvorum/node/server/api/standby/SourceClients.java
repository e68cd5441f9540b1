package io.kvorum.node.server.api.standby;

import io.kvorum.node.core.kv.model.AuthCommand;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.core.kv.model.Operation;
import io.kvorum.node.core.kv.model.Permission;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;

/// Writes a generated history: values of all sizes, transactions, leases, users and compactions.
final class SourceClients {
  private final RandomGenerator random;
  private final boolean compacts;
  private long serial;
  private long lease = 100;

  SourceClients(RandomGenerator random, boolean compacts) {
    this.random = random;
    this.compacts = compacts;
  }

  void write(SimulatedStore store) {
    var _ =
        store.apply(
            switch (random.nextInt(16)) {
              case 0 -> new Command.DeleteRange(key(), Bytes.EMPTY, false);
              case 1 -> deleteMany();
              // It may change a key twice, as etcd allows in some transactions.
              case 2, 3 ->
                  new Command.Txn(
                      List.of(),
                      IntStream.range(0, random.nextInt(1, 12))
                          .<Operation>mapToObj(
                              _ -> random.nextInt(8) == 0 ? deleteMany() : put(store))
                          .toList(),
                      List.of());
              case 4 -> new Command.LeaseGrant(++lease, random.nextInt(2, 12));
              case 5 -> new Command.LeaseRevoke(lease - random.nextInt(4));
              case 9 -> grantAgain(store);
              case 6, 7 -> account();
              case 8 ->
                  new Command.Compact(compacts ? store.view.revision() - random.nextInt(40) : -1);
              default -> put(store);
            });
  }

  /// A client that chooses the ID of its lease restarts with another TTL.
  private Command grantAgain(SimulatedStore store) {
    var _ = store.apply(new Command.LeaseRevoke(lease));
    var _ = store.apply(new Command.LeaseGrant(lease, random.nextInt(2, 12)));
    return new Command.Put(key(), Bytes.EMPTY, lease, false, false, false);
  }

  private Bytes key() {
    return Bytes.utf8("k" + (char) ('a' + random.nextInt(26)));
  }

  private Command.DeleteRange deleteMany() {
    return new Command.DeleteRange(key(), Bytes.utf8("kz"), false);
  }

  private Command.Put put(SimulatedStore store) {
    Bytes value = Bytes.utf8(serial++ + "v".repeat(random.nextInt(1 << random.nextInt(11))));
    boolean isLeased = random.nextBoolean() && store.view.lease(lease).isPresent();
    return new Command.Put(key(), value, isLeased ? lease : 0, false, false, false);
  }

  private AuthCommand account() {
    String name = List.of("root", "root", "app", "other").get(random.nextInt(4));
    String hash = "hash".repeat(15) + serial++;
    return switch (random.nextInt(12)) {
      case 0 -> new AuthCommand.UserDelete(name);
      case 1 -> new AuthCommand.ChangePassword(name, hash);
      case 2 -> new AuthCommand.RoleAdd(name);
      case 3 -> new AuthCommand.RoleDelete(name);
      case 4, 5 -> new AuthCommand.GrantRole(name, name);
      case 6 ->
          new AuthCommand.GrantPermission(
              name, new Permission(Permission.Type.READ, key(), Bytes.EMPTY));
      case 7 -> new AuthCommand.Enable();
      case 8 -> new AuthCommand.Disable();
      default -> new AuthCommand.UserAdd(name, hash, false);
    };
  }
}
