package io.kvorum.operator.kubernetes;

import io.fabric8.kubernetes.api.model.HasMetadata;

/// Receives each written object, so that the cache has it before the watch delivers it.
@FunctionalInterface
public interface RecentWrites {

  void wrote(HasMetadata object);
}
