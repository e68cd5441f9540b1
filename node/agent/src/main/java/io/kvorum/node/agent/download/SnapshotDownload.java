package io.kvorum.node.agent.download;

import io.grpc.Channel;
import io.grpc.StatusRuntimeException;
import io.kvorum.node.client.ErrorType;
import io.kvorum.node.client.RpcErrors;
import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.client.compat.ExitStatus;
import io.kvorum.node.proto.etcd.MaintenanceGrpc;
import io.kvorum.node.proto.etcd.SnapshotRequest;
import io.kvorum.node.proto.etcd.SnapshotResponse;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.concurrent.TimeUnit;
import java.util.function.IntConsumer;
import java.util.function.LongConsumer;

/// Streams one member's snapshot to a file.
public final class SnapshotDownload {

  private SnapshotDownload() {}

  /// Downloads the snapshot, verifies its hash and moves the file into place.
  ///
  /// @param timeoutNanos 0 for no timeout
  /// @param revision gets the snapshot's revision at its start; etcd does not tell it
  /// @return the member's storage version; empty before etcd 3.6
  public static String save(
      Channel channel, Path file, long timeoutNanos, IntConsumer percent, LongConsumer revision)
      throws ClientFailure, IOException {
    var stub = MaintenanceGrpc.newBlockingStub(channel).withWaitForReady();
    if (timeoutNanos > 0) {
      stub = stub.withDeadlineAfter(timeoutNanos, TimeUnit.NANOSECONDS);
    }

    try (var saving = new BackupWriter(file)) {
      Iterator<SnapshotResponse> parts = stub.snapshot(SnapshotRequest.getDefaultInstance());
      String version = "";
      long bytes = 0;
      while (parts.hasNext()) {
        SnapshotResponse part = parts.next();
        version = version.isEmpty() ? part.getVersion() : version;
        if (bytes == 0 && part.hasHeader()) {
          revision.accept(part.getHeader().getRevision());
        }
        saving.write(part.getBlob());
        bytes += part.getBlob().size();
        percent.accept((int) (100 * bytes / Math.max(1, bytes + part.getRemainingBytes())));
      }
      saving.finish();
      return version;
    } catch (StatusRuntimeException e) {
      throw ClientFailure.of(ExitStatus.INTERRUPTED, RpcErrors.text(e.getStatus()))
          .withType(ErrorType.of(e.getStatus()));
    }
  }
}
