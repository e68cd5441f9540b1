package io.kvorum.node.ctl.migrate;

import io.kvorum.node.ctl.console.CtlFailure;
import io.kvorum.node.proto.mvcc.Event;
import java.io.IOException;
import java.util.List;

/// Applies the source's changes to the target.
sealed interface ChangeApplier permits BatchingApplier, RevisionPreservingApplier {

  /// Applies the changes of the next revision, possibly asynchronously.
  void apply(long revision, List<Event> changes) throws CtlFailure, IOException;

  /// Waits until all changes so far are committed.
  void flush() throws CtlFailure, IOException;
}
