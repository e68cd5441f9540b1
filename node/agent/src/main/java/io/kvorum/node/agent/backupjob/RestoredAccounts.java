package io.kvorum.node.agent.backupjob;

import io.kvorum.node.backup.ArchiveException;
import io.kvorum.node.backup.catalog.ArchiveListing;
import io.kvorum.node.backup.catalog.ArchiveWriter;
import io.kvorum.node.backup.catalog.Timeline;
import io.kvorum.node.backup.destination.Destination;
import io.kvorum.node.backup.destination.DestinationException;
import io.kvorum.node.backup.restore.NewestAccounts;
import io.kvorum.node.cli.flags.FlagValues;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Finds the timeline whose [NewestAccounts] a restore gets. Each method returns the file to
/// restore.
record RestoredAccounts(ArchiveRun run, ArchiveReport report) {

  /// The address of a full backup: its archive, its timeline's directory, and its name.
  private static final Pattern FULL_BACKUP =
      Pattern.compile("(.+)/([0-9a-f]{1,16})(-\\d{1,6})?/full/\\d{8,18}-[^/]+\\.db");

  Path ofTimeline(Path file, ArchiveListing listing, Timeline own) {
    if (wantsOld()) {
      return file;
    }
    var accounts = new NewestAccounts(listing, run.work(), run::progress, report::say);
    Path saved = accounts.applyTo(file, own);
    FlagValues values = run.flags().values();
    var writer =
        new ArchiveWriter(
            values.text("writer"),
            "",
            ArchiveWriter.Purpose.UNSTATED,
            values.list("ancestors"),
            List.of(),
            "");
    if (!values.on("running-accounts")
        || !accounts.isContinuedBy(own, run.flags().clusterId("expect-cluster-id"), writer)) {
      return saved;
    }
    try (RemoteMember store = FollowerChoice.choose(run)) {
      return accounts.takeFrom(store::saveSnapshot, saved);
    } catch (ArchiveException e) {
      throw e.reason() == ArchiveException.Reason.STORE_UNAVAILABLE
          ? unreadable(e.reason(), e.text(), e)
          : e;
    } catch (IOException e) {
      throw ArchiveException.of(saved, e);
    }
  }

  /// A file is restored as it is, unless it still lies in its archive.
  Path ofFile(Path file, String uri) {
    Matcher parts = FULL_BACKUP.matcher(uri);
    if (!parts.matches()) {
      return file;
    }
    String timeline = parts.group(2) + (parts.group(3) == null ? "-1" : parts.group(3));
    return of(
        file,
        parts.group(1),
        listing ->
            listing.named(timeline).stream()
                .filter(each -> listing.catalog(each).newest().isPresent())
                .findFirst());
  }

  /// A member may have missed a change that another has saved, or its cluster has a successor.
  ///
  /// @param archive empty if none was named
  Path ofMember(Path file, String archive, String clusterId) {
    String writer = run.flags().values().text("writer");
    return archive.isEmpty() || clusterId.isEmpty()
        ? file
        : of(
            file,
            archive,
            listing ->
                listing.named(clusterId).stream()
                    .filter(each -> !each.isDrill() || each.writer().equals(writer))
                    .max(
                        Comparator.comparing((Timeline each) -> each.writer().equals(writer))
                            .thenComparingInt(Timeline::number)));
  }

  private Path of(Path file, String archive, Function<ArchiveListing, Optional<Timeline>> choice) {
    if (wantsOld()) {
      return file;
    }
    run.progress("listing " + archive);
    try (Destination destination = run.flags().open(archive)) {
      var listing = new ArchiveListing(destination);
      return choice.apply(listing).map(own -> ofTimeline(file, listing, own)).orElse(file);
    } catch (DestinationException e) {
      throw unreadable(ArchiveException.of(e).reason(), String.valueOf(e.getMessage()), e);
    }
  }

  private static ArchiveException unreadable(
      ArchiveException.Reason reason, String why, Exception cause) {
    return new ArchiveException(
        reason,
        "the newest users and roles cannot be read: %s; %s".formatted(why, NewestAccounts.WAY_OUT),
        cause);
  }

  private boolean wantsOld() {
    return run.flags().values().on("old-accounts");
  }
}
