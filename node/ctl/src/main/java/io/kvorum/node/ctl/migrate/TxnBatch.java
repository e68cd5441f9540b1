package io.kvorum.node.ctl.migrate;

import com.google.protobuf.ByteString;
import io.kvorum.node.ctl.console.CtlFailure;
import io.kvorum.node.proto.etcd.DeleteRangeRequest;
import io.kvorum.node.proto.etcd.PutRequest;
import io.kvorum.node.proto.etcd.RequestOp;
import io.kvorum.node.proto.etcd.TxnRequest;
import io.kvorum.node.proto.mvcc.Event;
import io.kvorum.node.proto.mvcc.KeyValue;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/// Collects operations into transactions that stay within the server's limits.
final class TxnBatch {

  /// The size limits of a transaction. A single operation is always accepted.
  record Limits(int operations, int bytes) {}

  /// Receives each full transaction.
  @FunctionalInterface
  interface Sink {
    void send(TxnRequest request) throws CtlFailure, IOException;
  }

  private final Limits limits;
  private final Sink sink;
  private final List<RequestOp> operations = new ArrayList<>();
  private int bytes;

  TxnBatch(Limits limits, Sink sink) {
    this.limits = limits;
    this.sink = sink;
  }

  /// Adds an operation. Sends the batch first if the operation does not fit.
  void add(RequestOp operation) throws CtlFailure, IOException {
    if (operations.size() >= limits.operations()
        || bytes + operation.getSerializedSize() > limits.bytes()) {
      flush();
    }
    operations.add(operation);
    bytes += operation.getSerializedSize();
  }

  void flush() throws CtlFailure, IOException {
    if (!operations.isEmpty()) {
      sink.send(TxnRequest.newBuilder().addAllSuccess(operations).build());
      operations.clear();
      bytes = 0;
    }
  }

  /// The operation that repeats a watch event.
  static RequestOp replay(Event change) {
    return change.getType() == Event.EventType.DELETE
        ? delete(change.getKv().getKey())
        : put(change.getKv());
  }

  static RequestOp put(KeyValue pair) {
    return RequestOp.newBuilder()
        .setRequestPut(
            PutRequest.newBuilder()
                .setKey(pair.getKey())
                .setValue(pair.getValue())
                .setLease(pair.getLease()))
        .build();
  }

  static RequestOp delete(ByteString key) {
    return RequestOp.newBuilder()
        .setRequestDeleteRange(DeleteRangeRequest.newBuilder().setKey(key))
        .build();
  }
}
