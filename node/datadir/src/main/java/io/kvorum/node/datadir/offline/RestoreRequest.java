package io.kvorum.node.datadir.offline;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.node.config.Url;
import io.kvorum.node.core.kv.model.Standby;
import io.kvorum.node.datadir.ReadOnlyDirectory;
import io.kvorum.node.datadir.RestoreTarget;
import io.kvorum.node.datadir.RestoredMember;
import io.kvorum.node.datadir.StandbyRecords;
import io.kvorum.node.datadir.offline.OfflineCommand.Option;
import io.kvorum.node.datadir.offline.OfflineCommand.Report;
import io.kvorum.node.net.json.JsonTrees;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/// `kvorum node restore-snapshot`, which ctl's restores delegate to. Only this program writes data
/// directories.
final class RestoreRequest {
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
      new Option("standby-of", "", "Only follow the cluster with this ID (hex), until a cut-over.");
  private static final Option FENCE =
      new Option("fence", "false", "Reject writes, as the source of a cut-over does.");
  private static final Option COPY_OF =
      new Option(
          "copy-of", "", "The data directory that FILE was saved from; keeps its fence or import.");
  private static final Option OPERATOR_PASSWORD =
      new Option("operator-password-file", "", "Give root and the operator this password.");
  private static final Option DROP_MANAGED =
      new Option("drop-managed-users", "false", "Drop the users that the operator has made.");
  private static final Option DECLARED =
      new Option("declared-users", "", "Count these users as the operator's.");
  private static final Option MARK_COMPACTED =
      new Option("mark-compacted", "false", "With --bump-revision: compact all older revisions.");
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
              OPERATOR_PASSWORD,
              DROP_MANAGED,
              DECLARED,
              FENCE,
              COPY_OF,
              COMPACT,
              IF_MISSING,
              OfflineCommand.RESULT_FILE),
          RestoreRequest::run);

  private RestoreRequest() {}

  private static Report run(OfflineArguments arguments, OfflineProgress progress) {
    Restore.Options options = options(arguments);
    RestoredMember member = member(arguments);
    Path data = options.dataDirectory();
    boolean ifMissing = arguments.isOn(IF_MISSING);
    Optional<String> earlier =
        ifMissing ? RestoreTarget.finished(data, member.identity()) : Optional.empty();
    if (earlier.isPresent()) {
      return report("already restored", JsonTrees.parseObject(earlier.get()), data);
    }
    RestoreTarget.requireFree(data, options.logDirectory(), ifMissing);
    var restore = new Restore(options, migration(arguments, progress), member, progress);
    return report("restored", restore.run(), data);
  }

  private static Restore.Migration migration(OfflineArguments arguments, OfflineProgress progress) {
    boolean fences = arguments.isOn(FENCE);
    Path original = arguments.path(COPY_OF).orElse(null);
    if (original == null) {
      return new Restore.Migration(fences, standby(arguments), List.of());
    }
    ReadOnlyDirectory directory =
        ReadOnlyDirectory.find(original, original.resolve("member/log"))
            .orElseThrow(() -> Inspection.empty(original));
    return ReplayedMember.read(
        new ReplayedMember.Source(
            directory, false, arguments.file().toAbsolutePath().resolveSibling("")),
        progress,
        member -> Restore.Migration.of(member.view(), fences));
  }

  private static Standby standby(OfflineArguments arguments) {
    String source = arguments.text(STANDBY);
    if (!source.matches("\\p{XDigit}{0,16}")) {
      throw arguments.invalid(STANDBY, "expected a hexadecimal ID");
    }
    return source.isEmpty()
        ? Standby.NONE
        : StandbyRecords.following(Long.parseUnsignedLong(source, 16));
  }

  private static Report report(String verb, ObjectNode result, Path data) {
    String compacted =
        result.has("compactRevision")
            ? " (compacted at %s)".formatted(JsonTrees.number(result, "compactRevision"))
            : "";
    return new Report(
        result,
        "",
        "%s %s keys and %s leases at revision %s%s into %s\n"
            .formatted(
                verb,
                JsonTrees.number(result, "keys"),
                JsonTrees.number(result, "leases"),
                JsonTrees.number(result, "revision"),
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
    // An import keeps its source's revisions. A copy of a standby may have missed the opening.
    boolean isImport = !arguments.text(STANDBY).isEmpty();
    boolean bumps = bump > 0 && !isImport;
    return new Restore.Options(
        arguments.file(),
        data,
        arguments.logDirectory(data),
        arguments.isOn(SKIP_HASH_CHECK),
        bumps ? bump : 0,
        arguments.number(BUMP_FROM),
        arguments.number(COMPACT),
        new OperatorAccounts(
            arguments.isOn(DROP_MANAGED),
            List.of(arguments.text(DECLARED).split(",", -1)),
            arguments.path(OPERATOR_PASSWORD).orElse(null)));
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
