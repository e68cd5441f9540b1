package io.kvorum.operator.users;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.kvorum.crds.AuthSpec;
import io.kvorum.crds.Defaults;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreUser;
import io.kvorum.crds.StoreUserSpec;
import io.kvorum.node.proto.auth.Permission;
import io.kvorum.node.proto.etcd.AuthRoleAddRequest;
import io.kvorum.node.proto.tenancy.AccountsResponse;
import io.kvorum.operator.objects.ClusterSettings;
import io.kvorum.operator.objects.PodPolicy;
import io.kvorum.testkit.Seeds;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class UserRulesTest {
  private static final KubernetesSerialization YAML = new KubernetesSerialization();
  private static final String TENANTS =
      "auth: {tenants: [{namespace: a, prefix: b}, {namespace: c, prefix: bc}]}";

  private final AccountsResponse.Builder store = AccountsResponse.newBuilder();

  private UserRules rules(String spec) {
    StoreCluster cluster =
        YAML.unmarshal(
            "---\n{metadata: {name: demo, namespace: own}, spec: {%s}}".formatted(spec),
            StoreCluster.class);
    return new UserRules(
        ClusterSettings.of(
            cluster, new PodPolicy("store", List.of(), true, false, "cluster.local")),
        StoredAccounts.of(store.build()));
  }

  private static StoreUser user(String namespace, String name, String fields) {
    StoreUser user =
        YAML.unmarshal(
            "---\n{metadata: {name: %s, namespace: %s}, spec: {clusterRef: {name: demo}, %s}}"
                .formatted(name, namespace, fields),
            StoreUser.class);
    user.setSpec(Defaults.apply(user.getSpec(), StoreUserSpec.class));
    return user;
  }

  private static String refusal(UserRules.Verdict verdict) {
    assertThat(verdict.grant()).isNull();
    return Objects.requireNonNull(verdict.fault()).message();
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
              Objects.requireNonNull(
                  rules(TENANTS)
                      .judge(
                          user(
                              "a",
                              "app",
                              "root: %s, username: root, existingUser: Adopt, permissions: [{%s}]"
                                  .formatted(random.nextBoolean(), asked)))
                      .grant());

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
  void ofTwoPrefixesThatOverlap_theOneInUseStays_andItsTenantIsNotNamedToTheOther() {
    assertThat(rules(TENANTS).tenants()).containsOnlyKeys("a");
    store.addRolesBuilder().setName("kvorum:tenant:c:bc");
    // The first one had another prefix so far.
    store.addRolesBuilder().setName("kvorum:tenant:a:x");

    UserRules rules = rules(TENANTS);

    assertThat(rules.tenants()).containsOnlyKeys("c");
    assertThat(rules.fault()).asString().contains("a has a prefix that overlaps that of c");
    assertThat(refusal(rules.judge(user("a", "app", ""))))
        .isEqualTo(
            "StoreCluster demo in namespace own does not allow this namespace; ask its owner to correct its entry in spec.auth.tenants");
  }

  @Test
  void userMadeByHand_isTakenOverOnlyOnRequest_andNeverDeleted() {
    store.addUsersBuilder().setName("old");
    store.addUsersBuilder().setName("a/old");

    assertThat(refusal(rules("").judge(user("own", "old", ""))))
        .contains("set spec.existingUser to Adopt");
    assertThat(refusal(rules(TENANTS).judge(user("a", "old", "existingUser: Adopt"))))
        .contains("did not make");
    assertThat(rules("").judge(user("own", "old", "existingUser: Adopt")).grant()).isNotNull();
    assertThat(AccountRules.revoke(StoredAccounts.of(store.build()), Set.of(), Set.of())).isEmpty();
  }

  @Test
  void userWithoutAnObject_goesWithItsRotations_andNoOther() {
    store.addRolesBuilder().setName("kvorum:user:app");
    store.addRolesBuilder().setName("kvorum:user:root");
    List.of("root", "app", "app~12", "app~1x", "apple")
        .forEach(name -> store.addUsersBuilder().setName(name));

    assertThat(AccountRules.revoke(StoredAccounts.of(store.build()), Set.of(), Set.of()))
        .map(change -> change.request().toString().strip())
        .containsExactly("name: \"app\"", "name: \"app~12\"", "role: \"kvorum:user:app\"");
  }

  @Test
  void secondObjectForAUser_reservedNames_andCertificatesWithoutTls_areRefused() {
    UserRules rules = rules("");
    assertThat(rules.judge(user("own", "first", "username: app")).grant()).isNotNull();

    assertThat(refusal(rules.judge(user("own", "app", ""))))
        .startsWith("StoreUser first has the user app");
    assertThat(refusal(rules.judge(user("own", "root", "")))).contains("reserved");
    assertThat(refusal(rules.judge(user("own", "kvorum-member", "")))).contains("reserved");
    assertThat(refusal(rules.judge(user("own", "b", "credentials: {type: Certificate}"))))
        .contains("asks for no client certificates");
  }

  @Test
  void tenant_cannotHaveAccountsWithoutEnd() {
    UserRules rules = rules(TENANTS);
    String wide = "permissions: [{key: b%s}]".formatted("x".repeat(1_000));

    assertThat(
            IntStream.range(0, 300)
                .filter(i -> rules.judge(user("a", "u" + i, wide)).grant() != null)
                .count())
        .isBetween(100L, 200L);
    assertThat(rules.judge(user("own", "app", wide)).grant()).isNotNull();

    IntStream.rangeClosed(7, 12)
        .forEach(rotation -> store.addUsersBuilder().setName("app~" + rotation));
    assertThat(
            AccountRules.retire(
                StoredAccounts.of(store.build()),
                new Grant("app", false, List.of(), null),
                "app~12",
                false))
        .map(change -> change.request().toString().strip())
        .containsExactly("name: \"app~8\"", "name: \"app~7\"");
  }

  @Test
  void secondPermissionOnARange_whichUpstreamEtcdKeeps_isRevoked() {
    Grant grant =
        Objects.requireNonNull(
            rules("")
                .judge(user("own", "app", "permissions: [{prefix: a, access: Read}]"))
                .grant());
    Permission read = grant.permissions().getFirst();
    store
        .addRolesBuilder()
        .setName("kvorum:user:app")
        .addPermissions(read.toBuilder().setPermType(Permission.Type.READWRITE))
        .addPermissions(read);

    assertThat(AccountRules.rights(StoredAccounts.of(store.build()), grant))
        .map(Object::toString)
        .containsExactly("AuthRoleRevokePermissionRequest", "AuthRoleGrantPermissionRequest");
  }

  @Test
  void importedAccounts_stay_untilAnObjectTakesThemOver() {
    store.setEnabled(true).addUsersBuilder().setName("app");
    store.addRolesBuilder().setName("kvorum:user:app");
    store.addRolesBuilder().setName("kvorum:tenant:a:b");
    AccountRules.markImported(StoredAccounts.of(store.build()), "id", false)
        .forEach(change ->
            store.addRolesBuilder().setName(((AuthRoleAddRequest) change.request()).getName()));
    StoredAccounts marked = StoredAccounts.of(store.build());

    assertThat(AccountRules.revoke(marked, Set.of(), Set.of())).isEmpty();
    assertThat(UserRules.managesRoot(new AuthSpec(true, null, null), marked)).isFalse();
    assertThat(refusal(rules("").judge(user("own", "app", "")))).contains("was imported");
    assertThat(
            rules("")
                .judge(user("own", "app", "credentials: {passwordSecretRef: {name: old}}"))
                .grant())
        .isNotNull();
    assertThat(AccountRules.revoke(marked, Set.of("app"), Set.of()))
        .map(change -> change.request().toString().strip())
        .containsExactly("role: \"kvorum:imported:kvorum:user:app\"");
    store.addRolesBuilder().setName("kvorum:user:later");
    assertThat(AccountRules.markImported(StoredAccounts.of(store.build()), "id", true)).isEmpty();
  }
}
