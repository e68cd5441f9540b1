package io.kvorum.plugin;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.crds.Health;
import io.kvorum.crds.StoreBackupSchedule;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreUser;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class StatusViewTest {
  @Test
  void healthy_outlastsARestartOfTheOperator_butNotItsDeath() {
    var view = new StatusView("default", "demo", Health.HEALTHY, "", "", List.of(), List.of());
    StoreCluster renewed =
        Serialization.unmarshal(
            "status: {observedTime: '1970-01-01T00:00:00Z'}", StoreCluster.class);

    assertThat(view.asOf(renewed, Instant.ofEpochSecond(105))).isEqualTo(view);
    assertThat(view.asOf(renewed, Instant.ofEpochSecond(121)).health()).isEqualTo(Health.UNKNOWN);
    assertThat(view.asOf(new StoreCluster(), Instant.MAX)).isEqualTo(view);
  }

  @Test
  void problemThatHasNotStalledYet_isNotLeftToTheOperator() {
    assertThat(next("Progressing", "InvalidCertificates")).startsWith("fix the problem below");
    assertThat(next("Degraded", "CannotStart")).startsWith("fix the problem below");
    assertThat(next("Progressing", "NoProgress")).isEqualTo("wait for the operator to finish");
  }

  /// Waiting keeps the reason of its first cause, and every start lacks a quorum.
  @Test
  void problemOfANewCluster_isNotLeftToTheOperator() {
    StoreCluster cluster = waiting("Progressing", "NoProgress", "CannotStart");

    assertThat(StatusView.of(cluster, List.of()).next()).startsWith("fix the problem below");
  }

  @Test
  void problemThatHasNotStalledYet_isANoteOfThePlan() {
    assertThat(
            PlanCommand.noteOnObstacle(waiting("Degraded", "CannotStart", "Forming").getStatus()))
        .contains("The cluster is currently waiting: m");
  }

  @Test
  void healthyCluster_hasSomethingToDo_whileBackupsFail() {
    String ready = "conditions: [{type: Ready, status: 'False', reason: %s, message: m}]";

    assertThat(healthy("", ready.formatted("AccessDenied"), "").next())
        .isEqualTo("fix the backups of StoreBackupSchedule daily");
    assertThat(healthy("", ready.formatted("FirstBackup"), "").next()).isEqualTo("nothing to do");
  }

  @Test
  void lineOfAFailingSchedule_comesWithTheAdviceToFixIt() {
    StoreBackupSchedule schedule =
        Serialization.unmarshal(
            """
            metadata: {name: nightly}
            status: {conditions: [{type: Ready, status: "False", reason: AccessDenied, message: m}]}
            """,
            StoreBackupSchedule.class);

    StatusView view = healthy("", "", "").with(List.of(schedule), List.of());

    assertThat(view.details()).singleElement().asString().contains("nightly");
    assertThat(view.next()).isEqualTo("fix the backups of StoreBackupSchedule nightly");
  }

  @Test
  void warnings_ofTheClusterItsSchedulesAndItsUsers_areShown() {
    String warning = "warnings: [{reason: IgnoredField, message: m}]";

    assertThat(
            List.of(healthy(warning, "", ""), healthy("", warning, ""), healthy("", "", warning)))
        .allMatch(view -> view.next().equals("read the warnings"))
        .flatMap(StatusView::details)
        .containsExactly(
            "IgnoredField: m",
            "IgnoredField: in StoreBackupSchedule daily, m",
            "IgnoredField: in StoreUser app, m");
  }

  @Test
  void clusterThatBeganEmpty_saysSo() {
    StatusView view =
        healthy(
            "conditions: [{type: Ready, status: 'True', reason: StartedEmpty, message: m}]",
            "",
            "");

    assertThat(view.next()).startsWith("it began empty");
    assertThat(view.details()).containsExactly("StartedEmpty: m");
  }

  /// The view of a healthy cluster with a schedule and a user, given the fields of their statuses.
  private static StatusView healthy(String cluster, String schedule, String user) {
    String object = "metadata: {name: %s, namespace: default}\nspec: {}\nstatus: {%s}";
    return StatusView.of(
            Serialization.unmarshal(
                object.formatted("demo", "health: Healthy, " + cluster), StoreCluster.class),
            List.of())
        .withWarningsOf(
            List.of(
                Serialization.unmarshal(
                    object.formatted("daily", schedule), StoreBackupSchedule.class)),
            List.of(Serialization.unmarshal(object.formatted("app", user), StoreUser.class)));
  }

  @ParameterizedTest
  @CsvSource({
    "5, 5, 2, the store tolerates 2 failures",
    "2, 2, 0, the next failure would stop the store",
    "3, 3, 0, 'too many share a node or zone, whose failure would stop the store'"
  })
  void summary_saysWhatTheNextFailureWouldDo(int healthy, int voters, int spare, String effect) {
    StoreCluster cluster =
        Serialization.unmarshal(
            """
            metadata: {name: demo, namespace: default}
            spec: {}
            status: {health: Healthy, readyReplicas: %d, votingReplicas: %d, failuresTolerated: %d}
            """
                .formatted(healthy, voters, spare),
            StoreCluster.class);

    assertThat(StatusView.of(cluster, List.of()).summary()).endsWith("are healthy; " + effect);
  }

  private static String next(String health, String waitsFor) {
    return StatusView.of(waiting(health, waitsFor, "Forming"), List.of()).next();
  }

  private static StoreCluster waiting(String health, String waitsFor, String notReady) {
    return Serialization.unmarshal(
        """
        metadata: {name: demo, namespace: default}
        spec: {}
        status:
          health: %s
          conditions:
            - {type: Waiting, status: "True", reason: %s, message: m}
            - {type: Ready, status: "False", reason: %s, message: m}
        """
            .formatted(health, waitsFor, notReady),
        StoreCluster.class);
  }
}
