package io.kvorum.node.backup.save;

import static io.kvorum.node.backup.save.ChangeHashes.leaveSameKeys;

import io.kvorum.node.backup.ArchiveException;
import io.kvorum.node.backup.ArchiveException.Reason;
import io.kvorum.node.backup.WorkDirectory;
import io.kvorum.node.backup.catalog.BackupChain;
import io.kvorum.node.backup.catalog.BackupManifest;
import io.kvorum.node.backup.catalog.BackupName;
import io.kvorum.node.backup.catalog.Catalog;
import io.kvorum.node.backup.catalog.ClusterDirectory;
import io.kvorum.node.backup.destination.DestinationException;
import io.kvorum.node.backup.restore.ChainTarget;
import io.kvorum.node.backup.restore.Retrieval;
import io.kvorum.node.etcdformat.KeyBucket;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/// Proves that a snapshot continues a backup, by comparing all keys and accounts. No sample can do
/// that: the same clients write to old volumes, and the same leases expire there.
///
/// @param store the source of the snapshot, if it is running
record ContinuityCheck(
    Catalog catalog, Optional<LiveStore> store, WorkDirectory work, Consumer<String> progress) {

  boolean continues(Path snapshot, BackupManifest backup) {
    long revision = backup.contents().revision();
    progress.accept("comparing all keys with the backup of revision " + revision);
    try (var present = new ChangeHashes(work);
        var saved = new ChangeHashes(work);
        var held = new ChangeHashes(work)) {
      FullFile full = FullFile.read(snapshot, Optional.of(backup), present::add);
      if (full.lineage() == Lineage.Verdict.FORKED
          || !hasAccounts(full.contents(), backup.contents())) {
        return false;
      }
      ChangeHashes.Span all = saved.span(0, revision);
      if (full.contents().compactRevision() <= revision) {
        return download(backup.backup(), saved)
            && leaveSameKeys(List.of(all), List.of(present.span(0, revision)));
      }
      // Later changes may overwrite a difference. But old volumes have an old hold, which shows it.
      // Only this timeline's hold is known to start before that difference.
      ClusterDirectory directory = catalog.directory();
      long first = store.map(live -> live.holds(directory).get(directory.number())).orElse(0L);
      long newest = full.contents().revision();
      return first > 0
          && first <= revision
          && receive(first, held)
          && download(backup.backup(), saved)
          && leaveSameKeys(List.of(all), List.of(saved.span(0, first - 1), held.span(0, revision)))
          && leaveSameKeys(
              List.of(all, held.span(revision, newest)), List.of(present.span(0, newest)));
    }
  }

  /// Accounts have no history, so they must be unchanged unless none were saved.
  private static boolean hasAccounts(
      BackupManifest.Contents present, BackupManifest.Contents saved) {
    return present.authRevision() == saved.authRevision()
        ? present.accountsSha256().equals(saved.accountsSha256())
        : saved.authRevision() <= 1;
  }

  private boolean receive(long first, ChangeHashes into) {
    LiveStore live = store.orElseThrow();
    LiveStore.ChangesOutcome outcome =
        live.changes(
            first,
            0,
            message -> {
              message.getRowsList().stream()
                  .filter(row -> row.getBucket().equals(KeyBucket.NAME))
                  .forEach(
                      row -> into.add(row.getKey().toByteArray(), row.getValue().toByteArray()));
              return true;
            });
    return outcome == LiveStore.ChangesOutcome.SENT;
  }

  /// False if the backup cannot be read for good, as after the loss of its KMS key. To fail then
  /// would stop all backups.
  private boolean download(BackupName backup, ChangeHashes into) {
    BackupChain chain = catalog.chain(backup.chain());
    Optional<BackupName> listed = chain.last(name -> name.revision() == backup.revision());
    var retrieval = new Retrieval(catalog, work, progress);
    try {
      listed.ifPresent(name -> retrieval.forEachRow(ChainTarget.of(chain, name), into::add));
      return listed.isPresent();
    } catch (ArchiveException e) {
      if (e.reason() != Reason.DAMAGED && e.reason() != Reason.OUT_OF_RANGE) {
        throw e;
      }
      progress.accept("cannot compare: " + e.text());
    } catch (DestinationException e) {
      if (e.kind() == DestinationException.Kind.UNAVAILABLE) {
        throw e;
      }
      progress.accept("cannot compare: " + e.getMessage());
    }
    return false;
  }
}
