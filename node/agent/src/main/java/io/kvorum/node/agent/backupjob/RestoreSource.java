package io.kvorum.node.agent.backupjob;

import com.google.common.io.ByteStreams;
import io.kvorum.node.agent.migration.ImportSource;
import io.kvorum.node.agent.offline.OfflineFlags;
import io.kvorum.node.agent.v2.EtcdV2Files;
import io.kvorum.node.backup.ArchiveException;
import io.kvorum.node.backup.ArchiveException.Reason;
import io.kvorum.node.backup.ProgressStream;
import io.kvorum.node.backup.catalog.Ancestry;
import io.kvorum.node.backup.catalog.ArchiveListing;
import io.kvorum.node.backup.catalog.ArchiveWriter;
import io.kvorum.node.backup.catalog.BackupName;
import io.kvorum.node.backup.catalog.Catalog;
import io.kvorum.node.backup.catalog.Timeline;
import io.kvorum.node.backup.destination.Destination;
import io.kvorum.node.backup.destination.DestinationException;
import io.kvorum.node.backup.restore.ChainTarget;
import io.kvorum.node.backup.restore.MovedBackups;
import io.kvorum.node.backup.restore.RestorePoint;
import io.kvorum.node.backup.restore.Retrieval;
import io.kvorum.node.backup.save.EpochHistory;
import io.kvorum.node.backup.save.SurvivorCopy;
import io.kvorum.node.cli.flags.FlagValues;
import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.datadir.offline.Inspection;
import io.kvorum.node.datadir.offline.MemberSummary;
import io.kvorum.node.datadir.offline.RestoreRequest;
import io.kvorum.node.datadir.offline.RestoreRequest.Origin;
import io.kvorum.node.etcdformat.BackupFile;
import io.kvorum.node.etcdformat.SyncingOutput;
import io.kvorum.node.standby.StoreFailure;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.format.DateTimeParseException;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.IntConsumer;
import java.util.stream.Collectors;

/// Where a restore gets its file from.
sealed interface RestoreSource extends AutoCloseable {

  /// The flags that only an archive can follow.
  List<String> ARCHIVE_FLAGS = List.of("revision", "time", "backup");

  String uri();

  /// Whether the source was read and has nothing, and an empty store was asked for in that case.
  default boolean startsEmpty() {
    return false;
  }

  /// Returns a local file in etcd's format, and reports where it comes from.
  Path fetch(ArchiveReport report);

  /// Reports where a finished restore came from, without fetching it again.
  void describe(long revision, ArchiveReport report);

  @Override
  default void close() {}

  /// After [#fetch]: what gives the store its part in a live migration.
  default Origin origin() {
    return new Origin.Backup();
  }

  /// The highest revision that clients may have seen, if the source knows more than its file.
  default long highestRevision() {
    return 0;
  }

  /// Whether the source is asked for the revision that its newest backup has.
  default boolean endsAtAskedRevision() {
    return false;
  }

  /// Tells by the flags and the address what the source is.
  static RestoreSource of(ArchiveRun run) {
    String source = run.uri();
    if (run.flags().values().on("from-store")) {
      reject(run, ARCHIVE_FLAGS, "an archive, not a running store");
      return new FromStore(run);
    }
    if (run.flags().values().on("from-data-dir")) {
      reject(run, ARCHIVE_FLAGS, "an archive, not a data directory");
      return new FromDataDirectory(run, local(source));
    }
    reject(run, List.of("save-to", "accounts-from"), "--from-data-dir");
    if (!run.flags().values().isSet("save-first") && !run.flags().values().on("running-accounts")) {
      reject(
          run, List.of("expect-cluster-id"), "--from-data-dir, --save-first or --running-accounts");
    }
    if (isInBucket(source) && source.endsWith(".db")) {
      reject(run, ARCHIVE_FLAGS, "an archive, not one object");
      return new FromObject(run);
    }
    if (!source.matches("(s3|azure|gs)://.*") && Files.isRegularFile(local(source))) {
      reject(run, ARCHIVE_FLAGS, "an archive, not one file");
      return new FromFile(run, local(source));
    }
    return new FromArchive(run, point(run.flags()), run.flags().open(source));
  }

  /// Whether an address could be that of an object.
  private static boolean isInBucket(String source) {
    return source.matches("(s3:/|gs:/|azure://[^/]+)/[^/]+/.*[^/]");
  }

  private static Path local(String source) {
    return Path.of(source.replaceFirst("^file://", "")).toAbsolutePath();
  }

  private static void reject(ArchiveRun run, List<String> flags, String needed) {
    for (String flag : flags) {
      if (run.flags().values().isSet(flag)) {
        throw ArchiveFlags.invalid("--%s needs %s".formatted(flag, needed));
      }
    }
  }

  private static RestorePoint point(ArchiveFlags flags) {
    FlagValues values = flags.values();
    if (values.isSet("revision")) {
      if (values.isSet("time") || values.number("revision") < 1) {
        throw ArchiveFlags.invalid("--revision must be at least 1, and excludes --time");
      }
      return new RestorePoint.AtRevision(values.number("revision"));
    }
    try {
      return values.isSet("time")
          ? new RestorePoint.AtTime(OffsetDateTime.parse(values.text("time")).toInstant())
          : new RestorePoint.Newest();
    } catch (DateTimeParseException _) {
      throw ArchiveFlags.invalid(
          "--time must be like 2027-03-01T09:30:00Z or 2027-03-01T10:30:00+01:00, not \"%s\""
              .formatted(values.text("time")));
    }
  }

  /// Full backups and deltas.
  record FromArchive(ArchiveRun run, RestorePoint point, Destination destination)
      implements RestoreSource {

    @Override
    public String uri() {
      return destination.uri("");
    }

    @Override
    public boolean startsEmpty() {
      return run.flags().values().on("or-empty") && MovedBackups.allowEmptyStart(listing());
    }

    @Override
    public Path fetch(ArchiveReport report) {
      ArchiveListing listing;
      Catalog catalog;
      try {
        listing = listing();
        catalog = catalog(listing, report);
      } catch (ArchiveException e) {
        return fetchObject(e, report);
      }
      report.warn(
          MovedBackups.check(
              listing,
              catalog,
              run.flags().clusterId("cluster-id"),
              point,
              run.flags().backupName("backup")));
      var retrieval = new Retrieval(catalog, run.work(), run::progress);
      ChainTarget target;
      try {
        target = retrieval.find(point, run.flags().backupName("backup"));
      } catch (ArchiveException e) {
        throw withOtherTimeline(e, catalog);
      }
      requireSufficientBump(target.revision());
      Retrieval.Retrieved retrieved = retrieval.retrieve(target);
      put(report, catalog, retrieved.route().all().getLast(), target);
      report.warn(retrieval.warnings());
      return new RestoredAccounts(run, report)
          .ofTimeline(retrieved.file(), listing, catalog.timeline());
    }

    /// Only the archive knows which of a cluster's former IDs was in use at a time.
    private ArchiveException withOtherTimeline(ArchiveException failure, Catalog searched) {
      if (failure.reason() != ArchiveException.Reason.OUT_OF_RANGE
          || !(point instanceof RestorePoint.AtTime(Instant time))) {
        return failure;
      }
      return new ArchiveListing(destination)
          .timelineAt(time)
          .map(Timeline::id)
          .filter(id -> !id.equals(searched.directory().timeline()))
          .map(id ->
              new ArchiveException(
                  failure.reason(),
                  "%s; the backups of that time are in the timeline %s, so give that as the cluster ID"
                      .formatted(failure.getMessage(), id),
                  failure))
          .orElse(failure);
    }

    /// Clients may have moved between timelines, so all count but other drills.
    @Override
    public long highestRevision() {
      return new ArchiveListing(destination).highestRevision(run.flags().clusterId("cluster-id"));
    }

    @Override
    public boolean endsAtAskedRevision() {
      if (!(point instanceof RestorePoint.AtRevision(long revision))) {
        return false;
      }
      var listing = new ArchiveListing(destination);
      return listing.named(run.flags().clusterId("cluster-id")).stream()
          .anyMatch(timeline -> timeline.revision() == revision);
    }

    /// Several members must get the same revision while the archive may grow. So their bump cannot
    /// count from its end. Half of the bump is kept for the writes after that end.
    private void requireSufficientBump(long revision) {
      RestoreRequest request = new OfflineFlags(run.flags().values()).restore();
      long bump = request.options().bumpRevision();
      if (bump == 0 || request.isForOneMember() || run.flags().values().isSet("bump-from")) {
        return;
      }
      long highest = highestRevision();
      if (highest - revision > bump / 2) {
        throw new ArchiveException(
            Reason.OUT_OF_RANGE,
            "a backup has revision %d, so watchers would miss writes; set --bump-from=%1$d for every member"
                .formatted(highest));
      }
    }

    @Override
    public void describe(long revision, ArchiveReport report) {
      Catalog catalog = catalog(listing(), report);
      var retrieval = new Retrieval(catalog, run.work(), run::progress);
      ChainTarget target = retrieval.findAgain(point, run.flags().backupName("backup"), revision);
      report.warn(retrieval.warnings());
      BackupName last =
          target.plannedRoute().map(route -> route.all().getLast()).orElse(target.upTo());
      put(report, catalog, last, target);
    }

    /// An object's name need not end in `.db`, so it is tried if there is no archive.
    private Path fetchObject(ArchiveException noArchive, ArchiveReport report) {
      if (noArchive.reason() != Reason.NO_BACKUP
          || !isInBucket(run.uri())
          || ARCHIVE_FLAGS.stream().anyMatch(run.flags().values()::isSet)
          || !destination.list("").isEmpty()) {
        throw noArchive;
      }
      try {
        return new FromObject(run).fetch(report);
      } catch (ArchiveException e) {
        throw e.reason() == Reason.NO_BACKUP ? noArchive : e;
      }
    }

    private boolean isInPlace() {
      return run.flags().values().on("in-place");
    }

    private ArchiveListing listing() {
      run.progress("listing " + uri());
      return new ArchiveListing(destination);
    }

    private Catalog catalog(ArchiveListing listing, ArchiveReport report) {
      String wanted = run.flags().clusterId("cluster-id");
      Catalog catalog =
          switch (point) {
            case RestorePoint.Newest _ when isInPlace() ->
                listing.findInPlace(wanted, OptionalLong.empty());
            case RestorePoint.AtRevision(long revision) when isInPlace() ->
                listing.findInPlace(wanted, OptionalLong.of(revision));
            default -> listing.findToRestore(wanted);
          };
      report.warn(listing.doubts(catalog, wanted));
      report.put(
          "earlierTimelines",
          listing.ancestry().earlier(catalog.timeline()).stream()
              .limit(Ancestry.MAX_SHOWN)
              .collect(Collectors.joining(",")));
      return catalog;
    }

    private static void put(
        ArchiveReport report, Catalog catalog, BackupName last, ChainTarget target) {
      report.put("sourceClusterID", catalog.directory().clusterId());
      // A verification or a survivor's copy may have added an older state after the newest.
      long sequence =
          catalog.backups().stream()
              .filter(name -> !name.isAfter(target.upTo()))
              .mapToLong(BackupName::sequence)
              .max()
              .orElseThrow();
      report.put(
          "ancestor", catalog.directory().timeline() + "/" + sequence + "/" + target.revision());
      report.put("ancestorSite", catalog.timeline().location());
      report.put("uri", catalog.directory().uri(last.dataObject()));
      report.put("time", target.time().toString());
    }

    @Override
    public void close() {
      destination.close();
    }
  }

  /// A local file that etcd or Kvorum saved.
  record FromFile(ArchiveRun run, Path file) implements RestoreSource {

    @Override
    public String uri() {
      return "file://" + file;
    }

    @Override
    public Path fetch(ArchiveReport report) {
      report.put("uri", uri());
      return new RestoredAccounts(run, report).ofFile(file, file.toString());
    }

    @Override
    public void describe(long revision, ArchiveReport report) {
      report.put("uri", uri());
    }
  }

  /// Such a file in a bucket.
  record FromObject(ArchiveRun run) implements RestoreSource {

    @Override
    public String uri() {
      return run.uri();
    }

    @Override
    public Path fetch(ArchiveReport report) {
      run.progress("downloading " + uri());
      Path file = run.work().newPath("object.db");
      int slash = uri().lastIndexOf('/');
      try (Destination dir = run.flags().open(uri().substring(0, slash));
          InputStream in = dir.read(uri().substring(slash + 1))) {
        try (OutputStream out = SyncingOutput.to(file)) {
          // The object's size is not known.
          for (long mebibytes = 0;
              ByteStreams.limit(in, 1 << 20).transferTo(out) > 0;
              mebibytes++) {
            run.progress("downloading %s: %d MiB".formatted(uri(), mebibytes));
          }
        }
      } catch (IOException e) {
        throw ArchiveException.of(file, e);
      } catch (DestinationException e) {
        throw e.kind() == DestinationException.Kind.MISSING
            ? new ArchiveException(Reason.NO_BACKUP, uri() + " does not exist; check its name", e)
            : e;
      }
      report.put("uri", uri());
      return new RestoredAccounts(run, report).ofFile(file, uri());
    }

    @Override
    public void describe(long revision, ArchiveReport report) {
      report.put("uri", uri());
    }
  }

  /// The data directory of a member that does not run.
  record FromDataDirectory(ArchiveRun run, Path directory) implements RestoreSource {
    private static final String ETCD_DATABASE = "member/snap/db";

    /// What is known of the saved member.

    private record Survivor(String clusterId, Optional<Instant> time, SurvivorCopy.Data data) {}

    @Override
    public String uri() {
      return "file://" + directory;
    }

    @Override
    public Path fetch(ArchiveReport report) {
      Path file = run.work().newPath("survivor.db");
      Survivor saved = copyMember(file);
      String clusterId = saved.clusterId();
      put(report, clusterId, saved.time());
      String saveTo = run.flags().values().text("save-to");
      if (!saveTo.isEmpty()) {
        run.progress("uploading to " + saveTo);
        try (Destination destination = run.flags().open(saveTo)) {
          var listing = new ArchiveListing(destination);
          Timeline own =
              listing
                  .ancestry()
                  .current(clusterId, new ArchiveWriter(run.flags().values().text("writer")));
          String uri =
              SurvivorCopy.upload(
                  listing.open(own, ArchiveWriter.Purpose.UNSTATED, List.of()),
                  saved.data(),
                  Instant.now(),
                  run::progress);
          report.put("uri", uri);
          report.say("Saved the member's data at " + uri);
        }
      }
      String archive = run.flags().values().text("accounts-from");
      return new RestoredAccounts(run, report)
          .ofMember(file, archive.isEmpty() ? saveTo : archive, clusterId);
    }

    @Override
    public void describe(long revision, ArchiveReport report) {
      MemberSummary member = new OfflineWork(run).inspect(directory);
      put(report, Long.toHexString(member.identity().clusterId()), member.contents().time());
    }

    /// Returns the member's data as a file in etcd's format, and does nothing else.
    Path copy() {
      Path file = run.work().newPath("survivor.db");
      var _ = copyMember(file);
      return file;
    }

    private Survivor copyMember(Path file) {
      String expected = run.flags().clusterId("expect-cluster-id");
      Survivor saved = isOfEtcd() ? copyOfEtcd(file, expected) : save(file);
      String clusterId = saved.clusterId();
      if (!expected.isEmpty() && !expected.equals(clusterId)) {
        throw ArchiveFlags.invalid(
            "%s belongs to cluster %s, not %s; choose a member of that cluster"
                .formatted(directory, clusterId, expected));
      }
      return saved;
    }

    private Survivor save(Path file) {
      Inspection.Saved saved = new OfflineWork(run).saveSnapshot(directory, file);
      var epochs =
          new EpochHistory(
              saved.epochs().stream()
                  .map(each -> new EpochHistory.Start(each.id(), each.firstIndex()))
                  .toList(),
              saved.member().log().lastIndex());
      return new Survivor(
          Long.toHexString(saved.member().identity().clusterId()),
          saved.member().contents().time(),
          new SurvivorCopy.Data(file, saved.backup().sha256(), epochs));
    }

    /// An etcd that was started on a member's directory has left an empty database there.
    private boolean isOfEtcd() {
      return Files.exists(directory.resolve(ETCD_DATABASE))
          && !Files.exists(directory.resolve("member/IDENTITY"));
    }

    /// etcd's database does not tell its cluster's ID.
    private Survivor copyOfEtcd(Path file, String clusterId) {
      try {
        if (EtcdV2Files.hasKeys(directory, Instant.now())) {
          throw ArchiveFlags.invalid(
              ("%s has keys of API v2, which are not in etcd's database; start etcd on it and move"
                      + " them out, or give them up with `ctl snapshot restore %s --skip-hash-check`")
                  .formatted(directory, directory.resolve(ETCD_DATABASE)));
        }
        BackupFile.addHash(Files.copy(directory.resolve(ETCD_DATABASE), file));
        String modified = Files.getLastModifiedTime(directory.resolve(ETCD_DATABASE)).toString();
        return new Survivor(
            clusterId, Optional.empty(), new SurvivorCopy.Data(file, modified, EpochHistory.NONE));
      } catch (IOException e) {
        throw ArchiveException.of(file, e);
      }
    }

    @Override
    public Origin origin() {
      return isOfEtcd() ? new Origin.Backup() : new Origin.Copy(directory);
    }

    private void put(ArchiveReport report, String clusterId, Optional<Instant> time) {
      report.put("sourceClusterID", clusterId);
      report.put("uri", uri());
      report.put("time", time.map(Instant::toString).orElse(""));
    }
  }

  /// A running etcd or Kvorum, which is only read.
  final class FromStore implements RestoreSource {
    private final ArchiveRun run;
    private long clusterId;

    FromStore(ArchiveRun run) {
      this.run = run;
    }

    @Override
    public String uri() {
      return run.uri();
    }

    @Override
    public Path fetch(ArchiveReport report) {
      Path file = run.work().newPath("source.db");
      IntConsumer percent = ProgressStream.begin(run::progress, "reading a snapshot of the source");
      try {
        clusterId =
            new ImportSource(run.invocation())
                .download(file, run.flags().count("max-bytes"), percent);
      } catch (StoreFailure e) {
        throw new ArchiveException(Reason.SOURCE_UNAVAILABLE, e.text());
      } catch (ClientFailure e) {
        throw new ArchiveException(Reason.SOURCE_UNAVAILABLE, e.text());
      } catch (IOException e) {
        throw ArchiveException.of(file, e);
      }
      describe(0, report);
      return file;
    }

    @Override
    public void describe(long revision, ArchiveReport report) {
      report.put("uri", uri());
    }

    @Override
    public Origin origin() {
      return new Origin.Import(clusterId);
    }
  }
}
