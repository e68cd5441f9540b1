package io.kvorum.operator.cluster;

import io.javaoperatorsdk.operator.processing.event.Event;
import io.javaoperatorsdk.operator.processing.event.ResourceID;
import io.javaoperatorsdk.operator.processing.event.source.AbstractEventSource;
import io.kvorum.crds.StoreCluster;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Checks each cluster's members between its passes, and turns a change into an event. A check
/// waits for no pass and for no other cluster.
final class MemberChecks extends AbstractEventSource<Void, StoreCluster> {
  private static final Logger LOG = LoggerFactory.getLogger(MemberChecks.class);

  /// Each latch ends the checks of its cluster.
  private final Map<ResourceID, CountDownLatch> ends = new ConcurrentHashMap<>();

  MemberChecks() {
    super(Void.class, "member-checks");
  }

  /// Repeats the check until it finds a change, the pause is over, or [#end] is called.
  void begin(ResourceID cluster, Pace.Pause pause, BooleanSupplier findsChange) {
    if (isRunning() && pause.betweenChecks().compareTo(pause.length()) < 0) {
      var end = new CountDownLatch(1);
      ends.put(cluster, end);
      Thread.startVirtualThread(() -> {
        if (awaitChange(pause, findsChange, end) && end.getCount() > 0 && isRunning()) {
          getEventHandler().handleEvent(new Event(cluster));
        }
      });
    }
  }

  void end(ResourceID cluster) {
    CountDownLatch end = ends.remove(cluster);
    if (end != null) {
      end.countDown();
    }
  }

  private boolean awaitChange(Pace.Pause pause, BooleanSupplier findsChange, CountDownLatch end) {
    long beganNanos = System.nanoTime();
    Duration lastStart = pause.length().minus(pause.betweenChecks());
    try {
      while (System.nanoTime() - beganNanos < lastStart.toNanos()
          && !end.await(pause.betweenChecks().toNanos(), TimeUnit.NANOSECONDS)
          && isRunning()) {
        if (findsChange.getAsBoolean()) {
          return true;
        }
      }
      return false;
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      return false;
    } catch (RuntimeException e) {
      // The pass makes the same calls, and reports what goes wrong.
      LOG.debug("cannot check the members", e);
      return true;
    }
  }

  @Override
  public Set<Void> getSecondaryResources(StoreCluster cluster) {
    return Set.of();
  }
}
