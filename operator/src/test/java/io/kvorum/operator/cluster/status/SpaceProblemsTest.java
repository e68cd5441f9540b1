package io.kvorum.operator.cluster.status;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.crds.ConditionType;
import io.kvorum.crds.Finding;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreClusterStatus;
import io.kvorum.operator.Demo;
import io.kvorum.operator.kubernetes.ConditionList;
import io.kvorum.operator.model.CertificateState;
import io.kvorum.operator.model.ClusterRecord;
import io.kvorum.operator.model.Decision;
import io.kvorum.operator.model.MemberHealth;
import io.kvorum.operator.model.MemberListEntry;
import io.kvorum.operator.model.ReadResult;
import io.kvorum.operator.model.SpaceUsage;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.model.StoreAlarm;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// The status of one member with a quota of 100Mi on a disk of 200Mi. Sizes are in Mi.
final class SpaceProblemsTest {
  private static final String NO_SPACE = "the store rejects writes for lack of space: ";

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          ''                                     | 95 | 79 | 100 | the data takes less than 80% of the quota of 100Mi
          ''                                     | 95 | 87 | 100 | the data takes 85% of the quota of 100Mi; raise spec.storage.size, or delete keys
          config: {autoCompaction: {mode: None}} | 80 | 10 | 100 | the data takes 80% of the quota of 100Mi; raise spec.storage.size, or delete keys and compact
          config: {quotaBackendBytes: 100Mi}     | 80 | 80 | 100 | the data takes 80% of the quota of 100Mi; raise spec.config.quotaBackendBytes, or delete keys
          ''                                     | 10 | 10 | 40  | the disk of demo-1 is 80% full, of 200Mi; raise spec.storage.size, or delete keys and compact
          """)
  void nearLimit_isNamedWithItsField(String spec, long used, long live, long free, String message) {
    StoreClusterStatus status = status(spec, usage(used, live, free), false, null);

    assertThat(space(status)).isEqualTo(message);
    assertThat(ConditionList.holds(status.conditions(), ConditionType.STALLED)).isFalse();
  }

  @Test
  void useOfTheQuota_isTheFigureOfTheWarning() {
    StoreClusterStatus status = status("", usage(95, 87, 100), false, null);

    assertThat(status.quotaUsedPercent()).isEqualTo(85);
    assertThat(space(status)).contains("85%");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          ''                               | 99 | 99 | 99 | true  | it has reached its quota of 100Mi; raise spec.storage.size, or delete keys; the alarm then ends by itself
          ''                               | 99 | 10 | 99 | false | it has reached its quota of 100Mi; space is being freed, and the alarm should end by 1970-01-01T00:07:00Z
          config: {quotaBackendBytes: 150Mi} | 99 | 99 | 99 | false | it has reached its quota of 100Mi; the members are restarting with a quota of 150Mi, and the alarm then ends by itself
          ''                               | 10 | 10 | 2  | true  | the disk of demo-1 is 95% full, of 200Mi; raise spec.storage.size, or delete keys and compact; the alarm then ends by itself
          ''                               | 10 | 10 | 99 | false | space is available again, and the alarm NOSPACE should end by 1970-01-01T00:07:00Z
          """)
  void alarm_saysWhichLimitAndWhoActs(
      String spec, long used, long live, long free, boolean stalled, String message) {
    StoreClusterStatus status = status(spec, usage(used, live, free), true, null);

    assertThat(space(status)).isEqualTo(NO_SPACE + message);
    assertThat(ConditionList.holds(status.conditions(), ConditionType.STALLED)).isEqualTo(stalled);
    assertThat(status.warnings())
        .map(Finding::message)
        .contains("demo-1 has raised the alarm NOSPACE");
  }

  @Test
  void promiseThatWasNotKept_callsTheOwnerForGood() {

    String late =
        "space is available again, and the alarm NOSPACE should end by 1969-12-31T23:59:59Z";
    var before =
        Serialization.unmarshal(
            "conditions: [{type: SpaceAvailable, status: 'False', reason: NoSpace, message: '%s'}]"
                .formatted(late),
            StoreClusterStatus.class);

    StoreClusterStatus status =
        status("", usage(10, 10, 99), true, status("", usage(10, 10, 99), true, before));

    assertThat(ConditionList.ifTrue(status.conditions(), ConditionType.STALLED))
        .get()
        .asString()
        .contains("run etcdctl alarm disarm");
  }

  private static SpaceUsage usage(long used, long live, long free) {
    return new SpaceUsage(used << 20, live << 20, free << 20, 200 << 20, 100 << 20, 0, false);
  }

  private static String space(StoreClusterStatus status) {
    return ConditionList.finding(status.conditions(), ConditionType.SPACE_AVAILABLE)
        .orElseThrow()
        .message();
  }

  private static StoreClusterStatus status(
      String spec, SpaceUsage usage, boolean alarm, @Nullable StoreClusterStatus before) {
    var up =
        new MemberHealth.Up(
            "1",
            "1",
            false,
            usage,
            alarm ? List.of(new StoreAlarm(StoreAlarm.Type.NOSPACE, "1")) : List.of(),
            new MemberHealth.Hash.Unknown(),
            "",
            "",
            false,
            "",
            List.of());
    StoreCluster cluster = Demo.cluster("");
    cluster.setStatus(before);
    return StatusBuilder.of(
        cluster,
        Demo.settings("replicas: 1, storage: {size: 200Mi}, " + spec),
        Demo.observed(
            ClusterRecord.NONE.formed("c1").withLastSerial(1),
            List.of(StatusBuilderTest.voter(up)),
            new ReadResult.Known<>(List.of(new MemberListEntry("1", "demo-1", "", false, up))),
            CertificateState.NONE),
        Map.of(),
        StepResult.of(new Decision(new Step.Done(""), List.of())));
  }
}
