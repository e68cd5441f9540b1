package io.kvorum.node.server.offline;

import com.google.gson.JsonObject;
import io.kvorum.node.backup.bolt.BoltFile;
import io.kvorum.node.backup.bolt.DamagedBoltException;
import io.kvorum.node.backup.etcd.BackupContents;
import io.kvorum.node.backup.etcd.BackupFile;
import io.kvorum.node.backup.etcd.DamagedBackupException;
import io.kvorum.node.core.kv.apply.Compaction;
import io.kvorum.node.core.kv.apply.HistoryImport;
import io.kvorum.node.core.kv.apply.KvStateMachine;
import io.kvorum.node.core.kv.model.Lease;
import io.kvorum.node.core.kv.model.Standby;
import io.kvorum.node.core.kv.store.KvStore;
import io.kvorum.node.core.kv.store.StandbyRows;
import io.kvorum.node.core.log.LogIdentity;
import io.kvorum.node.core.log.LogOptions;
import io.kvorum.node.server.bootstrap.RestoreTarget;
import io.kvorum.node.server.bootstrap.RestoredMember;
import io.kvorum.node.server.offline.OfflineFailure.Reason;
import io.kvorum.node.server.snapshot.InitialState;
import io.kvorum.node.server.snapshot.StateHolder;
import io.kvorum.node.storage.log.DiskLog;
import io.kvorum.node.storage.log.SegmentFolder;
import io.kvorum.node.storage.rocksdb.RocksStore;
import io.kvorum.node.storage.rocksdb.StoreSettings;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/// Restores a backup into the data directory of a member of a new cluster. Keys, history, leases,
/// users and roles are kept. Members, ids and the log are new. Alarms are dropped, because they
/// refer to the old members.
///
/// [RestoreTarget] keeps a member from starting on an interrupted restore.
final class Restore {
  private static final int COMPACTION_STEP_CHANGES = 10_000;

  private final Options options;
  private final RestoredMember member;
  private final ProgressLines progress;

  /// The restore's flags.
  ///
  /// @param bumpRevision how many revisions to skip, so that new ones are above any that clients
  ///   saw; all earlier revisions are then compacted, which cancels old watches
  /// @param bumpFrom the revision that they are added to, if the backup's is lower
  /// @param compact the revision to compact at, or 0
  /// @param leaseGraceSeconds how long no lease expires, regardless of its remaining TTL
  record Options(
      Path backup,
      Path dataDirectory,
      Path logDirectory,
      boolean skipHashCheck,
      long bumpRevision,
      long bumpFrom,
      long compact,
      long leaseGraceSeconds,
      boolean standby) {}

  Restore(Options options, RestoredMember member, ProgressLines progress) {
    this.options = options;
    this.member = member;
    this.progress = progress;
  }

  /// Returns the result once the directory is durable.
  JsonObject run() {
    try (BackupFile file = open()) {
      if (!options.skipHashCheck()) {
        progress.begin("checking the backup's hash");
        file.requireHash();
      }
      progress.begin("restoring the keys", file.sizeBytes());
      return restore(new BackupContents(BoltFile.open(new CountedFile(file, progress))));
    } catch (DamagedBackupException | DamagedBoltException damage) {
      throw new OfflineFailure(Reason.DAMAGED, options.backup() + ": " + damage.getMessage());
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read " + options.backup() + ": " + e, e);
    }
  }

  private BackupFile open() {
    try {
      return BackupFile.open(options.backup());
    } catch (IOException e) {
      throw OfflineFailure.invalid("cannot open the backup: " + e);
    }
  }

  private JsonObject restore(BackupContents file) {
    file.requireKeys();
    try (RestoreTarget target =
        RestoreTarget.begin(options.dataDirectory(), options.logDirectory(), member.identity())) {
      JsonObject result = createState(file, target.folders().state());
      var identity = new LogIdentity(member.identity().clusterId(), member.identity().memberId());
      DiskLog.create(
              new SegmentFolder(target.folders().log()),
              LogOptions.DEFAULT,
              identity,
              InitialState.FOUNDED)
          .close();
      target.finish(result + "\n");
      return result;
    }
  }

  private JsonObject createState(BackupContents file, Path folder) {
    var home =
        new StateHolder(folder, StoreSettings.forHeap(Runtime.getRuntime().maxMemory()), _ -> {});
    try {
      RocksStore store = home.current().store();
      JsonObject result = fill(file, store);
      if (options.compact() > 0) {
        removeCompacted(store);
      }
      progress.begin("syncing the data directory");
      InitialState.found(KvStateMachine.open(store), store, member.founders());
      return result;
    } finally {
      home.close();
    }
  }

  private JsonObject fill(BackupContents file, KvStore store) {
    var filling = new HistoryImport(store);
    long skippedTo = file.addChanges(filling);
    BackupContents.Compaction found = file.compaction();
    List<Lease> leases = leases(file.leases(), filling.attachedLeases());
    file.addAccounts(filling);
    long revision = Math.max(Math.max(filling.revision(), skippedTo), found.scheduled());
    long compacted = compactRevision(found.scheduled(), revision);
    // A standby must keep the revisions of its source.
    long bumped =
        options.standby()
            ? revision
            : Math.addExact(Math.max(revision, options.bumpFrom()), options.bumpRevision());
    long compactRevision = bumped > revision ? bumped : compacted;

    var result = new JsonObject();
    result.addProperty("clusterID", Long.toHexString(member.identity().clusterId()));
    result.addProperty("memberID", Long.toHexString(member.identity().memberId()));
    result.addProperty("revision", bumped);
    result.addProperty("backupRevision", revision);
    if (compactRevision >= 0) {
      result.addProperty("compactRevision", compactRevision);
    }
    result.addProperty("keys", filling.keys());
    result.addProperty("leases", leases.size());
    filling.finish(leases, bumped, compactRevision);
    if (options.standby()) {
      KvStore.Batch batch = store.newBatch();
      StandbyRows.write(batch, Standby.NEW);
      store.write(batch);
    }
    return result;
  }

  private long compactRevision(long ofBackup, long revision) {
    if (options.compact() == 0) {
      return ofBackup;
    }
    if (options.compact() < ofBackup || options.compact() > revision) {
      throw new OfflineFailure(
          Reason.OUT_OF_RANGE,
          "cannot compact at revision %d: %s holds revisions %d to %d"
              .formatted(options.compact(), options.backup(), Math.max(ofBackup, 1), revision));
    }
    return options.compact();
  }

  /// A backup of a past revision lacks the leases that ended since. Without one, their keys would
  /// never expire.
  private List<Lease> leases(List<Lease> saved, List<Long> attached) {
    var leases = new ArrayList<Lease>(saved.size());
    saved.forEach(lease -> leases.add(withGrace(lease)));
    long[] known = saved.stream().mapToLong(Lease::id).sorted().toArray();
    long seconds = Math.max(options.leaseGraceSeconds(), Lease.UNKNOWN_TTL_SECONDS);
    for (long id : attached) {
      if (Arrays.binarySearch(known, id) < 0) {
        leases.add(new Lease(id, seconds, 0));
      }
    }
    return leases;
  }

  private Lease withGrace(Lease lease) {
    return lease.effectiveSeconds() >= options.leaseGraceSeconds()
        ? lease
        : new Lease(lease.id(), lease.ttlSeconds(), options.leaseGraceSeconds());
  }

  private void removeCompacted(KvStore store) {
    progress.begin("removing the compacted history");
    var compaction = new Compaction(store);
    while (compaction.step(COMPACTION_STEP_CHANGES)) {
      // Each call is one step.
    }
  }

  /// Reports the bytes that are read as progress.
  private record CountedFile(BackupFile file, ProgressLines progress) implements BoltFile.Source {
    @Override
    public long sizeBytes() {
      return file.sizeBytes();
    }

    @Override
    public void read(long offset, byte[] into) {
      file.read(offset, into);
      progress.advance(into.length);
    }
  }
}
