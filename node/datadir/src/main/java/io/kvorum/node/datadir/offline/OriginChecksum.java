package io.kvorum.node.datadir.offline;

import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import io.kvorum.node.core.kv.auth.Accounts;
import io.kvorum.node.core.kv.auth.AuthRole;
import io.kvorum.node.core.kv.auth.User;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.KeyValue;
import io.kvorum.node.core.kv.model.Lease;
import io.kvorum.node.core.kv.model.Permission;
import io.kvorum.node.core.kv.model.Tenant;
import io.kvorum.node.core.kv.read.HistoryWalk;
import io.kvorum.node.core.replica.StateOrigin;

/// Derives a [StateOrigin] from what a restore puts into the store. The backup's own hash would not
/// do: etcdutl writes each member's ID into its copy, and the flags of a restore change the data.
final class OriginChecksum {
  private final Hasher hasher = Hashing.crc32().newHasher();

  void add(HistoryWalk.Change change) {
    KeyValue kv = change.current();
    add(change.main(), change.sub(), kv.createRevision(), kv.version(), kv.lease());
    add(kv.key());
    add(kv.value());
  }

  void addV2(byte[] savedNode) {
    add(Bytes.wrap(savedNode));
  }

  void add(Lease lease) {
    add(lease.id(), lease.ttlSeconds(), lease.remainingSeconds());
    add(lease.tenant());
  }

  void add(Accounts.Copy accounts) {
    hasher.putBoolean(accounts.enabled()).putLong(accounts.revision());
    for (User user : accounts.users()) {
      hasher.putBoolean(user.passwordless());
      add(user.name());
      add(user.passwordHash());
      user.roles().forEach(this::add);
    }
    accounts.roles().forEach(this::add);
  }

  /// Only the choice counts, because each restore hashes the password with another salt.
  void add(OperatorAccounts changes) {
    hasher.putBoolean(changes.dropsManaged()).putBoolean(changes.passwordFile() != null);
  }

  void add(Restore.Migration migration) {
    hasher.putBoolean(migration.fenced());
    add(migration.standby().mode().name());
    migration.pinned().forEach(this::add);
  }

  StateOrigin origin(RestoreResult result) {
    add(result.compactRevision());
    return new StateOrigin(result.revision(), hasher.hash().asInt());
  }

  private void add(AuthRole role) {
    add(role.name());
    add(role.owner());
    for (Permission permission : role.permissions()) {
      add(permission.type().name());
      add(permission.key());
      add(permission.rangeEnd());
    }
    Tenant tenant = role.tenant();
    if (tenant != null) {
      add(tenant.prefix());
      add(tenant.quotaBytes());
    }
  }

  private void add(long... numbers) {
    for (long number : numbers) {
      hasher.putLong(number);
    }
  }

  private void add(String text) {
    add(Bytes.utf8(text));
  }

  private void add(Bytes bytes) {
    hasher.putInt(bytes.length()).putBytes(bytes.array());
  }
}
