package io.kvorum.node.agent.backupjob;

import io.kvorum.node.agent.offline.OfflineCall;
import io.kvorum.node.backup.ArchiveException;
import io.kvorum.node.backup.ArchiveException.Reason;
import io.kvorum.node.backup.WorkDirectory;
import io.kvorum.node.backup.save.LiveStore;
import io.kvorum.node.backup.save.Replayer;
import io.kvorum.node.datadir.DataDirectory;
import io.kvorum.node.datadir.RestoredMember;
import io.kvorum.node.datadir.offline.Inspection;
import io.kvorum.node.datadir.offline.MemberSummary;
import io.kvorum.node.datadir.offline.OfflineFailure;
import io.kvorum.node.datadir.offline.OfflineProgress;
import io.kvorum.node.datadir.offline.OperatorAccounts;
import io.kvorum.node.datadir.offline.Restore;
import io.kvorum.node.datadir.offline.RestoreRequest;
import io.kvorum.node.datadir.offline.RestoreRequest.Origin;
import io.kvorum.node.etcdformat.V2Summary;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Function;

/// A run's work on data directories, for a verification or a restore.
record OfflineWork(ArchiveRun run) implements Replayer {

  @Override
  public void restore(Path backup, Path data, long compactRevision) {
    var options =
        new Restore.Options(
            data,
            DataDirectory.defaultLog(data),
            false,
            0,
            0,
            Math.max(0, compactRevision),
            OperatorAccounts.UNCHANGED);
    var request = new RestoreRequest(options, RestoredMember.byDefault(), false, false);
    try {
      var _ = call(progress -> request.run(backup, new Origin.Backup(), progress));
    } catch (ArchiveException e) {
      // The backup is compacted further than the store. The hashes will show what that means.
      if (e.reason() != Reason.OUT_OF_RANGE || compactRevision <= 0) {
        throw e;
      }
      WorkDirectory.remove(data);
      restore(backup, data, 0);
    }
  }

  @Override
  public LiveStore.KvHash hash(Path data) {
    run.progress("hashing the restored data");
    MemberSummary.Contents contents = read(data, true, Inspection::inspect).contents();
    return new LiveStore.KvHash(contents.hash().orElseThrow(), contents.compactRevision());
  }

  @Override
  public String v2Sha256(Path data) {
    run.progress("hashing the restored keys of API v2");
    return read(data, false, Inspection::summarizeV2).map(V2Summary::sha256).orElse("");
  }

  @Override
  public void save(Path data, Path backup) {
    var _ = saveSnapshot(data, backup);
  }

  Inspection.Saved saveSnapshot(Path data, Path backup) {
    run.progress("saving a backup of " + data);
    return read(data, false, inspection -> inspection.save(backup));
  }

  MemberSummary inspect(Path data) {
    return read(data, false, Inspection::inspect);
  }

  private <T> T read(Path data, boolean hashes, Function<Inspection, T> reader) {
    var options =
        new Inspection.Options(data, DataDirectory.defaultLog(data), workDirectory(), hashes);
    return call(progress -> reader.apply(new Inspection(options, progress)));
  }

  private Path workDirectory() {
    Path directory = run.work().newPath("member");
    try {
      return Files.createDirectory(directory);
    } catch (IOException e) {
      throw ArchiveException.of(directory, e);
    }
  }

  /// Runs an offline command. Its progress and its failure become the run's.
  <T> T call(Function<OfflineProgress, T> command) {
    try {
      return run.follow(progress -> OfflineCall.run(() -> command.apply(progress)));
    } catch (OfflineFailure e) {
      throw new ArchiveException(reason(e), e.text());
    }
  }

  private static Reason reason(OfflineFailure failure) {
    return switch (failure.reason()) {
      case INVALID_ARGUMENT -> Reason.INVALID_ARGUMENT;
      case NO_DATA -> Reason.NO_DATA;
      case NO_BACKUP -> Reason.NO_BACKUP;
      case DAMAGED -> Reason.DAMAGED;
      case OUT_OF_RANGE -> Reason.OUT_OF_RANGE;
      case DATA_DIR_NOT_EMPTY -> Reason.DATA_DIR_NOT_EMPTY;
      case DISK_FULL -> Reason.DISK_FULL;
      case INTERNAL -> Reason.INTERNAL;
    };
  }
}
