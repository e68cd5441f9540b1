package io.kvorum.node.server.api.export;

import io.kvorum.node.core.kv.model.TimeSample;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.etcdformat.IncrementRows;
import io.kvorum.node.proto.archive.BackupRow;
import io.kvorum.node.proto.archive.ChangesEnd;
import io.kvorum.node.proto.archive.ChangesRequest;
import io.kvorum.node.proto.archive.ChangesResponse;
import io.kvorum.node.proto.archive.ClockSample;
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
    long last = new IncrementRows(view, first, request.getMaxBytes()).writeTo(this::addRow);
    view.archive().forEachSample(first - 1, last, this::addSample);
    waiting.setEnd(
        ChangesEnd.newBuilder()
            .setLastRevision(last)
            .setCompactRevision(view.compactRevision())
            .setUnixMillis(unixMillis));
    call.send(waiting.build());
  }

  private void addRow(BackupRow row) {
    makeRoom(row.getSerializedSize());
    waiting.addRows(row);
  }

  private void addSample(TimeSample sample) {
    ClockSample sent =
        ClockSample.newBuilder()
            .setRevision(sample.revision())
            .setUnixMillis(sample.unixMillis())
            .build();
    makeRoom(sent.getSerializedSize());
    waiting.addClock(sent);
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
