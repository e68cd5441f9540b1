package io.kvorum.node.server.api.kv;

import io.kvorum.node.core.kv.auth.Access;
import io.kvorum.node.core.kv.codec.CommandCodec;
import io.kvorum.node.core.kv.model.AuthRejection;
import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.core.kv.model.Operation;
import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.kv.model.RangeQuery;
import io.kvorum.node.core.kv.model.ResponseBudget;
import io.kvorum.node.core.kv.model.TxnWork;
import io.kvorum.node.core.kv.read.PastWrite;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.transport.rpc.ApiError;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Answers a write whose response found no memory when it was applied. It waits like any read, and
/// then reads the response from the history.
final class LateResponse<T> extends ViewRead<T> {
  private final WriteCall<T> call;
  private final Outcome.ResponseOmitted applied;

  /// The write waits in this form. Parsed, it can be many times as large.
  private final byte[] entry;

  /// The view of the write's batch; null once it is released.
  private @Nullable ReadView kept;

  /// Takes over the call and the view.
  LateResponse(WriteCall<T> call, byte[] entry, Outcome.ResponseOmitted applied, ReadView view) {
    super(call);
    this.call = call;
    this.entry = entry;
    this.applied = applied;
    kept = view;
  }

  private synchronized void releaseView() {
    if (kept != null) {
      kept.close();
      kept = null;
    }
  }

  @Override
  synchronized ReadView retainView() {
    return kept != null && kept.maybeRetain() ? kept : super.retainView();
  }

  @Override
  void served() {
    releaseView();
  }

  /// Gives back all that it holds, because the client has left.
  void abandon() {
    cancelled();
    releaseView();
  }

  @Override
  protected int requestBytes() {
    return entry.length;
  }

  private Operation write() {
    Command command = CommandCodec.decode(entry);
    return (Operation) (command instanceof Command.OnBehalf(_, Command inner) ? inner : command);
  }

  private Command.Txn asTxn() {
    Operation write = write();
    return write instanceof Command.Txn txn
        ? txn
        : new Command.Txn(List.of(), List.of(write), List.of());
  }

  @Override
  protected long maxRows(ReadView view) {
    long[] rows = {0};
    TxnWork.forEach(
        asTxn(),
        each ->
            rows[0] +=
                each instanceof RangeQuery read && !read.rangeEnd().isEmpty()
                    ? Integer.MAX_VALUE
                    : 1);
    return rows[0];
  }

  /// The permissions were checked when the write was applied.
  @Override
  protected @Nullable AuthRejection rejection(Access access, ReadView view) {
    return null;
  }

  @Override
  protected Outcome read(ReadView view, ResponseBudget room) {
    return new PastWrite(view, applied, (from, range) -> range.read(from, room)).read(write());
  }

  @Override
  Outcome measure(ReadView view, ResponseScan scan) {
    return new PastWrite(view, applied, scan::measure).read(write());
  }

  @Override
  protected T response(Outcome.Success success) {
    return call.response(success);
  }

  /// Any other error would tell the client that nothing was written.
  @Override
  public void fail(ApiError error) {
    releaseView();
    super.fail(ApiError.RESPONSE_OMITTED);
  }
}
