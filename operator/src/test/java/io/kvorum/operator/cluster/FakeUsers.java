package io.kvorum.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.kvorum.crds.AuthSpec;
import io.kvorum.crds.Finding;
import io.kvorum.crds.Reason;
import io.kvorum.crds.RestoredData;
import io.kvorum.crds.SecretKeyRef;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreUser;
import io.kvorum.crds.StoreUserSpec;
import io.kvorum.crds.StoreUserStatus;
import io.kvorum.node.net.users.ManagedUsers;
import io.kvorum.node.proto.auth.Permission;
import io.kvorum.node.proto.etcd.AuthDisableRequest;
import io.kvorum.node.proto.etcd.AuthEnableRequest;
import io.kvorum.node.proto.etcd.AuthRoleAddRequest;
import io.kvorum.node.proto.etcd.AuthRoleDeleteRequest;
import io.kvorum.node.proto.etcd.AuthRoleGrantPermissionRequest;
import io.kvorum.node.proto.etcd.AuthRoleRevokePermissionRequest;
import io.kvorum.node.proto.etcd.AuthUserAddRequest;
import io.kvorum.node.proto.etcd.AuthUserChangePasswordRequest;
import io.kvorum.node.proto.etcd.AuthUserDeleteRequest;
import io.kvorum.node.proto.etcd.AuthUserGrantRoleRequest;
import io.kvorum.node.proto.etcd.AuthUserRevokeRoleRequest;
import io.kvorum.node.proto.etcd.DeleteRangeRequest;
import io.kvorum.node.proto.tenancy.ListedRole;
import io.kvorum.node.proto.tenancy.ListedUser;
import io.kvorum.node.proto.tenancy.SetOwnerRequest;
import io.kvorum.node.proto.tenancy.SetTenantRequest;
import io.kvorum.operator.model.AccountsRecord;
import io.kvorum.operator.model.BuiltInUser;
import io.kvorum.operator.model.ClusterRecord;
import io.kvorum.operator.model.DataOrigin;
import io.kvorum.operator.model.RestoreRecord;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.objects.ClusterSettings;
import io.kvorum.operator.objects.PodPolicy;
import io.kvorum.operator.users.AccountStep;
import io.kvorum.operator.users.AccountWarnings;
import io.kvorum.operator.users.AuthRules;
import io.kvorum.operator.users.ClosingRules;
import io.kvorum.operator.users.Comparison;
import io.kvorum.operator.users.Declaration;
import io.kvorum.operator.users.ObservedAccounts;
import io.kvorum.operator.users.ObservedCredentials;
import io.kvorum.operator.users.RestoredUserRules;
import io.kvorum.operator.users.StoredAccounts;
import io.kvorum.operator.users.TenantKeys;
import io.kvorum.operator.users.UserRules;
import java.time.Duration;
import java.time.Instant;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// A cluster's `spec.auth`, StoreUsers, Secrets and accounts, under the real [AuthRules],
/// [ClosingRules] and [UserRules]. The cache may be stale or empty, and the operator may crash
/// after any call.
///
/// Invariants: a declared user is not revoked; an invalid edit takes no permission; two tenants
/// never share a key, nor does one get the keys that another has left; no key is deleted; an
/// unmanaged user changes only by its adoption; and access that the operator has revoked comes back
/// with a restore only for an undeclared user that the status names. Members that start again admit
/// nothing that was revoked while they were down, and need no operator if nothing has changed.
/// Beside a member that serves, they cost no user.
public final class FakeUsers {
  /// Earlier behaviour, which the invariants must find.
  public enum Bug {
    INVALID_TENANT_IS_DROPPED,
    KEYS_GO_WITH_USER,
    FINALIZER_NEEDS_CLUSTER,
    RESTORED_STORE_IS_OPEN,
    UNDECLARED_USERS_ARE_NOT_NAMED,
    CACHE_IS_TRUSTED,
    IMPORT_KEEPS_OWNERS,
    JOB_KEEPS_ROTATIONS,
    KEYS_ARE_NOT_LOOKED_UP,
    NEW_POD_IS_OPEN,
    EXISTING_POD_STAYS_OPEN,
    USERS_ARE_NOT_AWAITED,
    ID_IS_USED_AGAIN,
    NEW_USER_IS_NOT_HELD_BACK,
    EVERY_OUTAGE_CLOSES,
    SERVING_MEMBER_IS_IGNORED,
    EVERY_RESTART_CLOSES,
    NO_RESTART_CLOSES
  }

  /// The accounts in a backup, with the password of each user.
  public record Backup(
      boolean enabled,
      Map<String, ListedUser> users,
      Map<String, ListedRole> roles,
      Map<String, String> passwords,
      Map<String, String> keys) {}

  private record Saved(
      String username, @Nullable String password, Instant rotatedAt, List<Saved> previous) {}

  private static final KubernetesSerialization YAML = new KubernetesSerialization();
  private static final String IMPORTED = "imported";
  private static final String ROTATED = "app~1";
  private static final String OF_TENANT = "a/imported";
  private static final List<String> OBJECTS = List.of("default/app", "a/one", "a/two", "b/one");
  private static final List<ClusterSettings> VALID =
      tenants("a /a/, b /b/", "a /a/x/, b /b/", "b /b/", "a /b/, b /a/");
  private static final List<ClusterSettings> INVALID =
      tenants("a /b/a/, b /b/", "a /a/, a /b/", "a /a/, default /b/", "a /, b /b/");
  private static final String OF_UNLISTED = "old/imported";
  private static final String UNLISTED_ROLE = "kvorum:tenant:old:/o/x/";
  private static final List<ClusterSettings> OVERLAPPING =
      tenants("a /o/, b /b/", "a /o/x/, b /b/", "a /a/, b /o/x/y/");
  private static final ClusterSettings LISTING = tenants("a /a/, b /b/, old /o/x/").getFirst();
  private static final List<StoreUserSpec.KeyPermission> REVERSED =
      List.of(new StoreUserSpec.KeyPermission(null, "z", "a", null));

  private static final DataOrigin RESTORED =
      ClusterRecord.NONE
          .restoring(
              new RestoreRecord(
                  "demo-1", "", null, new RestoredData("a backup", 9, null, "c", "1s", null, null)))
          .origin();

  private final ClusterSimulation sim;
  private final Set<Bug> bugs = EnumSet.noneOf(Bug.class);

  // Kubernetes. The maps are by namespace and name.
  private ClusterSettings settings = VALID.getFirst();
  private final Map<String, StoreUser> objects = new TreeMap<>();
  private final Map<String, String> given = new TreeMap<>(Map.of("default/root/password", "first"));
  private final Map<String, Saved> secrets = new TreeMap<>();
  private boolean clusterExists = true;
  private ClusterRecord record = ClusterRecord.NONE;

  /// What each Secret held when it was last read, and its version then.
  private final Map<String, Map.Entry<String, Integer>> versions = new HashMap<>();

  // The store.
  private final NavigableMap<String, ListedUser> users = new TreeMap<>();
  private final NavigableMap<String, ListedRole> roles = new TreeMap<>();
  private final Map<String, String> passwords = new TreeMap<>();

  /// Each key, with the namespace that wrote it.
  private final NavigableMap<String, String> keys = new TreeMap<>();

  private boolean enabled;
  private boolean decided;
  private boolean podAwaitsAuth;

  // The members. They start and stop together, but for a survivor.
  private boolean hasSurvivor;
  private boolean hasPods = true;
  private boolean podsAreNew;
  private boolean runs = true;
  private String annotation;
  private String awaitedAtStart;

  /// What must not work when the members next admit a client.
  private Set<String> revokedInOutage = Set.of();

  // The operator.
  private Comparison comparison = new Comparison();
  private ClosingRules.State lastState = ClosingRules.State.DOWN;
  private Set<String> lastAwaited = Set.of();
  private Map<String, StoreUser> cache = Map.of();
  private int staleSteps;
  private int callsUntilCrash = -1;
  private final Set<String> verified = new HashSet<>();
  private final Map<String, String> generated = new HashMap<>();
  private @Nullable Instant closedSince;

  /// The users with passwords that the operator has revoked.
  private final Set<String> revoked = new HashSet<>();

  /// Whether the store has had all of the last valid list of tenants.
  private boolean tenantsWereApplied;

  private boolean settled;
  private int serial;
  private int ids;

  /// Whether a status has named a problem since this was last cleared.
  boolean complained;

  /// The user whose Secret Kubernetes rejects.
  String rejectedSecret = "";

  /// The user whose loop makes no progress.
  String stuckUser = "";

  boolean isClusterLoopStuck;

  /// The users that a warning has named since the last restore.
  private final Set<String> named = new HashSet<>();

  /// Whether the members have waited so long that the operator may delete users to open them.
  private boolean isOverdue;

  /// Runs after each call to the store.
  Runnable afterCall = () -> {};

  private Set<String> adoptingAtOpening = Set.of();
  private boolean hasForeignUsers;

  public FakeUsers(ClusterSimulation sim) {
    this.sim = sim;
    annotation = "";
    annotation = ofNewPod(ClosingRules.State.DOWN, false);
    awaitedAtStart = annotation;
    record = record.formed("new");
  }

  private static List<ClusterSettings> tenants(String... lists) {
    return Stream.of(lists)
        .map(list ->
            "---\n{metadata: {name: demo, namespace: default}, spec: {tls: {client: {source: None}}, auth: {rootPasswordSecretRef: {name: root}, tenants: [%s]}}}"
                .formatted(list.replaceAll("(\\w+) (/[\\w/]*)", "{namespace: $1, prefix: $2}")))
        .map(
            text -> ClusterSettings.of(YAML.unmarshal(text, StoreCluster.class), PodPolicy.DEFAULT))
        .toList();
  }

  public void plant(Bug bug) {
    bugs.add(bug);
  }

  // ---- what people do

  public void apply(ClusterSettings edited) {
    tenantsWereApplied &= isInvalid(edited);
    settings = edited;
    settled = false;
  }

  /// The spec is wrong by itself, or overlaps the prefix of an unmanaged user.
  private boolean isInvalid(ClusterSettings spec) {
    return INVALID.contains(spec)
        || (OVERLAPPING.contains(spec) && hasUnlistedTenant())
        || (isForeign(OF_TENANT) && (spec.equals(VALID.get(1)) || spec.equals(VALID.get(3))));
  }

  private boolean hasUnlistedTenant() {
    return users.containsKey(OF_UNLISTED);
  }

  /// An edit that overlaps the unlisted tenant, or a remedy.
  void disturbUnlistedTenant(RandomGenerator random) {
    switch (random.nextInt(8)) {
      case 0 -> apply(LISTING);
      case 1 -> deleteUnlistedTenant();
      default -> apply(OVERLAPPING.get(random.nextInt(OVERLAPPING.size())));
    }
  }

  private void deleteUnlistedTenant() {
    if (decided && hasUnlistedTenant()) {
      deleteUser(OF_UNLISTED);
      call(AuthRoleDeleteRequest.newBuilder().setRole(UNLISTED_ROLE).build());
      apply(settings);
    }
  }

  /// The spec must have its defaults.
  public void apply(StoreUser user) {
    StoreUser before = objects.put(key(user), user);
    user.setStatus(before == null ? null : before.getStatus());
    user.getMetadata().setResourceVersion(Integer.toString(++serial));
    user.getMetadata().setGeneration((long) serial);
    user.getMetadata().setUid(before == null ? "uid" + serial : before.getMetadata().getUid());
    settled = false;
  }

  public void putSecret(String namespace, String name, String key, String value) {
    given.put(namespace + "/" + name + "/" + key, value);
    settled = false;
  }

  public void deleteCluster() {
    clusterExists = false;
  }

  void delete(String key) {
    settled = false;
    if (clusterExists || !bugs.contains(Bug.FINALIZER_NEEDS_CLUSTER)) {
      objects.remove(key);
      secrets.remove(key);
      generated.remove(key);
    }
  }

  /// One edit or fault.
  public void disturb(RandomGenerator random) {
    revokedInOutage = Sets.intersection(revokedInOutage, undeclaredAccess()).immutableCopy();
    String key = OBJECTS.get(random.nextInt(OBJECTS.size()));
    if (hasForeignUsers && random.nextInt(10) == 0) {
      key = OF_TENANT;
    }
    settled = false;
    switch (random.nextInt(14)) {
      case 0 -> apply(VALID.get(random.nextInt(VALID.size())));
      case 1 -> apply(INVALID.get(random.nextInt(INVALID.size())));
      case 2, 3 -> delete(key);
      case 4 -> given.put("default/root/password", "p" + ++serial);
      case 5 -> given.put(key + "/password", "p" + ++serial);
      case 6 -> given.remove(key + "/password");
      case 7 -> {
        staleSteps = 1 + random.nextInt(5);
        cache = random.nextBoolean() ? cache : Map.of();
      }
      case 8 -> callsUntilCrash = random.nextInt(6);
      default -> edit(key, random);
    }
  }

  /// Gives the tenants other prefixes, or removes one.
  void editTenants(RandomGenerator random) {
    apply(VALID.get(random.nextInt(VALID.size())));
  }

  /// A tenant's user writes at the start of one of its ranges.
  void write(RandomGenerator random) {
    String name = OBJECTS.get(1 + random.nextInt(OBJECTS.size() - 1));
    if (servesClients() && users.containsKey(name)) {
      for (Permission range : role("kvorum:user:" + name).getPermissionsList()) {
        keys.put(range.getKey().toStringUtf8() + "key", name.substring(0, name.indexOf('/')));
      }
    }
  }

  /// Why an entry of `spec.auth.tenants` is not in force; null if all are.
  @Nullable Finding faultOfTenants() {
    return observe().tenants().fault();
  }

  /// Calls off a crash that is still to come.
  void calmDown() {
    callsUntilCrash = -1;
    settled = false;
  }

  void edit(String key, RandomGenerator random) {
    String[] parts = key.split("/", 2);
    StoreUser before = objects.get(key);
    var user = new StoreUser();
    user.getMetadata().setNamespace(parts[0]);
    user.getMetadata().setName(parts[1]);
    List<StoreUserSpec.KeyPermission> permissions =
        switch (random.nextInt(4)) {
          case 0 -> REVERSED;
          case 1 ->
              List.of(
                  new StoreUserSpec.KeyPermission(
                      "/" + parts[0] + "/" + random.nextInt(2), null, null, null));
          default -> null;
        };
    user.setSpec(
        new StoreUserSpec(
            new StoreUserSpec.ClusterRef("demo", "default"),
            null,
            false,
            permissions,
            new StoreUserSpec.Credentials(
                StoreUserSpec.CredentialType.PASSWORD,
                random.nextInt(3) == 0 ? new SecretKeyRef(parts[1], "password") : null,
                before == null ? 0 : before.getSpec().credentials().rotation() + random.nextInt(2),
                random.nextBoolean() ? "0s" : "24h"),
            null,
            null,
            hasForeignUsers
                ? StoreUserSpec.ExistingUser.ADOPT
                : StoreUserSpec.ExistingUser.REJECT));
    apply(user);
  }

  private static String key(StoreUser user) {
    return user.getMetadata().getNamespace() + "/" + user.getMetadata().getName();
  }

  // ---- outages

  /// The cluster hibernates, or is deleted and leaves its volumes.
  void deletePods() {
    stopMembers();
    hasPods = false;
    annotation = "";
  }

  /// The containers end, and their Pods stay.
  void stopMembers() {
    runs = false;
    hasSurvivor = false;
    settled = false;
  }

  /// One member keeps running, and admits clients as soon as there is a quorum again.
  void loseQuorum() {
    boolean served = servesClients();
    stopMembers();
    hasSurvivor = served;
  }

  void createPods() {
    createPods(false);
  }

  private void createPods(boolean isRestart) {
    publish(ClosingRules.State.DOWN);
    hasPods = true;
    podsAreNew = true;
    podAwaitsAuth = false;
    if (!bugs.contains(isRestart ? Bug.NO_RESTART_CLOSES : Bug.NEW_POD_IS_OPEN)) {
      annotation =
          ofNewPod(ClosingRules.State.DOWN, isRestart && !bugs.contains(Bug.EVERY_RESTART_CLOSES));
    }
  }

  /// The only member gets a Pod after an edit, from an operator that has seen all other changes.
  void createPodOfEdit() {
    cache = new TreeMap<>(objects);
    cache.values().forEach(user -> comparison.saw(user, version(user)));
    createPods(true);
  }

  /// Nobody may use the new store before it asks for a login.
  void expectClosed() {
    revokedInOutage = undeclaredAccess();
    checkOutage();
  }

  /// An edit restarts the only member, and nothing else happens meanwhile.
  void restartOnlyMember() {
    deletePods();
    createPodOfEdit();
    podsAreNew = false;
    startMembers();
  }

  /// An edit restarts one of several members. The others have a leader throughout.
  void restartOneMember() {
    assertThat(ofNewPod(state(), false)).as("the ID of a Pod that joins a serving store").isEmpty();
  }

  private String ofNewPod(ClosingRules.State state, boolean isRestart) {
    var seen = observe(state, declaration(sim.now), ClosingRules.Progress.PENDING);
    return ClosingRules.ofNewPod(record, seen, isRestart)
        .map(id -> bugs.contains(Bug.ID_IS_USED_AGAIN) ? "id" : id)
        .orElse("");
  }

  /// Deletes both Secrets that have it.
  void loseRootPassword() {
    given.remove("default/root/password");
    secrets.remove("default/root");
    settled = false;
  }

  void startMembers() {
    runs = true;
    settled = false;
    awaitedAtStart = annotation;
    if (hasSurvivor) {
      revokedInOutage = Set.of();
    } else if (podsAreNew) {
      revokedInOutage = undeclaredAccess();
    }
    podsAreNew = false;
    checkOutage();
  }

  /// Follows the Pods and the leader of the simulation's cluster.
  void followMembers() {
    if (sim.kubernetes.clusterRecord.clusterId() == null || isStandby()) {
      return;
    }
    if (hasPods && sim.kubernetes.pods.isEmpty()) {
      deletePods();
    } else if (!hasPods && !sim.kubernetes.pods.isEmpty()) {
      createPods();
    }
    if (runs && sim.store.leader() == null) {
      stopMembers();
    } else if (!runs && hasPods && sim.store.leader() != null) {
      startMembers();
    }
  }

  /// As if `spec.auth.enabled` had been false until now. So the operator has not applied today's.
  void disableAuth() {
    enabled &= !decided;
    record = record.withAccounts(AccountsRecord.of(record).agreeing(null, null));
  }

  // ---- backups and imports

  public Backup save() {
    return new Backup(
        enabled, Map.copyOf(users), Map.copyOf(roles), Map.copyOf(passwords), Map.copyOf(keys));
  }

  /// Restored members take over. A backup has no limits of tenants.
  public void restore(Backup backup) {
    users.clear();
    users.putAll(backup.users());
    roles.clear();
    backup.roles().forEach((name, role) -> roles.put(name, role.toBuilder().clearTenant().build()));
    passwords.clear();
    passwords.putAll(backup.passwords());
    keys.clear();
    keys.putAll(backup.keys());
    enabled = backup.enabled();
    decided = enabled && bugs.contains(Bug.RESTORED_STORE_IS_OPEN);
    tenantsWereApplied = false;
    record = record.formed("restored" + ++serial).withOrigin(RESTORED);
    named.clear();
    podAwaitsAuth = true;
    hasPods = true;
    podsAreNew = false;
    hasSurvivor = false;
    annotation = "";
    revokedInOutage = Set.of();
    startMembers();
    crash();
    checkRevoked();
  }

  /// Authentication was disabled in the backup, and in the spec when the Pod was created.
  void restoreIntoOpenPod(Backup backup) {
    restore(new Backup(false, backup.users(), backup.roles(), backup.passwords(), backup.keys()));
    podAwaitsAuth = false;
  }

  /// The members have no admin port, so they serve at once what the restore's Job has left, and
  /// upstream etcd forgets the owners. So exactly root and the users that are not adopted yet must
  /// be left. The simulation goes on as if peer TLS were turned on then.
  void restoreWithoutAdminPort(Backup backup) {
    Predicate<String> hasOwner =
        role ->
            !backup
                .roles()
                .getOrDefault(role, ListedRole.getDefaultInstance())
                .getOwner()
                .isEmpty();
    Predicate<String> stays =
        name ->
            !ManagedUsers.isRevocable(name, hasOwner)
                || (bugs.contains(Bug.JOB_KEEPS_ROTATIONS) && name.contains("~"));
    restore(
        new Backup(
            backup.enabled(),
            Maps.filterKeys(backup.users(), stays::test),
            backup.roles(),
            Maps.filterKeys(backup.passwords(), stays::test),
            backup.keys()));
    Set<String> expected = new HashSet<>(Set.of("root", IMPORTED, OF_UNLISTED));
    Stream.of("app", ROTATED, OF_TENANT)
        .filter(name -> hasForeignUsers && !hasOwner.test("kvorum:user:" + family(name)))
        .forEach(expected::add);
    expected.retainAll(backup.users().keySet());
    assertThat(users.keySet()).as("the users that nobody can revoke").isEqualTo(expected);
  }

  /// The store gets the accounts of a source that another operator manages.
  public void importFromSource() {
    String role = "kvorum:user:" + IMPORTED;
    restore(
        new Backup(
            true,
            Map.of(
                IMPORTED,
                ListedUser.newBuilder().setName(IMPORTED).addRoles(role).build(),
                "root",
                ListedUser.newBuilder().setName("root").addRoles("root").build()),
            Map.of(role, ListedRole.newBuilder().setName(role).build()),
            Map.of(IMPORTED, "source" + ++serial, "root", "source" + serial),
            Map.of()));
    decided = true;
    if (bugs.contains(Bug.IMPORT_KEEPS_OWNERS)) {
      call(SetOwnerRequest.newBuilder().setRole(role).setOwner("of the source").build());
    }
  }

  /// Adds an imported tenant with a user, and a rotated user that a StoreUser will adopt.
  void addForeignUsers() {
    hasForeignUsers = true;
    call(AuthUserAddRequest.newBuilder().setName("app").setPassword("foreign").build());
    call(AuthUserAddRequest.newBuilder().setName(ROTATED).setPassword("foreign").build());
    addImportedTenant("kvorum:tenant:a:/a/", OF_TENANT, "/a/key");
  }

  void addUnlistedTenant() {
    addImportedTenant(UNLISTED_ROLE, OF_UNLISTED, "/o/x/y/key");
  }

  private void addImportedTenant(String tenantRole, String user, String key) {
    call(AuthUserAddRequest.newBuilder().setName(user).setPassword("foreign").build());
    for (String role : List.of(tenantRole, "kvorum:user:" + user)) {
      addRole(role);
      call(AuthUserGrantRoleRequest.newBuilder().setUser(user).setRole(role).build());
    }
    var grant = AuthRoleGrantPermissionRequest.newBuilder().setName("kvorum:user:" + user);
    grant.getPermBuilder().setKey(ByteString.copyFromUtf8(key));
    call(grant.build());
  }

  private void addRole(String name) {
    call(AuthRoleAddRequest.newBuilder().setName(name).build());
  }

  private boolean isForeign(String name) {
    return users.containsKey(name) && role("kvorum:user:" + family(name)).getOwner().isEmpty();
  }

  private static String family(String username) {
    return username.split("~", 2)[0];
  }

  public boolean servesClients() {
    return (decided || !(enabled || podAwaitsAuth))
        && runs
        && role(ManagedUsers.AGREED_ROLE).getOwner().contains(awaitedAtStart);
  }

  /// Whether the last step found nothing to do, and nothing has happened since.
  public boolean settled() {
    return settled;
  }

  /// Who can log in with what, and reach which keys. Generated passwords all look the same.
  public Map<String, String> view() {
    var view = new TreeMap<String, String>();
    users.keySet().forEach(name -> view.put(name, describe(name)));
    return view;
  }

  private String describe(String name) {
    List<String> held = users.getOrDefault(name, ListedUser.getDefaultInstance()).getRolesList();
    return "%s %s %s"
        .formatted(
            passwords.getOrDefault(name, "").replaceFirst("^generated\\d+", "generated"),
            new TreeSet<>(held),
            held.stream()
                .flatMap(role -> role(role).getPermissionsList().stream())
                .map(each ->
                    each.getPermType()
                        + " "
                        + each.getKey().toStringUtf8()
                        + ".."
                        + each.getRangeEnd().toStringUtf8())
                .sorted()
                .toList());
  }

  // ---- the operator

  /// One step of each loop, if the simulation's cluster allows it.
  public void step() {
    step(sim.now, sim.store.leader() != null && !sim.desired.paused() && !isStandby());
  }

  private boolean isStandby() {
    return sim.kubernetes.clusterRecord.origin().importStage() == DataOrigin.ImportStage.STANDBY;
  }

  public void step(Instant now, boolean storeIsReachable) {
    if (settled || (runs ? !storeIsReachable : sim.desired.paused()) || !clusterExists) {
      return;
    }
    settled = staleSteps == 0;
    if (staleSteps == 0) {
      cache = new TreeMap<>(objects);
    } else {
      staleSteps--;
    }
    ClosingRules.State state = state();
    if (publish(state) || !runs) {
      closedSince = null;
    }
    if (!runs) {
      stepInOutage(now);
      return;
    }
    // Either loop may be the first to see an edit.
    boolean usersFirst = serial % 2 == 0;
    if (!usersFirst) {
      stepCluster(now, state);
    }
    cache.values().forEach(user -> stepUser(user, now));
    // The cluster's loop polls, so it always sees what the others have found last.
    if (usersFirst || settled) {
      stepCluster(now, state);
    }
    tenantsWereApplied |= settled && VALID.contains(settings);
  }

  private ClosingRules.State state() {
    if (!runs) {
      return ClosingRules.State.DOWN;
    }
    return servesClients() || (hasSurvivor && !bugs.contains(Bug.SERVING_MEMBER_IS_IGNORED))
        ? ClosingRules.State.SERVING
        : ClosingRules.State.CLOSED;
  }

  /// Returns whether the comparison begins again.
  private boolean publish(ClosingRules.State state) {
    boolean beginsAgain = Comparison.beginsAgain(lastState, lastAwaited, state, awaited());
    comparison = beginsAgain ? new Comparison() : comparison;
    lastState = state;
    lastAwaited = awaited();
    return beginsAgain;
  }

  private Set<String> awaited() {
    return annotation.isEmpty() ? Set.of() : Set.of(annotation);
  }

  private void stepInOutage(Instant now) {
    verified.clear();
    cache.values().forEach(user -> comparison.saw(user, version(user)));
    if (!hasPods) {
      return;
    }
    Declaration declared = declaration(now);
    if (bugs.contains(Bug.EVERY_OUTAGE_CLOSES)) {
      declared = declared.besideOrphans();
    }
    ClosingRules.next(record, observe(state(), declared, ClosingRules.Progress.PENDING))
        .filter(_ -> !bugs.contains(Bug.EXISTING_POD_STAYS_OPEN))
        .ifPresent(this::perform);
    // The operator has had its chance to notice, unless its cache was stale.
    if (settled) {
      revokedInOutage = undeclaredAccess();
    }
  }

  private ClosingRules.Observed observe(
      ClosingRules.State state, Declaration declared, ClosingRules.Progress progress) {
    var pod = new ClosingRules.MemberPod("demo-1", "", annotation, !runs);
    return new ClosingRules.Observed(state, List.of(pod), declared, progress, "<" + ++ids + ">");
  }

  private Declaration declaration(Instant now) {
    List<StoreUser> declared = Declaration.users(settings, List.copyOf(cache.values()));
    declared.stream()
        .filter(user -> !comparison.knows(user))
        .forEach(user -> comparison.saw(user, version(user)));
    AuthSpec auth = settings.spec().auth();
    return Declaration.of(
        settings,
        record.clusterId(),
        comparison.versions(declared, now),
        version(
            settings.naming().namespace() + "/root",
            auth == null ? null : auth.rootPasswordSecretRef()));
  }

  private String version(StoreUser user) {
    return version(key(user), user.getSpec().credentials().passwordSecretRef());
  }

  private String version(String key, @Nullable SecretKeyRef from) {
    String held = secrets.get(key) + " " + givenPassword(key, from);
    return versions
        .merge(
            key, Map.entry(held, ++ids), (last, next) -> last.getKey().equals(held) ? last : next)
        .getValue()
        .toString();
  }

  private @Nullable String givenPassword(String key, @Nullable SecretKeyRef from) {
    return from == null
        ? null
        : given.get(key.substring(0, key.indexOf('/') + 1) + from.name() + "/" + from.key());
  }

  private void perform(Step step) {
    settled = false;
    if (!survives()) {
      return;
    }
    switch (step) {
      case Step.UpdateClusterState save -> record = save.clusterRecord();
      case Step.CloseMember close -> annotation = close.awaited();
      case Step.OpenStore open -> {
        var ofRole = SetOwnerRequest.newBuilder().setRole(ManagedUsers.AGREED_ROLE);
        call(ofRole.setOwner(String.join(",", open.ids())).build());
        checkOutage();
      }
      default -> throw new AssertionError("nothing here calls for " + step);
    }
  }

  private ObservedCredentials ofRoot(Instant now) {
    AuthSpec auth = settings.spec().auth();
    return credentials(
        settings.naming().namespace() + "/root",
        "root",
        auth == null ? null : auth.rootPasswordSecretRef(),
        now);
  }

  private ObservedCredentials credentials(StoreUser user, Instant now) {
    return credentials(
        key(user), UserRules.username(user), user.getSpec().credentials().passwordSecretRef(), now);
  }

  private ObservedAccounts observe() {
    var seen =
        ObservedAccounts.of(
            settings,
            new StoredAccounts(
                    enabled,
                    decided,
                    users,
                    new TreeMap<>(Maps.transformValues(roles, this::withUsage)),
                    Set.of())
                .lookingUp(settings, this::hasKeys),
            AuthRules.awaitsAuth(settings, podAwaitsAuth, record.origin()));
    if (bugs.contains(Bug.INVALID_TENANT_IS_DROPPED) && seen.tenants().fault() != null) {
      seen.tenants().byNamespace().remove("a");
    }
    return seen;
  }

  private ListedRole withUsage(ListedRole role) {
    String prefix = role.getTenant().getPrefix().toStringUtf8();
    return role.hasTenant() && !bugs.contains(Bug.KEYS_ARE_NOT_LOOKED_UP)
        ? role.toBuilder()
            .setKeys(Maps.filterKeys(keys, key -> key.startsWith(prefix)).size())
            .build()
        : role;
  }

  private boolean hasKeys(TenantKeys.Range range) {
    return !bugs.contains(Bug.KEYS_ARE_NOT_LOOKED_UP)
        && !keys.subMap(range.start().toStringUtf8(), range.end().toStringUtf8()).isEmpty();
  }

  private void stepCluster(Instant now, ClosingRules.State state) {
    if (isClusterLoopStuck) {
      return;
    }
    ObservedAccounts seen = observe();
    ObservedCredentials root = ofRoot(now);
    Map<BuiltInUser, ObservedCredentials> builtIn =
        AuthRules.builtIn(seen, true).isEmpty() ? Map.of() : Map.of(BuiltInUser.ROOT, root);
    Set<String> declared = UserRules.declared(cache.values().stream());
    List<String> orphans = AuthRules.orphans(seen.store(), builtIn.keySet(), declared);
    var absent = new HashSet<>(orphans);
    if (!bugs.contains(Bug.CACHE_IS_TRUSTED)) {
      absent.removeAll(UserRules.declared(objects.values().stream()));
    }
    Instant since = Objects.requireNonNullElse(closedSince, now);
    closedSince = since;
    Duration waited = Duration.between(since, now).abs();
    settled &= decided || waited.compareTo(AuthRules.MAX_WAIT_FOR_USERS) >= 0;
    boolean isOpen = ClosingRules.isOpen(seen, awaited());
    isOverdue = !isOpen && !hasSurvivor && waited.compareTo(AuthRules.MAX_WAIT_AFTER_OUTAGE) >= 0;
    settled &= isOpen;
    AccountStep step =
        AuthRules.next(
            seen,
            builtIn,
            new AuthRules.Users(
                declared,
                UserRules.adopting(cache.values().stream()),
                absent,
                verified,
                waited,
                awaited(),
                bugs.contains(Bug.USERS_ARE_NOT_AWAITED)
                    ? declared
                    : comparison.compared(List.copyOf(cache.values())),
                state == ClosingRules.State.SERVING));
    Declaration declaration = declaration(now);
    boolean areCompared =
        comparison.isComplete(Declaration.users(settings, List.copyOf(cache.values())));
    var observed =
        observe(
            state,
            orphans.isEmpty() ? declaration : declaration.besideOrphans(),
            ClosingRules.Progress.of(step, isOpen, areCompared));
    RestoredUserRules.next(record, seen, false, now)
        .or(() -> ClosingRules.next(record, observed))
        .ifPresentOrElse(
            this::perform, () -> perform(step, settings.naming().namespace() + "/root", root));
    boolean keepsLock = isOverdue && step instanceof AccountStep.Update;
    isOverdue = false;
    // The real loop decides again under its lock, so no user's loop undoes an overdue deletion.
    if (keepsLock) {
      stepCluster(now, state);
    }
  }

  private void stepUser(StoreUser user, Instant now) {
    StoreUser there = objects.get(key(user));
    if (there == null
        || key(user).equals(stuckUser)
        || !there
            .getMetadata()
            .getResourceVersion()
            .equals(user.getMetadata().getResourceVersion())) {
      return;
    }
    String username = UserRules.username(user);
    ObservedCredentials credentials = credentials(user, now);
    // An overlap declares earlier credentials, as long as the Secret has them.
    if (!user.getSpec().credentials().overlap().equals("0s")) {
      credentials
          .previous()
          .forEach(each -> revoked.remove(each.username() + ":" + each.password()));
    } else {
      secrets.computeIfPresent(
          key(user),
          (_, last) -> new Saved(last.username(), last.password(), last.rotatedAt(), List.of()));
    }
    AccountStep step =
        new UserRules(observe(), user).next(List.copyOf(cache.values()), credentials, now);
    if (step instanceof AccountStep.Report report) {
      comparison.finish(user, report, version(user));
    } else {
      comparison.invalidate(user);
    }
    if (step instanceof AccountStep.Update
        && ClosingRules.holdsBack(record, observe().store(), user)
        && !bugs.contains(Bug.NEW_USER_IS_NOT_HELD_BACK)) {
      settled = false;
      return;
    }
    perform(step, key(user), credentials);
    if (step instanceof AccountStep.Report report && report.verified()) {
      verified.add(UserRules.name(user));
      List<String> previous =
          users.keySet().stream()
              .filter(name -> family(name).equals(UserRules.name(user)) && !name.equals(username))
              .toList();
      Instant until =
          previous.isEmpty()
              ? null
              : Objects.requireNonNull(credentials.usable()).rotatedAt().plus(Duration.ofDays(1));
      user.setStatus(
          new StoreUserStatus(null, null, null, username, null, previous, until, null, null, null));
    }
  }

  private ObservedCredentials credentials(
      String key, String username, @Nullable SecretKeyRef from, Instant now) {
    Saved kept =
        Optional.ofNullable(secrets.get(key))
            .filter(each -> each.username().equals(username))
            .orElse(null);
    String password = givenPassword(key, from);
    Finding fault =
        from != null && password == null
            ? new Finding(Reason.INVALID_SECRET, "it does not exist")
            : null;
    if (password == null && kept != null) {
      password = kept.password();
    } else if (from == null) {
      password = generated.computeIfAbsent(key, _ -> "generated" + ++serial);
    }
    if (password == null) {
      return new ObservedCredentials(null, fault, List.of());
    }
    // Whoever declares a password again wants it to work.
    revoked.remove(username + ":" + password);
    Instant rotatedAt = secrets.containsKey(key) ? now : now.minus(Duration.ofDays(999));
    return new ObservedCredentials(
        new ObservedCredentials.Usable(
            username,
            password,
            password.equals(passwords.get(username)),
            kept != null && password.equals(kept.password()) && !key.equals(rejectedSecret),
            kept == null ? rotatedAt : kept.rotatedAt()),
        fault,
        (kept == null ? List.<Saved>of() : kept.previous())
            .stream()
                .map(each ->
                    new ObservedCredentials.Usable(
                        each.username(),
                        each.password(),
                        Objects.equals(each.password(), passwords.get(each.username())),
                        true,
                        now))
                .toList());
  }

  private void perform(AccountStep step, String key, ObservedCredentials credentials) {
    settled &= step instanceof AccountStep.Report;
    complained |=
        step instanceof AccountStep.Report report
            && report.finding() != null
            && report.finding().reason() != Reason.PROGRESSING;
    if (step instanceof AccountStep.WriteSecret && key.equals(rejectedSecret)) {
      complained = true;
    } else if (step instanceof AccountStep.WriteSecret && survives()) {
      ObservedCredentials.Usable usable = Objects.requireNonNull(credentials.usable());
      assertThat(passwords)
          .as("the store when a Secret is written")
          .containsEntry(usable.username(), usable.password());
      List<Saved> previous =
          Optional.ofNullable(secrets.get(key)).stream()
              .flatMap(last -> Stream.concat(Stream.of(last), last.previous().stream()))
              .filter(each -> !each.username().equals(usable.username()))
              .filter(each ->
                  decided && Objects.equals(each.password(), passwords.get(each.username())))
              .limit(3)
              .toList();
      secrets.put(
          key, new Saved(usable.username(), usable.password(), usable.rotatedAt(), previous));
      generated.remove(key);
    } else if (step instanceof AccountStep.Update update) {
      for (int i = 0; i < update.changes().size() && survives(); i++) {
        List<String> unmanaged = unmanaged();
        List<String> before = unmanaged.stream().map(this::describe).toList();
        call(update.changes().get(i).request());
        if (!unmanaged.stream().map(this::describe).toList().equals(before)) {
          throw new AssertionError("an unmanaged user is changed by " + update.changes().get(i));
        }
        afterCall.run();
        checkOutage();
        checkRevoked();
      }
    }
  }

  /// The users that the operator has neither made nor been asked to adopt.
  private List<String> unmanaged() {
    return Stream.of(IMPORTED, OF_TENANT, OF_UNLISTED, "app", ROTATED)
        .filter(name -> isForeign(name) || (name.equals(IMPORTED) && users.containsKey(name)))
        .filter(name -> !adopting().contains(family(name)))
        .toList();
  }

  /// While an entry is invalid, its tenant may be in force although the spec does not say so.
  private Set<String> adopting() {
    return UserRules.adopting(
        cache.values().stream().filter(user -> isAllowed(user) || isInvalid(settings)));
  }

  private boolean survives() {
    if (callsUntilCrash-- == 0) {
      crash();
      return false;
    }
    return true;
  }

  void crash() {
    comparison = new Comparison();
    verified.clear();
    generated.clear();
    closedSince = null;
    settled = false;
  }

  // ---- the store

  private void call(Message request) {
    switch (request) {
      case AuthUserAddRequest add -> {
        var added = ListedUser.newBuilder().setName(add.getName()).setPasswordRevision(++serial);
        assertThat(users.put(add.getName(), added.build())).isNull();
        passwords.put(add.getName(), add.getPassword());
      }
      case AuthUserChangePasswordRequest set ->
          revoked.add(set.getName() + ":" + passwords.put(set.getName(), set.getPassword()));
      case AuthUserDeleteRequest delete -> deleteUser(delete.getName());
      case AuthUserGrantRoleRequest grant -> {
        assertThat(grant.getRole().equals("root") || roles.containsKey(grant.getRole()))
            .as("the role exists")
            .isTrue();
        users.compute(
            grant.getUser(),
            (_, user) ->
                Objects.requireNonNull(user).toBuilder().addRoles(grant.getRole()).build());
      }
      case AuthUserRevokeRoleRequest revoke ->
          users.computeIfPresent(revoke.getName(), (_, user) -> without(user, revoke.getRole()));
      case AuthRoleAddRequest add ->
          assertThat(
                  roles.put(add.getName(), ListedRole.newBuilder().setName(add.getName()).build()))
              .isNull();
      case AuthRoleDeleteRequest delete -> {
        assertThat(roles.remove(delete.getRole())).isNotNull();
        users.replaceAll((_, user) -> without(user, delete.getRole()));
      }
      case AuthRoleGrantPermissionRequest grant -> {
        Permission granted = grant.getPerm();
        checkIsolation(grant.getName(), granted);
        roles.put(
            grant.getName(),
            withoutRange(grant.getName(), granted.getKey(), granted.getRangeEnd())
                .addPermissions(granted)
                .build());
      }
      case AuthRoleRevokePermissionRequest revoke -> {
        StoreUser owner =
            objects.get("default/" + revoke.getRole().substring("kvorum:user:".length()));
        assertThat(
                decided
                    && owner != null
                    && owner.getStatus() != null
                    && REVERSED.equals(owner.getSpec().permissions()))
            .as("an invalid edit takes a permission")
            .isFalse();
        roles.put(
            revoke.getRole(),
            withoutRange(revoke.getRole(), revoke.getKey(), revoke.getRangeEnd()).build());
      }
      case SetOwnerRequest set ->
          roles.put(
              set.getRole(),
              role(set.getRole()).toBuilder()
                  .setName(set.getRole())
                  .setOwner(set.getOwner())
                  .build());
      case SetTenantRequest set -> setTenant(set);
      case AuthEnableRequest _, AuthDisableRequest _ -> {
        enabled = request instanceof AuthEnableRequest;
        adoptingAtOpening = UserRules.adopting(cache.values().stream().filter(this::isAllowed));
        decided = true;
      }
      default ->
          throw new AssertionError(
              "the operator touches keys: " + request.getClass().getSimpleName());
    }
  }

  /// The store rejects the same calls, and the operator would repeat them forever.
  private void setTenant(SetTenantRequest set) {
    ListedRole role = Objects.requireNonNull(roles.remove(set.getRole()));
    ByteString prefix = set.getTenant().getPrefix();
    assertThat(prefix.isEmpty() || set.getTenant().getQuotaBytes() < 0).isFalse();
    assertThat(roles.values())
        .filteredOn(ListedRole::hasTenant)
        .map(other -> other.getTenant().getPrefix())
        .as("the prefixes that %s must not overlap", set.getRole())
        .noneMatch(other -> other.startsWith(prefix) || prefix.startsWith(other));
    roles.put(set.getRole(), role.toBuilder().setTenant(set.getTenant()).build());
  }

  private void deleteUser(String name) {
    for (StoreUser user : objects.values()) {
      if (decided
          && !isOverdue
          && user.getStatus() != null
          && UserRules.username(user).equals(name)) {
        assertThat(isInvalid(settings) ? tenantsWereApplied : isAllowed(user))
            .as("the declared user %s is deleted", name)
            .isFalse();
      }
    }
    assertThat(users.remove(name)).isNotNull();
    String password = passwords.remove(name);
    revoked.add(name + ":" + password);
    if (bugs.contains(Bug.KEYS_GO_WITH_USER)) {
      call(DeleteRangeRequest.getDefaultInstance());
    }
  }

  private boolean isAllowed(StoreUser user) {
    return user.getMetadata().getNamespace().equals(settings.naming().namespace())
        || prefix(user).isPresent();
  }

  private boolean hasInvalidPermission(StoreUser user) {
    return Stream.ofNullable(user.getSpec().permissions())
        .flatMap(List::stream)
        .map(StoreUserSpec.KeyPermission::prefix)
        .anyMatch(asked -> asked == null || !asked.startsWith(prefix(user).orElse("")));
  }

  private Optional<String> prefix(StoreUser user) {
    return Optional.ofNullable(settings.spec().auth()).map(AuthSpec::tenants).stream()
        .flatMap(List::stream)
        .filter(each -> each.namespace().equals(user.getMetadata().getNamespace()))
        .map(AuthSpec.Tenant::prefix)
        .findFirst();
  }

  private ListedRole role(String name) {
    return roles.getOrDefault(name, ListedRole.getDefaultInstance());
  }

  private static ListedUser without(ListedUser user, String role) {
    return user.toBuilder()
        .clearRoles()
        .addAllRoles(user.getRolesList().stream().filter(each -> !each.equals(role)).toList())
        .build();
  }

  private ListedRole.Builder withoutRange(String name, ByteString key, ByteString end) {
    return Objects.requireNonNull(roles.get(name)).toBuilder()
        .clearPermissions()
        .addAllPermissions(
            role(name).getPermissionsList().stream()
                .filter(each -> !(each.getKey().equals(key) && each.getRangeEnd().equals(end)))
                .toList());
  }

  // ---- invariants

  private void checkIsolation(String role, Permission granted) {
    String tenant = role.substring(0, role.indexOf('/') + 1);
    Maps.filterKeys(keys, key -> key.startsWith(granted.getKey().toStringUtf8()))
        .forEach((key, writer) ->
            assertThat(role)
                .as("who gets the key %s of another tenant", key)
                .contains(":" + writer + "/"));
    roles.forEach((name, other) -> {
      boolean isLeftOver = name.endsWith(OF_UNLISTED) && !hasUnlistedTenant();
      if (!isLeftOver && name.contains("/") && !name.startsWith(tenant)) {
        assertThat(other.getPermissionsList())
            .as("the keys of %s, when %s gets its own", name, role)
            .noneMatch(each ->
                each.getKey().startsWith(granted.getKey())
                    || granted.getKey().startsWith(each.getKey()));
      }
    });
  }

  /// The store must open in spite of an overlap, and report it. Then the remedy is applied.
  void resolveOverlap(RandomGenerator random) {
    apply(OVERLAPPING.get(random.nextInt(OVERLAPPING.size())));
    for (int steps = 0; steps < 50; steps++) {
      step(sim.now.plusSeconds(steps), true);
    }
    assertThat(decided).as("clients are served").isTrue();
    assertThat(observe().tenants().fault() != null).isEqualTo(hasUnlistedTenant());
    if (random.nextBoolean()) {
      apply(LISTING);
    } else {
      deleteUnlistedTenant();
    }
  }

  /// What the store allows although Kubernetes plainly says otherwise: any access without a login,
  /// a password that its Secret no longer has, and the user of a deleted StoreUser.
  private Set<String> undeclaredAccess() {
    var found = new TreeSet<String>(enabled ? Set.of() : Set.of("anybody"));
    passwords.forEach((name, password) -> {
      if (isUndeclared(name, password)) {
        found.add(name + ":" + password);
      }
    });
    return found;
  }

  private boolean isUndeclared(String name, String password) {
    if (name.equals("root")) {
      return !password.equals(given.get("default/root/password"));
    }
    String key = name.contains("/") ? family(name) : "default/" + family(name);
    StoreUser user = objects.get(key);
    return !isForeign(name)
        && (user == null
            || (user.getSpec().credentials().passwordSecretRef() != null
                && UserRules.username(user).equals(name)
                && !password.equals(given.getOrDefault(key + "/password", password))));
  }

  /// What was declared anew in the meantime no longer counts.
  private void checkOutage() {
    if (!revokedInOutage.isEmpty()) {
      revokedInOutage = Sets.intersection(revokedInOutage, undeclaredAccess()).immutableCopy();
      assertThat(servesClients() ? revokedInOutage : Set.<String>of())
          .as("access that was revoked during an outage")
          .isEmpty();
    }
  }

  private void checkRevoked() {
    passwords.forEach((name, password) -> {
      if (decided && revoked.contains(name + ":" + password) && !isNamed(name)) {
        throw new AssertionError("a revoked password of " + name + " works again");
      }
    });
  }

  /// A warning excuses no user whose adoption the operator knew of when it opened the store.
  private boolean isNamed(String name) {
    if (AccountWarnings.of(observe(), Set.of(BuiltInUser.ROOT), record).stream()
        .anyMatch(warning -> (warning.message() + ",").contains(" " + name + ","))) {
      named.add(name);
    }
    return !bugs.contains(Bug.UNDECLARED_USERS_ARE_NOT_NAMED)
        && !adoptingAtOpening.contains(family(name))
        && named.contains(name);
  }

  /// Corrects the spec and lets the operator finish: the store must be as declared. Then it deletes
  /// the cluster before its users, which must end.
  public void checkEnd() {
    apply(isInvalid(settings) ? VALID.getFirst() : settings);
    if (!hasPods) {
      createPods();
    }
    if (!runs) {
      startMembers();
    }
    objects.keySet().forEach(key -> given.putIfAbsent(key + "/password", "last"));
    for (int steps = 0; steps < 50; steps++) {
      step(sim.now.plus(Duration.ofDays(2)).plusSeconds(steps), true);
    }
    settled = false;
    for (int steps = 0; steps < 5; steps++) {
      step(sim.now.plus(Duration.ofDays(4)), true);
    }
    assertThat(settled && servesClients())
        .as("the accounts have settled, and clients are served")
        .isTrue();
    var expected = new TreeMap<String, @Nullable String>();
    expected.put("root", given.get("default/root/password"));
    for (StoreUser user : objects.values().stream().filter(this::isAllowed).toList()) {
      // An invalid StoreUser adopts nobody.
      List<String> foreign =
          users.keySet().stream()
              .filter(name -> family(name).equals(UserRules.name(user)) && isForeign(name))
              .toList();
      if (hasInvalidPermission(user) && !foreign.isEmpty()) {
        foreign.forEach(name -> expected.put(name, passwords.get(name)));
        continue;
      }
      expected.put(
          UserRules.username(user), Objects.requireNonNull(secrets.get(key(user))).password());
      if (user.getSpec().permissions() == null) {
        assertThat(role("kvorum:user:" + UserRules.name(user)).getPermissionsList())
            .map(each -> each.getKey().toStringUtf8())
            .isEqualTo(prefix(user).stream().toList());
      }
    }
    unmanaged().forEach(passwords::remove);
    assertThat(passwords).isEqualTo(expected);
    deleteCluster();
    List.copyOf(objects.keySet()).forEach(this::delete);
    assertThat(objects.keySet()).as("the StoreUsers that stay terminating").isEmpty();
  }
}
