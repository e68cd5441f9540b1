package io.kvorum.operator.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.crds.BackupType;
import io.kvorum.crds.BackupVerification;
import io.kvorum.crds.Finding;
import io.kvorum.crds.Reason;
import io.kvorum.crds.RestoredData;
import io.kvorum.crds.StoreBackupStatus;
import io.kvorum.crds.StoreState;
import io.kvorum.crds.TlsSpec;
import io.kvorum.operator.CrudServer;
import io.kvorum.operator.Demo;
import io.kvorum.operator.backup.ArchiveCoverage;
import io.kvorum.operator.backup.ScheduleState;
import io.kvorum.operator.model.AccountsRecord;
import io.kvorum.operator.model.Change;
import io.kvorum.operator.model.ChangeRecord;
import io.kvorum.operator.model.ClusterRecord;
import io.kvorum.operator.model.ClusterRecord.Replacement.Cause;
import io.kvorum.operator.model.DataOrigin;
import io.kvorum.operator.model.Motive;
import io.kvorum.operator.model.Move;
import io.kvorum.operator.model.RecoveryRecord;
import io.kvorum.operator.model.RestoreRecord;
import io.kvorum.operator.model.SourceRecord;
import io.kvorum.operator.objects.ClusterObjects;
import io.kvorum.operator.objects.ClusterSettings;
import io.kvorum.operator.objects.PodPolicy;
import io.kvorum.testkit.Golden;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/// Later operators must read what this one stores. If a rename changes a golden file here, keep the
/// old name with `@JsonProperty`.
final class StoreStatesTest {
  private static final Instant TIME = Instant.parse("2026-01-01T00:00:00.5Z");
  private static final Finding FAILURE = new Finding(Reason.ACCESS_DENIED, "bad key");

  @Test
  void recordOfACluster() {
    var data = new RestoredData("s3://safe", 7, TIME, "b2", "1500ms", "a warning", null);
    var recovery =
        new RecoveryRecord(
            "u",
            "demo-1",
            "a1",
            "demo-4",
            "https://p",
            new RecoveryRecord.Shortfall(1, List.of("n2")),
            RecoveryRecord.Stage.UNDOING,
            data,
            9,
            FAILURE,
            false);
    var damage = new RestoreRecord.Failure("j", Reason.DAMAGED, "x.db", 2, TIME);
    var restore = new RestoreRecord("demo-1", "hash", damage, data);
    assertStored(
        "cluster",
        new ClusterRecord(
            true,
            "c1",
            4,
            new ChangeRecord(
                5,
                TIME,
                "it is down",
                new Move(
                    "demo-4",
                    new ClusterRecord.Replacement(
                        "demo-3", TIME, "it is down", Cause.DISPLACEMENT, List.of("node-2")),
                    Motive.CLOSED_NODE)),
            new ClusterRecord.Replacement(
                "demo-2", TIME, "it is down", Cause.DEGRADATION, List.of()),
            null,
            5,
            new DataOrigin(
                restore,
                recovery,
                recovery.copied(data, 9).at(RecoveryRecord.Stage.DONE),
                null,
                true,
                new SourceRecord(
                    "hash",
                    SourceRecord.Verdict.EMPTY,
                    "nothing: /b was empty",
                    TIME,
                    true,
                    new SourceRecord.Attempt("hash", damage, List.of("demo-1")))),
            new ClusterRecord.LastSeen(
                3,
                true,
                Demo.settings("").desired().podSettings(),
                List.of("demo-3"),
                Map.of("demo-1", TlsSpec.ClientAuth.REQUIRED),
                8),
            new ClusterRecord.Hibernation(TIME, 8L, true),
            ClusterSettings.of(Demo.stating("auth: {}"), PodPolicy.DEFAULT).access().firstRecord(),
            new AccountsRecord(
                "hash", "id", new AccountsRecord.RestoredUsers("c1", TIME, List.of("user")))));
  }

  @Test
  void everyChange_isReadAsItWasStored() {
    var old = new ClusterRecord.Replacement("demo-1", TIME, "why", Cause.DEGRADATION, List.of());
    List<Change> plans =
        List.of(
            new Change.Bootstrap("demo-4"),
            new Change.Adopt("demo-4"),
            new Change.Recover("demo-4"),
            new Change.Restore("demo-4"),
            new Change.Grow("demo-4"),
            new Change.Shrink("demo-1", Optional.of(old)),
            new Change.Restart("demo-4"),
            new Change.Replace("demo-4", old),
            new Move("demo-4", old, Motive.DEGRADED),
            new Change.UnplannedMove("demo-4"));
    assertThat(plans).hasSameSizeAs(Change.class.getPermittedSubclasses());

    for (Change plan : plans) {
      ClusterRecord begun = ClusterRecord.NONE.begin(plan, TIME, "why");
      var state = new StoreState();
      state.setSpec(StoreStates.spec("u", begun));
      assertThat(StoreStates.read(state, "u", ClusterRecord.class)).contains(begun);
    }
  }

  @Test
  void motivesOfAMove() {
    assertThat(StoreStates.spec("u", Map.of("all", Motive.values())).data().path("all"))
        .map(JsonNode::asText)
        .contains(
            "VolumeDeleted",
            "Requested",
            "OutdatedVolume",
            "Degraded",
            "Unready",
            "Misplaced",
            "ClosedNode",
            "Crowded");
  }

  @Test
  void recordWithoutClientTls_hasNoEntries() {
    var state = new StoreState();
    state.setSpec(StoreStates.spec("u", ClusterRecord.NONE));
    state.getSpec().data().withObjectProperty("lastSeen").remove("clientTls");

    assertThat(StoreStates.read(state, "u", ClusterRecord.class)).contains(ClusterRecord.NONE);
  }

  /// It must not count as lost, or this operator would start over and write its own.
  @Test
  void recordOfALaterOperator_isNeitherReadNorOverwritten() {
    try (var server = new CrudServer();
        KubernetesClient client = server.createClient()) {
      ObjectMeta metadata = ClusterObjects.metadata(Demo.settings(""), "demo").build();
      StoreState state = StoreStates.write(client, null, metadata, ClusterRecord.NONE);
      state.getSpec().data().put("format", 2).put("origin", "of another shape");
      StoreState later = client.resource(state).update();
      String both =
          "StoreState default/demo has format 2, but this operator supports formats up to 1";

      assertThatThrownBy(() -> StoreStates.read(later, Demo.UID, ClusterRecord.class))
          .hasMessageContaining(both);
      assertThatThrownBy(() -> StoreStates.write(client, later, metadata, ClusterRecord.NONE))
          .hasMessageContaining(both);
      assertThat(client.resource(later).get().getSpec()).isEqualTo(later.getSpec());
    }
  }

  @Test
  void memoryOfASchedule() {
    var newest =
        new StoreBackupStatus(
            null,
            null,
            null,
            null,
            null,
            StoreBackupStatus.Saved.FULL,
            "c1",
            "7-a",
            "s3://safe/7-a.db",
            4096L,
            "sum",
            7L,
            TIME,
            "a gap",
            1L,
            TIME,
            new BackupVerification(7L, TIME, "1500ms"),
            "a warning",
            "c1-1",
            "a fork",
            true,
            null);
    var served = new ScheduleState.LastRun(TIME, null);
    assertStored(
        "schedule",
        new ScheduleState(
            2,
            new ArchiveCoverage("c1", "s3://safe", newest, new ArchiveCoverage.Gap(7, "a gap")),
            Map.of(
                BackupType.FULL,
                served,
                BackupType.DELTA,
                served,
                BackupType.VERIFIED,
                new ScheduleState.LastRun(TIME, new ScheduleState.Failure(2, TIME, FAILURE))),
            TIME,
            new ScheduleState.Current("run", BackupType.DELTA, TIME, "c1", "s3://safe")));
  }

  @Test
  void stagesOfARecovery() {
    assertThat(
            StoreStates.spec("u", Map.of("all", RecoveryRecord.Stage.values())).data().path("all"))
        .map(JsonNode::asText)
        .contains(
            "STOPPING", "COPYING", "STARTING", "UNDOING", "SWITCHING", "DONE", "ACKNOWLEDGED");
  }

  private static void assertStored(String name, Record record) {
    String json = StoreStates.spec("u", record).data().toPrettyString();
    Golden.file(Path.of("src/test/resources/state/" + name + ".json"), json + "\n");

    StoreState state =
        Serialization.unmarshal(
            "{\"spec\": {\"ownerUID\": \"u\", \"data\": %s}}".formatted(json), StoreState.class);
    assertThat(StoreStates.read(state, "u", record.getClass())).get().isEqualTo(record);
    assertThat(StoreStates.read(state, "a restored owner", record.getClass())).isEmpty();
  }
}
