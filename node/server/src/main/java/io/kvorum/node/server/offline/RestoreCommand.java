package io.kvorum.node.server.offline;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.kvorum.node.runtime.config.Url;
import io.kvorum.node.server.bootstrap.RestoreTarget;
import io.kvorum.node.server.bootstrap.RestoredMember;
import io.kvorum.node.server.offline.OfflineCommand.Option;
import io.kvorum.node.server.offline.OfflineCommand.Report;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/// `kvorum node restore-snapshot`, which ctl's restores delegate to. Only this program writes data
/// directories.
final class RestoreCommand {
  private static final String DEFAULT_URL = "http://localhost:2380";

  private static final Option NAME = new Option("name", "default", "The member's name.");
  private static final Option DATA_DIR =
      new Option("data-dir", "", "The data directory to create; NAME.etcd by default.");
  private static final Option CLUSTER =
      new Option("initial-cluster", "", "NAME=PEER_URL of every member; this one by default.");
  private static final Option TOKEN =
      new Option("initial-cluster-token", "etcd-cluster", "Makes the new IDs unique.");
  private static final Option PEER_URLS =
      new Option("initial-advertise-peer-urls", DEFAULT_URL, "This member's peer URLs.");
  private static final Option SKIP_HASH_CHECK =
      new Option("skip-hash-check", "false", "Accept a file without a valid hash.");
  private static final Option BUMP =
      new Option("bump-revision", "0", "Raise the revision by this amount.");
  private static final Option BUMP_FROM =
      new Option(
          "bump-from", "0", "With --bump-revision: count from this revision if it is higher.");
  private static final Option STANDBY =
      new Option(
          "standby", "false", "Take writes only from `ctl migrate follow`, until its cut-over.");
  private static final Option MARK_COMPACTED =
      new Option("mark-compacted", "false", "With --bump-revision: compact all older revisions.");
  private static final Option LEASE_GRACE =
      new Option("lease-grace", "0", "No lease expires for this many seconds after the start.");
  private static final Option COMPACT =
      new Option("compact", "0", "Compact at this revision, and remove the older history.");
  private static final Option IF_MISSING =
      new Option(
          "if-missing",
          "false",
          "Succeed if this member is restored already, and begin an unfinished restore again.");

  static final OfflineCommand RESTORE =
      new OfflineCommand(
          "restore-snapshot",
          true,
          """
          Creates the data directory of a new cluster's member from a backup in etcd's format.
          Restore the same file for every member.
          """,
          List.of(
              NAME,
              DATA_DIR,
              OfflineCommand.WAL_DIR,
              CLUSTER,
              TOKEN,
              PEER_URLS,
              SKIP_HASH_CHECK,
              BUMP,
              BUMP_FROM,
              MARK_COMPACTED,
              STANDBY,
              LEASE_GRACE,
              COMPACT,
              IF_MISSING,
              OfflineCommand.RESULT_FILE),
          RestoreCommand::run);

  private RestoreCommand() {}

  private static Report run(OfflineArguments arguments, ProgressLines progress) {
    Restore.Options options = options(arguments);
    RestoredMember member = member(arguments);
    Path data = options.dataDirectory();
    boolean ifMissing = arguments.isOn(IF_MISSING);
    Optional<String> earlier =
        ifMissing ? RestoreTarget.finished(data, member.identity()) : Optional.empty();
    if (earlier.isPresent()) {
      return report(
          "already restored", JsonParser.parseString(earlier.get()).getAsJsonObject(), data);
    }
    RestoreTarget.requireFree(data, options.logDirectory(), ifMissing);
    return report("restored", new Restore(options, member, progress).run(), data);
  }

  private static Report report(String verb, JsonObject result, Path data) {
    String compacted =
        result.has("compactRevision")
            ? " (compacted at %s)".formatted(result.get("compactRevision"))
            : "";
    return new Report(
        result,
        "",
        "%s %s keys and %s leases at revision %s%s into %s\n"
            .formatted(
                verb,
                result.get("keys"),
                result.get("leases"),
                result.get("revision"),
                compacted,
                data));
  }

  private static Restore.Options options(OfflineArguments arguments) {
    Path data = arguments.path(DATA_DIR).orElse(Path.of(arguments.text(NAME) + ".etcd"));
    long bump = arguments.number(BUMP);
    if ((bump > 0) != arguments.isOn(MARK_COMPACTED)) {
      throw OfflineFailure.invalid(
          "--bump-revision and --mark-compacted must be set together, so that old"
              + " watches are cancelled and no revision is reused");
    }
    return new Restore.Options(
        arguments.file(),
        data,
        arguments.logDirectory(data),
        arguments.isOn(SKIP_HASH_CHECK),
        bump,
        bump > 0 ? arguments.number(BUMP_FROM) : 0,
        arguments.number(COMPACT),
        arguments.number(LEASE_GRACE),
        arguments.isOn(STANDBY));
  }

  private static RestoredMember member(OfflineArguments arguments) {
    String name = arguments.text(NAME);
    String cluster = arguments.text(CLUSTER);
    try {
      return RestoredMember.of(
          name,
          cluster.isEmpty() ? name + "=" + DEFAULT_URL : cluster,
          arguments.text(TOKEN),
          Url.parseList(arguments.text(PEER_URLS)));
    } catch (IllegalArgumentException e) {
      throw arguments.invalid(PEER_URLS, String.valueOf(e.getMessage()));
    }
  }
}
