package io.kvorum.node.server.backup;

import io.kvorum.node.backup.etcd.IncrementRows;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.proto.archive.BackupRow;
import io.kvorum.node.proto.archive.ChangesEnd;
import io.kvorum.node.proto.archive.ChangesRequest;
import io.kvorum.node.proto.archive.ChangesResponse;
import io.kvorum.node.proto.etcd.ResponseHeader;

/// Writes the answer to one `Changes` call, in messages of bounded size.
final class ChangesWriter {
  private final BackupCall<ChangesResponse> call;
  private final ChangesResponse.Builder waiting = ChangesResponse.newBuilder();
  private int waitingBytes;

  ChangesWriter(BackupCall<ChangesResponse> call, ResponseHeader header) {
    this.call = call;
    waiting.setHeader(header);
  }

  /// Sends the whole answer.
  ///
  /// @param unixMillis the time after the view was taken
  void write(ReadView view, ChangesRequest request, long unixMillis) {
    long first = request.getFirstRevision();
    long last = new IncrementRows(view, first, request.getMaxBytes()).writeTo(this::add);
    waiting.setEnd(
        ChangesEnd.newBuilder()
            .setLastRevision(last)
            .setCompactRevision(view.compactRevision())
            .setUnixMillis(unixMillis));
    call.send(waiting.build());
  }

  private void add(BackupRow row) {
    makeRoom(row.getSerializedSize());
    waiting.addRows(row);
  }

  /// Sends what waits if more would not fit. A large row thus travels alone.
  private void makeRoom(int bytes) {
    if (waitingBytes > 0 && waitingBytes + bytes > BackupCall.MESSAGE_BYTES) {
      call.send(waiting.build());
      waiting.clear();
      waitingBytes = 0;
    }
    waitingBytes += bytes;
  }
}
