package io.kvorum.bench.load;

import io.grpc.stub.StreamObserver;
/// Passes on the responses of a call, and its failure.
import java.util.function.Consumer;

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
