package io.kvorum.suite.history;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.kvorum.suite.history.RecordedOperation.Read;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Function;

/// The operations of several clients, each recorded when it completes. A failure makes the outcome
/// unknown, so the checker allows such a write to have taken effect or not, unless the error claims
/// that it had no effect.
final class History {

  /// The codes that blame the request or the state that it met.
  private static final Set<Status.Code> CODES_OF_NO_EFFECT =
      Set.of(
          Status.Code.INVALID_ARGUMENT,
          Status.Code.NOT_FOUND,
          Status.Code.ALREADY_EXISTS,
          Status.Code.FAILED_PRECONDITION,
          Status.Code.OUT_OF_RANGE,
          Status.Code.PERMISSION_DENIED,
          Status.Code.UNAUTHENTICATED,
          Status.Code.UNIMPLEMENTED);

  /// The texts by which etcd and its clients say that a request was never proposed.
  private static final Set<String> TEXTS_OF_NO_EFFECT =
      Set.of(
          "etcdserver: no leader",
          "etcdserver: too many requests",
          "etcdserver: rpc not supported for learner",
          "there is no address available",
          "there is no connection available");

  private final Queue<RecordedOperation> operations = new ConcurrentLinkedQueue<>();

  List<RecordedOperation> operations() {
    return List.copyOf(operations);
  }

  /// Asks, and records what came of it.
  RecordedOperation.Result perform(StoreClient client, RecordedOperation.Request request) {
    return perform(client::ask, request);
  }

  /// The same through any client.
  RecordedOperation.Result perform(
      Function<RecordedOperation.Request, RecordedOperation.Result> client,
      RecordedOperation.Request request) {
    long invoked = System.nanoTime();
    RecordedOperation.Result result;
    try {
      result = client.apply(request);
    } catch (StatusRuntimeException e) {
      String why = String.valueOf(e.getStatus());
      result =
          claimsNoEffect(e.getStatus())
              ? new RecordedOperation.Rejected(why)
              : new RecordedOperation.Unknown(why);
    }
    operations.add(new RecordedOperation(request, result, invoked, System.nanoTime()));
    return result;
  }

  /// A lie: asks for what one member has, and records it as a read of what all agree on.
  RecordedOperation.Result performFalsified(StoreClient client, String key) {
    return perform(_ -> client.ask(new Read(Span.of(key), true, 0, 0)), Read.of(key));
  }

  /// Whether a caller may conclude from this error that the request had no effect.
  static boolean claimsNoEffect(Status status) {
    return CODES_OF_NO_EFFECT.contains(status.getCode())
        || TEXTS_OF_NO_EFFECT.contains(String.valueOf(status.getDescription()));
  }
}
