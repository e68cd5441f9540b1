package io.kvorum.node.agent.backupjob;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.node.backup.ArchiveException;
import io.kvorum.node.backup.ArchiveException.Reason;
import io.kvorum.node.backup.WorkDirectory;
import io.kvorum.node.backup.save.LiveStore;
import io.kvorum.node.backup.save.Replayer;
import io.kvorum.node.cli.command.OfflineProcess;
import io.kvorum.node.cli.flags.FlagSpec;
import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.net.json.JsonTrees;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;

/// Runs the member's offline commands for a verification or a restore.
record OfflineWork(ArchiveRun run) implements Replayer {

  @Override
  public void restore(Path backup, Path dataDirectory, long compactRevision) {
    try {
      var _ =
          call(
              List.of(),
              "restore-snapshot",
              backup.toString(),
              "--data-dir=" + dataDirectory,
              "--compact=" + Math.max(0, compactRevision));
    } catch (ArchiveException e) {
      // The backup is compacted further than the store. The hashes will show what that means.
      if (e.reason() != Reason.OUT_OF_RANGE || compactRevision <= 0) {
        throw e;
      }
      WorkDirectory.remove(dataDirectory);
      restore(backup, dataDirectory, 0);
    }
  }

  @Override
  public LiveStore.KvHash hash(Path dataDirectory) {
    run.progress("hashing the restored data");
    ObjectNode result =
        call(List.of(), "inspect", "--data-dir=" + dataDirectory, "--hash", workDirectory());
    return new LiveStore.KvHash(
        JsonTrees.number(result, "hash"),
        result.has("compactRevision") ? JsonTrees.number(result, "compactRevision") : -1);
  }

  @Override
  public void save(Path dataDirectory, Path backup) {
    var _ = saveSnapshot(dataDirectory, backup);
  }

  ObjectNode saveSnapshot(Path dataDirectory, Path backup) {
    run.progress("saving a backup of " + dataDirectory);
    return call(
        List.of(),
        "save-snapshot",
        backup.toString(),
        "--data-dir=" + dataDirectory,
        workDirectory());
  }

  ObjectNode inspect(Path dataDirectory) {
    return call(List.of(), "inspect", "--data-dir=" + dataDirectory, workDirectory());
  }

  private String workDirectory() {
    Path directory = run.work().newPath("member");
    try {
      return "--work-dir=" + Files.createDirectory(directory);
    } catch (IOException e) {
      throw ArchiveException.of(directory, e);
    }
  }

  /// Runs a command with those of `flags` that ctl was given, and returns its result.
  ObjectNode call(List<FlagSpec> flags, String... words) {
    try {
      return switch (OfflineProcess.run(run.forChild(), flags, words)) {
        case OfflineProcess.Ending.Done done -> done.result();
        case OfflineProcess.Ending.Failed failed ->
            throw new ArchiveException(
                Arrays.stream(Reason.values())
                    .filter(reason -> reason.text().equals(failed.reason()))
                    .findFirst()
                    .orElse(Reason.INTERNAL),
                failed.message(),
                failed.retry());
      };
    } catch (ClientFailure | IOException e) {
      throw new ArchiveException(Reason.INTERNAL, String.valueOf(e.getMessage()), e);
    }
  }
}
