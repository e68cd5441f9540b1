package io.kvorum.suite.history;

import static org.assertj.core.api.Assertions.assertThat;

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
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// The checker rejects each kind of invalid history, and accepts a valid one.
final class HistoryCheckerTest {

  private static final long SECOND = 1_000_000_000;
  private static final long LATE = 3 * SECOND;
  private static final long LEASE = 77;

  /// Revision 4 is another client's, elsewhere; at 6 a transaction, at 7 a deletion, at 9 the end
  /// of a lease.
  private static final List<KeyChange> RECORD =
      List.of(
          new KeyChange(2, "k", "a"),
          new KeyChange(3, "k", "b"),
          new KeyChange(5, "j", "c"),
          new KeyChange(6, "j", "d"),
          new KeyChange(6, "k", "e"),
          new KeyChange(7, "j", null),
          new KeyChange(8, "l1", "f", LEASE),
          new KeyChange(8, "l2", "g", LEASE),
          new KeyChange(9, "l1", null),
          new KeyChange(9, "l2", null));

  /// The right `prev_kv` of each change that has one.
  private static final Map<KeyChange, KeyChange> PREVIOUS =
      Map.of(
          RECORD.get(1), RECORD.get(0),
          RECORD.get(3), RECORD.get(2),
          RECORD.get(4), RECORD.get(1),
          RECORD.get(5), RECORD.get(3),
          RECORD.get(8), RECORD.get(6),
          RECORD.get(9), RECORD.get(7));

  private static RecordedOperation at(
      long time, RecordedOperation.Request request, RecordedOperation.Result result) {
    return new RecordedOperation(request, result, time, time + 5);
  }

  private static final RecordedOperation PUT_A =
      at(0, Write.of(new Put("k", "a")), new Written(2, 0));
  private static final RecordedOperation SET_B =
      at(10, Write.swapping("k", "b", 2), new Written(3, 0));
  private static final RecordedOperation PUT_C =
      at(20, Write.of(new Put("j", "c")), new Unknown("timeout"));
  private static final RecordedOperation TRANSACT =
      at(
          30,
          new Write(
              List.of(new Guard("k", 3)),
              List.of(new Put("j", "d"), new Put("k", "e")),
              List.of(new Span("x", "z"))),
          new Written(6, 0));
  private static final RecordedOperation DELETE =
      at(40, Write.deleting(new Span("a", "k")), new Unknown("timeout"));
  private static final RecordedOperation LEASED =
      at(
          50,
          new Write(
              List.of(), List.of(new Put("l1", "f", LEASE), new Put("l2", "g", LEASE)), List.of()),
          new Written(8, 0));
  private static final List<RecordedOperation> GOOD =
      List.of(PUT_A, SET_B, PUT_C, TRANSACT, DELETE, LEASED);

  private static final Row E = new Row("k", "e", 6, 0);
  private static final LeaseHistory.Renewal GRANT = new LeaseHistory.Renewal(45, 2);
  private static final LeaseHistory LIFE =
      new LeaseHistory(LEASE, List.of(GRANT), LeaseHistory.NEVER);

  private static List<String> violationsOf(
      List<RecordedOperation> operations, List<KeyChange> record) {
    return HistoryChecker.violations(
        new ClientHistories(operations, List.of(LIFE), List.of()), record);
  }

  /// The good history with one operation more.
  private static List<String> with(RecordedOperation operation) {
    return violationsOf(Stream.concat(GOOD.stream(), Stream.of(operation)).toList(), RECORD);
  }

  /// The good history with one operation in the place of another.
  private static List<String> instead(RecordedOperation good, RecordedOperation other) {
    return violationsOf(GOOD.stream().map(one -> one.equals(good) ? other : one).toList(), RECORD);
  }

  private static List<KeyChange> without(int index) {
    var record = new ArrayList<>(RECORD);
    record.remove(index);
    return record;
  }

  @Test
  void goodHistory_hasNoViolation() {
    assertThat(violationsOf(GOOD, RECORD)).isEmpty();
    assertThat(with(at(LATE, Read.of("k"), new Seen(9, List.of(E), 1)))).isEmpty();
    var all = new Read(Span.below("k"), true, 3, 0);
    assertThat(with(at(LATE, all, new Seen(9, List.of(new Row("k", "b", 3, 0)), 1)))).isEmpty();
    assertThat(with(at(LATE, Write.deleting(Span.of("x")), new Written(9, 0)))).isEmpty();
  }

  @Test
  void staleRead_isFound() {
    var seen = new Seen(2, List.of(new Row("k", "a", 2, 0)), 1);
    assertThat(with(at(12, Read.of("k"), seen))).isEmpty();
    assertThat(with(at(LATE, new Read(Span.of("k"), true, 0, 0), seen))).isEmpty();
    assertThat(with(at(LATE, Read.of("k"), seen))).singleElement().asString().startsWith("stale");
  }

  @Test
  void staleRead_behindWhatAWatcherWasSent_isFound() {
    var seen = new Seen(7, List.of(E), 1);
    var delivery = new WatchHistory.Delivery(52, 8, RECORD.subList(6, 8), PREVIOUS);
    var watching = new WatchHistory("w", Span.below("l"), 8, List.of(delivery));
    List<RecordedOperation> operations =
        List.of(PUT_A, SET_B, PUT_C, TRANSACT, DELETE, at(53, Read.of("k"), seen));
    List<KeyChange> record = RECORD.subList(0, 8);
    assertThat(
            HistoryChecker.violations(
                new ClientHistories(operations, List.of(), List.of(watching)), record))
        .anyMatch(violation -> violation.startsWith("stale"));
  }

  @Test
  void wrongRead_isFound() {
    for (List<Row> rows :
        List.of(List.<Row>of(), List.of(new Row("k", "e", 5, 0)), List.of(E, E))) {
      assertThat(with(at(LATE, Read.of("k"), new Seen(9, rows, rows.size()))))
          .singleElement()
          .asString()
          .contains("record says");
    }
    assertThat(with(at(LATE, Read.of("k"), new Seen(9, List.of(E), 2))))
        .singleElement()
        .asString()
        .contains("record says");
  }

  /// Somebody read what was acknowledged to nobody and is gone.
  @Test
  void readOfALostWrite_isFound() {
    var seen = new Seen(5, List.of(new Row("j", "lost", 5, 0)), 1);
    assertThat(with(at(25, Read.of("j"), seen))).singleElement().asString().startsWith("read");
  }

  @Test
  void lostWrite_isFound() {
    assertThat(violationsOf(GOOD, without(1)))
        .anyMatch(violation -> violation.startsWith("acknowledged but lost"));
    assertThat(instead(DELETE, at(40, Write.deleting(Span.of("j")), new Written(7, 1)))).isEmpty();
    assertThat(
            violationsOf(
                GOOD.stream()
                    .map(one ->
                        one.equals(DELETE)
                            ? at(40, Write.deleting(Span.of("j")), new Written(7, 1))
                            : one)
                    .toList(),
                without(5)))
        .anyMatch(violation -> violation.contains("should have done"));
  }

  @Test
  void brokenTransaction_isFound() {
    assertThat(violationsOf(GOOD, without(3))).anyMatch(v -> v.contains("should have done"));
    assertThat(violationsOf(GOOD, without(4))).anyMatch(v -> v.contains("should have done"));
  }

  @Test
  void reorderedWrites_areFound() {
    RecordedOperation late = at(100, SET_B.request(), SET_B.result());
    assertThat(instead(SET_B, late)).anyMatch(violation -> violation.startsWith("stale"));
    RecordedOperation unknown = at(100, PUT_C.request(), PUT_C.result());
    assertThat(instead(PUT_C, unknown)).anyMatch(violation -> violation.startsWith("stale"));
    RecordedOperation early = at(1, LEASED.request(), LEASED.result());
    assertThat(instead(LEASED, early)).anyMatch(violation -> violation.startsWith("stale"));
  }

  @Test
  void doubledAndInventedWrites_areFound() {
    var doubled = new ArrayList<>(RECORD);
    doubled.add(new KeyChange(11, "k", "a"));
    assertThat(violationsOf(GOOD, doubled)).anyMatch(v -> v.startsWith("written twice"));
    assertThat(instead(PUT_C, TRANSACT)).anyMatch(v -> v.startsWith("nobody wrote"));
    assertThat(instead(DELETE, PUT_A)).anyMatch(v -> v.startsWith("nobody deleted"));
    var again = new ArrayList<>(RECORD);
    again.add(new KeyChange(11, "j", "h"));
    again.add(new KeyChange(12, "j", null));
    List<RecordedOperation> one =
        Stream.concat(
                GOOD.stream(), Stream.of(at(LATE, Write.of(new Put("j", "h")), new Written(11, 0))))
            .toList();
    assertThat(violationsOf(one, again)).anyMatch(v -> v.startsWith("nobody deleted"));
  }

  /// A client sent the call again, and its caller heard only of the second attempt.
  @Test
  void repeatedCall_isFound() {
    var twice = new ArrayList<>(RECORD);
    twice.add(new KeyChange(10, "j", "c"));
    RecordedOperation put = at(20, PUT_C.request(), new Written(10, 0));
    assertThat(
            violationsOf(GOOD.stream().map(one -> one.equals(PUT_C) ? put : one).toList(), twice))
        .anyMatch(v -> v.startsWith("written twice"));
    var ownValue = new CompareFailed(3, List.of(new Row("k", "b", 3, 0)));
    assertThat(instead(SET_B, at(10, SET_B.request(), ownValue)))
        .anyMatch(v -> v.startsWith("rejected but written"));
    assertThat(instead(DELETE, at(40, DELETE.request(), new Written(7, 0))))
        .anyMatch(v -> v.startsWith("nobody deleted"));
  }

  @Test
  void errorThatClaimsNoEffect_ofAnAppliedWrite_isFound() {
    var rejected = new Rejected("no leader");
    assertThat(with(at(LATE, Write.of(new Put("k", "never")), rejected))).isEmpty();
    assertThat(instead(PUT_C, at(20, PUT_C.request(), rejected)))
        .anyMatch(v -> v.startsWith("rejected but written"));
    assertThat(instead(DELETE, at(40, DELETE.request(), rejected)))
        .anyMatch(v -> v.startsWith("nobody deleted"));
  }

  @Test
  void brokenGuard_isFound() {
    assertThat(instead(SET_B, at(10, Write.swapping("k", "b", 0), new Written(3, 0))))
        .anyMatch(violation -> violation.startsWith("written though a guard"));
    Row a = new Row("k", "a", 2, 0);
    assertThat(
            instead(SET_B, at(10, Write.swapping("k", "b", 1), new CompareFailed(2, List.of(a)))))
        .anyMatch(violation -> violation.startsWith("rejected but written"));
    assertThat(with(at(12, Write.swapping("k", "n", 2), new CompareFailed(2, List.of(a)))))
        .anyMatch(violation -> violation.startsWith("rejected though"));
    assertThat(with(at(12, Write.swapping("k", "n", 1), new CompareFailed(2, List.of(E)))))
        .anyMatch(violation -> violation.startsWith("rejected showing"));
  }

  @Test
  void leaseThatEndsEarlyOrInPart_isFound() {
    RecordedOperation heard = at(SECOND, Read.of("x"), new Seen(9, List.of(), 0));
    assertThat(with(heard)).singleElement().asString().contains("before its time");
    RecordedOperation later = at(LATE, Read.of("x"), new Seen(9, List.of(), 0));
    assertThat(with(later)).isEmpty();
    var revoked = new LeaseHistory(LEASE, List.of(GRANT), 55);
    List<RecordedOperation> operations = Stream.concat(GOOD.stream(), Stream.of(heard)).toList();
    assertThat(
            HistoryChecker.violations(
                new ClientHistories(operations, List.of(revoked), List.of()), RECORD))
        .isEmpty();
    assertThat(violationsOf(GOOD, without(9))).anyMatch(v -> v.contains("but its end"));
  }

  private static WatchHistory.Delivery delivery(long revision, List<KeyChange> changes) {
    return new WatchHistory.Delivery(5 * SECOND, revision, changes, PREVIOUS);
  }

  /// What a watcher of all was sent, a batch of the record's changes for each pair of bounds.
  private static List<String> sent(int... bounds) {
    var deliveries = new ArrayList<WatchHistory.Delivery>();
    for (int i = 0; i < bounds.length; i += 2) {
      List<KeyChange> changes = RECORD.subList(bounds[i], bounds[i + 1]);
      deliveries.add(delivery(changes.getLast().revision(), changes));
    }
    return sent(deliveries);
  }

  private static List<String> sent(List<WatchHistory.Delivery> deliveries) {
    var watching = new WatchHistory("w", new Span("a", "z"), 1, deliveries);
    return HistoryChecker.violations(
        new ClientHistories(GOOD, List.of(LIFE), List.of(watching)), RECORD);
  }

  @Test
  void watcher_thatMissesOrDoublesOrSplits_isFound() {
    assertThat(sent(0, 3, 3, 6, 6, 10)).isEmpty();
    assertThat(sent(0, 3, 4, 10)).as("a revision without its first change").isNotEmpty();
    assertThat(sent(0, 2, 3, 10)).as("a gap").isNotEmpty();
    assertThat(sent(0, 3, 2, 10)).as("the same twice").isNotEmpty();
    assertThat(sent(3, 6, 0, 3)).as("out of order").isNotEmpty();
    assertThat(sent(0, 4, 4, 10)).as("half a transaction").isNotEmpty();
  }

  @Test
  void watcher_sentAWrongPrevKv_isFound() {
    var missing = new HashMap<>(PREVIOUS);
    missing.remove(RECORD.get(5));
    var stale = new HashMap<>(PREVIOUS);
    stale.put(RECORD.get(4), RECORD.get(0));
    var invented = new HashMap<>(PREVIOUS);
    invented.put(RECORD.get(2), RECORD.get(2));
    for (Map<KeyChange, KeyChange> previous : List.of(missing, stale, invented)) {
      assertThat(sent(List.of(new WatchHistory.Delivery(5 * SECOND, 9, RECORD, previous))))
          .singleElement()
          .asString()
          .contains("with prev_kv");
    }
  }

  @Test
  void watcher_toldOfProgressAheadOfChanges_isFound() {
    var changes = delivery(9, RECORD.subList(0, 3));
    assertThat(sent(List.of(changes))).isEmpty();
    assertThat(sent(List.of(changes, delivery(5, List.of())))).isEmpty();
    assertThat(sent(List.of(changes, delivery(6, List.of()))))
        .singleElement()
        .asString()
        .contains("told of revision 6");
  }
}
