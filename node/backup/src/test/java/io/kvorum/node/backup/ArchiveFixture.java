package io.kvorum.node.backup;

import io.kvorum.node.backup.catalog.ArchiveListing;
import io.kvorum.node.backup.catalog.ArchiveWriter;
import io.kvorum.node.backup.catalog.BackupManifest;
import io.kvorum.node.backup.catalog.BackupName;
import io.kvorum.node.backup.catalog.Catalog;
import io.kvorum.node.backup.catalog.ClusterDirectory;
import io.kvorum.node.backup.restore.ChainTarget;
import io.kvorum.node.backup.restore.RestorePoint;
import io.kvorum.node.backup.restore.Retrieval;
import io.kvorum.node.backup.retention.RetentionPolicy;
import io.kvorum.node.backup.save.Archiver;
import io.kvorum.node.backup.save.BackupOutcome;
import io.kvorum.node.backup.save.BackupRequest;
import io.kvorum.node.backup.save.LiveStore;
import io.kvorum.node.backup.save.Replayer;
import io.kvorum.node.backup.save.SurvivorCopy;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/// A modelled store and its archive in memory, with a clock that the test sets.
final class ArchiveFixture {

  /// So small that a few writes are split into several deltas.
  private static final long DELTA_BYTES = 150;

  /// A data directory is a backup file here.
  private final Replayer replayer =
      new Replayer() {
        @Override
        public void restore(Path backup, Path dataDirectory, long compactRevision) {
          ModelState.read(backup).compactedAt(compactRevision).write(dataDirectory);
        }

        @Override
        public LiveStore.KvHash hash(Path dataDirectory) {
          ModelState state = ModelState.read(dataDirectory);
          return new LiveStore.KvHash(state.hash(state.revision()), state.compactRevision());
        }

        @Override
        public String v2Sha256(Path dataDirectory) {
          return losesV2 ? "" : ModelState.read(dataDirectory).v2Sha256();
        }

        @Override
        public void save(Path dataDirectory, Path backup) {
          ModelState.read(dataDirectory).write(backup);
          afterSave.accept(backup);
        }
      };

  enum Run {
    FULL,
    DELTA,
    VERIFY
  }

  /// A restored state, the last backup that it was made of, and the warnings.
  record Restored(ModelState state, BackupName last, List<String> warnings) {}

  Instant now = Instant.parse("2027-01-01T00:00:00Z");
  final ModelStore store = new ModelStore(() -> now);
  final MemoryDestination destination = new MemoryDestination(() -> now);

  /// The URIs that retention has reported.
  final List<String> deleted = new ArrayList<>();

  /// The timeline to restore; empty for the newest.
  String timeline = "";

  /// Gets each file that a verification has saved from its data directory.
  Consumer<Path> afterSave = _ -> {};

  /// Whether a verification finds no keys of API v2 in what it has restored.
  boolean losesV2;

  private final Path directory;

  ArchiveFixture(Path directory) {
    this.directory = directory;
  }

  static BackupRequest request(String owner, String id, RetentionPolicy retention) {
    return new BackupRequest(
        new BackupManifest.Labels(owner, id),
        new ArchiveWriter(""),
        false,
        1,
        DELTA_BYTES,
        retention);
  }

  BackupOutcome run(Run run) {
    return run(run, request("", "", RetentionPolicy.KEEP_ALL));
  }

  BackupOutcome run(Run run, BackupRequest request) {
    return run(run, request, store);
  }

  BackupOutcome run(Run run, BackupRequest request, ModelStore from) {
    try (WorkDirectory work = WorkDirectory.in(directory)) {
      var archiver = new Archiver(destination, from, work, () -> now, _ -> {}, deleted::add);
      return switch (run) {
        case FULL -> archiver.saveFull(request);
        case DELTA -> archiver.saveChanges(request);
        case VERIFY -> archiver.verify(request, replayer);
      };
    }
  }

  String saveSurvivor(Catalog catalog, ModelStore survivor, String fingerprint) {
    Path file = directory.resolve("survivor.db");
    survivor.saveSnapshot(file);
    var data = new SurvivorCopy.Data(file, fingerprint, survivor.epochs());
    return SurvivorCopy.upload(catalog, data, now, _ -> {});
  }

  Restored restore(RestorePoint point, String backup) {
    try (WorkDirectory work = WorkDirectory.in(directory)) {
      var retrieval = new Retrieval(new ArchiveListing(destination).find(timeline), work, _ -> {});
      ChainTarget target = retrieval.find(point, backup);
      Retrieval.Retrieved retrieved = retrieval.retrieve(target);
      return new Restored(
          ModelState.read(retrieved.file()),
          retrieved.route().all().getLast(),
          retrieval.warnings());
    }
  }

  Catalog catalog() {
    return ClusterDirectory.parse(
            destination, timeline.isEmpty() ? ModelStore.CLUSTER_ID : timeline)
        .orElseThrow()
        .list();
  }
}
