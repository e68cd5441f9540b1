package io.kvorum.operator.users;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.crds.Finding;
import io.kvorum.crds.RestoredData;
import io.kvorum.node.proto.tenancy.AccountsResponse;
import io.kvorum.operator.Demo;
import io.kvorum.operator.model.ClusterRecord;
import io.kvorum.operator.model.RestoreRecord;
import io.kvorum.operator.model.Step;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class RestoredUserRulesTest {
  private final AccountsResponse.Builder store = AccountsResponse.newBuilder();
  private ClusterRecord record = from("s3://backups", 9);
  private String spec = "auth: {}";
  private Instant now = Instant.EPOCH;
  private boolean wasReady;

  private static ClusterRecord from(String source, long revision) {
    var data = new RestoredData(source, revision, null, "c", "1s", null, null);
    return ClusterRecord.NONE.restoring(new RestoreRecord("demo-1", "", null, data)).formed("c");
  }

  private void add(String name, long revision) {
    store.addUsersBuilder().setName(name).setPasswordRevision(revision);
  }

  /// A pass of the operator, after which the store is open.
  private List<String> warnings() {
    RestoredUserRules.next(record, seen(), wasReady, now)
        .ifPresent(step -> record = ((Step.UpdateClusterState) step).clusterRecord());
    store.setEnabled(true).setDecided(true);
    return AccountWarnings.of(seen(), Set.of(), record).stream().map(Finding::message).toList();
  }

  private ObservedAccounts seen() {
    return ObservedAccounts.of(Demo.settings(spec), StoredAccounts.of(store.build()), false);
  }

  @ParameterizedTest
  @ValueSource(strings = {"auth: {}", "auth: {}, engine: Etcd, version: v3.6.0"})
  void onlyRestoredUsers_areNamed_andOnlyForAWeek(String fields) {
    spec = fields;
    add("restored", 7);
    assertThat(warnings()).singleElement().asString().endsWith("these 1: restored");

    add("later", 8);
    now = now.plus(RestoredUserRules.PERIOD).minusSeconds(1);
    assertThat(warnings()).singleElement().asString().endsWith("these 1: restored");

    now = now.plusSeconds(1);
    assertThat(warnings()).isEmpty();
    assertThat(RestoredUserRules.next(record, seen(), false, now)).isEmpty();
  }

  @Test
  void userWithANewPassword_isNoLongerNamed() {
    add("restored", 7);
    assertThat(warnings()).hasSize(1);

    store.getUsersBuilder(0).setPasswordRevision(9);

    assertThat(warnings()).isEmpty();
  }

  /// The users are there before the operator looks, and authentication is enabled by hand.
  @Test
  void storeThatBeganEmpty_hasNoRestoredUsers() {
    record = from("nothing: no backup", 1);
    spec = "";
    add("root", 2);
    add("control-plane", 3);

    assertThat(warnings()).isEmpty();
  }

  @Test
  void storeThatAnEarlierOperatorHasOpened_getsNoWarning() {
    add("of-any-age", 7);
    wasReady = true;
    assertThat(warnings()).isEmpty();

    wasReady = false;
    assertThat(warnings()).isEmpty();
  }
}
