package io.kvorum.operator.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.crds.Finding;
import io.kvorum.crds.Reason;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreClusterStatus;
import io.kvorum.operator.Demo;
import io.kvorum.operator.model.ClusterRecord;
import io.kvorum.operator.model.RecoveryRecord;
import io.kvorum.operator.model.RecoveryRecord.Stage;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/// When a cluster that serves can be saved.
final class BackupSourceTest {

  /// A backup of the store that is being replaced would fail, or report a fork that ends by itself.
  @ParameterizedTest
  @EnumSource(names = {"COPYING", "STOPPING", "STARTING", "SWITCHING"})
  void backupsWait_whileTheOperatorRestoresFromTheSpec(Stage stage) {
    assertThat(source(restoring("bootstrap:a", stage)).obstacle())
        .isEqualTo(
            new Finding(
                Reason.FORMING, "StoreCluster demo is being restored from spec.bootstrap.restore"));
  }

  /// Clients write until the old members stop, and the restore may yet fail.
  @Test
  void backupsGoOn_whileAStoreOperationCopies() {
    assertThat(source(restoring("uid", Stage.COPYING)).obstacle()).isNull();
  }

  @Test
  void hibernation_doesNotCount_onceTheClusterIsScaledUp() {
    ClusterRecord waking =
        ClusterRecord.NONE.withHibernation(new ClusterRecord.Hibernation(Instant.EPOCH, 7L, false));

    assertThat(source(waking).awaitingBackup()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"1, true", "2, true", "3, false", "null, false"})
  void voters_areLacking_onlyIfTheMemberListSaysSo(String voters, boolean lacks) {
    assertThat(source(ClusterRecord.NONE, "votingReplicas: " + voters).lacksVoters())
        .isEqualTo(lacks);
  }

  private static ClusterRecord restoring(String request, Stage stage) {
    var shortfall = new RecoveryRecord.Shortfall(0, List.of());
    return ClusterRecord.NONE.recovering(
        new RecoveryRecord(
            request, "demo-1", "c1", "demo-2", "p", shortfall, stage, null, 1, null, true));
  }

  private static BackupSource source(ClusterRecord clusterRecord) {
    return source(clusterRecord, "");
  }

  private static BackupSource source(ClusterRecord clusterRecord, String moreStatus) {
    StoreCluster cluster = Demo.cluster("");
    cluster.setStatus(
        Serialization.unmarshal(
            "clusterID: c1\nfailuresTolerated: 0\nmembers: [{name: demo-1, role: Leader, healthy: true}]\n"
                + moreStatus,
            StoreClusterStatus.class));
    return BackupSource.of(Demo.settings(""), cluster, clusterRecord);
  }
}
