package io.kvorum.operator.users;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.fabric8.kubernetes.api.model.Event;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.crds.Finding;
import io.kvorum.crds.Reason;
import io.kvorum.crds.StoreUser;
import io.kvorum.crds.StoreUserStatus;
import io.kvorum.node.proto.tenancy.AccountsResponse;
import io.kvorum.operator.CrudServer;
import io.kvorum.operator.Demo;
import io.kvorum.operator.kubernetes.EventRecorder;
import io.kvorum.operator.model.ClusterRecord;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// The tenants `a` and `b` each have a quota of 100Ki and 20,000 leases.
final class TenantUseTest {
  private static final ObservedCredentials CREDENTIALS =
      new ObservedCredentials(
          new ObservedCredentials.Usable("a/app", "secret", true, true, Instant.EPOCH),
          null,
          List.of());

  @AutoClose private final CrudServer server = new CrudServer();
  @AutoClose private final KubernetesClient client = server.createClient();

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          81919  | 15999 | 0     |
          81920  | 0     | 0     | the tenant a uses 80% of its quota of 100Ki, beyond which
          102399 | 16000 | 0     | the tenant a uses 95% of its quota of 100Ki, beyond which
          0      | 16000 | 0     | the tenant a has 80% of its 20000 leases, beyond which
          81920  | 0     | 99000 | 2 tenants are near a limit; the tenant b uses 95% of
          """)
  void cluster_isWarned_from80PercentOfEachLimit(
      long bytes, long leases, long bytesOfB, @Nullable String start) {
    List<Finding> warnings =
        AccountWarnings.of(seen(bytes, leases, bytesOfB), Set.of(), ClusterRecord.NONE);

    assertThat(warnings)
        .hasSize(start == null ? 0 : 1)
        .allMatch(warning -> warning.reason() == Reason.TENANT_NEARLY_FULL)
        .allSatisfy(warning -> assertThat(warning.message()).startsWith(start));
  }

  @Test
  void user_isWarnedOfItsOwnTenant_withOneEvent_untilThereIsRoom() {
    client
        .resource(
            Serialization.unmarshal(
                """
                apiVersion: kvorum.io/v1beta1
                kind: StoreUser
                metadata: {name: app, namespace: a}
                spec: {clusterRef: {name: demo, namespace: default}, root: false}
                """,
                StoreUser.class))
        .create();
    assertThat(report(seen(0, 0, 99_000)).warnings()).isNull();

    assertThat(report(seen(82_000, 0, 0)).warnings()).singleElement().asString().contains("80%");
    assertThat(report(seen(99_000, 0, 0)).warnings()).singleElement().asString().contains("95%");
    statuses().report(new Finding(Reason.NO_QUORUM, "it has no leader"));
    assertThat(user().getStatus().warnings()).hasSize(1);
    assertThat(report(seen(1_000, 0, 0)).warnings()).isNull();

    assertThat(client.v1().events().inNamespace("a").list().getItems())
        .map(Event::getReason)
        .containsExactly("TenantNearlyFull");
  }

  private StoreUserStatus report(ObservedAccounts seen) {
    statuses().report(new AccountStep.Report(null, true), seen, CREDENTIALS);
    return user().getStatus();
  }

  private UserStatuses statuses() {
    return new UserStatuses(client, new EventRecorder(client, "test"), user(), Instant.EPOCH);
  }

  private StoreUser user() {
    return client.resources(StoreUser.class).inNamespace("a").withName("app").get();
  }

  private static ObservedAccounts seen(long bytes, long leases, long bytesOfB) {
    var store = AccountsResponse.newBuilder().setEnabled(true).setDecided(true);
    addTenant(store, "a", bytes, leases);
    addTenant(store, "b", bytesOfB, 0);
    return ObservedAccounts.of(
        Demo.settings(
            "auth: {tenants: [{namespace: a, prefix: /a/, quotaBytes: 100Ki}, {namespace: b, prefix: /b/, quotaBytes: 100Ki}]}"),
        StoredAccounts.of(store.build()),
        false);
  }

  private static void addTenant(
      AccountsResponse.Builder store, String namespace, long bytes, long leases) {
    store
        .addRolesBuilder()
        .setName("kvorum:tenant:%s:/%1$s/".formatted(namespace))
        .setOwner(Grant.CLUSTER)
        .setBytes(bytes)
        .setLeases(leases)
        .setMaxLeases(20_000)
        .getTenantBuilder()
        .setPrefix(ByteString.copyFromUtf8("/" + namespace + "/"))
        .setQuotaBytes(100 << 10);
  }
}
