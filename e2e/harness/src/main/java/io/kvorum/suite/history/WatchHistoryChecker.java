package io.kvorum.suite.history;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/// Checks that watchers received every change once, in order, in whole revisions and with the right
/// `prev_kv`, and that no progress notification came ahead of its changes. This must also hold
/// across a failover.
final class WatchHistoryChecker {

  private final ChangeLog chronicle;
  private final List<String> violations = new ArrayList<>();

  private WatchHistoryChecker(ChangeLog chronicle) {
    this.chronicle = chronicle;
  }

  static List<String> violations(List<WatchHistory> watches, ChangeLog chronicle) {
    var checker = new WatchHistoryChecker(chronicle);
    watches.forEach(checker::explain);
    return checker.violations;
  }

  private void explain(WatchHistory watching) {
    long seen = watching.startRevision() - 1;
    for (WatchHistory.Delivery delivery : watching.deliveries()) {
      List<KeyChange> expected = chronicle.between(watching.span(), seen, reached(delivery));
      if (!expected.equals(delivery.changes())) {
        violations.add(
            "%s had all up to revision %d, was then sent %s and told of revision %d, but the record says %s"
                .formatted(
                    watching.watcher(), seen, delivery.changes(), delivery.revision(), expected));
        return;
      }
      explainPrevious(watching.watcher(), delivery);
      seen = Math.max(seen, reached(delivery));
    }
  }

  private void explainPrevious(String watcher, WatchHistory.Delivery delivery) {
    for (KeyChange change : delivery.changes()) {
      KeyChange expected = chronicle.at(change.key(), change.revision() - 1);
      KeyChange sent = delivery.previous().get(change);
      if (!Objects.equals(sent, expected)) {
        violations.add(
            "%s was sent %s with prev_kv %s, but the record says %s"
                .formatted(watcher, change, sent, expected));
      }
    }
  }

  /// Up to where the watcher has everything behind a delivery. Changes come as they are applied:
  /// the response's own revision may be ahead of them, where progress is told it may not.
  private static long reached(WatchHistory.Delivery delivery) {
    return delivery.changes().isEmpty()
        ? delivery.revision()
        : delivery.changes().getLast().revision();
  }
}
