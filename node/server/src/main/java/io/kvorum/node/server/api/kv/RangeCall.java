package io.kvorum.node.server.api.kv;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import io.grpc.stub.StreamObserver;
import io.kvorum.node.core.invariant.Invariant;
import io.kvorum.node.core.kv.auth.Access;
import io.kvorum.node.core.kv.model.AuthRejection;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.kv.model.RangeQuery;
import io.kvorum.node.core.kv.model.RangeResult;
import io.kvorum.node.core.kv.model.ResponseBudget;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.server.api.Backend;
import io.kvorum.node.transport.limits.ReadBudget;
import io.kvorum.node.transport.rpc.ApiError;
import io.kvorum.node.transport.rpc.CallScope;
import org.jspecify.annotations.Nullable;

/// A call of `KV.Range`.
final class RangeCall extends ViewRead<EncodedRange> {

  private static final int MAX_LOGGED_KEY_BYTES = 256;

  private final RangeQuery query;
  private final Listings listings;

  /// The key-values between a successful read and its response. gRPC keeps the call until the
  /// client has taken the response, and has a copy by then.
  private @Nullable EncodedKeyValues kvs;

  RangeCall(
      Backend backend,
      CallScope scope,
      Listings listings,
      RangeQuery query,
      StreamObserver<EncodedRange> client) {
    super(backend, scope, client);
    this.listings = listings;
    this.query = query;
  }

  @Override
  protected long maxRows(ReadView view) {
    return view.maxRowsOf(query);
  }

  @Override
  protected int requestBytes() {
    return query.key().length() + query.rangeEnd().length();
  }

  @Override
  protected @Nullable AuthRejection rejection(Access access, ReadView view) {
    return access.query(query);
  }

  @Override
  protected Outcome read(ReadView view, ResponseBudget room) {
    return keep(RangePage.read(view, query, backend.pageCounts(), room));
  }

  @Override
  Outcome readSlowly(ReadView view, ReadBudget room) {
    return keep(listings.read(view, query, room));
  }

  @Override
  long estimateBytes(ReadView view) {
    return view.estimateBytes(query);
  }

  private Outcome keep(RangePage page) {
    kvs = page.outcome() instanceof Outcome.Ranged ? page.kvs() : null;
    return page.outcome();
  }

  @Override
  protected EncodedRange response(Outcome.Success success) {
    EncodedKeyValues found = kvs;
    kvs = null;
    if (found != null && success instanceof Outcome.Ranged(long revision, RangeResult result)) {
      return new EncodedRange(header(revision), found, result.more(), result.count());
    }
    throw Invariant.unreachable("a range is answered by a range");
  }

  @Override
  Outcome measure(ReadView view, ResponseScan scan) {
    return scan.measure(view, query);
  }

  @Override
  void served() {
    long nanos = System.nanoTime() - beganNanos;
    backend.counters().rangesAnswered.took(nanos);
    backend.readServed(nanos, flow(), this::describe);
  }

  @Override
  public void fail(ApiError error) {
    super.fail(error);
    backend.counters().rangesRejected.took(System.nanoTime() - beganNanos);
  }

  /// The range in the notation of etcd's log.
  private String describe() {
    return "key:\"%s\" range_end:\"%s\" limit:%d"
        .formatted(printable(query.key()), printable(query.rangeEnd()), query.limit());
  }

  private static String printable(Bytes key) {
    return TextFormat.escapeBytes(
        ByteString.copyFrom(key.array(), 0, Math.min(key.length(), MAX_LOGGED_KEY_BYTES)));
  }
}
