package io.kvorum.suite.history;

import java.util.List;

/// Everything that clients of one store say about it.
record ClientHistories(
    List<RecordedOperation> operations, List<LeaseHistory> leases, List<WatchHistory> watches) {

  static ClientHistories of(List<RecordedOperation> operations) {
    return new ClientHistories(operations, List.of(), List.of());
  }
}
