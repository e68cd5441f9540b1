package io.kvorum.node.server.cluster.corruption;

import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.kv.read.HashScope;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.core.raft.MemberId;
import io.kvorum.node.core.replica.Answer;
import io.kvorum.node.core.replica.Request;
import io.kvorum.node.server.api.ApiErrors;
import io.kvorum.node.server.api.CallFailedException;
import io.kvorum.node.server.pipeline.LatestView;
import io.kvorum.node.server.pipeline.PendingCall;
import io.kvorum.node.server.pipeline.RaftStage;
import io.kvorum.node.storage.rocksdb.ThreadPriority;
import io.kvorum.node.transport.rpc.ApiError;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Hashes this member's state, for itself and for peers. Hashes run one at a time, because each may
/// read the whole state.
public final class StateHashes implements AutoCloseable {

  /// More than a cluster's members request at once.
  private static final int MAX_WAITING = 16;

  /// The hash of such a state takes seconds, so it leaves the CPU to clients.
  private static final long LARGE_STATE_BYTES = 256 << 20;

  private final RaftStage raftStage;
  private final LatestView views;
  private final ThreadPoolExecutor reader =
      new ThreadPoolExecutor(
          1,
          1,
          1,
          TimeUnit.SECONDS,
          new ArrayBlockingQueue<>(MAX_WAITING),
          Thread.ofPlatform().name("state-hash").daemon().factory());

  private @Nullable SharedHash latest;

  public StateHashes(RaftStage raftStage, LatestView views) {
    this.raftStage = raftStage;
    this.views = views;
    reader.allowCoreThreadTimeOut(true);
  }

  /// Returns the hash at a revision for a member's comparison, after a read barrier.
  public CompletableFuture<Outcome.Hashed> at(long revision, HashScope scope, MemberId asker) {
    return begin(revision, scope, asker).thenCompose(hash -> hash.result);
  }

  /// Starts a hash after a read barrier, or joins a recent one. Only full hashes are shared.
  ///
  /// @param revision 0 for the current one, or that of the recent hash
  CompletableFuture<SharedHash> begin(long revision, HashScope scope, MemberId asker) {
    var begun = new CompletableFuture<SharedHash>();
    raftStage.submit(
        new Request.Read(
            new PendingCall() {
              @Override
              protected void answered(Answer answer) {
                if (answer instanceof Answer.Rejected rejected) {
                  begun.completeExceptionally(new CallFailedException(ApiErrors.of(rejected)));
                } else {
                  begun.complete(joinOrStart(revision, scope, asker));
                }
              }
            }));
    return begun;
  }

  private synchronized SharedHash joinOrStart(long revision, HashScope scope, MemberId asker) {
    try (ReadView view = views.retain()) {
      long compacted = view.compactRevision();
      boolean isFull = scope.equals(HashScope.ALL);
      if (isFull
          && latest != null
          && latest.tryClaim(asker, revision, compacted, System.nanoTime())) {
        return latest;
      }
      var hash = new SharedHash(revision > 0 ? revision : view.revision(), compacted, asker);
      latest = isFull ? hash : latest;
      offer(hash, scope, views.retain());
      return hash;
    }
  }

  /// The view is taken now, because a compaction may come while an earlier hash runs.
  private void offer(SharedHash hash, HashScope scope, ReadView view) {
    try {
      reader.execute(() -> compute(hash, scope, view));
    } catch (RejectedExecutionException _) {
      view.close();
      hash.result.completeExceptionally(new CallFailedException(ApiError.TOO_MANY_REQUESTS));
    }
  }

  private void compute(SharedHash hash, HashScope scope, ReadView view) {
    long began = System.nanoTime();
    try (view) {
      if (view.bytesInUse() >= LARGE_STATE_BYTES) {
        ThreadPriority.lowerCurrent();
      }
      // The store cannot close while the view is open.
      if (view.hash(hash.revision, scope, () -> !reader.isShutdown()).orElse(null)
          instanceof Outcome.Hashed found) {
        hash.computed(began, System.nanoTime());
        hash.result.complete(found);
      } else {
        hash.result.completeExceptionally(new CallFailedException(ApiError.COMPACTED));
      }
    } catch (RuntimeException failure) {
      // The store has already reported the failure.
      hash.result.completeExceptionally(failure);
    }
  }

  @Override
  public void close() {
    // The queued hashes end at their first row, and close their views.
    reader.shutdown();
  }
}
