package io.kvorum.operator.users;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.kvorum.crds.Defaults;
import io.kvorum.crds.Finding;
import io.kvorum.crds.Reason;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreUser;
import io.kvorum.crds.StoreUserSpec;
import io.kvorum.crds.StoreUserStatus;
import io.kvorum.node.proto.auth.Permission;
import io.kvorum.node.proto.tenancy.AccountsResponse;
import io.kvorum.node.proto.tenancy.ListedRole;
import io.kvorum.operator.Demo;
import io.kvorum.operator.model.BuiltInUser;
import io.kvorum.operator.model.ClusterRecord;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.objects.ClusterSettings;
import io.kvorum.operator.objects.PodPolicy;
import io.kvorum.testkit.Seeds;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class UserRulesTest {
  private static final KubernetesSerialization YAML = new KubernetesSerialization();
  private static final String TENANTS = "auth: {tenants: [{namespace: a, prefix: b}]}";
  private static final String NO_ADMIN_PORT = "tls: {peer: {source: None}}";
  private static final AuthRules.Users NO_USERS =
      new AuthRules.Users(
          Set.of(), Set.of(), Set.of(), Set.of(), Duration.ZERO, Set.of(), Set.of(), false);

  private final AccountsResponse.Builder store = AccountsResponse.newBuilder().setDecided(true);

  private ObservedAccounts seen(String spec) {
    StoreCluster cluster =
        YAML.unmarshal(
            "---\n{metadata: {name: demo, namespace: own}, spec: {%s}}".formatted(spec),
            StoreCluster.class);
    return ObservedAccounts.of(
        ClusterSettings.of(
            cluster, new PodPolicy("store", List.of(), true, false, "cluster.local")),
        StoredAccounts.of(store.build()),
        false);
  }

  private static StoreUser user(String namespace, String name, String fields) {
    StoreUser user =
        YAML.unmarshal(
            "---\n{metadata: {name: %s, namespace: %s}, spec: {clusterRef: {name: demo, namespace: own}, %s}}"
                .formatted(name, namespace, fields),
            StoreUser.class);
    user.getMetadata().setUid(name);
    user.setSpec(Defaults.apply(user.getSpec(), StoreUserSpec.class));
    return user;
  }

  private AccountStep next(String spec, StoreUser user, StoreUser... others) {
    return new UserRules(seen(spec), user)
        .next(
            List.of(others),
            new ObservedCredentials(
                new ObservedCredentials.Usable(
                    UserRules.username(user), "secret", false, false, Instant.EPOCH),
                null,
                List.of()),
            Instant.EPOCH);
  }

  private static String rejection(AccountStep step) {
    return Objects.requireNonNull(((AccountStep.Report) step).finding()).message();
  }

  private static List<String> requests(AccountStep step) {
    return ((AccountStep.Update) step)
        .changes().stream().map(change -> change.request().toString().strip()).toList();
  }

  private void addTenant(String namespace, String prefix) {
    store
        .setEnabled(true)
        .addRolesBuilder()
        .setName("kvorum:tenant:" + namespace + ":" + prefix)
        .setOwner(Grant.CLUSTER)
        .getTenantBuilder()
        .setPrefix(ByteString.copyFromUtf8(prefix));
  }

  /// The StoreUser that has this name owns it.
  private ListedRole.Builder addManaged(String name) {
    return store
        .addRolesBuilder()
        .setName("kvorum:user:" + name)
        .setOwner(name.substring(name.indexOf('/') + 1));
  }

  private AccountStep sweep(boolean isConfirmed) {
    ObservedAccounts seen = seen("");
    List<String> orphans = AuthRules.orphans(seen.store(), Set.of(), Set.of());
    return AuthRules.next(
        seen,
        Map.of(),
        new AuthRules.Users(
            Set.of(),
            Set.of(),
            isConfirmed ? Set.copyOf(orphans) : Set.of(),
            Set.of(),
            Duration.ZERO,
            Set.of(),
            Set.of(),
            false));
  }

  @Test
  void fullStore_stillNarrowsAUser_andKeepsWhatIsOnlyWidened() {
    String before = "permissions: [{prefix: a}, {prefix: bb}, {prefix: c}]";
    addManaged("app")
        .addAllPermissions(
            new UserRules(seen(""), user("own", "app", before)).evaluate().grant().permissions());
    store.addUsersBuilder().setName("app").addRoles("kvorum:user:app").addRoles("root");
    String after =
        "credentials: {rotation: 1}, permissions: [{prefix: aa}, {prefix: b}, {prefix: c, access: Read}]";

    assertThat(withoutRoom(next("", user("own", "app", after))))
        .containsExactly(
            "role: kvorum:user:app key: a range_end: b",
            "name: kvorum:user:app perm { key: c range_end: d }",
            "name: app role: root");
  }

  @Test
  void fullStore_stillDeletesUsers_whileATenantWaits_butNotTheOperator() {
    for (String name : List.of("app", BuiltInUser.OPERATOR.username())) {
      addManaged(name);
      store.addUsersBuilder().setName(name);
    }
    ObservedAccounts seen = seen(TENANTS);
    var absent =
        Set.copyOf(AuthRules.orphans(seen.store(), Set.of(BuiltInUser.OPERATOR), Set.of()));
    var users =
        new AuthRules.Users(
            Set.of(), Set.of(), absent, Set.of(), Duration.ZERO, Set.of(), Set.of(), false);

    assertThat(withoutRoom(AuthRules.next(seen, Map.of(), users)))
        .containsExactly("name: app", "role: kvorum:user:app");
  }

  @Test
  void fullStore_stillLowersAQuota_whileAnotherTenantWaits() {
    addTenant("a", "/a/");
    ObservedAccounts seen =
        seen(
            "auth: {tenants: [{namespace: a, prefix: /a/, quotaBytes: 1Mi}, {namespace: b, prefix: /b/}]}");

    assertThat(withoutRoom(AuthRules.next(seen, Map.of(), NO_USERS)))
        .containsExactly("role: kvorum:tenant:a:/a/ tenant { prefix: /a/ quota_bytes: 1048576 }");
  }

  @Test
  void userOfATenant_isNarrowed_whileTheNewPrefixWaits() {
    addTenant("a", "/a/x");
    String spec = "auth: {tenants: [{namespace: a, prefix: /a/}]}";
    addManaged("a/app").addPermissionsBuilder().setKey(ByteString.copyFromUtf8("/a/x"));
    store
        .addUsersBuilder()
        .setName("a/app")
        .addRoles("kvorum:user:a/app")
        .addRoles("kvorum:tenant:a:/a/x");
    StoreUser user = user("a", "app", "permissions: [{key: /a/y}]");

    assertThat(requests(next(spec, user)))
        .containsExactly("role: \"kvorum:user:a/app\"\nkey: \"/a/x\"");
  }

  private static List<String> withoutRoom(AccountStep step) {
    var update = (AccountStep.Update) step;
    return requests(update.withoutRoomFor(update.changes().getFirst())).stream()
        .map(text -> text.replaceAll("[\\s\"]+", " ").strip())
        .toList();
  }

  @Test
  void tenant_getsNoKeyOutsideItsPrefix_whateverItAsksFor() {
    Seeds.forEach(
        300,
        random -> {
          String asked =
              switch (random.nextInt(3)) {
                case 0 -> "prefix: \"%s\"".formatted(random.nextInt(5) == 0 ? "" : key(random));
                case 1 -> "key: \"%s\"".formatted(key(random));
                default -> "key: \"%s\", rangeEnd: \"%s\"".formatted(key(random), key(random));
              };
          Grant grant =
              new UserRules(
                      seen(TENANTS),
                      user(
                          "a",
                          "app",
                          "root: %s, username: root, existingUser: Adopt, permissions: [{%s}]"
                              .formatted(random.nextBoolean(), asked)))
                  .evaluate()
                  .grant();

          assertThat(grant.roles()).containsOnly("kvorum:user:a/app", "kvorum:tenant:a:b");
          for (Permission granted : grant.permissions()) {
            assertThat(granted.getKey().toStringUtf8()).as(asked).startsWith("b");
            assertThat(granted.getRangeEnd().toStringUtf8()).as(asked).matches("|c|b.*");
          }
        });
  }

  private static String key(RandomGenerator random) {
    return random
        .ints(1 + random.nextInt(2), 0, 5)
        .mapToObj(List.of("\\0", "a", "b", "b", "c")::get)
        .collect(Collectors.joining());
  }

  @Test
  void prefixThatOverlaps_leavesBothTenantsAsTheyWere_andAdmitsNoNewOne() {
    addTenant("a", "/a/");
    addTenant("b", "/b/");
    String spec =
        "auth: {tenants: [{namespace: a, prefix: /b/a/}, {namespace: b, prefix: /b/}, {namespace: c, prefix: /a/}]}";

    TenantRules.Tenants tenants = seen(spec).tenants();

    assertThat(tenants.byNamespace().values())
        .map(each -> each.getPrefix().toStringUtf8())
        .containsExactly("/a/", "/b/");
    assertThat(tenants.fault()).asString().contains("a has a prefix that overlaps that of b");
    assertThat(rejection(next(spec, user("c", "app", ""))))
        .isEqualTo(
            "StoreCluster demo in namespace own does not allow this namespace; ask its owner for a valid entry in spec.auth.tenants");
  }

  @Test
  void userMadeByHand_isTakenOverOnlyOnRequest_andNeverDeleted() {
    store.addUsersBuilder().setName("old");
    store.addUsersBuilder().setName("a/old");
    assertThat(sweep(true)).isInstanceOf(AccountStep.Report.class);
    addTenant("a", "b");

    assertThat(rejection(next("", user("own", "old", ""))))
        .contains("set spec.existingUser to Adopt");
    assertThat(rejection(next(TENANTS, user("a", "old", "existingUser: Adopt"))))
        .contains("choose another name");
    assertThat(requests(next("", user("own", "old", "existingUser: Adopt")))).isNotEmpty();
  }

  @Test
  void userWithoutAnObject_goesWithItsRotations_onceThatIsConfirmed() {
    addManaged("app");
    addManaged("root");
    List.of("root", "app", "app~12", "app~1x", "apple")
        .forEach(name -> store.addUsersBuilder().setName(name));

    assertThat(sweep(false)).isInstanceOf(AccountStep.Report.class);
    assertThat(requests(sweep(true)))
        .containsExactly("name: \"app\"", "name: \"app~12\"", "role: \"kvorum:user:app\"");
  }

  /// The record after the operator has first seen the store, as restored data.
  private ClusterRecord restored() {
    StoredAccounts stored = StoredAccounts.of(store.clone().setDecided(false).build());
    var seen = ObservedAccounts.of(Demo.settings(""), stored, false);
    Step step =
        RestoredUserRules.next(ClusterRecord.NONE.formed("c"), seen, false, Instant.EPOCH)
            .orElseThrow();
    return ((Step.UpdateClusterState) step).clusterRecord();
  }

  @ParameterizedTest(name = "restored: {0}")
  @ValueSource(booleans = {false, true})
  void rootOfAnEarlierCluster_withoutSpecAuth_asksOnlyForThat(boolean isRestored) {
    addManaged("root");
    store.addUsersBuilder().setName("root");
    StoredAccounts stored = StoredAccounts.of(store.setEnabled(true).build());
    ClusterRecord record = isRestored ? restored() : ClusterRecord.NONE;

    assertThat(
            AccountWarnings.of(
                ObservedAccounts.of(Demo.settings(""), stored, false), Set.of(), record))
        .singleElement()
        .asString()
        .contains("add auth: {enabled: true} to the spec", "Secret demo-root");
    assertThat(
            AccountWarnings.of(
                ObservedAccounts.of(Demo.settings("auth: {}"), stored, false),
                Set.of(BuiltInUser.ROOT),
                record))
        .isEmpty();
  }

  @Test
  void builtInUser_hasNoRotations() {
    for (String name : List.of("root", "kvorum-backup")) {
      addManaged(name);
      store.addUsersBuilder().setName(name + "~1");
      StoredAccounts stored = StoredAccounts.of(store.setEnabled(true).build());

      assertThat(AccountRules.permissions(stored, Grant.builtIn(name))).isEmpty();
      assertThat(AccountWarnings.of(seen("auth: {}"), Set.of(), restored()).getFirst().message())
          .contains(name + "~1");
    }
  }

  /// The user `app` after its first rotation, whose overlap ends at the epoch.
  private UserRules rotated(String credentials) {
    addManaged("app");
    addUsers("app", "app~1");
    StoreUser user = user("own", "app", "credentials: {%s}".formatted(credentials));
    user.setStatus(
        new StoreUserStatus(
            null, null, null, "app~1", null, List.of("app"), Instant.EPOCH, null, null, null));
    return new UserRules(seen(""), user);
  }

  private void addUsers(String... names) {
    List.of(names)
        .forEach(name -> store.addUsersBuilder().setName(name).addRoles("kvorum:user:app"));
  }

  private static AccountStep withUnwritableSecret(UserRules rules, String username, Instant now) {
    var usable = new ObservedCredentials.Usable(username, "secret", true, false, now);
    return rules.next(List.of(), new ObservedCredentials(usable, null, List.of()), now);
  }

  private static ObservedCredentials unusable(Reason reason) {
    return new ObservedCredentials(null, new Finding(reason, "unusable"), List.of());
  }

  @Test
  void leakedCredentials_end_althoughTheSecretCannotBeWritten() {
    addUsers("app~2");

    assertThat(
            requests(
                withUnwritableSecret(
                    rotated("rotation: 2, overlap: 0s"), "app~2", Instant.EPOCH.minusSeconds(1))))
        .containsExactly("name: \"app~1\"", "name: \"app\"");
  }

  @Test
  void rotations_areBounded_althoughTheSecretCannotBeWritten() {
    addUsers("app~2", "app~3", "app~4");

    assertThat(
            requests(
                withUnwritableSecret(
                    rotated("rotation: 4"), "app~4", Instant.EPOCH.minusSeconds(1))))
        .containsExactly("name: \"app\"");
  }

  @Test
  void overlap_endsWhenTheStatusSays_althoughTheNextRotationFails() {
    UserRules rules = rotated("rotation: 2");
    ObservedCredentials missing = unusable(Reason.INVALID_SECRET);

    assertThat(rules.next(List.of(), missing, Instant.EPOCH.minusSeconds(1)))
        .isInstanceOf(AccountStep.Report.class);
    assertThat(requests(rules.next(List.of(), missing, Instant.EPOCH)))
        .containsExactly("name: \"app\"");
    assertThat(requests(withUnwritableSecret(rules, "app~2", Instant.EPOCH)))
        .containsExactly("name: \"app\"");
  }

  @Test
  void permissions_areRevoked_whileTheSecretCannotBeRead() {
    store.addUsersBuilder().setName("app~2").addRoles("kvorum:user:app").addRoles("root");

    assertThat(
            requests(
                rotated("rotation: 2")
                    .next(List.of(), unusable(Reason.PROGRESSING), Instant.EPOCH.minusSeconds(1))))
        .containsExactly("name: \"app~2\"\nrole: \"root\"");
  }

  @Test
  void passwordOfADeletedObject_neverGetsThePermissionsOfItsSuccessor() {
    addManaged("app").setOwner("deleted");
    addUsers("app");
    var rules =
        new UserRules(seen(""), user("own", "app", "root: true, credentials: {rotation: 1}"));
    var fresh = new ObservedCredentials.Usable("app~1", "secret", false, false, Instant.EPOCH);

    assertThat(
            requests(
                rules.next(
                    List.of(),
                    new ObservedCredentials(fresh, null, List.of()),
                    Instant.EPOCH.plus(Duration.ofDays(2)))))
        .containsExactly("name: \"app\"");
  }

  private List<String> ofSuccessor(String type) {
    StoreUser user =
        user("own", "app", "existingUser: Adopt, credentials: {type: %s}".formatted(type));
    user.getMetadata().setUid("new");
    store.addRolesBuilder().setName("kvorum:certificate:app:old");
    store.addRolesBuilder().setName("kvorum:certificate:apple:other");
    var usable =
        new ObservedCredentials.Usable(
            "app", type.equals("Password") ? "secret" : null, false, false, Instant.EPOCH);
    return requests(
        new UserRules(seen("tls: {client: {source: Operator}}"), user)
            .next(List.of(), new ObservedCredentials(usable, null, List.of()), Instant.EPOCH));
  }

  @Test
  void certificateOfADeletedObject_ends_beforeItsSuccessorGetsPermissions() {
    addManaged("app");
    addUsers("app");
    String role = "role: \"kvorum:certificate:app:old\"";

    assertThat(ofSuccessor("Password")).containsExactly("name: \"app\"", role);
    assertThat(ofSuccessor("Certificate")).containsExactly("name: \"app\"", role);
  }

  @Test
  void certificateOfAnImportedUser_outlastsTheAdoption() {
    addImported("app", "app");
    store.getUsersBuilder(0).setNoPassword(true);

    assertThat(ofSuccessor("Certificate"))
        .containsExactly("role: \"kvorum:user:app\"\nowner: \"new\"");
    role("kvorum:user:app").setOwner("new");
    assertThat(ofSuccessor("Certificate")).containsExactly("name: \"kvorum:certificate:app:new\"");
  }

  @Test
  void importedCertificate_staysRevoked_afterARestore() {
    addImported("app", "app");
    store.setEnabled(true).setDecided(false).getUsersBuilder(0).setNoPassword(true);

    assertThat(ofSuccessor("Certificate")).contains("role: \"kvorum:certificate:app:old\"");
  }

  @Test
  void certificateWithoutAnObject_ends_unlessItsUserIsImported() {
    addImported("kept", "kept");
    addManaged("app");
    store.addRolesBuilder().setName("kvorum:certificate:kept:old");
    store.addRolesBuilder().setName("kvorum:certificate:app:old");

    assertThat(sweep(false)).isInstanceOf(AccountStep.Report.class);
    assertThat(requests(sweep(true)))
        .containsExactly("role: \"kvorum:certificate:app:old\"", "role: \"kvorum:user:app\"");
  }

  private AccountStep open(Set<String> declared, Set<String> verified) {
    store.setEnabled(true).setDecided(false);
    ObservedAccounts seen = seen("auth: {}");
    return AuthRules.next(
        ObservedAccounts.of(seen.settings(), seen.store(), true),
        Map.of(),
        new AuthRules.Users(
            declared,
            declared,
            Set.of(),
            verified,
            AuthRules.MAX_WAIT_FOR_USERS,
            Set.of(),
            Set.of(),
            false));
  }

  @Test
  void restoredStore_opensWithoutThePasswordFromBeforeAnAdoption() {
    store.addUsersBuilder().setName("adopted");
    store.addUsersBuilder().setName("other");

    assertThat(requests(open(Set.of("adopted", "later"), Set.of())))
        .containsExactly("name: \"adopted\"", "");
  }

  @Test
  void restoredStore_opensWithoutADeletedUser_alsoWithoutSpecAuth() {
    store.setEnabled(true).setDecided(false);
    addManaged("app");
    addUsers("app");

    assertThat(seen("").closed()).isTrue();
    assertThat(seen(NO_ADMIN_PORT).closed()).isTrue();
    assertThat(requests(sweep(false)))
        .containsExactly("name: \"app\"", "role: \"kvorum:user:app\"", "");
  }

  @Test
  void prefixOfAForeignRole_isInvalid_andDelaysNoRevocation() {
    addTenant("a", "a");
    addTenant("old", "bb");
    role("kvorum:tenant:old:bb").clearOwner();
    addManaged("gone");
    var gone =
        new AuthRules.Users(
            Set.of(), Set.of(), Set.of("gone"), Set.of(), Duration.ZERO, Set.of(), Set.of(), false);
    String moved = "auth: {tenants: [{namespace: a, prefix: b}, {namespace: old, prefix: c}]}";
    assertThat(seen(moved).tenants().fault()).isNull();

    for (String name : List.of("kvorum:tenant:old:bb", "by-hand")) {
      store.getRolesBuilder(1).setName(name);
      assertThat(requests(AuthRules.next(seen(TENANTS), Map.of(), gone)))
          .containsExactly("role: \"kvorum:user:gone\"");
      assertThat(seen(TENANTS).tenants().fault()).asString().contains("the role " + name);
    }
  }

  /// Neither an import nor a backup has the limits of a tenant.
  private void addImportedTenant(String prefix) {
    store.setEnabled(true).addRolesBuilder().setName("kvorum:tenant:old:" + prefix);
    addImported("old/app", "old/app");
    store.getUsersBuilder(0).addRoles("kvorum:tenant:old:" + prefix);
  }

  @Test
  void unlistedTenant_keepsItsPrefix_whenAnEditOverlapsIt() {
    addImportedTenant("bb");

    assertThat(seen(TENANTS).tenants().byNamespace()).isEmpty();
    assertThat(seen(TENANTS).tenants().fault()).asString().contains("kvorum:tenant:old:bb");

    store.setDecided(false);
    assertThat(seen(TENANTS).closed()).isTrue();
    assertThat(seen(TENANTS).tenants().byNamespace()).isEmpty();
    assertThat(seen(TENANTS).tenants().fault())
        .asString()
        .contains("adopt its users, or delete them");
  }

  @Test
  void importedUser_keepsItsPrefix_andIsNamed_whenItsTenantMovesOrGoes() {
    addImportedTenant("b");
    String listed = "auth: {tenants: [{namespace: old, prefix: %s}]}";
    assertThat(requests(AuthRules.next(seen(listed.formatted("b")), Map.of(), NO_USERS)))
        .startsWith("role: \"kvorum:tenant:old:b\"\nowner: \"StoreCluster\"");
    role("kvorum:tenant:old:b").setOwner(Grant.CLUSTER);
    assertThat(AccountWarnings.of(seen(""), Set.of(), ClusterRecord.NONE)).isEmpty();

    assertThat(seen(listed.formatted("bb")).tenants().fault()).asString().contains("adopt");
    var release = AccountRules.setOwner("kvorum:tenant:old:b", "");
    assertThat(((AccountStep.Update) sweep(true)).changes()).containsExactly(release);
    role("kvorum:tenant:old:b").clearOwner();
    assertThat(AccountWarnings.of(seen(""), Set.of(), ClusterRecord.NONE).getFirst().message())
        .endsWith("these 1: old/app");
  }

  /// The old role stays for the imported user, and has no quota any more.
  @Test
  void managedUser_leavesTheRoleOfAFormerPrefix_withoutItsLoop() {
    addImportedTenant("b");
    addTenant("old", "c");
    addManaged("old/own");
    store.addUsersBuilder().setName("old/own").addRoles("kvorum:tenant:old:b");
    ObservedAccounts seen = seen("auth: {tenants: [{namespace: old, prefix: c}]}");

    assertThat(requests(AuthRules.next(seen, Map.of(), NO_USERS)))
        .containsExactly(
            "user: \"old/own\"\nrole: \"kvorum:tenant:old:c\"",
            "name: \"old/own\"\nrole: \"kvorum:tenant:old:b\"");
  }

  @Test
  void adoption_givesTheNewPasswordNoOldPermission() {
    addImportedTenant("b");
    addTenant("old", "c");
    store.getUsersBuilder(0).addRoles("root");
    role("kvorum:user:old/app").addPermissionsBuilder().setKey(ByteString.copyFromUtf8("b1"));
    String spec = "auth: {tenants: [{namespace: old, prefix: c}]}";

    assertThat(rejection(next(spec, user("old", "app", "")))).contains("to Adopt");
    assertThat(requests(next(spec, user("old", "app", "existingUser: Adopt"))))
        .containsExactly(
            "role: \"kvorum:user:old/app\"\nkey: \"b1\"",
            "name: \"old/app\"\nrole: \"root\"",
            "name: \"old/app\"\npassword: \"secret\"",
            "role: \"kvorum:user:old/app\"\nowner: \"app\"");
  }

  @Test
  void adoptionWithAnInvalidPermission_changesNothing() {
    addImportedTenant("b");
    addTenant("old", "c");
    String spec = "auth: {tenants: [{namespace: old, prefix: c}]}";
    StoreUser user = user("old", "app", "existingUser: Adopt, permissions: [{prefix: typo}]");

    AccountStep step = next(spec, user);

    assertThat(step).isInstanceOf(AccountStep.Report.class);
    assertThat(rejection(step)).contains("earlier permissions stay");
  }

  @Test
  void backupOfUpstreamEtcd_losesTheBuiltInUsersThatAreNotNeeded() {
    addUsers("kvorum-operator", "kvorum-backup", "kvorum-other", "manual");
    assertThat(AuthRules.orphans(seen("").store(), Set.of(), Set.of()))
        .containsExactlyInAnyOrder("kvorum-operator", "kvorum-backup");
  }

  @Test
  void restoredStoreWithoutTheAdminPort_revokesAtOnce_becauseItIsOpen() {
    store.setEnabled(true).setDecided(false);
    addManaged("app");
    addUsers("app");
    var users =
        new AuthRules.Users(
            Set.of("app"), Set.of(), Set.of(), Set.of(), Duration.ZERO, Set.of(), Set.of(), false);

    AccountStep step = AuthRules.next(seen(NO_ADMIN_PORT), Map.of(), users);

    assertThat(step).isInstanceOf(AccountStep.Update.class);
    assertThat(requests(step)).containsExactly("name: \"app\"", "role: \"kvorum:user:app\"", "");
  }

  @Test
  void restoredStore_opensWithTheUser_thatAStrangerAsksToAdopt() {
    addImportedTenant("b");

    assertThat(requests(open(Set.of("old/app"), Set.of()))).containsExactly("");
  }

  @ParameterizedTest
  @ValueSource(strings = {NO_ADMIN_PORT, "engine: Etcd"})
  void withoutTheAdminPort_usersAndTenantsAreRejected_andNothingIsRevoked(String spec) {
    addTenant("a", "b");
    addManaged("a/app");
    String needs = "the engine Kvorum and peer TLS";

    assertThat(rejection(next(spec, user("own", "app", "")))).contains(needs);
    assertThat(rejection(AuthRules.next(seen(spec + ", " + TENANTS), Map.of(), NO_USERS)))
        .contains(needs);
  }

  /// Upstream etcd is not asked who has the role.
  @Test
  void invalidEntry_leavesAnUnownedRoleOfItsNamespace() {
    store.setEnabled(true).addRolesBuilder().setName("kvorum:tenant:a:b");

    assertThat(AuthRules.next(seen("engine: Etcd, " + TENANTS), Map.of(), NO_USERS))
        .isInstanceOf(AccountStep.Report.class);
  }

  @Test
  void ownerOfAUser_keepsIt_fromAnObjectThatWouldComeFirst() {
    addManaged("app").setOwner("second");
    StoreUser second = user("own", "second", "username: app");

    assertThat(rejection(next("", user("own", "first", "username: app"), second)))
        .startsWith("StoreUser second has the user app");
  }

  @Test
  void restoredStore_opensWithoutAUserThatWasDeletedWhileItWaited() {
    addManaged("app");
    addUsers("app");

    assertThat(requests(open(Set.of(), Set.of("app")))).startsWith("name: \"app\"");
  }

  @Test
  void tenantWithANewPrefix_staysATenant_withoutItsUsersLoops() {
    addTenant("a", "b/x");
    addManaged("a/app");
    store.addUsersBuilder().setName("a/app").addRoles("kvorum:tenant:a:b/x");
    var users =
        new AuthRules.Users(
            Set.of("a/app"),
            Set.of(),
            Set.of(),
            Set.of(),
            Duration.ZERO,
            Set.of(),
            Set.of(),
            false);

    assertThat(requests(AuthRules.next(seen(TENANTS), Map.of(), users)))
        .containsSubsequence(
            "user: \"a/app\"\nrole: \"kvorum:tenant:a:b\"", "role: \"kvorum:tenant:a:b/x\"");
  }

  @Test
  void secondObjectForAUser_reservedNames_andCertificatesWithoutTls_areRejected() {
    assertThat(
            rejection(
                next(
                    "",
                    user("own", "second", "username: app"),
                    user("own", "first", "username: app"))))
        .startsWith("StoreUser first has the user app");
    assertThat(rejection(next("", user("own", "root", "")))).contains("reserved");
    assertThat(rejection(next("", user("own", "kvorum-member", "")))).contains("reserved");
    assertThat(
            rejection(
                next(
                    "tls: {client: {source: None}}",
                    user("own", "b", "credentials: {type: Certificate}"))))
        .contains("asks for no client certificates");
  }

  @Test
  void tenant_getsNoFirstCredentials_beforeAuthenticationIsEnabled() {
    addTenant("a", "b");
    store.setEnabled(false).setDecided(false);
    ObservedAccounts open = seen(TENANTS);
    ObservedAccounts awaiting = ObservedAccounts.of(open.settings(), open.store(), true);

    assertThat(new UserRules(awaiting, user("a", "app", "")).obstacle(List.of())).isPresent();
  }

  @Test
  void tenant_cannotHaveAccountsWithoutEnd() {
    addTenant("a", "b");
    String wide = "permissions: [{key: b%s}]".formatted("x".repeat(1_000));
    IntStream.range(0, 598).forEach(i -> store.addRolesBuilder().setName("kvorum:user:a/u" + i));

    assertThat(requests(next(TENANTS, user("a", "app", "")))).isNotEmpty();
    assertThat(rejection(next(TENANTS, user("a", "app", wide)))).contains("too many");
    assertThat(new UserRules(seen(TENANTS), user("a", "u1", wide)).evaluate().grant().permissions())
        .isEmpty();
    assertThat(requests(next(TENANTS, user("own", "app", wide)))).isNotEmpty();

    IntStream.rangeClosed(7, 12)
        .forEach(rotation -> store.addUsersBuilder().setName("app~" + rotation));
    assertThat(
            AccountRules.retire(
                StoredAccounts.of(store.build()),
                new Grant("app", "app", false, List.of(), null),
                List.of("app~12"),
                false))
        .map(change -> change.request().toString().strip())
        .containsExactly("name: \"app~8\"", "name: \"app~7\"");
  }

  @Test
  void secondPermissionOnARange_whichUpstreamEtcdKeeps_isRevoked() {
    Grant grant =
        new UserRules(seen(""), user("own", "app", "permissions: [{prefix: a, access: Read}]"))
            .evaluate()
            .grant();
    Permission read = grant.permissions().getFirst();
    addManaged("app")
        .addPermissions(read.toBuilder().setPermType(Permission.Type.READWRITE))
        .addPermissions(read);

    assertThat(AccountRules.permissions(StoredAccounts.of(store.build()), grant))
        .map(Object::toString)
        .containsExactly("AuthRoleRevokePermissionRequest", "AuthRoleGrantPermissionRequest");
  }

  private void addImported(String name, String username) {
    store.addUsersBuilder().setName(username).addRoles("kvorum:user:" + name);
    store.addRolesBuilder().setName("kvorum:user:" + name);
  }

  private ListedRole.Builder role(String name) {
    return store.getRolesBuilderList().stream()
        .filter(each -> each.getName().equals(name))
        .findFirst()
        .orElseThrow();
  }

  @Test
  void importedAccounts_stay_untilAnObjectAdoptsThem() {
    addImportedTenant("b");
    addImported("app", "app");
    store.addUsersBuilder().setName("root").addRoles("root");

    assertThat(sweep(true)).isInstanceOf(AccountStep.Report.class);
    assertThat(AuthRules.builtIn(seen("auth: {}"), true)).isEmpty();
    assertThat(rejection(next("", user("own", "app", "")))).contains("does not manage");
    assertThat(requests(next("", user("own", "app", "existingUser: Adopt"))))
        .as("an adoption whose password is rejected has not begun")
        .containsExactly(
            "name: \"app\"\npassword: \"secret\"", "role: \"kvorum:user:app\"\nowner: \"app\"");
  }

  @Test
  void importedRoot_keepsItsPassword_whenAuthenticationIsEnabledAgain() {
    addImported("root", "root");
    assertThat(AuthRules.builtIn(seen("auth: {}"), true)).as("it has lost its role").hasSize(1);
    store.getUsersBuilder(0).addRoles("root");
    assertThat(AuthRules.builtIn(seen("auth: {}"), true)).isEmpty();
  }
}
