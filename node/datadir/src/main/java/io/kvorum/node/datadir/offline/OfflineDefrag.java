package io.kvorum.node.datadir.offline;

import io.kvorum.node.datadir.DataDirectory;
import io.kvorum.node.datadir.ReadOnlyDirectory;
import io.kvorum.node.datadir.StateDirectory;
import io.kvorum.node.datadir.StateHolder;
import io.kvorum.node.net.limits.HeapBudget;
import io.kvorum.node.storage.rocksdb.StoreSettings;
import java.nio.file.Path;

/// Releases the unused disk space of a member that does not run.
public final class OfflineDefrag {

  private OfflineDefrag() {}

  public static void run(Path data, Path log, OfflineProgress progress) {
    ReadOnlyDirectory found =
        ReadOnlyDirectory.find(data, log).orElseThrow(() -> Inspection.empty(data));
    try (DataDirectory _ = DataDirectory.open(data, log)) {
      Path directory = found.directories().state();
      // Opening would create an empty state, and so hide that it is lost.
      if (new StateDirectory(directory).findNewest().isEmpty()) {
        throw ReplayedMember.missing("state", directory);
      }
      progress.begin("defragmenting");
      var state =
          new StateHolder(
              directory, StoreSettings.forHeap(HeapBudget.ofProcess().heapBytes()), _ -> {});
      try {
        state.current().store().defragment();
      } finally {
        state.close();
      }
    }
  }
}
