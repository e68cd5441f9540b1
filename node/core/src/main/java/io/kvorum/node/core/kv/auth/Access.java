package io.kvorum.node.core.kv.auth;

import io.kvorum.node.core.kv.model.Alarm;
import io.kvorum.node.core.kv.model.ArchiveCommand;
import io.kvorum.node.core.kv.model.AuthCommand;
import io.kvorum.node.core.kv.model.AuthRefusal;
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
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/// Checks one identity's permissions. Each method returns the reason for a refusal, or null.
///
/// Key permissions require an identity at the current auth revision. Root's permissions do not, so
/// root can make several changes with one token.
public final class Access {

  private final Accounts accounts;
  private final boolean isRoot;
  private final Grants grants;
  private final @Nullable Tenant tenant;

  /// The reason to refuse any access to keys.
  private final @Nullable AuthRefusal general;

  /// The reason to refuse any request that requires root.
  private final @Nullable AuthRefusal administrative;

  private Access(
      Accounts accounts,
      boolean isRoot,
      Grants grants,
      @Nullable Tenant tenant,
      @Nullable AuthRefusal general,
      @Nullable AuthRefusal administrative) {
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
          Accounts.NONE, false, Grants.NONE, null, AuthRefusal.USER_EMPTY, AuthRefusal.USER_EMPTY);
  private static final Access STRANGER =
      new Access(
          Accounts.NONE,
          false,
          Grants.NONE,
          null,
          AuthRefusal.PERMISSION_DENIED,
          AuthRefusal.PERMISSION_DENIED);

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
              AuthRefusal.OLD_REVISION,
              AuthRefusal.PERMISSION_DENIED)
          : STRANGER;
    }
    return new Access(
        accounts,
        user.isRoot(),
        user.isRoot() ? Grants.NONE : accounts.grants(user),
        user.isRoot() ? null : accounts.tenantOf(user),
        stale ? AuthRefusal.OLD_REVISION : null,
        user.isRoot() ? null : AuthRefusal.PERMISSION_DENIED);
  }

  public @Nullable Tenant tenant() {
    return tenant;
  }

  /// Requires any authenticated user.
  public @Nullable AuthRefusal anyUser() {
    return general;
  }

  public @Nullable AuthRefusal root() {
    return administrative;
  }

  public @Nullable AuthRefusal read(KeyRange range) {
    return keys(isRoot || grants.mayRead(range));
  }

  public @Nullable AuthRefusal write(KeyRange range) {
    return keys(isRoot || grants.mayWrite(range));
  }

  private @Nullable AuthRefusal keys(boolean granted) {
    if (general != null) {
      return general;
    }
    return granted ? null : AuthRefusal.PERMISSION_DENIED;
  }

  /// The leases, and the keys that are attached to them.
  public interface Leases {
    Optional<Lease> lease(long id);

    /// Whether all keys of a lease are in these disjoint ranges, which are mapped by their starts.
    boolean allWithin(long lease, NavigableMap<Bytes, KeyRange> ranges);
  }

  /// Keeps tenants apart. A lease without an owner belongs to the tenant that has its keys.
  public @Nullable AuthRefusal use(long id, Leases leases) {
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
    return keys(
        leases.allWithin(id, Collections.emptyNavigableMap())
            ? lease.mayBeOf(tenant)
            : leases.allWithin(id, new TreeMap<>(Map.of(tenant.prefix(), tenant.range()))));
  }

  /// Requires read permission on every key of a lease.
  public @Nullable AuthRefusal readAll(long lease, Leases leases) {
    return all(lease, leases, grants.readable);
  }

  /// Requires write permission on every key of a lease.
  public @Nullable AuthRefusal writeAll(long lease, Leases leases) {
    return all(lease, leases, grants.writable);
  }

  private @Nullable AuthRefusal all(
      long lease, Leases leases, NavigableMap<Bytes, KeyRange> granted) {
    AuthRefusal refusal = use(lease, leases);
    return refusal != null || isRoot ? refusal : keys(leases.allWithin(lease, granted));
  }

  public @Nullable AuthRefusal command(Command command, Leases leases) {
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

  private @Nullable AuthRefusal put(Command.Put put, LongFunction<@Nullable AuthRefusal> attached) {
    KeyRange key = KeyRange.single(put.key());
    AuthRefusal refusal = write(key);
    if (refusal == null && put.previousWanted()) {
      refusal = read(key);
    }
    return refusal == null && put.lease() != 0 ? attached.apply(put.lease()) : refusal;
  }

  private @Nullable AuthRefusal delete(Command.DeleteRange delete) {
    AuthRefusal refusal = write(delete.range());
    return refusal == null && delete.previousWanted() ? read(delete.range()) : refusal;
  }

  public @Nullable AuthRefusal query(RangeQuery query) {
    return read(query.range());
  }

  /// Checks a read-only transaction.
  public @Nullable AuthRefusal readOnly(Command.Txn txn) {
    return transaction(txn, _ -> null);
  }

  /// Checks both branches, so that a refusal does not reveal which one would be taken.
  private @Nullable AuthRefusal transaction(
      Command.Txn txn, LongFunction<@Nullable AuthRefusal> attached) {
    AuthRefusal refusal = general;
    for (Compare compare : txn.compares()) {
      refusal = refusal == null ? read(compare.range()) : refusal;
    }
    for (List<Operation> branch : List.of(txn.success(), txn.failure())) {
      for (Operation operation : branch) {
        refusal = refusal == null ? operation(operation, attached) : refusal;
      }
    }
    return refusal;
  }

  private @Nullable AuthRefusal operation(
      Operation operation, LongFunction<@Nullable AuthRefusal> attached) {
    return switch (operation) {
      case RangeQuery query -> query(query);
      case Command.Put put -> put(put, attached);
      case Command.DeleteRange delete -> delete(delete);
      case Command.Txn nested -> transaction(nested, attached);
    };
  }
}
