package io.kvorum.node.datadir.offline;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.node.core.kv.model.Alarm;
import io.kvorum.node.core.kv.model.Epoch;
import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.core.raft.MemberId;
import io.kvorum.node.core.replica.MemberRecord;
import io.kvorum.node.datadir.ReadOnlyDirectory;
import io.kvorum.node.datadir.StateHolder;
import io.kvorum.node.datadir.offline.OfflineFailure.Reason;
import io.kvorum.node.etcdformat.V2Nodes;
import io.kvorum.node.etcdformat.V2Summary;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/// Reads a member's data directory as a [ReplayedMember], and checks it for damage. It changes
/// nothing there.
public final class Inspection {
  /// How often `inspect` reads a running member, whose files may vanish meanwhile.
  private static final int MAX_ATTEMPTS = 10;

  private final Path data;
  private final ReadOnlyDirectory directory;
  private final Path work;
  private final boolean hashes;
  private final OfflineProgress progress;

  /// What to read.
  ///
  /// @param workDirectory where the log's changes are kept meanwhile
  /// @param hashes whether to compute HashKV too
  public record Options(
      Path dataDirectory, Path logDirectory, Path workDirectory, boolean hashes) {}

  /// A member, and the backup that was made of it.
  ///
  /// @param epochs the last one ends with the member's log
  public record Saved(MemberSummary member, List<Epoch> epochs, SavedBackup backup) {
    /// The size in it is the backup's.
    public ObjectNode json() {
      return member.json().put("sizeBytes", backup.sizeBytes()).put("sha256", backup.sha256());
    }
  }

  public Inspection(Options options, OfflineProgress progress) {
    this.progress = progress;
    hashes = options.hashes();
    data = options.dataDirectory();
    directory = ReadOnlyDirectory.find(data, options.logDirectory()).orElseThrow(() -> empty(data));
    work = outside(options.workDirectory());
  }

  /// Describes the member, which may be running, stopped or crashed.
  public MemberSummary inspect() {
    for (int attempt = 1; ; attempt++) {
      boolean running = directory.isInUse();
      try {
        return ReplayedMember.read(
            new ReplayedMember.Source(directory, running, work), progress, this::describe);
      } catch (RuntimeException failure) {
        if (!running && !directory.isInUse()) {
          throw failure;
        }
        if (attempt == MAX_ATTEMPTS) {
          throw OfflineFailure.of(failure).whileRunning();
        }
      }
    }
  }

  /// Saves a backup in etcd's format. The member must not run.
  public Saved save(Path backup) {
    Path file = outside(backup);
    try (ReadOnlyDirectory.Exclusion _ = directory.maybeExcludeMembers().orElseThrow(this::inUse)) {
      return ReplayedMember.read(
          new ReplayedMember.Source(directory, false, work),
          progress,
          member ->
              new Saved(
                  describe(member),
                  member.view().archive().epochs(),
                  SavedBackup.write(member.view(), file, progress)));
    }
  }

  /// Sums up the tree of API v2 of a member that does not run. Empty if it was never written to.
  public Optional<V2Summary> summarizeV2() {
    return ReplayedMember.read(
        new ReplayedMember.Source(directory, false, work),
        progress,
        member -> V2Summary.of(V2Nodes.of(member.view().v2())));
  }

  private MemberSummary describe(ReplayedMember member) {
    ReadView view = member.view();
    if (view.appliedIndex() == 0) {
      throw empty(data);
    }
    return new MemberSummary(
        directory.identity(),
        StateHolder.cluster(view)
            .maybeMember(new MemberId(directory.identity().memberId()))
            .filter(MemberRecord::started)
            .map(self -> self.attributes().name()),
        view.standby().closed(),
        directory.isRemoved(),
        view.alarms().stream().anyMatch(this::callsItCorrupt),
        new MemberSummary.Positions(
            Math.max(member.hardState().term(), view.appliedTerm()),
            view.appliedTerm(),
            view.appliedIndex(),
            Math.max(member.hardState().commit(), member.appliedIndex()),
            member.appliedIndex()),
        new MemberSummary.Contents(
            view.revision(),
            view.compactRevision(),
            member.completeUntil().map(time -> time.truncatedTo(ChronoUnit.SECONDS)),
            view.keys(),
            view.bytesInUse(),
            hashes ? OptionalLong.of(hash(view)) : OptionalLong.empty()));
  }

  private long hash(ReadView view) {
    progress.begin("computing the hash");
    return Integer.toUnsignedLong(((Outcome.Hashed) view.hash(0)).hash());
  }

  /// Such a member's files are intact, but its keys differ from the other members'. A backup has
  /// the same keys, and a restore drops the alarm.
  private boolean callsItCorrupt(Alarm alarm) {
    return alarm.memberId() == directory.identity().memberId()
        && alarm.type().matches(Alarm.Type.CORRUPT);
  }

  /// Rejects a place to write that lies in the member's directories, also by way of a link.
  private Path outside(Path path) {
    for (Path own : List.of(data, directory.directories().log())) {
      if (real(path).startsWith(real(own))) {
        throw OfflineFailure.invalid(
            "%s is inside %s, which must stay unchanged: choose a place outside it"
                .formatted(path, own));
      }
    }
    return path;
  }

  /// Resolves the links in the part of the path that exists.
  private static Path real(Path path) {
    Path absolute = path.toAbsolutePath();
    Path parent = absolute.getParent();
    try {
      return parent == null || Files.exists(absolute)
          ? absolute.toRealPath()
          : real(parent).resolve(absolute.getFileName()).normalize();
    } catch (IOException e) {
      throw new UncheckedIOException("cannot resolve " + path + ": " + e, e);
    }
  }

  static OfflineFailure empty(Path data) {
    return new OfflineFailure(
        Reason.NO_DATA,
        "no member has stored data in %s: --data-dir is the directory that contains member/"
            .formatted(data));
  }

  private OfflineFailure inUse() {
    return new OfflineFailure(
        Reason.INVALID_ARGUMENT,
        "a member is running on %s: stop it first, or use 'ctl snapshot save'".formatted(data));
  }
}
