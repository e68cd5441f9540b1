package io.kvorum.node.server.api;

import io.grpc.stub.StreamObserver;
import io.kvorum.node.core.invariant.Invariant;
import io.kvorum.node.core.kv.auth.Access;
import io.kvorum.node.core.kv.model.AuthRefusal;
import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.kv.model.RangeQuery;
import io.kvorum.node.core.kv.model.RangeResult;
import io.kvorum.node.core.kv.model.ResponseBudget;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.proto.etcd.DeleteRangeResponse;
import io.kvorum.node.runtime.rpc.ApiError;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Answers a delete whose previous values were too large to collect while it was applied. They are
/// its range at the revision before, and are sent in pieces.
final class DeletedValues extends ViewRead<DeleteRangeResponse> {
  private final RangeQuery range;
  private long revision;

  DeletedValues(
      Backend backend, Command.DeleteRange delete, StreamObserver<DeleteRangeResponse> client) {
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
    Outcome outcome =
        scan.measure(
            view, range.withRevision(revision - 1), DeleteRangeResponse.PREV_KVS_FIELD_NUMBER);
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
