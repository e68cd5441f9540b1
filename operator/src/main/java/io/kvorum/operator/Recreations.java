package io.kvorum.operator;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.javaoperatorsdk.operator.api.monitoring.Metrics;
import io.javaoperatorsdk.operator.api.reconciler.Constants;
import io.javaoperatorsdk.operator.processing.Controller;
import io.javaoperatorsdk.operator.processing.event.ResourceID;
import io.javaoperatorsdk.operator.processing.event.source.ResourceAction;
import io.javaoperatorsdk.operator.processing.event.source.controller.ResourceEvent;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/// Queues an object that was created again before the pass for its deletion ended.
///
/// The SDK drops all events of that name after such a pass, and tells only its [Metrics].
final class Recreations implements Metrics {

  private final Map<Object, Controller<?>> controllers = new ConcurrentHashMap<>();

  @Override
  public void controllerRegistered(Controller<? extends HasMetadata> controller) {
    controllers.put(controller.getConfiguration().getName(), controller);
  }

  @Override
  public void cleanupDone(ResourceID id, Map<String, Object> metadata) {
    Controller<?> controller =
        controllers.get(metadata.getOrDefault(Constants.CONTROLLER_NAME, ""));
    if (controller != null && controller.getConfiguration().triggerReconcilerOnAllEvents()) {
      controller
          .getEventSourceManager()
          .getControllerEventSource()
          .get(id)
          .map(object -> new ResourceEvent(ResourceAction.ADDED, id, object))
          .ifPresent(controller.getEventProcessor()::handleEvent);
    }
  }
}
