package io.kvorum.node.datadir.offline;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.node.core.kv.model.Alarm;
import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.core.raft.MemberId;
import io.kvorum.node.core.replica.MemberRecord;
import io.kvorum.node.datadir.ReadOnlyDirectory;
import io.kvorum.node.datadir.StateHolder;
import io.kvorum.node.datadir.offline.OfflineCommand.Option;
import io.kvorum.node.datadir.offline.OfflineCommand.Report;
import io.kvorum.node.datadir.offline.OfflineFailure.Reason;
import io.kvorum.node.net.json.JsonTrees;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Locale;

/// `kvorum node inspect` and `save-snapshot`. Both read a [ReplayedMember].
final class Inspection {
  /// How often `inspect` reads a running member, whose files may vanish meanwhile.
  private static final int MAX_ATTEMPTS = 10;

  private static final Option HASH =
      new Option("hash", "false", "Also compute HashKV at the last revision.");
  private static final Option WORK_DIR =
      new Option("work-dir", "", "Where the log's changes are kept meanwhile; /tmp by default.");
  private static final List<Option> OPTIONS =
      List.of(
          OfflineCommand.DATA_DIR,
          OfflineCommand.WAL_DIR,
          HASH,
          WORK_DIR,
          OfflineCommand.RESULT_FILE);

  static final OfflineCommand INSPECT =
      new OfflineCommand(
          "inspect",
          false,
          """
          Shows what a member's data directory holds once its whole log is applied, and checks it
          for damage. It changes nothing there. The member may be running, stopped or crashed.
          """,
          OPTIONS,
          Inspection::inspect);

  static final OfflineCommand SAVE =
      new OfflineCommand(
          "save-snapshot",
          true,
          """
          Saves a backup in etcd's format from the data directory of a member that does not run.
          It changes nothing there. The backup has the member's whole log applied, even entries
          that were never committed.
          """,
          OPTIONS,
          Inspection::save);

  private final OfflineArguments arguments;
  private final OfflineProgress progress;
  private final Path data;
  private final ReadOnlyDirectory directory;
  private final Path work;

  private Inspection(OfflineArguments arguments, OfflineProgress progress) {
    this.arguments = arguments;
    this.progress = progress;
    data =
        arguments
            .path(OfflineCommand.DATA_DIR)
            .orElseThrow(() -> OfflineFailure.invalid("--data-dir is required"));
    directory =
        ReadOnlyDirectory.find(data, arguments.logDirectory(data)).orElseThrow(() -> empty(data));
    work = outside(arguments.path(WORK_DIR).orElse(Path.of(System.getProperty("java.io.tmpdir"))));
  }

  private static Report inspect(OfflineArguments arguments, OfflineProgress progress) {
    ObjectNode result = new Inspection(arguments, progress).inspect();
    return new Report(result, table(result), "");
  }

  private static Report save(OfflineArguments arguments, OfflineProgress progress) {
    ObjectNode result = new Inspection(arguments, progress).save();
    return new Report(result, table(result), "saved the backup at " + arguments.file() + "\n");
  }

  private ObjectNode inspect() {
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

  private ObjectNode save() {
    Path file = outside(arguments.file());
    try (ReadOnlyDirectory.Exclusion _ = directory.maybeExcludeMembers().orElseThrow(this::inUse)) {
      return ReplayedMember.read(
          new ReplayedMember.Source(directory, false, work),
          progress,
          member -> {
            ObjectNode result = describe(member);
            SavedBackup saved = SavedBackup.write(member.view(), file, progress);
            result.put("sizeBytes", saved.sizeBytes());
            result.put("sha256", saved.sha256());
            return result;
          });
    }
  }

  private ObjectNode describe(ReplayedMember member) {
    ReadView view = member.view();
    if (view.appliedIndex() == 0) {
      throw empty(data);
    }
    ObjectNode result = JsonTrees.newObject();
    result.put("clusterID", Long.toHexString(directory.identity().clusterId()));
    result.put("memberID", Long.toHexString(directory.identity().memberId()));
    StateHolder.cluster(view)
        .maybeMember(new MemberId(directory.identity().memberId()))
        .filter(MemberRecord::started)
        .ifPresent(self -> result.put("name", self.attributes().name()));
    if (view.standby().closed()) {
      result.put("standby", true);
    }
    if (directory.isRemoved()) {
      result.put("removed", true);
    }
    if (view.alarms().stream().anyMatch(this::callsItCorrupt)) {
      result.put("corrupt", true);
    }
    result.put("term", Math.max(member.hardState().term(), view.appliedTerm()));
    result.put("lastTerm", view.appliedTerm());
    result.put("lastIndex", view.appliedIndex());
    result.put("commitIndex", Math.max(member.hardState().commit(), member.appliedIndex()));
    result.put("appliedIndex", member.appliedIndex());
    result.put("revision", view.revision());
    if (view.compactRevision() >= 0) {
      result.put("compactRevision", view.compactRevision());
    }
    member
        .completeUntil()
        .map(time -> time.truncatedTo(ChronoUnit.SECONDS).toString())
        .ifPresent(time -> result.put("time", time));
    result.put("keys", view.keys());
    result.put("sizeBytes", view.bytesInUse());
    if (arguments.isOn(HASH)) {
      progress.begin("computing the hash");
      result.put("hash", Integer.toUnsignedLong(((Outcome.Hashed) view.hash(0)).hash()));
    }
    return result;
  }

  /// Such a member's files are intact, but its keys differ from the other members'. A backup has
  /// the same keys, and a restore drops the alarm.
  private boolean callsItCorrupt(Alarm alarm) {
    return alarm.memberId() == directory.identity().memberId()
        && alarm.type().matches(Alarm.Type.CORRUPT);
  }

  /// One line for each field. Its label is the field's name in plain words.
  private static String table(ObjectNode result) {
    var table = new StringBuilder();
    result.forEachEntry((name, value) -> {
      String label = name.replaceAll("(?<=[a-z])(?=[A-Z])", " ").toUpperCase(Locale.ROOT);
      table.append("%-17s %s\n".formatted(label, value.asText()));
    });
    return table.toString();
  }

  /// Rejects a place to write that lies in the member's directories, also by way of a link.
  private Path outside(Path path) {
    for (Path own : List.of(data, directory.directories().log())) {
      if (real(path).startsWith(real(own))) {
        throw OfflineFailure.invalid(
            "%s lies in %s, which must stay unchanged: choose a place outside it"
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
        "a member is running on %s: stop it first, or use 'ctl snapshot save'".formatted(data),
        true);
  }
}
