package io.kvorum.node.server.offline;

import io.kvorum.node.backup.bolt.BoltFile;
import io.kvorum.node.backup.bolt.DamagedBoltException;
import io.kvorum.node.backup.etcd.BackupContents;
import io.kvorum.node.backup.etcd.BackupFile;
import io.kvorum.node.backup.etcd.DamagedBackupException;
import io.kvorum.node.core.kv.apply.HistoryImport;
import io.kvorum.node.core.kv.apply.KvStateMachine;
import io.kvorum.node.core.kv.model.Lease;
import io.kvorum.node.core.kv.store.KvStore;
import io.kvorum.node.core.log.LogIdentity;
import io.kvorum.node.core.log.LogOptions;
import io.kvorum.node.runtime.config.ExitCode;
import io.kvorum.node.runtime.config.StartFailure;
import io.kvorum.node.server.bootstrap.DataDirectory;
import io.kvorum.node.server.bootstrap.RestoredMember;
import io.kvorum.node.server.config.MemberConfig;
import io.kvorum.node.server.snapshot.InitialState;
import io.kvorum.node.server.snapshot.StateHolder;
import io.kvorum.node.storage.log.DiskLog;
import io.kvorum.node.storage.rocksdb.StoreSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/// Restores a backup into the data directory of a member of a new cluster. Keys, history, leases,
/// users and roles are kept. Members, ids and the log are new. Alarms are dropped, because they
/// refer to the old members.
///
/// The identity is written last, so a member refuses to start from an interrupted restore.
public final class Restore {

  private final Options options;
  private final RestoredMember member;

  /// The restore's flags.
  ///
  /// @param bumpRevision how many revisions to skip, so that new ones are above any that clients
  ///   saw
  /// @param markCompacted whether to compact all earlier revisions, which cancels old watches
  /// @param leaseGraceSeconds how long no lease expires, regardless of its remaining TTL
  public record Options(
      Path backup,
      Path dataDirectory,
      Path logDirectory,
      boolean skipHashCheck,
      long bumpRevision,
      boolean markCompacted,
      long leaseGraceSeconds) {}

  /// What was restored.
  public record Restored(long keys, long leases, long revision, long compactRevision) {}

  public Restore(Options options, RestoredMember member) {
    this.options = options;
    this.member = member;
  }

  public Restored run() {
    try (BackupFile file = open()) {
      requireEmpty();
      if (!options.skipHashCheck()) {
        file.requireHash();
      }
      return restore(new BackupContents(BoltFile.open(file)));
    } catch (DamagedBackupException | DamagedBoltException damage) {
      throw new StartFailure(ExitCode.FATAL, options.backup() + ": " + damage.getMessage(), damage);
    } catch (IOException e) {
      throw new StartFailure(ExitCode.DISK_FAILED, "cannot read " + options.backup() + ": " + e, e);
    }
  }

  private BackupFile open() {
    try {
      return BackupFile.open(options.backup());
    } catch (IOException e) {
      throw new StartFailure(ExitCode.FATAL, "cannot open the backup: " + e, e);
    }
  }

  private void requireEmpty() {
    Path folder = options.dataDirectory();
    boolean empty = !Files.exists(folder);
    if (!empty) {
      try (Stream<Path> files = Files.list(folder)) {
        empty = files.findAny().isEmpty();
      } catch (IOException _) {
        empty = false;
      }
    }
    if (!empty) {
      throw StartFailure.configuration(
          "data-dir \"" + folder + "\" not empty or could not be read");
    }
  }

  private Restored restore(BackupContents file) {
    file.requireKeys();
    try (DataDirectory directory =
        DataDirectory.open(options.dataDirectory(), options.logDirectory())) {
      MemberConfig.Folders folders = directory.folders();
      var home = new StateHolder(folders.state(), StoreSettings.DEFAULT, _ -> {});
      Restored restored;
      try {
        restored = fill(file, home.current().store());
        InitialState.found(
            KvStateMachine.open(home.current().store()), home.current().store(), member.founders());
      } finally {
        home.close();
      }
      createLog(folders.log());
      directory.recordRestored(member.identity());
      return restored;
    }
  }

  private Restored fill(BackupContents file, KvStore store) {
    var filling = new HistoryImport(store);
    long skippedTo = file.addChanges(filling);
    BackupContents.Compaction found = file.compaction();
    List<Lease> leases = file.leases().stream().map(this::withGrace).toList();
    file.addAccounts(filling);
    long keys = filling.keys();
    long revision = Math.max(Math.max(filling.revision(), skippedTo), found.scheduled());
    long bumped = Math.addExact(revision, options.bumpRevision());
    long compactRevision = options.markCompacted() ? bumped : found.scheduled();
    filling.finish(leases, bumped, new HistoryImport.Compacted(compactRevision, found.finished()));
    return new Restored(keys, leases.size(), bumped, compactRevision);
  }

  private Lease withGrace(Lease lease) {
    return lease.effectiveSeconds() >= options.leaseGraceSeconds()
        ? lease
        : new Lease(lease.id(), lease.ttlSeconds(), options.leaseGraceSeconds());
  }

  private void createLog(Path folder) {
    var identity = new LogIdentity(member.identity().clusterId(), member.identity().memberId());
    DiskLog.create(folder, LogOptions.DEFAULT, identity, InitialState.FOUNDED).close();
  }
}
