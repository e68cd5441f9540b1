package io.kvorum.operator.cluster;

import io.kvorum.node.backup.catalog.ArchiveWriter;
import io.kvorum.node.backup.catalog.Continuation;
import io.kvorum.operator.backup.BackupPlaces;
import io.kvorum.operator.backup.BackupPlaces.Place;
import io.kvorum.operator.backup.ScheduleState;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// The Jobs that tell one StoreCluster's former prefixes where its backups continue. The real
/// [BackupPlaces] says when, and the real [Continuation] writes the record.
final class FakeFormerPlaces {
  private final FakeRestoreJobs prefixes;
  private @Nullable ScheduleState seen;

  /// Null until the first backup.
  private @Nullable BackupPlaces places;

  FakeFormerPlaces(FakeRestoreJobs prefixes) {
    this.prefixes = prefixes;
  }

  void step(String prefix, ClusterSimulation sim, FakeBackups backups) {
    ScheduleState schedule = backups.memory().orElse(null);
    if (schedule == null || schedule.equals(seen)) {
      return;
    }
    seen = schedule;
    var own = new Place(ClusterFile.destination(prefix), null);
    if (schedule.coverage().isAt(own.location())) {
      places = Objects.requireNonNullElse(places, BackupPlaces.NONE).with(own);
    }
    if (places == null) {
      return;
    }
    Instant now = sim.now;
    FakeBucket.Cluster cluster = backups.cluster();
    places =
        places
            .withOrigin(
                StatusChecker.settings(sim).restore(),
                sim.kubernetes.clusterRecord.origin().latestData().orElse(null))
            .seen(Set.of(own.location()), now);
    for (Place former : places.due(schedule, now)) {
      var writer =
          new ArchiveWriter(
              cluster.uid,
              cluster.site,
              ArchiveWriter.Purpose.UNSTATED,
              cluster.ancestors,
              List.of(),
              "");
      String left =
          Objects.requireNonNull(Objects.requireNonNull(former.destination().s3()).prefix());
      var _ =
          Continuation.record(
              prefixes.list(left), cluster.id, writer, FakeRestoreJobs.uri(prefix), now);
      places = places.without(former);
    }
  }
}
