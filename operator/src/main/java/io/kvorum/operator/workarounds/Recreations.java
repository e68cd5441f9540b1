package io.kvorum.operator.workarounds;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.javaoperatorsdk.operator.api.reconciler.Context;
import io.javaoperatorsdk.operator.api.reconciler.EventSourceContext;
import io.javaoperatorsdk.operator.processing.event.ResourceID;
import io.javaoperatorsdk.operator.processing.event.source.AbstractEventSource;
import io.javaoperatorsdk.operator.processing.event.source.Cache;
import io.javaoperatorsdk.operator.processing.event.source.EventSource;
import io.javaoperatorsdk.operator.processing.event.source.ResourceAction;
import io.javaoperatorsdk.operator.processing.event.source.controller.ResourceEvent;
import io.kvorum.node.net.background.Timers;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/// Queues each cached object until it has had a pass.
///
/// A reconciler with `triggerReconcilerOnAllEvents` needs it. After the pass for a deletion, the
/// SDK drops all events of that name, also those of an object that was created again meanwhile.
public final class Recreations<P extends HasMetadata> {
  private static final long PERIOD_SECONDS = 2;

  private final Set<String> reconciledUids = ConcurrentHashMap.newKeySet();

  /// The reconciler calls this at the start of each pass.
  public void passBegins(P object, Context<P> context) {
    if (!context.isPrimaryResourceDeleted()) {
      reconciledUids.add(object.getMetadata().getUid());
    }
  }

  public EventSource<Void, P> eventSource(EventSourceContext<P> context) {
    return new Source(context.getPrimaryCache());
  }

  private final class Source extends AbstractEventSource<Void, P> {
    private final Cache<P> cache;
    private final ScheduledExecutorService timer =
        Executors.newSingleThreadScheduledExecutor(
            Thread.ofVirtual().name("recreations").factory());

    Source(Cache<P> cache) {
      super(Void.class, "recreations");
      this.cache = cache;
    }

    @Override
    public void start() {
      super.start();
      Timers.every(timer, PERIOD_SECONDS, TimeUnit.SECONDS, this::queueMissed);
    }

    private void queueMissed() {
      var gone = new HashSet<>(reconciledUids);
      List<P> missed =
          cache.list().filter(object -> !gone.remove(object.getMetadata().getUid())).toList();
      reconciledUids.removeAll(gone);
      try {
        for (P object : missed) {
          getEventHandler()
              .handleEvent(
                  new ResourceEvent(ResourceAction.ADDED, ResourceID.fromResource(object), object));
        }
      } catch (RejectedExecutionException _) {
        // The operator stops. The SDK ends its executor before its event sources.
      }
    }

    @Override
    public void stop() {
      timer.shutdown();
      super.stop();
    }

    @Override
    public Set<Void> getSecondaryResources(P primary) {
      return Set.of();
    }
  }
}
