package io.kvorum.suite.history;

import io.grpc.StatusRuntimeException;
import io.kvorum.suite.history.RecordedOperation.Read;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/// The operations of several clients, each recorded when it completes. Any failure makes the
/// outcome unknown: the checker allows such a write to have taken effect or not.
final class History {

  private final Queue<RecordedOperation> operations = new ConcurrentLinkedQueue<>();

  List<RecordedOperation> operations() {
    return List.copyOf(operations);
  }

  /// Asks, and records what came of it.
  RecordedOperation.Result perform(StoreClient client, RecordedOperation.Request request) {
    return record(client, request, request);
  }

  /// A lie: asks for what one member has, and records it as a read of what all agree on.
  RecordedOperation.Result performFalsified(StoreClient client, String key) {
    return record(client, new Read(Span.of(key), true, 0, 0), Read.of(key));
  }

  private RecordedOperation.Result record(
      StoreClient client, RecordedOperation.Request asked, RecordedOperation.Request recorded) {
    long invoked = System.nanoTime();
    RecordedOperation.Result result;
    try {
      result = client.ask(asked);
    } catch (StatusRuntimeException e) {
      result = new RecordedOperation.Unknown(String.valueOf(e.getStatus()));
    }
    operations.add(new RecordedOperation(recorded, result, invoked, System.nanoTime()));
    return result;
  }
}
