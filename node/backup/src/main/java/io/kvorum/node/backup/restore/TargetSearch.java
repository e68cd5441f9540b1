package io.kvorum.node.backup.restore;

import io.kvorum.node.backup.ArchiveException;
import io.kvorum.node.backup.ArchiveException.Reason;
import io.kvorum.node.backup.catalog.BackupChain;
import io.kvorum.node.backup.catalog.BackupName;
import io.kvorum.node.backup.catalog.Catalog;
import io.kvorum.node.backup.delta.DeltaReader;
import io.kvorum.node.proto.archive.ClockSample;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;

/// Finds the revision and the chain that a restore is asked for. Damage never changes the answer.
record TargetSearch(
    Catalog catalog, Downloads downloads, Rejections rejections, Consumer<String> warnings) {

  /// Sound clocks differ by less than this.
  private static final Duration MAX_SKEW = Duration.ofMinutes(1);

  /// Finds the target.
  ///
  /// @param backup the backup to restore, or with another point the one whose chain to search
  ChainTarget find(RestorePoint point, Optional<BackupName> backup) {
    List<BackupChain> chains =
        backup
            .map(name -> List.of(catalog.chain(name.chain())))
            .orElseGet(() -> catalog.chains().reversed());
    return switch (point) {
      case RestorePoint.Newest _ ->
          ChainTarget.of(chains.getFirst(), backup.orElse(chains.getFirst().newest()));
      case RestorePoint.AtRevision(long revision) ->
          atRevision(first(chains, chain -> spans(chain, revision)), revision);
      case RestorePoint.AtTime(Instant time) ->
          atTime(first(chains, chain -> lastAt(chain, time).isPresent()), time);
    };
  }

  private static BackupChain first(List<BackupChain> chains, Predicate<BackupChain> wanted) {
    return chains.stream().filter(wanted).findFirst().orElse(chains.getFirst());
  }

  private static boolean spans(BackupChain chain, long revision) {
    BackupName oldest = chain.backups().getFirst();
    return revision <= chain.newest().revision()
        && revision >= Math.min(oldest.revision(), oldest.afterRevision() + 1);
  }

  private static Optional<BackupName> lastAt(BackupChain chain, Instant time) {
    return chain.last(name -> !name.time().isAfter(time));
  }

  private ChainTarget atRevision(BackupChain chain, long revision) {
    BackupName upTo =
        chain
            .last(name -> name.revision() <= revision)
            .orElseThrow(() -> rejections.uncovered(chain, revision));
    Instant time =
        chain.backups().stream()
            .filter(name -> name.revision() >= revision)
            .findFirst()
            .orElseThrow(() -> rejections.uncovered(chain, revision))
            .time();
    return new ChainTarget(chain, revision, upTo, time, false);
  }

  private ChainTarget atTime(BackupChain chain, Instant time) {
    BackupName before = lastAt(chain, time).orElseThrow(() -> tooEarly(time));
    if (before.equals(chain.newest()) && before.time().isBefore(time)) {
      warnings.accept("the backups end at %s, before %s".formatted(before.time(), time));
    }
    ClockSample sample = lastSample(chain, before, time);
    long revision = sample.getRevision();
    if (revision <= before.revision()) {
      return ChainTarget.of(chain, before);
    }
    // The leases and accounts of a delta that ends at this revision were read after the time.
    BackupName upTo =
        chain
            .last(name ->
                name.revision() < revision || (name.isFull() && name.revision() == revision))
            .orElse(before);
    return new ChainTarget(
        chain, revision, upTo, Instant.ofEpochMilli(sample.getUnixMillis()), false);
  }

  /// The last clock sample up to a time, in the deltas that follow a backup.
  private ClockSample lastSample(BackupChain chain, BackupName before, Instant time) {
    ClockSample last = ClockSample.getDefaultInstance();
    long reached = before.revision();
    for (BackupName delta : chain.backups()) {
      if (delta.isFull() || delta.revision() <= reached || delta.afterRevision() > reached) {
        continue;
      }
      reached = delta.revision();
      if (wasAhead(chain, delta)) {
        continue;
      }
      Path file = downloads.fetch(delta).orElseThrow(() -> rejections.damaged(chain, delta));
      for (ClockSample sample : DeltaReader.clock(file)) {
        if (sample.getUnixMillis() > time.toEpochMilli()) {
          return last;
        }
        last = sample;
      }
      // Only a delta that was cut at the size bound can have ended before its time.
      if (catalog.manifest(delta).orElseThrow().contents().hasOwnState()) {
        return last;
      }
    }
    if (reached < chain.newest().revision()) {
      if (new ChainGaps(catalog, chain).removedBefore(reached + 1).isPresent()) {
        throw rejections.uncovered(chain, reached + 1);
      }
      warnings.accept(
          "no delta follows revision %d, so later changes before %s are not known"
              .formatted(reached, time));
    }
    return last;
  }

  /// Whether a later backup proves that the clock was ahead during a delta.
  private static boolean wasAhead(BackupChain chain, BackupName delta) {
    Instant earliest = delta.time().minus(MAX_SKEW);
    return chain.last(name -> name.isAfter(delta) && name.time().isBefore(earliest)).isPresent();
  }

  private ArchiveException tooEarly(Instant time) {
    return new ArchiveException(
        Reason.OUT_OF_RANGE,
        "%s has no backup from %s or before; the oldest is from %s"
            .formatted(
                catalog.directory().uri(),
                time,
                catalog.backups().stream()
                    .map(BackupName::time)
                    .min(Instant::compareTo)
                    .orElseThrow()));
  }
}
