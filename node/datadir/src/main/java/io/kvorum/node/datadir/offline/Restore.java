package io.kvorum.node.datadir.offline;

import io.kvorum.node.core.kv.apply.Compaction;
import io.kvorum.node.core.kv.apply.HistoryImport;
import io.kvorum.node.core.kv.apply.KvStateMachine;
import io.kvorum.node.core.kv.auth.Accounts;
import io.kvorum.node.core.kv.model.Alarm;
import io.kvorum.node.core.kv.model.KeyValue;
import io.kvorum.node.core.kv.model.Lease;
import io.kvorum.node.core.kv.model.Standby;
import io.kvorum.node.core.kv.model.V2Node;
import io.kvorum.node.core.kv.read.HistoryWalk;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.core.kv.store.KvStore;
import io.kvorum.node.core.kv.store.MetaRows;
import io.kvorum.node.core.kv.store.Rows;
import io.kvorum.node.core.kv.store.StandbyRows;
import io.kvorum.node.core.kv.v2.V2Import;
import io.kvorum.node.core.log.LogIdentity;
import io.kvorum.node.core.log.LogOptions;
import io.kvorum.node.datadir.InitialState;
import io.kvorum.node.datadir.RestoreTarget;
import io.kvorum.node.datadir.RestoredMember;
import io.kvorum.node.datadir.StandbyRecords;
import io.kvorum.node.datadir.StateHolder;
import io.kvorum.node.datadir.offline.OfflineFailure.Reason;
import io.kvorum.node.etcdformat.BackupContents;
import io.kvorum.node.etcdformat.BackupFile;
import io.kvorum.node.etcdformat.DamagedBackupException;
import io.kvorum.node.etcdformat.V2Nodes;
import io.kvorum.node.etcdformat.bolt.BoltFile;
import io.kvorum.node.etcdformat.bolt.DamagedBoltException;
import io.kvorum.node.net.json.JsonTrees;
import io.kvorum.node.net.limits.HeapBudget;
import io.kvorum.node.standby.Phases;
import io.kvorum.node.storage.log.DiskLog;
import io.kvorum.node.storage.log.SegmentDirectory;
import io.kvorum.node.storage.rocksdb.RocksStore;
import io.kvorum.node.storage.rocksdb.StoreSettings;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/// Restores a backup into the data directory of a member of a new cluster. Keys, history, leases,
/// users, roles and the keys of API v2 are kept. Members, ids and the log are new. Alarms are
/// dropped, because they refer to the old members. A [Migration] is kept.
///
/// [RestoreTarget] keeps a member from starting on an interrupted restore.
public final class Restore {
  private static final int COMPACTION_STEP_CHANGES = 10_000;

  private final Path backup;
  private final OriginChecksum checksum = new OriginChecksum();
  private final Options options;
  private final Migration migration;
  private final RestoredMember member;
  private final OfflineProgress progress;

  /// The restore's flags.
  ///
  /// @param bumpRevision how many revisions to skip, so that new ones are above any that clients
  ///   saw; all earlier revisions are then compacted, which cancels old watches
  /// @param bumpFrom the revision that they are added to, if the backup's is lower
  /// @param compact the revision to compact at, or 0
  public record Options(
      Path dataDirectory,
      Path logDirectory,
      boolean skipHashCheck,
      long bumpRevision,
      long bumpFrom,
      long compact,
      OperatorAccounts accounts) {

    Options withBump(long revisions, long from) {
      return new Options(
          dataDirectory, logDirectory, skipHashCheck, revisions, from, compact, accounts);
    }
  }

  /// What a backup lacks of a live migration. Without it, both sides would take writes, or a lock
  /// would get a second holder.
  public record Migration(boolean fenced, Standby standby, List<Lease> pinned) {
    public static final Migration NONE = new Migration(false, Standby.NONE, List.of());

    static Migration of(ReadView view, boolean fenced) {
      return new Migration(
          fenced || view.alarms().stream().anyMatch(alarm -> Phases.isFence(alarm.memberId())),
          StandbyRecords.recovered(view),
          view.pinnedLeases());
    }

    void write(KvStore store) {
      KvStore.Batch batch = store.newBatch();
      if (fenced) {
        batch.put(
            KvStore.Space.META,
            MetaRows.alarmRow(new Alarm(Phases.fence(0), Alarm.Type.CORRUPT)),
            Rows.NOTHING);
      }
      if (standby.mode() != Standby.Mode.OPEN) {
        StandbyRows.write(batch, standby);
      }
      pinned.forEach(lease -> StandbyRows.pin(batch, lease));
      store.write(batch);
    }
  }

  public Restore(
      Path backup,
      Options options,
      Migration migration,
      RestoredMember member,
      OfflineProgress progress) {
    this.backup = backup;
    this.options = options;
    this.migration = migration;
    this.member = member;
    this.progress = progress;
  }

  /// Returns the result once the directory is durable.
  public RestoreResult run() {
    try (BackupFile file = open()) {
      if (!options.skipHashCheck()) {
        progress.begin("checking the backup's hash");
        file.requireHash();
      }
      progress.begin("restoring the keys", file.sizeBytes());
      return restore(new BackupContents(BoltFile.open(new CountedFile(file, progress))));
    } catch (DamagedBackupException | DamagedBoltException damage) {
      throw new OfflineFailure(Reason.DAMAGED, backup + ": " + damage.getMessage());
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read " + backup + ": " + e, e);
    }
  }

  private BackupFile open() {
    try {
      return BackupFile.open(backup);
    } catch (IOException e) {
      throw new OfflineFailure(Reason.NO_BACKUP, "cannot open the backup: " + e);
    }
  }

  private RestoreResult restore(BackupContents file) {
    file.requireKeys();
    try (RestoreTarget target =
        RestoreTarget.begin(options.dataDirectory(), options.logDirectory(), member.identity())) {
      RestoreResult result = createState(file, target.directories().state());
      var identity = new LogIdentity(member.identity().clusterId(), member.identity().memberId());
      DiskLog.create(
              new SegmentDirectory(target.directories().log()),
              LogOptions.DEFAULT,
              identity,
              InitialState.BOOTSTRAPPED)
          .close();
      target.finish(JsonTrees.write(result.json()) + "\n");
      return result;
    }
  }

  private RestoreResult createState(BackupContents file, Path directory) {
    var holder =
        new StateHolder(
            directory, StoreSettings.forHeap(HeapBudget.ofProcess().heapBytes()), _ -> {});
    try {
      RocksStore store = holder.current().store();
      RestoreResult result = fill(file, store);
      if (options.compact() > 0) {
        removeCompacted(store);
      }
      progress.begin("syncing the data directory");
      InitialState.bootstrap(
          KvStateMachine.open(store), store, member.initialMembers(), checksum.origin(result));
      return result;
    } finally {
      holder.close();
    }
  }

  private RestoreResult fill(BackupContents file, KvStore store) {
    var filling = new HistoryImport(store);
    long skippedTo =
        file.forEachChange(change -> {
          filling.add(checked(change));
          checksum.add(change);
        });
    addV2(file.v2(), filling.importV2());
    BackupContents.Compaction found = file.compaction();
    List<Lease> leases = leases(file.leases(), filling.attachedLeases());
    boolean isStandby = migration.standby().closed();
    OperatorAccounts accounts = isStandby ? OperatorAccounts.UNCHANGED : options.accounts();
    Accounts.Copy saved = file.usersAndRoles();
    filling.addAccounts(accounts.applyTo(saved), isStandby);
    checksum.add(saved);
    checksum.add(accounts);
    leases.forEach(checksum::add);
    checksum.add(migration);
    long revision = Math.max(Math.max(filling.revision(), skippedTo), found.scheduled());
    long compacted = compactRevision(found.scheduled(), revision);
    // A promotion that this copy has missed counts from the source's revision too.
    long ofSource = StandbyRecords.record(migration.standby()).getSource().getRevision();
    long seen = options.bumpRevision() == 0 ? 0 : Math.max(options.bumpFrom(), ofSource);
    long bumped = Math.addExact(Math.max(revision, seen), options.bumpRevision());
    long compactRevision = bumped > revision ? bumped : compacted;

    var result =
        new RestoreResult(
            member.identity(),
            bumped,
            revision,
            compactRevision,
            filling.keys(),
            leases.size(),
            migration.fenced());
    filling.finish(leases, bumped, compactRevision);
    migration.write(store);
    return result;
  }

  private void addV2(V2Nodes nodes, V2Import tree) {
    nodes.forEach(saved -> {
      V2Node node = V2Nodes.decode(saved);
      if (!tree.maybeAdd(node)) {
        throw new OfflineFailure(
            Reason.DAMAGED,
            "%s: the key \"%.80s\" of API v2 is malformed or out of order"
                .formatted(backup, node.path()));
      }
      checksum.addV2(saved);
    });
  }

  private static HistoryWalk.Change checked(HistoryWalk.Change change) {
    KeyValue kv = change.current();
    if (kv.key().length() > KeyValue.MAX_KEY_BYTES) {
      throw OfflineFailure.invalid(
          "the key \"%.80s...\" of revision %d has %d bytes, and the limit is %d; delete it in etcd, compact at a later revision, and take a new snapshot"
              .formatted(kv.key(), change.main(), kv.key().length(), KeyValue.MAX_KEY_BYTES));
    }
    return change;
  }

  private long compactRevision(long ofBackup, long revision) {
    if (options.compact() == 0) {
      return ofBackup;
    }
    if (options.compact() < ofBackup || options.compact() > revision) {
      throw new OfflineFailure(
          Reason.OUT_OF_RANGE,
          "cannot compact at revision %d: %s holds revisions %d to %d"
              .formatted(options.compact(), backup, Math.max(ofBackup, 1), revision));
    }
    return options.compact();
  }

  /// A backup of a past revision lacks the leases that ended since. Without one, their keys would
  /// never expire.
  private static List<Lease> leases(List<Lease> saved, List<Long> attached) {
    var leases = new ArrayList<>(saved);
    long[] known = saved.stream().mapToLong(Lease::id).sorted().toArray();
    for (long id : attached) {
      if (Arrays.binarySearch(known, id) < 0) {
        leases.add(new Lease(id, Lease.UNKNOWN_TTL_SECONDS, 0));
      }
    }
    return leases;
  }

  private void removeCompacted(KvStore store) {
    progress.begin("removing the compacted history");
    var compaction = new Compaction(store);
    while (compaction.step(COMPACTION_STEP_CHANGES)) {
      // Each call is one step.
    }
  }

  /// Reports the bytes that are read as progress.
  private record CountedFile(BackupFile file, OfflineProgress progress) implements BoltFile.Source {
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
