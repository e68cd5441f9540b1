package io.kvorum.node.server.cluster.peer;

import io.grpc.stub.StreamObserver;
import io.kvorum.node.proto.peer.MessageBatch;

/// The receiving end of a fake member's stream.
public final class IgnoredBatches implements StreamObserver<MessageBatch> {
  @Override
  public void onNext(MessageBatch batch) {}

  @Override
  public void onError(Throwable failure) {}

  @Override
  public void onCompleted() {}
}
