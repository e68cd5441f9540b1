package io.kvorum.operator.users;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.node.proto.tenancy.AccountsResponse;
import io.kvorum.operator.Demo;
import io.kvorum.operator.objects.ClusterSettings;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class TenantKeysTest {
  private final AccountsResponse.Builder store =
      AccountsResponse.newBuilder().setEnabled(true).setDecided(true);
  private final TreeSet<String> keys = new TreeSet<>();

  /// The roles have no limits and no usage, as after a restore.
  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          an empty prefix       |                     | /a0      | prefix: /a/                      |
          keys of anybody       |                     | /a/k     | prefix: /a/                      | under /a/ already
          adopted keys          | used-prefix:b:/a/   | /a/k     | prefix: /a/, existingKeys: Adopt |
          its present prefix    | tenant:a:/a/        | /a/k     | prefix: /a/                      |
          its former prefix     | used-prefix:a:/a/   | /a/k     | prefix: /a/                      |
          narrowed              | tenant:a:/a/        | /a/x/k   | prefix: /a/x/                    |
          widened over nothing  | tenant:a:/a/x/      | /a/x/k   | prefix: /a/                      |
          widened downwards     | tenant:a:/a/x/      | /a/x     | prefix: /a/                      | under /a/ already
          widened upwards       | tenant:a:/a/x/      | /a/x0    | prefix: /a/                      | under /a/ already
          moved                 | tenant:a:/a/        | /c/k     | prefix: /c/                      | under /c/ already
          a removed tenant      | used-prefix:b:/a/   | /a/k     | prefix: /a/                      | under /a/ already
          its deleted keys      | used-prefix:b:/a/   | z        | prefix: /                        | history of the tenant b under /a/
          a part of its history | used-prefix:b:/a/   | /a/y/k   | prefix: /a/x/                    | history of the tenant b under /a/
          replaced while unused | tenant:b:/a/        | /z       | prefix: /a/                      |
          beside a removed one  | used-prefix:b:/b/   | /b/k     | prefix: /a/                      |
          """)
  void entry_isInForce_unlessItGetsTheKeysOfOthers(
      String name, @Nullable String role, String key, String entry, @Nullable String fault) {
    if (role != null) {
      store.addRolesBuilder().setName("kvorum:" + role).setOwner(Grant.CLUSTER);
    }
    keys.add(key);

    ObservedAccounts seen = seen("{namespace: a, %s}".formatted(entry));

    if (fault == null) {
      assertThat(seen.tenants().fault()).as(name).isNull();
    } else {
      assertThat(seen.tenants().fault()).asString().contains(fault, "existingKeys: Adopt");
      assertThat(seen.tenants().byNamespace().values())
          .allMatch(kept -> ("tenant:a:" + kept.getPrefix().toStringUtf8()).equals(role));
      assertThat(String.valueOf(seen.tenants().fault()).contains("stays in force"))
          .as("whether the message speaks of an earlier entry")
          .isEqualTo(!seen.tenants().byNamespace().isEmpty());
    }
  }

  @Test
  void prefix_isNoted_onceItHasKeys_becauseTheyMayBeGoneWhenItsTenantIs() {
    var role = store.addRolesBuilder().setName("kvorum:tenant:b:/b/").setOwner(Grant.CLUSTER);
    role.getTenantBuilder().setPrefix(ByteString.copyFromUtf8("/b/"));
    String listed = "{namespace: b, prefix: /b/}";
    var users =
        new AuthRules.Users(
            Set.of(), Set.of(), Set.of(), Set.of(), Duration.ZERO, Set.of(), Set.of(), true);
    assertThat(TenantKeys.remember(seen(listed))).isEmpty();
    assertThat(TenantKeys.remember(seen(""), role.getName())).isEmpty();

    role.setKeys(1);

    var note = AccountRules.addRole("kvorum:used-prefix:b:/b/");
    assertThat(TenantKeys.remember(seen(""), role.getName())).contains(note);
    assertThat(AuthRules.next(seen(listed), Map.of(), users))
        .isInstanceOfSatisfying(
            AccountStep.Update.class, update -> assertThat(update.changes()).containsExactly(note));
    assertThat(seen("{namespace: a, prefix: /b/}").tenants().byNamespace()).isEmpty();
  }

  @Test
  void note_isDeleted_onlyOnceAnotherNamespaceHasThePrefix() {
    String role = "kvorum:used-prefix:b:/b/";
    store.addRolesBuilder().setName(role);
    List<AccountRules.Change> deletion = List.of(AccountRules.deleteRole(role));

    assertThat(TenantKeys.forget(seen("{namespace: a, prefix: /b/}"))).isEmpty();
    assertThat(TenantKeys.forget(seen("{namespace: b, prefix: /b/x/}"))).isEmpty();
    assertThat(TenantKeys.forget(seen("{namespace: b, prefix: /b/}"))).isEmpty();
    assertThat(TenantKeys.forget(seen("{namespace: a, prefix: /b/x/, existingKeys: Adopt}")))
        .isEqualTo(deletion);
  }

  private ObservedAccounts seen(String tenants) {
    ClusterSettings settings = Demo.settings("auth: {tenants: [%s]}".formatted(tenants));
    StoredAccounts stored =
        StoredAccounts.of(store.build())
            .lookingUp(
                settings,
                range ->
                    !keys.subSet(range.start().toStringUtf8(), range.end().toStringUtf8())
                        .isEmpty());
    return ObservedAccounts.of(settings, stored, false);
  }
}
