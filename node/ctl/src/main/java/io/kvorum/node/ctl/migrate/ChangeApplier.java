package io.kvorum.node.ctl.migrate;

import io.kvorum.node.ctl.console.CtlFailure;
import io.kvorum.node.proto.mvcc.Event;
import java.io.IOException;
import java.util.List;

/// How changes of the source are brought to the target.
sealed interface ChangeApplier permits BatchingApplier, RevisionPreservingApplier {

  /// Brings over all changes of one revision, which follows the one before it. They may be on their
  /// way when this returns.
  void apply(long revision, List<Event> changes) throws CtlFailure, IOException;

  /// Waits until everything so far is there.
  void flush() throws CtlFailure, IOException;
}
