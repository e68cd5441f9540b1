package io.kvorum.operator.backup;

import io.kvorum.crds.BackupDestination;
import io.kvorum.crds.BootstrapSpec;
import io.kvorum.crds.JobSpec;
import io.kvorum.crds.RestoredData;
import io.kvorum.crds.StoreBackupStatus;
import io.kvorum.operator.jobs.CtlJob;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The destinations that hold backups of one cluster, and do not know of a newer one. The record
/// belongs to the cluster, so it outlasts a schedule. It is pure.
///
/// A place is *left* once no schedule of the cluster saves there. It is told so after the next
/// backup elsewhere, because until then its own data is the newest.
///
/// @param hasOrigin whether the place that the cluster was restored from has been added
/// @param dropped the locations that have been told, or given up, and not been saved to since
public record BackupPlaces(List<Place> places, boolean hasOrigin, List<String> dropped) {

  public static final BackupPlaces NONE = new BackupPlaces(List.of(), false, List.of());

  private static final Duration RETRY = Duration.ofMinutes(15);

  /// Outlasts a weekend. A place that fails for longer is taken for gone.
  static final Duration PATIENCE = Duration.ofDays(3);

  /// A destination, and the means to reach it.
  ///
  /// @param startRevision up to it no client has written, so the cluster continues nothing
  /// @param leftAt since when no schedule saves there
  public record Place(
      BackupDestination destination,
      @Nullable JobSpec job,
      long startRevision,
      @Nullable Instant leftAt,
      @Nullable Failure failure) {

    /// A place in which a schedule has saved a backup.
    public Place(BackupDestination destination, @Nullable JobSpec job) {
      this(destination, job, 1, null, null);
    }

    public String location() {
      return CtlJob.location(destination);
    }

    private Place seen(boolean isInUse, Instant now) {
      if (isInUse) {
        return new Place(destination, job, startRevision, null, null);
      }
      // A clock that was once ahead must not hold the record back.
      return new Place(
          destination,
          job,
          startRevision,
          leftAt == null || leftAt.isAfter(now) ? now : leftAt,
          failure);
    }

    /// The place after another attempt has failed.
    Place failed(String message, Instant now) {
      var last = new Failure(failure == null ? now : failure.since(), now, message);
      return new Place(destination, job, startRevision, leftAt, last);
    }

    boolean isHopeless() {
      return failure != null && failure.since().plus(PATIENCE).isBefore(failure.at());
    }
  }

  /// The last of the attempts that have failed `since` a time.
  public record Failure(Instant since, Instant at, String message) {}

  /// Adds a place, or replaces the one with its location.
  public BackupPlaces with(Place place) {
    return new BackupPlaces(
        has(place)
            ? places.stream()
                .map(each -> each.location().equals(place.location()) ? place : each)
                .toList()
            : Stream.concat(places.stream(), Stream.of(place)).toList(),
        hasOrigin,
        dropped.stream().filter(each -> !each.equals(place.location())).toList());
  }

  /// Adds the place of a paused schedule, unless it is known. Nothing is saved there, so it must be
  /// told only once.
  BackupPlaces withPaused(Place place) {
    return has(place) || dropped.contains(place.location()) ? this : with(place);
  }

  private boolean has(Place place) {
    return at(place.location()).isPresent();
  }

  Optional<Place> at(String location) {
    return places.stream().filter(each -> each.location().equals(location)).findFirst();
  }

  public BackupPlaces without(Place place) {
    return new BackupPlaces(
        places.stream().filter(each -> !each.location().equals(place.location())).toList(),
        hasOrigin,
        Stream.concat(dropped.stream(), Stream.of(place.location())).toList());
  }

  /// Notes which places are left.
  ///
  /// @param inUse the locations of the cluster's schedules that are not paused
  public BackupPlaces seen(Set<String> inUse, Instant now) {
    return new BackupPlaces(
        places.stream().map(each -> each.seen(inUse.contains(each.location()), now)).toList(),
        hasOrigin,
        dropped);
  }

  /// Adds the place that the cluster was restored from, once. A cluster that began empty may be
  /// restored after its first backup.
  public BackupPlaces withOrigin(
      BootstrapSpec.@Nullable Restore restore, @Nullable RestoredData restored) {
    BackupDestination destination = restore == null ? null : restore.destination();
    if (hasOrigin || restore == null || destination == null || restored == null) {
      return this;
    }
    // A restore from an archive reports TIMELINE/SEQUENCE/REVISION/START-REVISION.
    return restored
        .lineage()
        .filter(each -> each.matches("[^/]+(/\\d{1,18}){3}"))
        .map(each -> Long.parseLong(each.substring(each.lastIndexOf('/') + 1)))
        .min(Comparator.naturalOrder())
        .map(start -> new Place(destination, restore.job(), start, Instant.EPOCH, null))
        .map(origin -> has(origin) ? this : with(origin))
        .map(added -> new BackupPlaces(added.places, true, added.dropped))
        .orElse(this);
  }

  /// The places that a schedule tells now that the backups continue in its own destination.
  public List<Place> due(ScheduleState schedule, Instant now) {
    long saved =
        Optional.ofNullable(schedule.coverage().newest())
            .map(StoreBackupStatus::revision)
            .orElse(0L);
    Instant savedAt = schedule.savedAt().orElse(Instant.MIN);
    return places.stream()
        .filter(each -> each.leftAt() != null && !savedAt.isBefore(each.leftAt()))
        .filter(each -> saved > each.startRevision())
        .filter(each ->
            each.failure() == null
                || Duration.between(each.failure().at(), now).abs().compareTo(RETRY) >= 0)
        .toList();
  }
}
