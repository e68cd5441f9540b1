package io.kvorum.suite.history;

import io.kvorum.suite.history.RecordedOperation.CompareFailed;
import io.kvorum.suite.history.RecordedOperation.Guard;
import io.kvorum.suite.history.RecordedOperation.Put;
import io.kvorum.suite.history.RecordedOperation.Read;
import io.kvorum.suite.history.RecordedOperation.Rejected;
import io.kvorum.suite.history.RecordedOperation.Row;
import io.kvorum.suite.history.RecordedOperation.Seen;
import io.kvorum.suite.history.RecordedOperation.Unknown;
import io.kvorum.suite.history.RecordedOperation.Write;
import io.kvorum.suite.history.RecordedOperation.Written;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// Checks that a history is linearizable and durable, given the store's log of changes.
///
/// Revisions already define a total order, so no search is needed. The checker verifies that:
///
/// - The order explains every response. Each acknowledged write is at its reported revision,
///   complete and alone. Each guard saw the preceding state. Each read equals the state at its
///   revision.
/// - The log has no write that was never sent, was rejected, or appears twice.
/// - The order respects real time. An operation's revision is at least as high as any revision
///   observed before it began, and higher if it is a write.
///
/// The check is exact for transactions on any keys, and linear in the size of the history. It never
/// accepts a history that is not linearizable.
///
/// A deletion has no value that identifies its author. So unanswered deletions and lease
/// expirations are matched with the remaining entries of the log.
public final class HistoryChecker {

  private static final int SHOWN_VIOLATIONS = 20;

  private final ClientHistories testimony;
  private final ChangeLog chronicle;
  private final ObservedRevisions evidence;

  /// Revision → the write that made it.
  private final Map<Long, RecordedOperation> claimed = new TreeMap<>();

  /// Deletions without an answer.
  private final List<RecordedOperation> doubtful = new ArrayList<>();

  private final List<String> violations = new ArrayList<>();

  private HistoryChecker(ClientHistories testimony, List<KeyChange> record) {
    this.testimony = testimony;
    this.chronicle = new ChangeLog(record);
    this.evidence = ObservedRevisions.of(testimony);
  }

  /// The violations found, in plain words; empty when the history is good.
  static List<String> violations(ClientHistories testimony, List<KeyChange> record) {
    var checker = new HistoryChecker(testimony, record);
    checker.violations.addAll(checker.chronicle.flaws());
    testimony.operations().forEach(checker::explain);
    checker.explainRest();
    testimony.operations().forEach(checker::respectRealTime);
    checker.violations.addAll(
        WatchHistoryChecker.violations(testimony.watches(), checker.chronicle));
    return checker.violations.stream().limit(SHOWN_VIOLATIONS).toList();
  }

  private void explain(RecordedOperation operation) {
    switch (operation.request()) {
      case Read read -> {
        if (operation.result() instanceof Seen seen) {
          explainRead(operation, read, seen);
        }
      }
      case Write write -> explainWrite(operation, write);
    }
  }

  private void explainRead(RecordedOperation operation, Read read, Seen seen) {
    long revision = read.atRevision() == 0 ? seen.revision() : read.atRevision();
    List<Row> all = chronicle.state(read.span(), revision);
    List<Row> shown = read.limit() == 0 ? all : all.stream().limit(read.limit()).toList();
    if (!shown.equals(seen.rows()) || all.size() != seen.count()) {
      violated("read " + operation + " but the record says " + all);
    }
  }

  private void explainWrite(RecordedOperation operation, Write write) {
    long found = recorded(write);
    switch (operation.result()) {
      case Written written -> {
        if (!write.puts().isEmpty() && found == 0) {
          violated("acknowledged but lost: " + operation);
        } else if (found != 0 && found != written.revision()) {
          violated("acknowledged otherwise than recorded: %s, %d".formatted(operation, found));
        } else {
          explainAcknowledged(operation, write, written);
        }
      }
      case CompareFailed rejected -> {
        if (found != 0) {
          violated("rejected but written: " + operation + ", " + chronicle.commit(found));
        }
        explainRejection(operation, write, rejected);
      }
      case Rejected _ -> {
        if (found != 0) {
          violated("rejected but written: " + operation + ", " + chronicle.commit(found));
        }
      }
      case Unknown _ -> {
        if (found != 0) {
          explainCommit(operation, write, found);
        } else if (write.puts().isEmpty()) {
          doubtful.add(operation);
        }
      }
      case Seen _ -> throw new IllegalArgumentException("a write shows nothing: " + operation);
    }
  }

  /// The revision at which one of the values was written, 0 if none was.
  private long recorded(Write write) {
    return write.puts().stream()
        .mapToLong(put -> chronicle.revisionOf(put.value()))
        .max()
        .orElse(0);
  }

  private void explainAcknowledged(RecordedOperation operation, Write write, Written written) {
    if (!write.puts().isEmpty() || written.deleted() > 0) {
      explainCommit(operation, write, written.revision());
      long gone = chronicle.commit(written.revision()).stream().filter(KeyChange::deletes).count();
      if (gone != written.deleted()) {
        violated("deleted %d keys: %s".formatted(gone, operation));
      }
    } else if (!effects(write, written.revision() + 1).isEmpty()
        || !hold(write.guards(), written.revision())) {
      violated("did nothing though there was something to do: " + operation);
    }
  }

  /// The commit is this write's alone, it is all of it, and every guard held before.
  private void explainCommit(RecordedOperation operation, Write write, long revision) {
    RecordedOperation other = claimed.putIfAbsent(revision, operation);
    if (other != null) {
      violated("two writes at one revision: " + other + " and " + operation);
    }
    Set<KeyChange> actual = new HashSet<>(chronicle.commit(revision));
    Set<KeyChange> expected = effects(write, revision);
    if (!actual.equals(expected)) {
      violated("%s should have done %s but did %s".formatted(operation, expected, actual));
    }
    if (!hold(write.guards(), revision - 1)) {
      violated("written though a guard did not hold: " + operation);
    }
  }

  private Set<KeyChange> effects(Write write, long revision) {
    var effects = new HashSet<KeyChange>();
    for (Put put : write.puts()) {
      effects.add(new KeyChange(revision, put.key(), put.value(), put.lease()));
    }
    for (Span span : write.deletes()) {
      chronicle
          .state(span, revision - 1)
          .forEach(row -> effects.add(new KeyChange(revision, row.key(), null)));
    }
    return effects;
  }

  private boolean hold(List<Guard> guards, long revision) {
    return guards.stream()
        .allMatch(guard -> chronicle.modRevision(guard.key(), revision) == guard.modRevision());
  }

  private void explainRejection(RecordedOperation operation, Write write, CompareFailed rejected) {
    if (hold(write.guards(), rejected.revision())) {
      violated("rejected though the guards hold at its revision: " + operation);
    }
    var shown = new ArrayList<Row>();
    for (Guard guard : write.guards()) {
      shown.addAll(chronicle.state(Span.of(guard.key()), rejected.revision()));
    }
    if (!shown.equals(rejected.rows())) {
      violated("rejected showing what the record does not say: " + operation + ", " + shown);
    }
  }

  /// Finds who did what no answer names: leases that ended, and deletions without an answer.
  private void explainRest() {
    var leases = new LeaseHistoryChecker(testimony.leases(), chronicle, evidence);
    var orphans = new ArrayList<Long>();
    chronicle
        .commits()
        .forEach((revision, changes) -> {
          if (claimed.containsKey(revision)) {
            return;
          }
          if (!changes.stream().allMatch(KeyChange::deletes)) {
            violated("nobody wrote " + changes);
          } else if (!leases.explains(revision, changes)) {
            orphans.add(revision);
          }
        });
    violations.addAll(leases.violations());
    var matching = new HashMap<RecordedOperation, Long>();
    for (long revision : orphans) {
      if (!match(revision, matching, new HashSet<>())) {
        violated("nobody deleted " + chronicle.commit(revision));
      }
    }
  }

  /// Gives the commit to a deletion that may have made it, moving others where that helps.
  private boolean match(
      long revision, Map<RecordedOperation, Long> matching, Set<RecordedOperation> tried) {
    for (RecordedOperation operation : doubtful) {
      if (mayHaveMade(operation, revision) && tried.add(operation)) {
        @Nullable Long other = matching.get(operation);
        if (other == null || match(other, matching, tried)) {
          matching.put(operation, revision);
          return true;
        }
      }
    }
    return false;
  }

  private boolean mayHaveMade(RecordedOperation operation, long revision) {
    Write write = (Write) operation.request();
    return evidence.highestBefore(operation.invoked()) < revision
        && hold(write.guards(), revision - 1)
        && effects(write, revision).equals(Set.copyOf(chronicle.commit(revision)));
  }

  /// An operation's revision is at least the highest one that was known when it began. A write's is
  /// greater: nobody has heard of it before it was asked for.
  private void respectRealTime(RecordedOperation operation) {
    boolean claims = claims(operation);
    long revision = claims ? claimedBy(operation) : ObservedRevisions.told(operation.result());
    boolean mayBeStale =
        operation.request() instanceof Read read && (read.serializable() || read.atRevision() > 0);
    if (revision == 0 || mayBeStale) {
      return;
    }
    long highest = evidence.highestBefore(operation.invoked());
    if (revision < highest) {
      violated("stale: revision " + highest + " had been answered before " + operation);
    } else if (claims && revision == highest) {
      violated("revision " + highest + " had been answered before it was asked for: " + operation);
    }
  }

  private boolean claims(RecordedOperation operation) {
    return operation.request() instanceof Write && claimedBy(operation) > 0;
  }

  private long claimedBy(RecordedOperation operation) {
    Write write = (Write) operation.request();
    long revision =
        operation.result() instanceof Written written ? written.revision() : recorded(write);
    return operation.equals(claimed.get(revision)) ? revision : 0;
  }

  private void violated(String what) {
    violations.add(what);
  }
}
