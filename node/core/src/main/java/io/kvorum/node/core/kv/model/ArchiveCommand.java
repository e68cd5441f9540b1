package io.kvorum.node.core.kv.model;

/// A command that serves incremental backups. None of them changes what clients read.
public sealed interface ArchiveCommand extends Command {
  /// Adds a sample to the revision clock. The proposer has read the revision before the time.
  record SampleTime(TimeSample sample) implements ArchiveCommand {}

  /// Places a hold, or replaces the one of the same archive.
  record PlaceHold(Hold hold) implements ArchiveCommand {}

  /// Ends an archive's hold, unless it has moved beyond `upToRevision` meanwhile.
  record ReleaseHold(String archive, long upToRevision) implements ArchiveCommand {}
}
