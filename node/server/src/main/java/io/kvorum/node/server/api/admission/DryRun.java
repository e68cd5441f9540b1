package io.kvorum.node.server.api.admission;

import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.core.kv.model.TxnWork;
import io.kvorum.node.core.kv.read.ReadView;

/// Performs the reads of a heavy transaction before it is proposed. Once it is in the log, it
/// cannot be rejected for its work.
final class DryRun {
  private DryRun() {}

  static boolean isNeeded(Command command) {
    return command instanceof Command.Txn txn && !TxnWork.of(txn).isLightweight();
  }

  static boolean isTooMuchWork(Command command, ReadView view) {
    return isNeeded(command) && !view.isWithinReadLimit((Command.Txn) command);
  }
}
