package io.kvorum.node.server.stage;

import io.kvorum.node.core.kv.apply.Applied;
import io.kvorum.node.core.kv.read.ReadView;

/// Follows the state machine. The apply stage calls it after each batch, once the view is
/// published. It must not block.
public interface StateObserver {
  /// A batch was applied. The view in it is open for the length of the call.
  void applied(Applied applied);

  /// The state was replaced as a whole by a snapshot; what lies between is not known as events.
  void restored(ReadView view);
}
