package io.kvorum.node.core.kv.auth;

import io.kvorum.node.core.kv.model.Alarm;
import io.kvorum.node.core.kv.model.ArchiveCommand;
import io.kvorum.node.core.kv.model.AuthCommand;
import io.kvorum.node.core.kv.model.AuthRejection;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.core.kv.model.Compare;
import io.kvorum.node.core.kv.model.Identity;
import io.kvorum.node.core.kv.model.KeyRange;
import io.kvorum.node.core.kv.model.Lease;
import io.kvorum.node.core.kv.model.Operation;
import io.kvorum.node.core.kv.model.RangeQuery;
import io.kvorum.node.core.kv.model.StandbyCommand;
import io.kvorum.node.core.kv.model.Tenant;
import io.kvorum.node.core.kv.model.V2Command;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/// Checks one identity's permissions. Each method returns the reason for a rejection, or null.
///
/// Key permissions require an identity at the current auth revision. Root's permissions do not, so
/// root can make several changes with one token.
public final class Access {

  private final Accounts accounts;
  private final boolean isRoot;
  private final Grants grants;
  private final @Nullable Tenant tenant;

  /// The reason to reject any access to keys.
  private final @Nullable AuthRejection general;

  /// The reason to reject any request that requires root.
  private final @Nullable AuthRejection administrative;

  private Access(
      Accounts accounts,
      boolean isRoot,
      Grants grants,
      @Nullable Tenant tenant,
      @Nullable AuthRejection general,
      @Nullable AuthRejection administrative) {
    this.accounts = accounts;
    this.isRoot = isRoot;
    this.grants = grants;
    this.tenant = tenant;
    this.general = general;
    this.administrative = administrative;
  }

  private static final Access UNLIMITED =
      new Access(Accounts.NONE, true, Grants.NONE, null, null, null);
  private static final Access NOBODY =
      new Access(
          Accounts.NONE,
          false,
          Grants.NONE,
          null,
          AuthRejection.USER_EMPTY,
          AuthRejection.USER_EMPTY);
  private static final Access UNKNOWN_USER =
      new Access(
          Accounts.NONE,
          false,
          Grants.NONE,
          null,
          AuthRejection.PERMISSION_DENIED,
          AuthRejection.PERMISSION_DENIED);

  public static Access of(Accounts accounts, Identity identity) {
    if (!accounts.enabled() || identity.isCluster()) {
      return UNLIMITED;
    }
    if (identity.authRevision() == 0) {
      return NOBODY;
    }
    boolean stale =
        identity.authRevision() < accounts.revision()
            && !(identity.outlastsChanges()
                && accounts.isTokenValid(identity.user(), identity.authRevision()));
    User user = accounts.maybeUser(identity.user());
    if (user == null) {
      return stale
          ? new Access(
              Accounts.NONE,
              false,
              Grants.NONE,
              null,
              AuthRejection.OLD_REVISION,
              AuthRejection.PERMISSION_DENIED)
          : UNKNOWN_USER;
    }
    return new Access(
        accounts,
        user.isRoot(),
        user.isRoot() ? Grants.NONE : accounts.grants(user),
        user.isRoot() ? null : accounts.tenantOf(user),
        stale ? AuthRejection.OLD_REVISION : null,
        user.isRoot() ? null : AuthRejection.PERMISSION_DENIED);
  }

  public @Nullable Tenant tenant() {
    return tenant;
  }

  /// Requires any authenticated user.
  public @Nullable AuthRejection anyUser() {
    return general;
  }

  public @Nullable AuthRejection root() {
    return administrative;
  }

  public @Nullable AuthRejection read(KeyRange range) {
    return keys(isRoot || grants.mayRead(range));
  }

  public @Nullable AuthRejection write(KeyRange range) {
    return keys(isRoot || grants.mayWrite(range));
  }

  private @Nullable AuthRejection keys(boolean granted) {
    if (general != null) {
      return general;
    }
    return granted ? null : AuthRejection.PERMISSION_DENIED;
  }

  /// The leases, and the keys that are attached to them.
  public interface Leases {
    Optional<Lease> lease(long id);

    /// Whether all keys of a lease are in a set.
    ///
    /// @param ranges returns a range of the set that has the key, or null
    boolean allWithin(long lease, Function<Bytes, @Nullable KeyRange> ranges);
  }

  /// Keeps tenants apart. A lease without an owner belongs to the tenant that has its keys.
  public @Nullable AuthRejection use(long id, Leases leases) {
    if (general != null || isRoot) {
      return general;
    }
    Lease lease = leases.lease(id).orElse(null);
    if (lease == null || tenant == null) {
      return keys(lease == null || accounts.tenantOf(lease.tenant()) == null);
    }
    if (!lease.tenant().isEmpty() && !lease.isCopied()) {
      return keys(tenant.contains(lease.tenant()));
    }
    KeyRange own = tenant.range();
    return keys(
        leases.allWithin(id, _ -> null)
            ? lease.mayBeOf(tenant)
            : leases.allWithin(id, key -> own.wants(key) ? own : null));
  }

  /// Requires read permission on every key of a lease.
  public @Nullable AuthRejection readAll(long lease, Leases leases) {
    return all(lease, leases, grants::readableAround);
  }

  /// Requires write permission on every key of a lease.
  public @Nullable AuthRejection writeAll(long lease, Leases leases) {
    return all(lease, leases, grants::writableAround);
  }

  private @Nullable AuthRejection all(
      long lease, Leases leases, Function<Bytes, @Nullable KeyRange> granted) {
    AuthRejection rejection = use(lease, leases);
    return rejection != null || isRoot ? rejection : keys(leases.allWithin(lease, granted));
  }

  public @Nullable AuthRejection command(Command command, Leases leases) {
    if (isRoot && !accounts.enabled()) {
      return null;
    }
    return switch (command) {
      case Command.Put put -> put(put, lease -> writeAll(lease, leases));
      case Command.DeleteRange delete -> delete(delete);
      case Command.Txn txn -> {
        // Check each lease only once, because it may have many keys.
        var checked = new HashSet<Long>();
        yield transaction(txn, lease -> checked.add(lease) ? writeAll(lease, leases) : null);
      }
      case Command.LeaseGrant _ -> anyUser();
      case Command.LeaseRevoke(long id) -> writeAll(id, leases);
      case Command.Compact _ -> root();
      case Command.AlarmRequest(Alarm.Action action, _, _) ->
          action == Alarm.Action.GET ? anyUser() : root();
      case Command.LeaseCheckpoint _,
          Command.MemberAttributes _,
          Command.ClusterVersion _,
          Command.FeatureLevel _,
          Command.ChangeRecords _ ->
          null;
      case AuthCommand.Authenticate _ -> null;
      case ArchiveCommand _, StandbyCommand _, AuthCommand _, V2Command _ -> root();
      case Command.OnBehalf(_, Command inner) -> command(inner, leases);
    };
  }

  private @Nullable AuthRejection put(
      Command.Put put, LongFunction<@Nullable AuthRejection> attached) {
    KeyRange key = KeyRange.single(put.key());
    AuthRejection rejection = write(key);
    if (rejection == null && put.previousWanted()) {
      rejection = read(key);
    }
    return rejection == null && put.lease() != 0 ? attached.apply(put.lease()) : rejection;
  }

  private @Nullable AuthRejection delete(Command.DeleteRange delete) {
    AuthRejection rejection = write(delete.range());
    return rejection == null && delete.previousWanted() ? read(delete.range()) : rejection;
  }

  public @Nullable AuthRejection query(RangeQuery query) {
    return read(query.range());
  }

  /// Checks the keys that a transaction names. That is all that a read-only one needs.
  public @Nullable AuthRejection keysOf(Command.Txn txn) {
    return transaction(txn, _ -> null);
  }

  /// Checks both branches, so that a rejection does not reveal which one would be taken.
  private @Nullable AuthRejection transaction(
      Command.Txn txn, LongFunction<@Nullable AuthRejection> attached) {
    AuthRejection rejection = general;
    for (Compare compare : txn.compares()) {
      rejection = rejection == null ? read(compare.range()) : rejection;
    }
    for (List<Operation> branch : List.of(txn.success(), txn.failure())) {
      for (Operation operation : branch) {
        rejection = rejection == null ? operation(operation, attached) : rejection;
      }
    }
    return rejection;
  }

  private @Nullable AuthRejection operation(
      Operation operation, LongFunction<@Nullable AuthRejection> attached) {
    return switch (operation) {
      case RangeQuery query -> query(query);
      case Command.Put put -> put(put, attached);
      case Command.DeleteRange delete -> delete(delete);
      case Command.Txn nested -> transaction(nested, attached);
    };
  }
}
