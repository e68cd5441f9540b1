package io.kvorum.node.client.keys;

import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import io.kvorum.node.proto.etcd.WatchCreateRequest;
import io.kvorum.node.proto.etcd.WatchGrpc;
import io.kvorum.node.proto.etcd.WatchProgressRequest;
import io.kvorum.node.proto.etcd.WatchRequest;
import io.kvorum.node.proto.etcd.WatchResponse;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// A watch stream that receives one response at a time, on request, so a slow consumer slows the
/// server down instead of filling a buffer.
public final class FlowControlledWatch
    implements ClientResponseObserver<WatchRequest, WatchResponse> {

  /// What a stream delivers to its consumer.
  public sealed interface Delivery {
    record Received(FlowControlledWatch stream, WatchResponse response) implements Delivery {}

    record Closed(FlowControlledWatch stream, Status status) implements Delivery {}
  }

  private final Predicate<Delivery> queue;
  private @Nullable ClientCallStreamObserver<WatchRequest> requests;

  private FlowControlledWatch(Predicate<Delivery> queue) {
    this.queue = queue;
  }

  /// Opens a stream.
  ///
  /// @param queue the `offer` of a queue with room for one response and the end of each stream
  public static FlowControlledWatch open(Channel channel, Predicate<Delivery> queue) {
    var stream = new FlowControlledWatch(queue);
    WatchGrpc.newStub(channel).watch(stream);
    return stream;
  }

  public void create(WatchCreateRequest.Builder watch) {
    requests().onNext(WatchRequest.newBuilder().setCreateRequest(watch).build());
  }

  public void requestProgress() {
    var progress = WatchProgressRequest.getDefaultInstance();
    requests().onNext(WatchRequest.newBuilder().setProgressRequest(progress).build());
  }

  public void requestNext() {
    requests().request(1);
  }

  public void cancel() {
    requests().cancel("no longer needed", null);
  }

  private ClientCallStreamObserver<WatchRequest> requests() {
    return Objects.requireNonNull(requests, "the stream has not started");
  }

  @Override
  public void beforeStart(ClientCallStreamObserver<WatchRequest> requestStream) {
    requestStream.disableAutoRequestWithInitial(1);
    requests = requestStream;
  }

  @Override
  public void onNext(WatchResponse response) {
    deliver(new Delivery.Received(this, response));
  }

  @Override
  public void onError(Throwable error) {
    deliver(new Delivery.Closed(this, Status.fromThrowable(error)));
  }

  @Override
  public void onCompleted() {
    deliver(new Delivery.Closed(this, Status.UNAVAILABLE));
  }

  private void deliver(Delivery delivery) {
    if (!queue.test(delivery)) {
      throw new IllegalStateException("a watch stream sent more responses than were requested");
    }
  }
}
