package io.kvorum.node.server.api;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import io.grpc.BindableService;
import io.grpc.MethodDescriptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import io.kvorum.node.core.invariant.Invariant;
import io.kvorum.node.core.kv.auth.Access;
import io.kvorum.node.core.kv.model.AuthRefusal;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.core.kv.model.CommandCheck;
import io.kvorum.node.core.kv.model.Operation;
import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.kv.model.RangeQuery;
import io.kvorum.node.core.kv.model.RangeResult;
import io.kvorum.node.core.kv.model.ResponseBudget;
import io.kvorum.node.core.kv.model.TxnWork;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.core.replica.Answer;
import io.kvorum.node.proto.etcd.CompactionRequest;
import io.kvorum.node.proto.etcd.CompactionResponse;
import io.kvorum.node.proto.etcd.DeleteRangeRequest;
import io.kvorum.node.proto.etcd.DeleteRangeResponse;
import io.kvorum.node.proto.etcd.KVGrpc;
import io.kvorum.node.proto.etcd.PutRequest;
import io.kvorum.node.proto.etcd.PutResponse;
import io.kvorum.node.proto.etcd.RangeRequest;
import io.kvorum.node.proto.etcd.RangeStreamResponse;
import io.kvorum.node.proto.etcd.TxnRequest;
import io.kvorum.node.proto.etcd.TxnResponse;
import io.kvorum.node.runtime.limits.Reservation;
import io.kvorum.node.runtime.limits.Upload;
import io.kvorum.node.runtime.rpc.ApiError;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Answers a delete whose previous values were too large to collect while it was applied. They are
/// its range at the revision before, and are sent in pieces.
final class DeletedValues extends ViewRead<DeleteRangeResponse> {
  private final RangeQuery range;
  private long revision;

  DeletedValues(Backend backend, Command.DeleteRange delete, StreamObserver<DeleteRangeResponse> client) {
    super(backend, client);
    range = RangeQuery.of(delete.key(), delete.rangeEnd());
  }

  void send(long deleteRevision) {
    revision = deleteRevision;
    if (pieces == null) {
      fail(ApiError.ANSWER_LEFT_OUT);
    } else {
      start(true);
    }
  }

  @Override
  protected long maxRows(ReadView view) {
    return Long.MAX_VALUE;
  }

  @Override
  protected @Nullable AuthRefusal refusal(Access access, ReadView view) {
    return access.query(range);
  }

  @Override
  protected Outcome read(ReadView view, ResponseBudget room) {
    return new Outcome.AnswerTooLarge();
  }

  @Override
  Outcome measure(ReadView view, ResponseScan scan) {
    Outcome outcome = scan.measure(view, range.withRevision(revision - 1), DeleteRangeResponse.PREV_KVS_FIELD_NUMBER);
    return outcome instanceof Outcome.Ranged(_, RangeResult result)
        ? new Outcome.Deleted(revision, result.count(), List.of())
        : outcome;
  }

  @Override
  protected DeleteRangeResponse response(Outcome.Success success) {
    throw Invariant.unreachable("the values are sent in pieces");
  }

  /// Any other error would tell the client that nothing was deleted.
  @Override
  public void fail(ApiError error) {
    super.fail(ApiError.ANSWER_LEFT_OUT);
  }
}
