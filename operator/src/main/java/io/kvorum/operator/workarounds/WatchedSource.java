package io.kvorum.operator.workarounds;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.javaoperatorsdk.operator.api.config.informer.InformerEventSourceConfiguration;
import io.javaoperatorsdk.operator.api.reconciler.EventSourceContext;
import io.javaoperatorsdk.operator.processing.event.ResourceID;
import io.javaoperatorsdk.operator.processing.event.source.Cache;
import io.javaoperatorsdk.operator.processing.event.source.informer.InformerEventSource;
import java.util.Optional;

/// An informer that can also answer from its watch alone. The SDK prefers the operator's last write
/// until the watch has passed it, even if the object is gone by then.
public final class WatchedSource<T extends HasMetadata, P extends HasMetadata>
    extends InformerEventSource<T, P> {

  public WatchedSource(InformerEventSourceConfiguration<T> config, EventSourceContext<P> context) {
    super(config, context);
  }

  /// The object as the watch has it.
  public Optional<T> watched(T object) {
    Cache<T> watch = manager();
    return watch.get(ResourceID.fromResource(object));
  }
}
