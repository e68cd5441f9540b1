package io.kvorum.plugin;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.google.protobuf.ByteString;
import io.kvorum.node.client.compat.GoText;
import io.kvorum.node.client.keys.KeySpan;
import io.kvorum.plugin.AuditLine.Write;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Finds what the audit log says about one key. It takes the lines of all members in any order, and
/// keeps only those that may concern the key. It has no I/O, and is not thread-safe.
///
/// The end of a lease names no keys, and another member may have logged the put. So the ends of all
/// leases are kept, and are matched when the lines are in order.
final class KeyHistory {
  /// So many lines take about 200 MB.
  private static final int MAX_KEPT_LINES = 300_000;

  private static final int MAX_NAMED_CALLS = 5;

  /// One thing that has happened to the key, or may have, or was denied.
  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  record Change(Instant time, String user, String client, @Nullable Long revision, String what) {}

  /// The output of `audit`.
  ///
  /// @param notes why changes may be missing
  record View(String key, List<Change> changes, List<String> notes) {
    String text() {
      var rows = new ArrayList<List<String>>();
      rows.add(List.of("TIME", "USER", "CLIENT", "REVISION", "WHAT"));
      for (Change change : changes) {
        rows.add(
            List.of(
                change.time().truncatedTo(ChronoUnit.SECONDS).toString(),
                change.user().isEmpty() ? "-" : change.user(),
                change.client().isEmpty() ? "-" : change.client(),
                change.revision() == null ? "-" : change.revision().toString(),
                change.what()));
      }
      return (changes.isEmpty()
              ? "No audit line names %s. That does not mean that nobody changed it.\n"
                  .formatted(key)
              : OutputOption.table(rows))
          + notes.stream().map(note -> "Note: " + note + "\n").collect(Collectors.joining());
    }
  }

  private enum Match {
    NO,
    /// The line has only the beginning of a long key.
    PERHAPS,
    YES
  }

  private final ByteString key;

  /// A set, because saved files may overlap.
  private final Set<AuditLine> kept = new LinkedHashSet<>();

  private long damaged;

  KeyHistory(ByteString key) {
    this.key = key;
  }

  /// Takes a line of the audit log.
  void add(String text) {
    AuditLine line = AuditLine.parse(text).orElse(null);
    if (line == null) {
      damaged++;
    } else if (line.lost() > 0 || mayHideKey(line) || namesKey(line) || endsLease(line)) {
      kept.add(line);
    }
    if (kept.size() > MAX_KEPT_LINES) {
      throw new PluginException(
          "more than %d audit lines may concern this key; pass those of a shorter time with --file"
              .formatted(MAX_KEPT_LINES));
    }
  }

  private boolean namesKey(AuditLine line) {
    return counts(line) && line.writes().stream().anyMatch(write -> match(write) != Match.NO);
  }

  private boolean mayHideKey(AuditLine line) {
    return line.mayHaveEffect() && !line.isComplete() && !namesKey(line);
  }

  private static boolean endsLease(AuditLine line) {
    return counts(line) && !line.endedLease().isEmpty();
  }

  private static boolean counts(AuditLine line) {
    return line.mayHaveEffect() || line.isDenied();
  }

  private Match match(Write write) {
    return switch (write) {
      case Write.Put put -> match(put.key());
      case Write.Delete(_, _, Long deleted) when deleted != null && deleted == 0 -> Match.NO;
      case Write.Delete(LoggedKey start, LoggedKey end, _) ->
          end == null ? match(start) : match(start, end);
    };
  }

  private Match match(LoggedKey logged) {
    return logged.is(key) ? Match.YES : logged.mayBe(key) ? Match.PERHAPS : Match.NO;
  }

  private Match match(LoggedKey start, LoggedKey end) {
    if (start.isAfter(key) || !(end.is(KeySpan.ZERO) || end.isAfter(key) || end.mayBe(key))) {
      return Match.NO;
    }
    return start.mayBe(key) || end.mayBe(key) ? Match.PERHAPS : Match.YES;
  }

  /// @param coverage what the source of the lines says about them
  View view(List<String> coverage) {
    var replay = new Replay();
    List<AuditLine> lines = inOrder();
    lines.stream().filter(KeyHistory::counts).forEach(replay::take);
    return new View(
        GoText.quote(key),
        replay.changes,
        Stream.concat(
                Stream.of(replay.unmatchedLeases(), hidden(lines), lost(lines), damaged())
                    .flatMap(Optional::stream),
                coverage.stream())
            .toList());
  }

  /// The members' clocks differ, so only a line without a revision is placed by its time.
  private List<AuditLine> inOrder() {
    var revisions = new TreeMap<Instant, Long>(Map.of(Instant.MIN, 0L));
    kept.stream()
        .filter(line -> line.revision() > 0)
        .forEach(line -> revisions.merge(line.time(), line.revision(), Math::max));
    return kept.stream()
        .sorted(
            Comparator.comparingLong((AuditLine line) ->
                    line.revision() > 0
                        ? line.revision()
                        : revisions.floorEntry(line.time()).getValue())
                .thenComparing(line -> line.revision() == 0)
                .thenComparing(AuditLine::time))
        .toList();
  }

  private Optional<String> hidden(List<AuditLine> lines) {
    List<String> calls =
        lines.reversed().stream()
            .filter(this::mayHideKey)
            .map(line ->
                (line.revision() > 0 ? "revision " + line.revision() : "a call at " + line.time())
                    + (line.user().isEmpty() ? "" : " by " + line.user()))
            .toList();
    if (calls.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        "Some lines do not list all keys of their call, so these calls may have changed the key too: %s%s."
            .formatted(
                calls.stream().limit(MAX_NAMED_CALLS).collect(Collectors.joining(", ")),
                calls.size() > MAX_NAMED_CALLS
                    ? ", and %d earlier".formatted(calls.size() - MAX_NAMED_CALLS)
                    : ""));
  }

  private static Optional<String> lost(List<AuditLine> lines) {
    return lines.stream()
        .filter(line -> line.lost() > 0)
        .map(AuditLine::time)
        .max(Comparator.naturalOrder())
        .map(last ->
            "The members dropped %s because their log was too slow, the last time before %s."
                .formatted(
                    OutputOption.count(lines.stream().mapToLong(AuditLine::lost).sum(), "line"),
                    last));
  }

  private Optional<String> damaged() {
    return Optional.of(damaged)
        .filter(count -> count > 0)
        .map(count -> "%s could not be read.".formatted(OutputOption.count(count, "damaged line")));
  }

  /// Follows the key through the lines, in order of revision.
  private final class Replay {
    private final List<Change> changes = new ArrayList<>();

    /// The leases that the key may have. The empty text stands for no lease.
    private final Set<String> leases = new LinkedHashSet<>();

    /// Whether the key is known to exist.
    private boolean exists;

    /// Whether a change has shown which lease the key has. Until then it may have any.
    private boolean knowsLease;

    /// How many leases have ended, and deleted keys, before that.
    private long endedLeases;

    void take(AuditLine line) {
      for (Write write : line.writes()) {
        Match match = match(write);
        if (match != Match.NO) {
          take(line, write, doubts(line, match));
        }
      }
      if (endsLease(line) && leases.contains(line.endedLease())) {
        takeEndOfLease(line);
      } else if (endsLease(line) && line.revision() > 0 && !knowsLease) {
        endedLeases++;
      }
    }

    private void take(AuditLine line, Write write, List<String> doubts) {
      switch (write) {
        case Write.Put put -> {
          String lease = put.lease().isEmpty() ? "" : " with lease " + put.lease();
          if (report(line, "put" + lease, doubts)) {
            exists = true;
            if (!put.keepsLease()) {
              forgetLeases();
            }
          }
          if (!line.isDenied() && !put.keepsLease()) {
            leases.add(put.lease());
          }
        }
        case Write.Delete delete -> {
          // A range names no keys.
          boolean mayBeAbsent = delete.end() != null && !exists && !line.isDenied();
          String what = line.isDenied() ? "delete" : "deleted";
          deleted(
              line,
              what + range(delete) + (mayBeAbsent ? ", if the key existed then" : ""),
              doubts);
        }
      }
    }

    private void takeEndOfLease(AuditLine line) {
      List<String> doubts = doubts(line, Match.YES);
      if (leases.size() > 1 || !exists) {
        doubts.add("the key may not have had that lease then");
      }
      String form =
          line.isDenied()
              ? "revoke its lease %s"
              : line.method().equals(AuditLine.EXPIRY)
                  ? "deleted when its lease %s expired"
                  : "deleted when its lease %s was revoked";
      deleted(line, form.replace("%s", line.endedLease()), doubts);
    }

    private void deleted(AuditLine line, String what, List<String> doubts) {
      if (report(line, what, doubts)) {
        forgetLeases();
      }
      exists = exists && line.isDenied();
    }

    private void forgetLeases() {
      leases.clear();
      knowsLease = true;
    }

    /// Adds a change, and returns whether it has certainly happened.
    private boolean report(AuditLine line, String what, List<String> doubts) {
      String text =
          line.isDenied()
              ? "denied: " + what
              : doubts.isEmpty()
                  ? what
                  : "perhaps %s: %s".formatted(what, String.join("; ", doubts));
      Long revision = line.revision() > 0 ? line.revision() : null;
      changes.add(new Change(line.time(), line.user(), line.client(), revision, text));
      return !line.isDenied() && doubts.isEmpty();
    }

    Optional<String> unmatchedLeases() {
      return Optional.of(endedLeases)
          .filter(count -> count > 0)
          .map(count ->
              "%s ended and took keys along before the lines show which lease this key had."
                  .formatted(OutputOption.count(count, "lease")));
    }
  }

  private static List<String> doubts(AuditLine line, Match match) {
    var doubts = new ArrayList<String>();
    if (line.result().equals("unknown")) {
      doubts.add("the call's result is unknown");
    }
    if (line.isBranchUnknown()) {
      doubts.add("the log does not say which branch of the transaction ran");
    }
    if (match == Match.PERHAPS) {
      doubts.add("the log has only the beginning of the key");
    }
    return doubts;
  }

  private static String range(Write.Delete delete) {
    LoggedKey start = delete.key();
    LoggedKey end = delete.end();
    if (end == null) {
      return "";
    }
    String range;
    if (end.is(KeySpan.ZERO)) {
      range = start.is(KeySpan.ZERO) ? "all keys" : "all keys from " + start.text();
    } else if (!start.isCut() && end.is(KeySpan.endOfPrefix(start.bytes()))) {
      range = "the prefix " + start.text();
    } else {
      range = "the range from %s to %s".formatted(start.text(), end.text());
    }
    return " with "
        + range
        + (delete.deleted() == null
            ? ""
            : " (" + OutputOption.count(delete.deleted(), "key") + ")");
  }
}
