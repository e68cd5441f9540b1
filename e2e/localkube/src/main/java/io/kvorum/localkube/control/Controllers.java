package io.kvorum.localkube.control;

import io.kvorum.localkube.api.ResourceApi;
import io.kvorum.localkube.store.ObjectKey;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;

/// Runs all controllers in one loop. Every change triggers each of them once, which is cheap for
/// one machine.
public final class Controllers implements AutoCloseable {

  private final List<Controller> all;
  private final ControlLoop loop;

  public Controllers(ResourceApi api) {
    var objects = new ControllerClient(api);
    this.all =
        List.of(
            new DeploymentController(objects),
            new ReplicaSetController(objects),
            new JobController(objects, InstantSource.system()),
            new EphemeralVolumeController(objects),
            new EndpointsController(objects),
            new GarbageCollector(objects),
            new NamespaceController(objects),
            new NodeLifecycleController(objects, InstantSource.system()),
            new HousekeepingController(objects));
    this.loop = new ControlLoop("controllers", api, Controllers::matters, this::reconcile);
  }

  /// Leases and events change all the time, and no controller acts on them.
  private static boolean matters(ObjectKey key) {
    return !key.resource().equals("events") && !key.resource().equals("leases.coordination.k8s.io");
  }

  private Duration reconcile() {
    Duration next = Controller.NO_HURRY;
    for (Controller each : all) {
      next = Controller.shorter(next, each.reconcile());
    }
    return next;
  }

  @Override
  public void close() {
    loop.close();
  }
}
