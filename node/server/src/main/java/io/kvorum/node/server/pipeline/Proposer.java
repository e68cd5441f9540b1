package io.kvorum.node.server.pipeline;

import io.kvorum.node.core.kv.model.Command;

/// Proposes the member's own commands, from any thread. They are not subject to user permissions,
/// and wait neither for space nor for a turn.
public interface Proposer {
  default void propose(Command command, PendingCall call) {
    propose(command, 0, call);
  }

  /// Proposes a command that is valid only in the given term. No later leader accepts it.
  void propose(Command command, long onlyInTerm, PendingCall call);
}
