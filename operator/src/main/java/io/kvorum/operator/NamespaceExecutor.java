package io.kvorum.operator;

import com.google.common.cache.CacheBuilder;
import com.google.common.cache.CacheLoader;
import com.google.common.cache.LoadingCache;
import com.google.common.util.concurrent.ForwardingExecutorService;
import com.google.common.util.concurrent.MoreExecutors;
import com.google.common.util.concurrent.Uninterruptibles;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.javaoperatorsdk.operator.api.monitoring.Metrics;
import io.javaoperatorsdk.operator.api.reconciler.RetryInfo;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.jspecify.annotations.Nullable;

/// Runs one controller's passes, one at a time in each namespace. A pass that waits has no thread,
/// which would take 25 KiB.
///
/// The SDK tells only its [Metrics] whose pass it submits next. It holds a lock over both calls.
final class NamespaceExecutor extends ForwardingExecutorService implements Metrics {
  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
  private final LoadingCache<String, Executor> namespaces =
      CacheBuilder.newBuilder()
          .weakValues()
          .build(CacheLoader.from(() -> MoreExecutors.newSequentialExecutor(threads)));
  private String nextNamespace = "";

  @Override
  public void reconciliationSubmitted(
      HasMetadata object, @Nullable RetryInfo retry, Map<String, Object> metadata) {
    nextNamespace = object.getMetadata().getNamespace();
  }

  /// Each pass gets a new thread, because an Error would stop the queue.
  @Override
  public void execute(Runnable pass) {
    namespaces
        .getUnchecked(nextNamespace)
        .execute(() -> Uninterruptibles.joinUninterruptibly(Thread.startVirtualThread(pass)));
  }

  @Override
  protected ExecutorService delegate() {
    return threads;
  }
}
