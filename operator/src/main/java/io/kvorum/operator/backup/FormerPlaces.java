package io.kvorum.operator.backup;

import com.google.common.hash.Hashing;
import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.kvorum.crds.Finding;
import io.kvorum.crds.Reason;
import io.kvorum.crds.StoreBackupSchedule;
import io.kvorum.crds.StoreBackupScheduleSpec;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreState;
import io.kvorum.operator.jobs.CtlJob;
import io.kvorum.operator.jobs.JobState;
import io.kvorum.operator.jobs.Jobs;
import io.kvorum.operator.kubernetes.ApiRejection;
import io.kvorum.operator.kubernetes.EventRecorder;
import io.kvorum.operator.kubernetes.StoreStates;
import io.kvorum.operator.objects.ClusterSettings;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// One pass of a schedule over its cluster's [BackupPlaces]. It keeps that record, and runs the
/// Jobs that tell a former destination where the backups continue. No backup waits for it.
final class FormerPlaces {
  private static final Logger LOG = LoggerFactory.getLogger(FormerPlaces.class);

  private static final int HASH_LENGTH = 6;

  private final KubernetesClient client;
  private final EventRecorder events;
  private final BackupClusters clusters;
  private final BackupClusters.Found cluster;
  private final StoreBackupSchedule schedule;
  private final ClusterSettings settings;
  private final String stateName;
  private @Nullable StoreState state;
  private Optional<BackupPlaces> recorded;

  FormerPlaces(
      KubernetesClient client,
      EventRecorder events,
      BackupClusters clusters,
      BackupClusters.Found cluster,
      StoreBackupSchedule schedule) {
    this.client = client;
    this.events = events;
    this.clusters = clusters;
    this.cluster = cluster;
    this.schedule = schedule;
    settings = cluster.commands().settings();
    stateName = settings.naming().cluster() + ".destinations";
    state = StoreStates.get(client, settings.naming().namespace(), stateName);
    recorded =
        cluster.exists()
            ? StoreStates.read(state, settings.uid(), BackupPlaces.class)
            : Optional.empty();
  }

  /// One warning for each place that could not be told.
  List<Finding> warnings() {
    return recorded.orElse(BackupPlaces.NONE).places().stream()
        .filter(place -> place.failure() != null)
        .map(place ->
            problem(
                place,
                "the operator retries for %d days".formatted(BackupPlaces.PATIENCE.toDays())))
        .toList();
  }

  private static Finding problem(BackupPlaces.Place place, String next) {
    return new Finding(
        Reason.BACKUPS_MOVED,
        "the former destination %s does not know that the backups have moved, so a restore from there would bring old data; %s: %s"
            .formatted(place.location(), next, Objects.requireNonNull(place.failure()).message()));
  }

  /// Returns whether a Job is under way.
  ///
  /// @param inUse the locations of the cluster's schedules that are not paused
  boolean advance(
      ScheduleSettings own, ScheduleState memory, Set<String> inUse, ObservedSchedule observed) {
    Instant now = observed.now();
    boolean isPaused = own.spec().paused();
    boolean hasBackup =
        memory.coverage().isAt(own.location()) || (isPaused && observed.hasSavedIn(own.location()));
    // A cluster without an ID may not have adopted its volumes yet.
    boolean mayBegin = hasBackup && !cluster.source().clusterId().isEmpty();
    if (!cluster.exists() || (isPaused && !hasBackup) || (recorded.isEmpty() && !mayBegin)) {
      return false;
    }
    try {
      var claims = new PlacesOnClaims(client, settings);
      BackupPlaces before =
          recorded
              .orElseGet(() -> inherit(claims.locations(), own, inUse))
              .withOrigin(settings.restore(), cluster.source().restoredFrom());
      var here = new BackupPlaces.Place(own.spec().destination(), own.spec().job());
      BackupPlaces places = before;
      if (hasBackup) {
        places = isPaused ? before.withPaused(here) : before.with(here);
      }
      places = places.seen(inUse, now);
      before.places().stream()
          .filter(place -> place.leftAt() != null && inUse.contains(place.location()))
          .forEach(place -> new Jobs(client, schedule).delete(jobName(place)));
      save(places, claims);
      boolean isBusy = false;
      if (!isPaused && cluster.source().obstacle() == null) {
        for (BackupPlaces.Place place : places.due(memory, now)) {
          isBusy |= tell(place, own, claims, now);
        }
      }
      claims.write(recorded.orElseThrow());
      return isBusy;
    } catch (KubernetesClientException e) {
      LOG.warn(
          "StoreState {}/{} cannot be kept: {}",
          settings.naming().namespace(),
          stateName,
          ApiRejection.messageOf(e).orElseThrow(() -> e));
      return false;
    }
  }

  /// The places in which the volumes were saved before this cluster adopted them. One in another
  /// service is reached as the former cluster's record says.
  private BackupPlaces inherit(List<String> locations, ScheduleSettings own, Set<String> inUse) {
    BackupPlaces places = BackupPlaces.NONE;
    if (own.spec().purpose() == StoreBackupScheduleSpec.Purpose.DRILL) {
      return places;
    }
    BackupPlaces former =
        Optional.ofNullable(state)
            .flatMap(left -> StoreStates.read(left, left.getSpec().ownerUID(), BackupPlaces.class))
            .orElse(BackupPlaces.NONE);
    for (String location : locations) {
      Optional<BackupPlaces.Place> reached =
          PlacesOnClaims.reach(location, own.spec().destination())
              .map(destination -> new BackupPlaces.Place(destination, own.spec().job()))
              .or(() -> former.at(location))
              .map(each ->
                  new BackupPlaces.Place(each.destination(), each.job(), 1, Instant.EPOCH, null));
      if (reached.isPresent()) {
        places = places.with(reached.orElseThrow());
      } else if (!inUse.contains(location)) {
        events.record(
            schedule,
            true,
            Reason.BACKUPS_MOVED,
            "the operator has no credentials for the former destination %s, so a restore from there would bring old data; tell it with ctl backup release --continued-at"
                .formatted(location));
      }
    }
    return places;
  }

  private boolean tell(
      BackupPlaces.Place place, ScheduleSettings own, PlacesOnClaims claims, Instant now) {
    var jobs = new Jobs(client, schedule);
    JobState job = jobs.state(jobName(place), now);
    Optional<String> failure =
        switch (job) {
          case JobState.Absent _ -> start(place, own);
          case JobState.Failed failed -> Optional.of(failed.message());
          case JobState.Waiting _, JobState.Running _, JobState.Succeeded _ -> Optional.empty();
        };
    if (failure.isEmpty() && !(job instanceof JobState.Succeeded)) {
      return true;
    }
    BackupPlaces places = recorded.orElseThrow();
    Optional<BackupPlaces.Place> failed = failure.map(why -> place.failed(why, now));
    save(
        failed.filter(each -> !each.isHopeless()).map(places::with).orElse(places.without(place)),
        claims);
    failed
        .filter(BackupPlaces.Place::isHopeless)
        .map(each -> problem(each, "the operator takes it for gone, and has given up"))
        .ifPresent(finding -> events.record(schedule, true, finding.reason(), finding.message()));
    jobs.delete(jobName(place));
    return false;
  }

  private Optional<String> start(BackupPlaces.Place place, ScheduleSettings own) {
    CtlJob job = cluster.commands().leave(place, own);
    clusters.addSite(job, settings.naming().namespace(), settings.naming().cluster());
    return new BackupObjects(client, events).startAlone(schedule, jobName(place), job);
  }

  private String jobName(BackupPlaces.Place place) {
    String hash =
        Hashing.sha256()
            .hashString(place.location() + " " + place.leftAt(), StandardCharsets.UTF_8)
            .toString();
    return CtlJob.name(schedule, "move" + hash.substring(0, HASH_LENGTH));
  }

  /// The claims own the record too, so it stays for a cluster that adopts them.
  private void save(BackupPlaces places, PlacesOnClaims claims) {
    var owner = new StoreCluster();
    owner.getMetadata().setName(settings.naming().cluster());
    owner.getMetadata().setNamespace(settings.naming().namespace());
    owner.getMetadata().setUid(settings.uid());
    ObjectMeta metadata =
        BackupObjects.metadata(owner, stateName, Map.of(), cluster.inherited())
            .edit()
            .addAllToOwnerReferences(claims.references())
            .build();
    if (state == null
        || !recorded.equals(Optional.of(places))
        || !state.getMetadata().getOwnerReferences().containsAll(claims.references())) {
      state = StoreStates.write(client, state, metadata, places);
      recorded = Optional.of(places);
    }
  }
}
