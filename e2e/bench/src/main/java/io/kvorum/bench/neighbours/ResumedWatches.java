package io.kvorum.bench.neighbours;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.kvorum.bench.load.BenchWorkload;
import io.kvorum.bench.load.Connections;
import io.kvorum.node.proto.etcd.KVGrpc;
import io.kvorum.node.proto.etcd.PutRequest;
import io.kvorum.node.proto.etcd.WatchGrpc;
import io.kvorum.node.proto.etcd.WatchRequest;
import io.kvorum.node.proto.etcd.WatchResponse;
import java.util.function.Predicate;

/// Writes a key, watches it from a past revision on a new stream, and leaves at the first events.
///
/// @param revisionsBack how far before that write the watch starts
record ResumedWatches(Connections connections, String key, long revisionsBack)
    implements BenchWorkload {
  @Override
  public void send(int client, long sequence, Reply reply) {
    var put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build();
    call(
        client,
        KVGrpc.getPutMethod(),
        put,
        reply,
        written -> {
          var watch = WatchRequest.newBuilder();
          watch
              .getCreateRequestBuilder()
              .setKey(put.getKey())
              .setStartRevision(Math.max(1, written.getHeader().getRevision() - revisionsBack));
          call(
              client,
              WatchGrpc.getWatchMethod(),
              watch.build(),
              reply,
              response -> isAnswered(response, reply));
          return false;
        });
  }

  private static boolean isAnswered(WatchResponse response, Reply reply) {
    if (response.getCanceled()) {
      reply.failed("watch cancelled: " + response.getCancelReason());
    } else if (!response.getCreated()) {
      reply.succeeded(0);
    }
    return response.getCanceled() || !response.getCreated();
  }

  /// @param leaves takes a response, and says whether to cancel the call
  private <Q, S> void call(
      int client, MethodDescriptor<Q, S> method, Q request, Reply reply, Predicate<S> leaves) {
    ClientCall<Q, S> call = connections.channel(client).newCall(method, CallOptions.DEFAULT);
    call.start(
        new ClientCall.Listener<>() {
          private boolean left;

          @Override
          public void onMessage(S response) {
            left = leaves.test(response);
            if (left) {
              call.cancel("answered", null);
            } else {
              call.request(1);
            }
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            if (!left && !status.isOk()) {
              reply.failed(status.getCode() + ": " + status.getDescription());
            }
          }
        },
        new Metadata());
    call.request(1);
    call.sendMessage(request);
    call.halfClose();
  }
}
