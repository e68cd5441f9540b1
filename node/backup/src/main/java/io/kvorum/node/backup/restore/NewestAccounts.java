package io.kvorum.node.backup.restore;

import io.kvorum.node.backup.ArchiveException;
import io.kvorum.node.backup.ArchiveException.Reason;
import io.kvorum.node.backup.WorkDirectory;
import io.kvorum.node.backup.catalog.ArchiveListing;
import io.kvorum.node.backup.catalog.ArchiveWriter;
import io.kvorum.node.backup.catalog.BackupManifest;
import io.kvorum.node.backup.catalog.BackupName;
import io.kvorum.node.backup.catalog.Catalog;
import io.kvorum.node.backup.catalog.Continuation;
import io.kvorum.node.backup.catalog.Succession;
import io.kvorum.node.backup.catalog.Timeline;
import io.kvorum.node.backup.delta.DeltaChanges;
import io.kvorum.node.backup.delta.DeltaReader;
import io.kvorum.node.core.kv.model.NewerFormatException;
import io.kvorum.node.etcdformat.BackupContents;
import io.kvorum.node.etcdformat.BackupFile;
import io.kvorum.node.etcdformat.ComposedBackup;
import io.kvorum.node.etcdformat.DamagedBackupException;
import io.kvorum.node.etcdformat.LeasesAndAccounts;
import io.kvorum.node.etcdformat.SyncingOutput;
import io.kvorum.node.etcdformat.V2Nodes;
import io.kvorum.node.etcdformat.bolt.BoltFile;
import io.kvorum.node.etcdformat.bolt.DamagedBoltException;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// Gives the data of a restore the users and roles of its cluster's newest backup, so that no
/// access comes back that the archive knows to be revoked. A verification does not use it.
///
/// @param notes gets sentences that tell what was changed
public record NewestAccounts(
    ArchiveListing listing, WorkDirectory work, Consumer<String> progress, Consumer<String> notes) {

  /// How many of the last backups are considered as a source of the accounts.
  private static final int MAX_COPIES = 20;

  /// The end of each message that says why the newest accounts cannot be had.
  public static final String WAY_OUT =
      "to restore the earlier users and roles, with any access that was revoked since, set --old-accounts";

  /// Returns the file itself if it has the newest accounts, or else a copy in the work directory.
  /// The copy replaces an original that is there too.
  ///
  /// @param own the timeline that the file's data is of
  public Path applyTo(Path file, Timeline own) {
    return checked(file, () -> apply(file, own));
  }

  /// Whether a running cluster has gone on from a timeline, and so knows later accounts. A cluster
  /// that was only copied from it does not, unless the backups have moved.
  public boolean isContinuedBy(Timeline own, String clusterId, ArchiveWriter writer) {
    Timeline last = Succession.last(listing.ancestry(), own);
    return (!writer.id().isEmpty() && last.writer().equals(writer.id()))
        || last.clusterId().equals(clusterId)
        || (Continuation.of(listing.catalog(last)).isPresent()
            && writer.ancestors().stream().anyMatch(each -> each.startsWith(last.id() + "/")));
  }

  /// Like [#applyTo], with the accounts of a running store. One on old volumes may be behind.
  public Path takeFrom(Consumer<Path> saveSnapshot, Path file) {
    progress.accept("reading the users and roles of the running store");
    Path snapshot = work.newPath("running.db");
    saveSnapshot.accept(snapshot);
    return checked(
        file,
        () -> {
          LeasesAndAccounts found = read(snapshot);
          WorkDirectory.remove(snapshot);
          LeasesAndAccounts old = read(file);
          long revision = found.authRevision().orElse(1L);
          return old.authRevision().orElse(1L) > revision
                  || old.accountsSha256().equals(found.accountsSha256())
              ? file
              : replace(file, old, found, revision, "the running store");
        });
  }

  private static Path checked(Path file, Supplier<Path> step) {
    try {
      return step.get();
    } catch (DamagedBackupException | DamagedBoltException e) {
      throw new ArchiveException(Reason.DAMAGED, file + ": " + e.getMessage(), e);
    } catch (NewerFormatException e) {
      throw new ArchiveException(Reason.INVALID_ARGUMENT, file + ": " + e.getMessage(), e);
    }
  }

  private Path apply(Path file, Timeline own) {
    Catalog catalog = listing.catalog(Succession.last(listing.ancestry(), own));
    BackupName newest = catalog.timeline().backups().getLast();
    BackupManifest.Contents wanted =
        catalog.manifestOrDraft(newest).orElseThrow(() -> damaged(catalog, newest)).contents();
    LeasesAndAccounts old = read(file);
    // A member's volume may be ahead of the backups of its timeline.
    boolean isAhead =
        catalog.directory().timeline().equals(own.id())
            && old.authRevision().orElse(1L) > wanted.authRevision();
    if (isAhead || old.accountsSha256().equals(wanted.accountsSha256())) {
      return file;
    }
    LeasesAndAccounts found = fetch(catalog, newest, wanted.accountsSha256());
    String uri = catalog.directory().uri(newest.dataObject());
    return replace(file, old, found, wanted.authRevision(), uri);
  }

  private Path replace(
      Path file, LeasesAndAccounts old, LeasesAndAccounts found, long authRevision, String source) {
    notes.accept("The users and roles have changed since, and are those of " + source);
    if (old.isAuthEnabled() && !found.isAuthEnabled()) {
      if (!found.hasRoot()) {
        throw new ArchiveException(
            Reason.INVALID_ARGUMENT,
            "the data was protected by authentication, but %s has no user root, so nobody could manage the store; %s"
                .formatted(source, WAY_OUT));
      }
      notes.accept("Authentication was disabled later, but stays enabled for this data.");
    }
    return write(file, old.withAccountsOf(found, authRevision));
  }

  /// Any intact backup with the same hash will do, and the smallest is the quickest.
  private LeasesAndAccounts fetch(Catalog catalog, BackupName newest, String sha256) {
    var downloads = new Downloads(catalog, work, progress);
    List<BackupName> bySize =
        catalog.backups().reversed().stream()
            .takeWhile(name ->
                catalog
                    .manifest(name)
                    .map(manifest -> manifest.contents().accountsSha256().equals(sha256))
                    .orElse(true))
            .limit(MAX_COPIES)
            .sorted(Comparator.comparingLong(BackupName::sizeBytes))
            .toList();
    for (BackupName name : bySize) {
      Optional<LeasesAndAccounts> found =
          downloads
              .fetch(name)
              .map(file -> name.isFull() ? read(file) : DeltaReader.leasesAndAccounts(file));
      downloads.clear();
      if (found.isPresent()) {
        return found.get();
      }
    }
    throw damaged(catalog, newest);
  }

  private static ArchiveException damaged(Catalog catalog, BackupName newest) {
    return new ArchiveException(
        Reason.DAMAGED,
        "%s, and the newest users and roles may be in no other backup; put it back from a copy, or %s"
            .formatted(
                catalog
                    .damage(newest)
                    .orElse(catalog.directory().uri(newest.manifestObject()) + " is missing"),
                WAY_OUT));
  }

  private static LeasesAndAccounts read(Path path) {
    try (BackupFile file = BackupFile.open(path)) {
      return LeasesAndAccounts.of(BoltFile.open(file));
    } catch (IOException e) {
      throw ArchiveException.of(path, e);
    }
  }

  private Path write(Path from, LeasesAndAccounts rows) {
    progress.accept("adding the newest users and roles");
    Path to = work.newPath("accounts.db");
    try (BackupFile file = BackupFile.open(from);
        OutputStream out = SyncingOutput.to(to)) {
      // The copy gets a hash of its own, which would hide the damage.
      file.requireHash();
      BoltFile base = BoltFile.open(file);
      BackupContents.requireKnownFormat(base);
      new ComposedBackup(
              base, () -> new DeltaChanges(List.of(), 0, 0), rows, rows, V2Nodes.of(base), -1)
          .writeTo(out);
    } catch (IOException e) {
      throw ArchiveException.of(to, e);
    } catch (UncheckedIOException e) {
      throw ArchiveException.of(to, new IOException(e.getMessage(), e));
    }
    if (from.equals(to.resolveSibling(from.getFileName()))) {
      WorkDirectory.remove(from);
    }
    return to;
  }
}
