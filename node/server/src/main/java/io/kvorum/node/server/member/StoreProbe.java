package io.kvorum.node.server.member;

import io.kvorum.node.core.kv.model.KeyRange;
import io.kvorum.node.core.kv.read.KeyWalk;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.server.pipeline.LatestView;
import io.kvorum.node.server.status.LocalStatus.Probe;
import io.kvorum.node.storage.rocksdb.StoreFailure;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/// Shows whether the member can read its store, by reading the first key as a client would.
///
/// The read may need the disk, so it runs on no event loop. It has a thread of its own, because a
/// member whose readers are busy with clients must not fail its liveness probe. Probes that arrive
/// during a read share its result.
final class StoreProbe {
  private static final long IDLE_MINUTES = 1;

  private final LatestView views;
  private final Executor thread =
      new ThreadPoolExecutor(
          0,
          1,
          IDLE_MINUTES,
          TimeUnit.MINUTES,
          new LinkedBlockingQueue<>(),
          Thread.ofPlatform().name("probe").daemon().factory());
  private CompletableFuture<Probe> last = CompletableFuture.completedFuture(new Probe.Healthy());

  StoreProbe(LatestView views) {
    this.views = views;
  }

  synchronized CompletableFuture<Probe> run() {
    if (last.isDone()) {
      last = CompletableFuture.supplyAsync(this::readFirstKey, thread);
    }
    return last.copy();
  }

  private Probe readFirstKey() {
    try (ReadView view = views.retain();
        KeyWalk keys = view.present().walk(KeyRange.ALL)) {
      if (keys.next()) {
        var _ = keys.head();
      }
      return new Probe.Healthy();
    } catch (StoreFailure failure) {
      return new Probe.Unhealthy(String.valueOf(failure.getMessage()));
    }
  }
}
