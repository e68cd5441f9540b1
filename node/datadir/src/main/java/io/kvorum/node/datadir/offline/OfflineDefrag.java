package io.kvorum.node.datadir.offline;

import io.kvorum.node.datadir.DataDirectory;
import io.kvorum.node.datadir.ReadOnlyDirectory;
import io.kvorum.node.datadir.StateDirectory;
import io.kvorum.node.datadir.StateHolder;
import io.kvorum.node.datadir.offline.OfflineCommand.Report;
import io.kvorum.node.net.json.JsonTrees;
import io.kvorum.node.storage.rocksdb.StoreSettings;
import java.nio.file.Path;
import java.util.List;

/// `kvorum node defrag`, which `etcdutl defrag` delegates to.
final class OfflineDefrag {

  static final OfflineCommand DEFRAG =
      new OfflineCommand(
          "defrag",
          false,
          """
          Releases the unused disk space of a member that does not run.
          """,
          List.of(OfflineCommand.DATA_DIR, OfflineCommand.RESULT_FILE),
          OfflineDefrag::run);

  private OfflineDefrag() {}

  private static Report run(OfflineArguments arguments, OfflineProgress progress) {
    Path data =
        arguments
            .path(OfflineCommand.DATA_DIR)
            .orElseThrow(() -> OfflineFailure.invalid("--data-dir is required"));
    Path log = arguments.logDirectory(data);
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
              directory, StoreSettings.forHeap(Runtime.getRuntime().maxMemory()), _ -> {});
      try {
        state.current().store().defragment();
      } finally {
        state.close();
      }
    }
    return new Report(JsonTrees.newObject(), "", "defragmented " + data + "\n");
  }
}
