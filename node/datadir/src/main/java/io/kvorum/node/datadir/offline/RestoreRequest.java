package io.kvorum.node.datadir.offline;

import io.kvorum.node.core.kv.model.Standby;
import io.kvorum.node.datadir.DataDirectory;
import io.kvorum.node.datadir.ReadOnlyDirectory;
import io.kvorum.node.datadir.RestoreTarget;
import io.kvorum.node.datadir.RestoredMember;
import io.kvorum.node.datadir.StandbyRecords;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/// A [Restore] as it is known before its backup is at hand.
///
/// @param fences whether the store rejects writes, as the source of a cut-over does
/// @param ifMissing whether a finished restore of this member counts, and an unfinished one begins
///   again
public record RestoreRequest(
    Restore.Options options, RestoredMember member, boolean fences, boolean ifMissing) {

  /// Where a backup comes from. That gives the store its part in a live migration.
  public sealed interface Origin {
    /// A file without such a part.
    record Backup() implements Origin {}

    /// A running cluster, which the store follows until a cut-over. The ID 0 accepts any.
    record Import(long clusterId) implements Origin {}

    /// A data directory, whose fence or import the store keeps.
    record Copy(Path dataDirectory) implements Origin {}
  }

  public boolean isForOneMember() {
    return member.initialMembers().size() == 1;
  }

  /// The same restore, whose bump counts at least from this revision.
  public RestoreRequest bumpingFrom(long revision) {
    return new RestoreRequest(
        options.withBump(options.bumpRevision(), Math.max(options.bumpFrom(), revision)),
        member,
        fences,
        ifMissing);
  }

  public RestoreRequest withoutBump() {
    return new RestoreRequest(options.withBump(0, 0), member, fences, ifMissing);
  }

  /// Returns the result of a finished restore that counts. Without one, it fails unless the
  /// directory is free. It changes nothing.
  public Optional<RestoreResult> checkTarget() {
    Path data = options.dataDirectory();
    Optional<String> earlier =
        ifMissing ? RestoreTarget.finished(data, member.identity()) : Optional.empty();
    if (earlier.isEmpty()) {
      RestoreTarget.requireFree(data, options.logDirectory(), ifMissing);
    }
    return earlier.map(RestoreResult::parse);
  }

  /// Returns the result once the directory is durable.
  public RestoreResult run(Path backup, Origin origin, OfflineProgress progress) {
    Optional<RestoreResult> earlier = checkTarget();
    if (earlier.isPresent()) {
      return earlier.get();
    }
    Restore.Migration migration =
        switch (origin) {
          case Origin.Backup _ -> new Restore.Migration(fences, Standby.NONE, List.of());
          case Origin.Import(long clusterId) ->
              new Restore.Migration(fences, StandbyRecords.following(clusterId), List.of());
          case Origin.Copy(Path original) ->
              migrationOf(original, backup.toAbsolutePath().resolveSibling(""), progress);
        };
    // An import keeps its source's revisions. A copy of a standby may have missed the opening.
    Restore.Options effective = origin instanceof Origin.Import ? options.withBump(0, 0) : options;
    return new Restore(backup, effective, migration, member, progress).run();
  }

  private Restore.Migration migrationOf(Path original, Path work, OfflineProgress progress) {
    ReadOnlyDirectory directory =
        ReadOnlyDirectory.find(original, DataDirectory.defaultLog(original))
            .orElseThrow(() -> Inspection.empty(original));
    return ReplayedMember.read(
        new ReplayedMember.Source(directory, false, work),
        progress,
        replayed -> Restore.Migration.of(replayed.view(), fences));
  }
}
