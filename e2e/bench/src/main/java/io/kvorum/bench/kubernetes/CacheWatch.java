package io.kvorum.bench.kubernetes;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import io.kvorum.node.proto.etcd.WatchCreateRequest;
import io.kvorum.node.proto.etcd.WatchGrpc;
import io.kvorum.node.proto.etcd.WatchProgressRequest;
import io.kvorum.node.proto.etcd.WatchRequest;
import io.kvorum.node.proto.etcd.WatchResponse;
import io.kvorum.node.proto.mvcc.Event;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/// The watch that feeds one API server's cache of one resource. It has a stream of its own.
final class CacheWatch implements StreamObserver<WatchResponse> {

  private static final Metadata.Key<String> REQUIRE_LEADER =
      Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER);
  private static final WatchRequest PROGRESS =
      WatchRequest.newBuilder()
          .setProgressRequest(WatchProgressRequest.getDefaultInstance())
          .build();

  private final RegistryResource resource;
  private final WatchAudit audit;
  private final Consumer<String> failures;
  private final CompletableFuture<Boolean> created = new CompletableFuture<>();
  private final StreamObserver<WatchRequest> requests;

  /// Starts to watch. Call it on the channel's event loop.
  CacheWatch(Channel channel, RegistryResource resource, long startRevision, TrialTally tally) {
    this.resource = resource;
    this.audit = new WatchAudit(startRevision, tally::fault);
    this.failures = tally::failure;
    var headers = new Metadata();
    headers.put(REQUIRE_LEADER, "true");
    requests =
        WatchGrpc.newStub(channel)
            .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers))
            .watch(this);
    var create =
        WatchCreateRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8(resource.prefix()))
            .setRangeEnd(RegistryResource.endOf(resource.prefix()))
            .setStartRevision(startRevision)
            .setPrevKv(true)
            .setProgressNotify(true);
    requests.onNext(WatchRequest.newBuilder().setCreateRequest(create).build());
  }

  RegistryResource resource() {
    return resource;
  }

  WatchAudit audit() {
    return audit;
  }

  CompletableFuture<Boolean> created() {
    return created;
  }

  void requestProgress() {
    requests.onNext(PROGRESS);
  }

  @Override
  public void onNext(WatchResponse response) {
    long now = System.nanoTime();
    for (Event event : response.getEventsList()) {
      audit.received(event, now);
    }
    if (response.getCanceled()) {
      failures.accept(
          "a watch was cancelled: "
              + (response.getCompactRevision() > 0 ? "compacted" : response.getCancelReason()));
    }
    if (response.getCreated()) {
      created.complete(true);
    }
  }

  @Override
  public void onError(Throwable failure) {
    failures.accept("a watch ended: " + FutureCall.describe(failure));
    created.completeExceptionally(failure);
  }

  @Override
  public void onCompleted() {
    failures.accept("a watch ended");
  }
}
