package io.kvorum.plugin;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.crds.StoreBackupSchedule;
import io.kvorum.crds.StoreCluster;
import io.kvorum.plugin.RecoveryView.Content;
import io.kvorum.plugin.RecoveryView.Survivor;
import io.kvorum.testkit.Golden;
import io.kvorum.testkit.ProjectRoot;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import org.junit.jupiter.api.Test;

/// What `kubectl kvorum recover` advises.
final class RecoveryViewTest {

  private static final String ID = "3f9c2a";

  private static final StoreCluster DOWN =
      Serialization.unmarshal(
          """
          metadata: {name: orders, namespace: shop}
          status: {clusterID: 3f9c2a, members: [{name: orders-1}, {name: orders-2}, {name: orders-3}]}
          """,
          StoreCluster.class);

  private static String text(String scheduledId, Survivor... volumes) {
    StoreBackupSchedule schedule =
        Serialization.unmarshal(
            """
            metadata: {name: daily}
            spec: {destination: {s3: {bucket: backups}}}
            status:
              clusterID: %s
              lastBackup: {revision: 48000, time: "2026-12-24T17:55:00Z"}
              verified: {revision: 41377, time: "2026-12-24T03:30:12Z"}
            """
                .formatted(scheduledId),
            StoreBackupSchedule.class);
    return RecoveryView.of(DOWN, 0, List.of(volumes), Optional.of(List.of(schedule))).text();
  }

  private static Survivor volume(String member, String id, long term, long revision) {
    return new Survivor(
        member, new Content(id, term, revision + 210, revision, "2026-12-24T17:58:41Z"), null);
  }

  @Test
  void page_showsWhatThePluginPrints() throws IOException {
    String printed =
        text(
            ID,
            volume("orders-1", ID, 7, 48_112),
            Survivor.gone("orders-2"),
            Survivor.gone("orders-3"));
    Path page = ProjectRoot.find().resolve("docs/run/quorum-loss.md");
    String command = "$ kubectl kvorum recover orders\n";
    assertThat(page).content().contains(command);
    Golden.file(
        page,
        Files.readString(page)
            .replaceFirst(
                "(?s)\\$ kubectl kvorum recover orders\n.*?```",
                Matcher.quoteReplacement(command + printed + "```")));
  }

  @Test
  void laterTerm_beatsALongerLog() {
    assertThat(text(ID, volume("orders-1", ID, 6, 50_000), volume("orders-2", ID, 7, 49_000)))
        .contains("orders-2 has the newest data", "--survivor orders-2");
  }

  @Test
  void unreadVolume_mayHoldMore() {
    assertThat(
            text(ID, volume("orders-1", ID, 7, 49_000), new Survivor("orders-2", null, "too slow")))
        .contains("orders-2 was not read, and may have newer data");
  }

  @Test
  void backup_mayHoldMoreThanTheSurvivor() {
    assertThat(text(ID, volume("orders-1", ID, 7, 100)))
        .contains("The newest backup has the newest data: revision 48000");
  }

  @Test
  void dataOfOtherClustersAndFormerMembers_isNeverAdvised() {
    assertThat(
            text(
                "other", volume("orders-1", "other", 9, 90_000), volume("orders-9", ID, 9, 90_000)))
        .contains("it holds the data of cluster other", "it is no longer a member")
        .doesNotContain("--survivor", "schedule/daily");
  }
}
