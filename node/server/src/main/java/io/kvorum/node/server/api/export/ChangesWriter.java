package io.kvorum.node.server.api.export;

import com.google.protobuf.UnsafeByteOperations;
import io.kvorum.node.core.kv.model.TimeSample;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.etcdformat.IncrementRows;
import io.kvorum.node.etcdformat.V2Nodes;
import io.kvorum.node.etcdformat.V2Summary;
import io.kvorum.node.proto.archive.BackupRow;
import io.kvorum.node.proto.archive.ChangesEnd;
import io.kvorum.node.proto.archive.ChangesRequest;
import io.kvorum.node.proto.archive.ChangesResponse;
import io.kvorum.node.proto.archive.ClockSample;
import io.kvorum.node.proto.etcd.ResponseHeader;
import java.util.Optional;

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
    V2Nodes tree = V2Nodes.of(view.v2());
    Optional<V2Summary> v2 = request.hasKnownV2Sha256() ? V2Summary.of(tree) : Optional.empty();
    Optional<V2Summary> sent = v2.filter(each -> !each.sha256().equals(request.getKnownV2Sha256()));
    // A long backlog must not repeat a large tree in many small deltas.
    long maxBytes =
        request.getMaxBytes() == 0
            ? 0
            : Math.max(request.getMaxBytes(), sent.map(V2Summary::sizeBytes).orElse(0L));
    long last = new IncrementRows(view, first, maxBytes).writeTo(this::addRow);
    if (sent.isPresent()) {
      tree.forEach(this::addV2Node);
    }
    view.archive().forEachSample(first - 1, last, this::addSample);
    ChangesEnd.Builder end =
        ChangesEnd.newBuilder()
            .setLastRevision(last)
            .setCompactRevision(view.compactRevision())
            .setUnixMillis(unixMillis);
    v2.ifPresent(each -> end.setV2Index(each.index()).setV2Sha256(each.sha256()));
    call.send(waiting.setEnd(end).build());
  }

  private void addV2Node(byte[] node) {
    makeRoom(node.length);
    waiting.addV2Nodes(UnsafeByteOperations.unsafeWrap(node));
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
