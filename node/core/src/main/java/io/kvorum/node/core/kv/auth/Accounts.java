package io.kvorum.node.core.kv.auth;

import io.kvorum.node.core.invariant.Invariant;
import io.kvorum.node.core.kv.codec.ByteReader;
import io.kvorum.node.core.kv.codec.ByteWriter;
import io.kvorum.node.core.kv.model.AuthCommand;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.core.kv.model.Lease;
import io.kvorum.node.core.kv.model.NewerFormatException;
import io.kvorum.node.core.kv.model.Permission;
import io.kvorum.node.core.kv.model.Tenant;
import io.kvorum.node.core.kv.store.KvStore;
import io.kvorum.node.core.kv.store.KvStore.Space;
import io.kvorum.node.core.kv.store.Rows;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/// The users and roles at some log index, and whether auth is enabled. Immutable, so any thread may
/// read it; a change makes a copy.
///
/// Invariant: the auth revision increases with every change of a user, role or permission, and when
/// auth is disabled.
public final class Accounts {

  /// The user that must exist, and the role that allows everything.
  public static final String ROOT = "root";

  /// The auth revision of a new store.
  private static final long FIRST_REVISION = 1;

  /// Auth is enabled only because it was in a backup, whose passwords may have been revoked since.
  private static final long RESTORED = -1;

  static final Accounts NONE =
      new Accounts(new Policy(false, FIRST_REVISION, 0), new TreeMap<>(), new TreeMap<>());

  private static final byte[] POLICY_ROW = Rows.meta('p', Rows.NOTHING);
  private static final byte[] USERS = Rows.meta('u', Rows.NOTHING);
  private static final byte[] ROLES = Rows.meta('o', Rows.NOTHING);
  private static final int FORMAT = 1;
  private static final int ROW_BYTES = 96;

  /// The memory of a name or permission, in addition to its text.
  private static final long ITEM_BYTES = 128;

  private static final Permission.Type[] TYPES = Permission.Type.values();

  private final Policy policy;

  /// Sorted by the bytes of the name, as etcd lists them.
  private final NavigableMap<Bytes, User> users;

  private final NavigableMap<Bytes, AuthRole> roles;

  /// By prefix. No two overlap.
  private final NavigableMap<Bytes, Tenant> tenants = new TreeMap<>();

  /// The permissions by the name of a role and of a user, once they were needed. Nothing is
  /// evicted, because their memory is in proportion to [#bytes].
  private final Map<String, Grants> grantsOfRoles = new ConcurrentHashMap<>();

  private final Map<String, Grants> grantsOfUsers = new ConcurrentHashMap<>();

  /// Whether auth is enabled, and the auth revision.
  ///
  /// @param disabledAt the auth revision at which auth was last disabled; 0 if never, or
  ///   [#RESTORED]
  private record Policy(boolean enabled, long revision, long disabledAt) {}

  private Accounts(
      Policy policy, NavigableMap<Bytes, User> users, NavigableMap<Bytes, AuthRole> roles) {
    this.policy = policy;
    this.users = users;
    this.roles = roles;
    for (AuthRole role : roles.values()) {
      if (role.tenant() != null) {
        tenants.put(role.tenant().prefix(), role.tenant());
      }
    }
  }

  public boolean enabled() {
    return policy.enabled();
  }

  /// Whether auth was ever enabled or disabled, since the store was made or restored.
  public boolean isDecided() {
    return policy.enabled() ? policy.disabledAt() != RESTORED : policy.disabledAt() > 0;
  }

  public Collection<Tenant> tenants() {
    return Collections.unmodifiableCollection(tenants.values());
  }

  /// The tenant whose prefix a key has.
  public @Nullable Tenant tenantOf(Bytes key) {
    Map.Entry<Bytes, Tenant> below = tenants.floorEntry(key);
    return below != null && below.getValue().contains(key) ? below.getValue() : null;
  }

  /// The tenant of the user's first role that is one.
  @Nullable Tenant tenantOf(User user) {
    for (String name : tenants.isEmpty() ? List.<String>of() : user.roles()) {
      AuthRole role = maybeRole(name);
      if (role != null && role.tenant() != null) {
        return role.tenant();
      }
    }
    return null;
  }

  /// The [Lease#tenant] of a new lease. A copied role gets its tenant only after the opening, and
  /// its users must keep the leases that they were granted meanwhile.
  public Bytes leaseOwner(String name, @Nullable Tenant tenant) {
    if (tenant != null) {
      return tenant.prefix();
    }
    User user = maybeUser(name);
    return user != null
            && !user.isRoot()
            && user.roles().stream().anyMatch(role -> role.startsWith(OperatorRoles.TENANT))
        ? Lease.COPIED
        : Bytes.EMPTY;
  }

  /// The auth revision.
  public long revision() {
    return policy.revision();
  }

  public Optional<User> user(String name) {
    return Optional.ofNullable(maybeUser(name));
  }

  @Nullable User maybeUser(String name) {
    return users.get(Bytes.utf8(name));
  }

  public Optional<AuthRole> role(String name) {
    return Optional.ofNullable(maybeRole(name));
  }

  @Nullable AuthRole maybeRole(String name) {
    return roles.get(Bytes.utf8(name));
  }

  /// Sorted by name.
  public List<User> users() {
    return List.copyOf(users.values());
  }

  /// Sorted by name.
  public List<AuthRole> roles() {
    return List.copyOf(roles.values());
  }

  /// Whether a token issued to the user at this auth revision is still valid.
  public boolean isTokenValid(String user, long authRevision) {
    User known = maybeUser(user);
    return enabled()
        && known != null
        && authRevision >= known.changedAt()
        && authRevision >= policy.disabledAt();
  }

  Grants grants(User user) {
    Grants known = grantsOfUsers.get(user.name());
    if (known == null) {
      known = Grants.union(user.roles().stream().map(this::grantsOfRole).toList());
      grantsOfUsers.put(user.name(), known);
    }
    return known;
  }

  private Grants grantsOfRole(String name) {
    return grantsOfRoles.computeIfAbsent(
        name, _ -> role(name).map(role -> new Grants(role.permissions())).orElse(Grants.NONE));
  }

  /// Whether a command may make the accounts larger. One that revokes access does not, nor one that
  /// replaces a password, a permission's type or a quota.
  public boolean wouldGrow(Command command) {
    return switch (command) {
      case AuthCommand.UserAdd _, AuthCommand.RoleAdd _, AuthCommand.GrantRole _ -> true;
      case AuthCommand.GrantPermission(String name, Permission granted) ->
          role(name).stream()
              .flatMap(role -> role.permissions().stream())
              .noneMatch(held -> held.isOn(granted.key(), granted.rangeEnd()));
      case AuthCommand.SetTenant(_, Tenant tenant) -> !tenants.containsKey(tenant.prefix());
      case AuthCommand.SetOwner(String name, String owner) ->
          role(name).filter(role -> role.owner().length() >= owner.length()).isEmpty();
      case Command _ -> false;
    };
  }

  /// Whether a command adds a user or role, other than a user's rotation or the role of a tenant's
  /// prefix.
  public static boolean addsAccount(Command command) {
    return switch (command) {
      case AuthCommand.UserAdd user -> !user.name().contains("~");
      case AuthCommand.RoleAdd(String role) -> !role.startsWith(OperatorRoles.TENANT);
      case AuthCommand.SetOwner(String role, _) -> !role.startsWith(OperatorRoles.TENANT);
      case Command _ -> false;
    };
  }

  /// Their approximate memory.
  public long bytes() {
    long bytes = 0;
    for (User user : users.values()) {
      bytes += bytes(user.name()) + bytes(user.passwordHash());
      for (String role : user.roles()) {
        bytes += bytes(role);
      }
    }
    for (AuthRole role : roles.values()) {
      bytes += bytes(role);
    }
    return bytes;
  }

  private static long bytes(AuthRole role) {
    long bytes = bytes(role.name()) + (role.tenant() == null ? 0 : role.tenant().prefix().length());
    bytes += 2L * role.owner().length();
    for (Permission permission : role.permissions()) {
      bytes += ITEM_BYTES + permission.key().length() + permission.rangeEnd().length();
    }
    return bytes;
  }

  private static long bytes(String text) {
    return ITEM_BYTES + 2L * text.length();
  }

  // ---- Changes

  /// One change in progress. It writes its rows to the batch and builds the next `Accounts`.
  static final class Edit {
    private final KvStore.Batch batch;
    private final NavigableMap<Bytes, User> users;
    private final NavigableMap<Bytes, AuthRole> roles;
    private final Policy before;
    private final long revision;

    Edit(Accounts accounts, KvStore.Batch batch) {
      this.batch = batch;
      users = new TreeMap<>(accounts.users);
      roles = new TreeMap<>(accounts.roles);
      before = accounts.policy;
      revision = before.revision() + 1;
    }

    /// Puts a user and invalidates its earlier tokens.
    Edit putAndInvalidateTokens(User user) {
      return put(user.changedAt(revision));
    }

    Edit put(User user) {
      Bytes name = Bytes.utf8(user.name());
      users.put(name, user);
      batch.put(Space.META, Rows.meta('u', name.array()), encode(user));
      return this;
    }

    Edit removeUser(String user) {
      Bytes name = Bytes.utf8(user);
      users.remove(name);
      batch.delete(Space.META, Rows.meta('u', name.array()));
      return this;
    }

    Edit put(AuthRole role) {
      Bytes name = Bytes.utf8(role.name());
      roles.put(name, role);
      batch.put(Space.META, Rows.meta('o', name.array()), encode(role));
      return this;
    }

    /// Also revokes the role from its users.
    Edit removeRole(String role) {
      Bytes name = Bytes.utf8(role);
      roles.remove(name);
      batch.delete(Space.META, Rows.meta('o', name.array()));
      for (User user : List.copyOf(users.values())) {
        if (user.roles().contains(role)) {
          put(user.withRoles(user.roles().stream().filter(other -> !other.equals(role)).toList()));
        }
      }
      return this;
    }

    Accounts done() {
      return with(new Policy(before.enabled(), revision, before.disabledAt()));
    }

    /// Enabling auth does not change the auth revision.
    Accounts enabled() {
      return with(new Policy(true, before.revision(), Math.max(0, before.disabledAt())));
    }

    Accounts disabled() {
      long at = before.enabled() ? revision : before.revision();
      return with(new Policy(false, at, at));
    }

    private Accounts with(Policy policy) {
      batch.put(Space.META, POLICY_ROW, encode(policy));
      return new Accounts(policy, users, roles);
    }
  }

  /// Replaces all users and roles with those that the commands add, without owners. A user whose
  /// password stays keeps its tokens. The commands are not checked: they describe what another
  /// store holds.
  public Accounts replace(
      KvStore.Batch batch, boolean enabled, long revision, List<AuthCommand> commands) {
    // A restored source repeats revisions, and a new password must still end the old tokens.
    boolean hasNewPassword =
        commands.stream()
            .anyMatch(command ->
                command instanceof AuthCommand.UserAdd(String name, String hash, _)
                    && user(name).filter(old -> old.passwordHash().equals(hash)).isEmpty());
    long lowest = revision() + (hasNewPassword ? 1 : 0);
    var next = new Policy(enabled, Math.max(revision, lowest), policy.disabledAt());
    var rolesOf = new HashMap<String, List<String>>();
    var permissionsOf = new HashMap<String, List<Permission>>();
    for (AuthCommand command : commands) {
      if (command instanceof AuthCommand.GrantRole(String user, String role)) {
        rolesOf.computeIfAbsent(user, _ -> new ArrayList<>()).add(role);
      } else if (command instanceof AuthCommand.GrantPermission(String role, Permission granted)) {
        permissionsOf.computeIfAbsent(role, _ -> new ArrayList<>()).add(granted);
      }
    }
    var edit = new Edit(this, batch);
    users.values().forEach(user -> edit.removeUser(user.name()));
    roles.values().forEach(role -> edit.removeRole(role.name()));
    for (AuthCommand command : commands) {
      if (command instanceof AuthCommand.UserAdd(String name, String hash, boolean passwordless)) {
        long changedAt =
            user(name)
                .filter(old -> old.passwordHash().equals(hash))
                .map(User::changedAt)
                .orElse(next.revision());
        edit.put(
            new User(name, hash, passwordless, rolesOf.getOrDefault(name, List.of()), changedAt));
      } else if (command instanceof AuthCommand.RoleAdd(String name)) {
        edit.put(new AuthRole(name, permissionsOf.getOrDefault(name, List.of())));
      }
    }
    return edit.with(next);
  }

  /// The accounts of another store.
  ///
  /// @param revision older tokens are invalid
  public record Copy(boolean enabled, long revision, List<User> users, List<AuthRole> roles) {}

  /// Writes them into a store that has none.
  ///
  /// @param isCurrent true for a standby, whose source keeps them up to date. They lose their
  ///   owners
  public static void copy(KvStore.Batch batch, Copy from, boolean isCurrent) {
    long revision = from.revision();
    for (User user : from.users()) {
      batch.put(
          Space.META,
          Rows.meta('u', Bytes.utf8(user.name()).array()),
          encode(user.changedAt(revision)));
    }
    for (AuthRole role : from.roles()) {
      batch.put(
          Space.META,
          Rows.meta('o', Bytes.utf8(role.name()).array()),
          encode(isCurrent ? role.withOwner("") : role));
    }
    batch.put(
        Space.META,
        POLICY_ROW,
        encode(new Policy(from.enabled(), revision, from.enabled() && !isCurrent ? RESTORED : 0)));
  }

  // ---- Rows

  public static Accounts read(KvStore.Reader reader) {
    byte[] row = reader.get(Space.META, POLICY_ROW);
    return row == null ? NONE : new Accounts(policy(row), users(reader), roles(reader));
  }

  private static NavigableMap<Bytes, User> users(KvStore.Reader reader) {
    var users = new TreeMap<Bytes, User>();
    try (KvStore.Cursor cursor = reader.cursor(Space.META, USERS, Rows.prefixEnd(USERS))) {
      while (cursor.next()) {
        Bytes name = Bytes.wrap(Rows.metaName(cursor.key()));
        users.put(name, user(name.toString(), cursor.value()));
      }
    }
    return users;
  }

  private static NavigableMap<Bytes, AuthRole> roles(KvStore.Reader reader) {
    var roles = new TreeMap<Bytes, AuthRole>();
    try (KvStore.Cursor cursor = reader.cursor(Space.META, ROLES, Rows.prefixEnd(ROLES))) {
      while (cursor.next()) {
        Bytes name = Bytes.wrap(Rows.metaName(cursor.key()));
        roles.put(name, role(name.toString(), cursor.value()));
      }
    }
    return roles;
  }

  private static byte[] encode(Policy policy) {
    return new ByteWriter(ROW_BYTES)
        .u8(FORMAT)
        .bool(policy.enabled())
        .i64(policy.revision())
        .i64(policy.disabledAt())
        .toArray();
  }

  private static Policy policy(byte[] row) {
    ByteReader reader = checked(row);
    var policy = new Policy(reader.bool(), reader.i64(), reader.i64());
    reader.end();
    return policy;
  }

  private static byte[] encode(User user) {
    var writer = new ByteWriter(ROW_BYTES).u8(FORMAT).i64(user.changedAt());
    writer.bool(user.passwordless()).text(user.passwordHash()).varint(user.roles().size());
    user.roles().forEach(writer::text);
    return writer.toArray();
  }

  private static User user(String name, byte[] row) {
    ByteReader reader = checked(row);
    long changedAt = reader.i64();
    boolean passwordless = reader.bool();
    String hash = reader.text();
    var roles = new ArrayList<String>();
    for (int left = reader.count(); left > 0; left--) {
      roles.add(reader.text());
    }
    reader.end();
    return new User(name, hash, passwordless, roles, changedAt);
  }

  private static byte[] encode(AuthRole role) {
    var writer =
        new ByteWriter(Math.toIntExact(bytes(role))).u8(FORMAT).varint(role.permissions().size());
    for (Permission permission : role.permissions()) {
      writer.constant(permission.type()).bytes(permission.key()).bytes(permission.rangeEnd());
    }
    // Only an operator's roles have these. No tenant has an empty prefix.
    if (role.tenant() != null || !role.owner().isEmpty()) {
      Tenant tenant = Objects.requireNonNullElse(role.tenant(), new Tenant(Bytes.EMPTY, 0));
      writer.bytes(tenant.prefix()).i64(tenant.quotaBytes()).text(role.owner());
    }
    return writer.toArray();
  }

  private static AuthRole role(String name, byte[] row) {
    ByteReader reader = checked(row);
    var permissions = new ArrayList<Permission>();
    for (int left = reader.count(); left > 0; left--) {
      permissions.add(new Permission(reader.constant(TYPES), reader.bytes(), reader.bytes()));
    }
    if (reader.remaining() == 0) {
      return new AuthRole(name, permissions);
    }
    var tenant = new Tenant(reader.bytes(), reader.i64());
    String owner = reader.text();
    reader.end();
    return new AuthRole(name, permissions, tenant.prefix().isEmpty() ? null : tenant, owner);
  }

  private static ByteReader checked(byte[] row) {
    var reader = new ByteReader(row);
    int format = reader.u8();
    NewerFormatException.check("an account's row", format, FORMAT);
    Invariant.check(format == FORMAT, "an account's row has a known format", format, FORMAT);
    return reader;
  }
}
