package io.kvorum.suite.history;

import java.util.List;

/// The recorded histories of all clients of one store.
record ClientHistories(
    List<RecordedOperation> operations, List<LeaseHistory> leases, List<WatchHistory> watches) {

  static ClientHistories of(List<RecordedOperation> operations) {
    return new ClientHistories(operations, List.of(), List.of());
  }
}
