package io.kvorum.node.agent.offline;

import io.kvorum.node.cli.flags.FlagSpec;
import io.kvorum.node.cli.flags.FlagValues;
import io.kvorum.node.config.Url;
import io.kvorum.node.datadir.DataDirectory;
import io.kvorum.node.datadir.RestoredMember;
import io.kvorum.node.datadir.offline.Inspection;
import io.kvorum.node.datadir.offline.OfflineFailure;
import io.kvorum.node.datadir.offline.OperatorAccounts;
import io.kvorum.node.datadir.offline.Restore;
import io.kvorum.node.datadir.offline.RestoreRequest;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/// The flags of the commands that work on a data directory. A wrong value is an [OfflineFailure]. A
/// flag that the command lacks counts as not set.
public record OfflineFlags(FlagValues values) {
  public static final FlagSpec DATA_DIR =
      FlagSpec.text("data-dir", "", "the member's data directory");

  private static final FlagSpec WAL_DIR =
      FlagSpec.text("wal-dir", "", "the log directory (default: inside --data-dir)");

  private static final String PEER_URLS = "initial-advertise-peer-urls";

  /// The flags of a command that only reads the directory.
  public static final List<FlagSpec> INSPECT =
      List.of(
          DATA_DIR,
          WAL_DIR,
          FlagSpec.toggle("hash", "also compute HashKV at the last revision"),
          FlagSpec.text(
              "work-dir", "", "where the log's changes are kept meanwhile (default /tmp)"));

  /// More than the writes that any store has taken since its last backup.
  private static final long DEFAULT_BUMP = 1_000_000_000;

  /// etcd's flags of a restore, apart from those of the bump.
  public static final List<FlagSpec> RESTORE =
      List.of(
          FlagSpec.text("name", RestoredMember.DEFAULT_NAME, "the member's name"),
          FlagSpec.text("data-dir", "", "the data directory to create (default NAME.etcd)"),
          WAL_DIR,
          FlagSpec.text(
              "initial-cluster",
              RestoredMember.DEFAULT_NAME + "=" + RestoredMember.DEFAULT_URL,
              "NAME=PEER_URL of every member"),
          FlagSpec.text(
              "initial-cluster-token",
              RestoredMember.DEFAULT_TOKEN,
              "token that makes the new IDs unique"),
          FlagSpec.text(PEER_URLS, RestoredMember.DEFAULT_URL, "this member's peer URLs"),
          FlagSpec.toggle(
              "skip-hash-check",
              "accept a file without a hash, such as one from a data directory"));

  /// The bump as in etcd: there is none unless both flags ask for it.
  public static final List<FlagSpec> OPTIONAL_BUMP =
      List.of(
          FlagSpec.number(
              "bump-revision", "increase the revision by this amount after the restore"),
          FlagSpec.toggle(
              "mark-compacted", "with --bump-revision: mark older revisions compacted"));

  /// The flags of our own restore. It bumps by default, or a watch that resumes would miss writes.
  public static final List<FlagSpec> MANAGED_RESTORE =
      List.of(
          FlagSpec.number(
              "bump-revision", DEFAULT_BUMP, "increase the revision by this amount; 0 for no bump"),
          FlagSpec.toggleOn("mark-compacted", "with a bump: mark older revisions compacted"),
          FlagSpec.number("bump-from", "with a bump: count from this revision if it is higher"),
          FlagSpec.text("operator-password-file", "", "give root and the operator this password"),
          FlagSpec.toggle("drop-managed-users", "drop the users that the operator has made"),
          FlagSpec.toggle("fence", "reject writes, as the source of a cut-over does"),
          FlagSpec.toggle(
              "if-missing",
              "succeed if this member is restored already; redo an unfinished restore"));

  public Path dataDirectory() {
    return path("data-dir").orElseThrow(() -> OfflineFailure.invalid("--data-dir is required"));
  }

  public Inspection.Options inspection() {
    Path data = dataDirectory();
    Path work = path("work-dir").orElse(Path.of(System.getProperty("java.io.tmpdir")));
    return new Inspection.Options(data, logDirectory(data), work, isOn("hash"));
  }

  public RestoreRequest restore() {
    Path data = path("data-dir").orElse(Path.of(values.text("name") + ".etcd"));
    long bump = revision("bump-revision");
    if (bump > 0 ? !values.on("mark-compacted") : isOn("mark-compacted")) {
      throw OfflineFailure.invalid(
          "--bump-revision and --mark-compacted must be set together, so that old"
              + " watches are cancelled and no revision is reused");
    }
    var accounts =
        new OperatorAccounts(
            isOn("drop-managed-users"), path("operator-password-file").orElse(null));
    var options =
        new Restore.Options(
            data,
            logDirectory(data),
            isOn("skip-hash-check"),
            bump,
            values.isSet("bump-from") ? revision("bump-from") : 0,
            0,
            accounts);
    return new RestoreRequest(options, member(), isOn("fence"), isOn("if-missing"));
  }

  private RestoredMember member() {
    String name = values.text("name");
    try {
      return RestoredMember.of(
          name,
          text("initial-cluster").orElse(name + "=" + RestoredMember.DEFAULT_URL),
          values.text("initial-cluster-token"),
          Url.parseList(values.text(PEER_URLS)));
    } catch (IllegalArgumentException e) {
      throw invalid(PEER_URLS, String.valueOf(e.getMessage()));
    }
  }

  private Path logDirectory(Path data) {
    return path("wal-dir").orElse(DataDirectory.defaultLog(data));
  }

  private long revision(String flag) {
    String digits = values.text(flag);
    if (!digits.matches("\\d{1,18}")) {
      throw invalid(flag, "expected a whole number");
    }
    return Long.parseLong(digits);
  }

  private Optional<Path> path(String flag) {
    return text(flag).map(Path::of);
  }

  private Optional<String> text(String flag) {
    String text = values.isSet(flag) ? values.text(flag) : "";
    return text.isEmpty() ? Optional.empty() : Optional.of(text);
  }

  private boolean isOn(String flag) {
    return values.isSet(flag) && values.on(flag);
  }

  private OfflineFailure invalid(String flag, String why) {
    return OfflineFailure.invalid(
        "invalid value \"%s\" for --%s: %s".formatted(values.text(flag), flag, why));
  }
}
