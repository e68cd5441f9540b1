package io.kvorum.node.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.node.archive.catalog.Ancestry;
import io.kvorum.node.archive.catalog.BackupName;
import io.kvorum.node.archive.catalog.Catalog;
import io.kvorum.node.archive.catalog.ClusterFolder;
import io.kvorum.node.archive.catalog.ClusterSearch;
import io.kvorum.node.archive.retention.AncestorPruner;
import io.kvorum.node.archive.retention.Pruner;
import io.kvorum.node.archive.retention.RetentionPolicy;
import java.io.ByteArrayInputStream;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/// Which cluster of a destination is the newest, and which backups of the others stay.
final class AncestryTest {
  private static final String OWNER = "nightly";
  private static final RetentionPolicy LAST_THREE =
      new RetentionPolicy(3, Duration.ZERO, 0, 0, 0, 0);
  private final MemoryDestination destination = new MemoryDestination(() -> Instant.EPOCH);

  @Test
  void newest_isTheLastDescendant_evenIfAGenerationSavedNothing() {
    save("a", 1, 2);
    save("c", 3, 3);
    assertThatThrownBy(this::newest).hasMessageContaining("several clusters");
    descend(3, "c", "b", "a");
    assertThat(newest()).isEqualTo("c");
    descend(4, "d", "c", "b", "a");
    assertThat(newest()).as("d has no backup yet").isEqualTo("c");
  }

  @Test
  void copyOfALivingCluster_succeedsNobody() {
    save("a", 1, 30);
    save("b", 2, 29);
    descend(2, "b", "a");
    assertThatThrownBy(this::newest).hasMessageContaining("several clusters");
    assertThat(prune("b")).isPresent();
    assertThat(new ClusterFolder(destination, "a").list().backups()).hasSize(30);
  }

  @Test
  void retention_coversAncestors_andSparesStrangers() {
    save("e", 1, 5);
    save("a", 6, 10);
    save("b", 11, 11);
    descend(11, "b", "a");
    assertThat(prune("b").orElseThrow()).contains("earlier backups of cluster e in");
    assertThat(new ClusterFolder(destination, "a").list().backups())
        .map(BackupName::revision)
        .containsExactly(9L, 10L);
    save("b", 28, 30);
    Catalog own = new ClusterFolder(destination, "b").list();
    assertThat(new Pruner(own).delete(Collections.min(own.backups(), BackupName.ORDER))).isTrue();
    var _ = prune("b");
    assertThat(new ClusterFolder(destination, "a").list().backups()).isEmpty();
    assertThat(new ClusterFolder(destination, "e").list().backups()).hasSize(5);
  }

  private String newest() {
    return ClusterSearch.find(destination, "").folder().clusterId();
  }

  private Optional<String> prune(String cluster) {
    return AncestorPruner.prune(Ancestry.of(destination).clusters(), cluster, LAST_THREE, OWNER);
  }

  private void descend(int day, String cluster, String... ancestors) {
    Ancestry.note(
        new ClusterFolder(destination, cluster),
        List.of(ancestors),
        Instant.EPOCH.plus(Duration.ofDays(day)));
  }

  /// One full backup on each of these days.
  private void save(String cluster, int firstDay, int lastDay) {
    for (int day = firstDay; day <= lastDay; day++) {
      var name =
          new BackupName(
              day,
              BackupName.Kind.FULL,
              day,
              day,
              Instant.EPOCH.plus(Duration.ofDays(day)),
              1,
              0,
              BackupName.tag(OWNER),
              BackupName.tag(""));
      for (String object : List.of(name.dataObject(), name.manifestObject())) {
        assertThat(
                destination.create(cluster + "/" + object, new ByteArrayInputStream(new byte[0])))
            .isTrue();
      }
    }
  }
}
