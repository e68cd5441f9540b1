package io.kvorum.node.agent.offline;

import io.kvorum.node.cli.terminal.ShutdownSignals;
import io.kvorum.node.datadir.offline.OfflineFailure;
import java.util.function.Supplier;

/// The way from a command to the code of data directories, which loads RocksDB. No other command
/// loads native code.
public final class OfflineCall {

  private OfflineCall() {}

  /// Does the work on this thread.
  ///
  /// @throws OfflineFailure for every failure
  public static <T> T run(Supplier<T> work) {
    // The clients for macOS and Windows are packed without this jar.
    if (OfflineCall.class.getResource("/org/rocksdb/RocksDB.class") == null) {
      throw new OfflineFailure(
          OfflineFailure.Reason.INTERNAL,
          "this portable client cannot read or write data directories: run the command on Linux,"
              + " with the store's image or the Debian package");
    }
    ShutdownSignals.skipExitHandlers();
    try {
      return work.get();
    } catch (RuntimeException | Error thrown) {
      throw OfflineFailure.of(thrown);
    }
  }
}
