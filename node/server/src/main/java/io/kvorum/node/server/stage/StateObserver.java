package io.kvorum.node.server.stage;

import io.kvorum.node.core.kv.apply.Applied;
import io.kvorum.node.core.kv.read.ReadView;

/// Observes the state machine. The apply stage calls it after each batch, once the view is
/// published. It must not block.
public interface StateObserver {
  /// A batch was applied. Its view is valid only during the call.
  void applied(Applied applied);

  /// A snapshot replaced the state. There are no events for the skipped revisions.
  void restored(ReadView view);
}
