package io.kvorum.bench.load;

import io.grpc.stub.StreamObserver;
import java.util.function.Consumer;

/// Passes on the responses of a call, and its failure.
public record Receiver<T>(Consumer<T> responses, Consumer<Throwable> failures)
    implements StreamObserver<T> {
  @Override
  public void onNext(T response) {
    responses.accept(response);
  }

  @Override
  public void onError(Throwable failure) {
    failures.accept(failure);
  }

  @Override
  public void onCompleted() {}
}
