package io.kvorum.operator.workarounds;

import io.javaoperatorsdk.operator.Operator;
import io.javaoperatorsdk.operator.RegisteredController;
import io.javaoperatorsdk.operator.health.InformerHealthIndicator;
import io.javaoperatorsdk.operator.health.InformerWrappingEventSourceHealthIndicator;
import java.util.ArrayList;

/// The health of the informers. The SDK's own check passes a watch that never reconnects.
public final class Watches {
  private Watches() {}

  /// Whether all caches follow the API server. An operator that has not started counts as alive.
  @SuppressWarnings("removal") // Nothing else tells whether an informer watches.
  public static boolean areAlive(Operator operator) {
    var runtime = operator.getRuntimeInfo();
    if (!runtime.isStarted()) {
      return true;
    }
    var informers = new ArrayList<InformerHealthIndicator>();
    for (RegisteredController<?> controller : runtime.getRegisteredControllers()) {
      for (InformerWrappingEventSourceHealthIndicator<?> source :
          controller.getControllerHealthInfo().informerEventSourceHealthIndicators().values()) {
        informers.addAll(source.informerHealthIndicators().values());
      }
    }
    return informers.stream().allMatch(informer -> informer.isRunning() && informer.isWatching());
  }
}
