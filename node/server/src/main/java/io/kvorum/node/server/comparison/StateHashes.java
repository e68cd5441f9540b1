package io.kvorum.node.server.comparison;

import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.core.replica.Answer;
import io.kvorum.node.core.replica.Request;
import io.kvorum.node.runtime.rpc.ApiError;
import io.kvorum.node.server.api.ApiErrors;
import io.kvorum.node.server.api.Backend;
import io.kvorum.node.server.api.CallFailedException;
import io.kvorum.node.server.stage.PendingCall;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/// Hashes this member's state, for itself and for peers. Hashes run one at a time, because each
/// reads the whole state.
public final class StateHashes implements AutoCloseable {

  /// More than a cluster's members request at once.
  private static final int MAX_WAITING = 16;

  private final Backend backend;
  private final ThreadPoolExecutor reader =
      new ThreadPoolExecutor(
          1,
          1,
          1,
          TimeUnit.SECONDS,
          new ArrayBlockingQueue<>(MAX_WAITING),
          Thread.ofPlatform().name("state-hash").daemon().factory());

  public StateHashes(Backend backend) {
    this.backend = backend;
    reader.allowCoreThreadTimeOut(true);
  }

  /// Returns the hash at a revision (0 for the current one), after a read barrier.
  public CompletableFuture<Outcome.Hashed> at(long revision) {
    var hashed = new CompletableFuture<Outcome.Hashed>();
    backend.submit(
        new Request.Read(
            new PendingCall() {
              @Override
              protected void answered(Answer answer) {
                if (answer instanceof Answer.Refused refused) {
                  hashed.completeExceptionally(new CallFailedException(ApiErrors.of(refused)));
                } else {
                  offer(revision, hashed);
                }
              }
            }));
    return hashed;
  }

  private void offer(long revision, CompletableFuture<Outcome.Hashed> hashed) {
    try {
      reader.execute(() -> hash(revision, hashed));
    } catch (RejectedExecutionException _) {
      hashed.completeExceptionally(new CallFailedException(ApiError.TOO_MANY_REQUESTS));
    }
  }

  private void hash(long revision, CompletableFuture<Outcome.Hashed> hashed) {
    try (ReadView view = backend.retainView()) {
      if (view.hash(revision) instanceof Outcome.Hashed found) {
        hashed.complete(found);
      } else {
        hashed.completeExceptionally(new CallFailedException(ApiError.COMPACTED));
      }
    } catch (RuntimeException failure) {
      // The store has already reported the failure.
      hashed.completeExceptionally(failure);
    }
  }

  @Override
  public void close() {
    reader.shutdownNow();
  }
}
