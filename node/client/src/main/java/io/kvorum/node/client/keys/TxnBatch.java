package io.kvorum.node.client.keys;

import com.google.protobuf.ByteString;
import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.proto.etcd.Compare;
import io.kvorum.node.proto.etcd.DeleteRangeRequest;
import io.kvorum.node.proto.etcd.PutRequest;
import io.kvorum.node.proto.etcd.RequestOp;
import io.kvorum.node.proto.etcd.TxnRequest;
import io.kvorum.node.proto.mvcc.KeyValue;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/// Collects operations into transactions that stay within the server's limits.
public final class TxnBatch {

  /// The size limits of a transaction. A single operation is always accepted.
  public record Limits(int operations, int bytes) {}

  /// Receives each full transaction.
  @FunctionalInterface
  public interface Sink {
    void send(TxnRequest request) throws ClientFailure, IOException;
  }

  private final Limits limits;
  private final Sink sink;
  private final List<RequestOp> operations = new ArrayList<>();
  private int bytes;

  public TxnBatch(Limits limits, Sink sink) {
    this.limits = limits;
    this.sink = sink;
  }

  /// Adds an operation. Sends the batch first if the operation does not fit.
  public void add(RequestOp operation) throws ClientFailure, IOException {
    if (operations.size() >= limits.operations()
        || bytes + operation.getSerializedSize() > limits.bytes()) {
      flush();
    }
    operations.add(operation);
    bytes += operation.getSerializedSize();
  }

  public void flush() throws ClientFailure, IOException {
    if (!operations.isEmpty()) {
      sink.send(TxnRequest.newBuilder().addAllSuccess(operations).build());
      operations.clear();
      bytes = 0;
    }
  }

  public static RequestOp put(KeyValue pair) {
    return RequestOp.newBuilder()
        .setRequestPut(
            PutRequest.newBuilder()
                .setKey(pair.getKey())
                .setValue(pair.getValue())
                .setLease(pair.getLease()))
        .build();
  }

  public static RequestOp delete(ByteString key) {
    return RequestOp.newBuilder()
        .setRequestDeleteRange(DeleteRangeRequest.newBuilder().setKey(key))
        .build();
  }

  /// Holds if the key was last changed at this revision, or for 0 if it does not exist.
  public static Compare unchanged(ByteString key, long revision) {
    return Compare.newBuilder()
        .setKey(key)
        .setTarget(Compare.CompareTarget.MOD)
        .setModRevision(revision)
        .build();
  }
}
