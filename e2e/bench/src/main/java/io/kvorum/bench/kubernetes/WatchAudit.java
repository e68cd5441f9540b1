package io.kvorum.bench.kubernetes;

import io.kvorum.node.proto.mvcc.Event;
import java.util.BitSet;
import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.function.Consumer;

/// Holds the events of one watch against the acknowledged writes of its range.
///
/// Each write has a revision of its own. Its answer and its event arrive in either order. The lag
/// is the time from the answer to the event. An event without an answer is not a fault, because a
/// write that failed may have taken effect.
final class WatchAudit {

  static final String MISSING = "a watch skipped an event";
  static final String DISORDERED = "a watch got an event twice or out of order";
  static final String NO_PREVIOUS = "an event lacks the previous value";

  private record Answer(long revision, long nanos) {}

  private final long startRevision;
  private final Consumer<String> faults;

  /// The revisions of the events so far, counted from the start.
  private final BitSet seen = new BitSet();

  /// The writes that were answered before their events came. Invariant: all are above `newest`.
  private final PriorityQueue<Answer> awaited =
      new PriorityQueue<>(Comparator.comparingLong(Answer::revision));

  private long newest;
  private long worstLagNanos;

  WatchAudit(long startRevision, Consumer<String> faults) {
    this.startRevision = startRevision;
    this.faults = faults;
    this.newest = startRevision - 1;
  }

  void acknowledged(long revision, long now) {
    if (revision > newest) {
      awaited.add(new Answer(revision, now));
    } else if (revision < startRevision || !seen.get(Math.toIntExact(revision - startRevision))) {
      faults.accept(MISSING);
    }
  }

  void received(Event event, long now) {
    long revision = event.getKv().getModRevision();
    if (revision <= newest) {
      faults.accept(DISORDERED);
      return;
    }
    if (event.getKv().getCreateRevision() != revision && !event.hasPrevKv()) {
      faults.accept(NO_PREVIOUS);
    }
    newest = revision;
    seen.set(Math.toIntExact(revision - startRevision));
    while (!awaited.isEmpty() && awaited.element().revision() <= revision) {
      Answer answer = awaited.remove();
      worstLagNanos = Math.max(worstLagNanos, now - answer.nanos());
      if (answer.revision() < revision) {
        faults.accept(MISSING);
      }
    }
  }

  void forgetLag() {
    worstLagNanos = 0;
  }

  boolean hasCaughtUp() {
    return awaited.isEmpty();
  }

  /// The longest lag so far, including the wait for the next event.
  long worstLagNanos(long now) {
    return hasCaughtUp() ? worstLagNanos : Math.max(worstLagNanos, now - awaited.element().nanos());
  }
}
