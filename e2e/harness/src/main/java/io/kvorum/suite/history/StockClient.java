package io.kvorum.suite.history;

import java.time.Duration;
import java.util.List;

/// One instance of a client library that users have, with default settings and all endpoints. Many
/// threads share it. Unlike [StoreClient], it repeats calls as its makers saw fit.
///
/// A call that fails throws a `StatusRuntimeException` with the code and text that the library
/// gave.
public abstract class StockClient implements AutoCloseable {

  /// Long enough for an election on a loaded machine. The Go client repeats a call only while its
  /// caller still waits.
  static final Duration TIMEOUT = Duration.ofSeconds(30);

  abstract RecordedOperation.Result ask(RecordedOperation.Request request);

  /// Asks the cluster to remove a member.
  public abstract void removeMember(long id);

  /// From now on it uses these endpoints, each `host:port`.
  public abstract void setEndpoints(List<String> endpoints);

  @Override
  public abstract void close();
}
