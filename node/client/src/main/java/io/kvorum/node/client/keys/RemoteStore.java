package io.kvorum.node.client.keys;

import com.google.protobuf.ByteString;
import io.kvorum.node.client.ErrorType;
import io.kvorum.node.client.cluster.Client;
import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.client.compat.GoText;
import io.kvorum.node.proto.etcd.KVGrpc;
import io.kvorum.node.proto.etcd.RangeRequest;
import io.kvorum.node.proto.etcd.RangeResponse;
import io.kvorum.node.proto.etcd.ResponseHeader;
import io.kvorum.node.proto.etcd.TxnRequest;
import io.kvorum.node.proto.etcd.TxnResponse;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/// A key range of a cluster, with the calls needed to copy and compare it.
public record RemoteStore(Client client, KeySpan scope) {

  private static final int BUSY_ATTEMPTS_MAX = 200;
  private static final long BUSY_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(25);

  public RangeResponse range(RangeRequest request) throws ClientFailure, IOException {
    return client.read(KVGrpc.getRangeMethod(), request);
  }

  /// A current response header: revision, cluster ID and member ID.
  public ResponseHeader header() throws ClientFailure, IOException {
    return range(RangeRequest.newBuilder().setKey(scope.start()).setCountOnly(true).build())
        .getHeader();
  }

  public long revision() throws ClientFailure, IOException {
    return header().getRevision();
  }

  public long count(long revision) throws ClientFailure, IOException {
    return range(scope.range().setCountOnly(true).setRevision(revision).build()).getCount();
  }

  /// Commits a transaction, and repeats it if its outcome is unknown. The first attempt may still
  /// commit later, so the transaction needs a guard, or the caller must verify the result.
  public TxnResponse commit(TxnRequest request) throws ClientFailure, IOException {
    return commit(request, true);
  }

  /// Commits a transaction, and fails if its outcome is unknown.
  public TxnResponse commitOnce(TxnRequest request) throws ClientFailure, IOException {
    return commit(request, false);
  }

  /// Retries while the server is overloaded. A request that it turns away has had no effect.
  private TxnResponse commit(TxnRequest request, boolean repeatable)
      throws ClientFailure, IOException {
    for (int attempt = 1; ; attempt++) {
      try {
        return repeatable
            ? client.read(KVGrpc.getTxnMethod(), request)
            : client.write(KVGrpc.getTxnMethod(), request);
      } catch (ClientFailure e) {
        if (e.type() != ErrorType.TOO_MANY_REQUESTS || attempt == BUSY_ATTEMPTS_MAX) {
          throw explained(e, request);
        }
        LockSupport.parkNanos(BUSY_PAUSE_NANOS);
      }
    }
  }

  /// Adds the key and a remedy to the server's error.
  private static ClientFailure explained(ClientFailure failure, TxnRequest request) {
    if (failure.type() == ErrorType.REQUEST_TOO_LARGE) {
      return ClientFailure.error(
              "%s (key %s): start the target's members with a larger --max-request-bytes"
                  .formatted(failure.text(), GoText.quote(firstKey(request))))
          .withType(failure.type());
    }
    return failure;
  }

  private static ByteString firstKey(TxnRequest request) {
    if (request.getSuccessCount() == 0) {
      return ByteString.EMPTY;
    }
    var first = request.getSuccess(0);
    return first.hasRequestPut()
        ? first.getRequestPut().getKey()
        : first.getRequestDeleteRange().getKey();
  }
}
