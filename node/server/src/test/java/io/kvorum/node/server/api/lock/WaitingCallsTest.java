package io.kvorum.node.server.api.lock;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.Context;
import io.grpc.stub.StreamObserver;
import io.kvorum.node.proto.etcd.PutRequest;
import io.kvorum.node.server.api.OpenStreams;
import io.kvorum.node.transport.limits.ClientMemory;
import io.kvorum.node.transport.limits.Machine;
import io.kvorum.node.transport.rpc.CallScope;
import io.kvorum.testkit.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

final class WaitingCallsTest {
  private final ClientMemory memory = new ClientMemory(Machine.ofProcess(), 1 << 20);
  private final WaitingCalls calls = new WaitingCalls(new OpenStreams());
  private final CompletableFuture<Boolean> write = new CompletableFuture<>();

  @Test
  void cancelledCalls_countUntilTheirWritesAreAnswered() {
    try (var context = Context.current().withCancellation()) {
      assertThat(isAdmitted(CallScope.of(context, memory.own(), null), 200_000)).isTrue();
      assertThat(isAdmitted(1)).isTrue();
    }
    assertThat(isAdmitted(1)).isFalse();

    write.complete(true);
    Await.until("there is room", Duration.ofMinutes(2), () -> isAdmitted(1));
  }

  private boolean isAdmitted(int bytes) {
    return isAdmitted(CallScope.withoutCancellation(memory.own()), bytes);
  }

  private boolean isAdmitted(CallScope scope, int bytes) {
    var errors = new ArrayList<Throwable>();
    scope.context().run(() -> run(bytes, errors));
    return errors.isEmpty();
  }

  private void run(int bytes, List<Throwable> errors) {
    calls.run(
        PutRequest.newBuilder().setValue(ByteString.copyFrom(new byte[bytes])).build(),
        new StreamObserver<>() {
          @Override
          public void onNext(Object response) {}

          @Override
          public void onError(Throwable failure) {
            errors.add(failure);
          }

          @Override
          public void onCompleted() {}
        },
        write::join);
  }
}
