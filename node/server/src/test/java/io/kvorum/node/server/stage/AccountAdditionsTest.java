package io.kvorum.node.server.stage;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.stub.StreamObserver;
import io.kvorum.node.core.fakes.MemoryStore;
import io.kvorum.node.core.kv.auth.Accounts;
import io.kvorum.node.core.kv.model.AuthCommand;
import io.kvorum.node.core.replica.Answer;
import io.kvorum.node.core.replica.Cluster;
import io.kvorum.node.core.replica.Request;
import io.kvorum.node.core.replica.RequestIds;
import io.kvorum.node.runtime.limits.ClientMemory;
import io.kvorum.node.server.api.WriteAdmission;
import io.kvorum.node.server.api.Backend;
import io.kvorum.node.server.api.UnaryCall;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class AccountAdditionsTest {
  private final List<Request.Proposal> proposed = new ArrayList<>();
  private final Backend member =
      (Backend)
          Proxy.newProxyInstance(
              Backend.class.getClassLoader(),
              new Class<?>[] {Backend.class},
              (_, method, arguments) ->
                  switch (method.getName()) {
                    case "accounts" -> Accounts.read(new MemoryStore().latest());
                    case "cluster" -> Cluster.UNKNOWN;
                    case "memory" -> new ClientMemory(1 << 20);
                    case "submit" -> proposed.add((Request.Proposal) arguments[0]);
                    default -> throw new UnsupportedOperationException(method.getName());
                  });
  private int retries;

  private static final class Client implements StreamObserver<String> {
    @Override
    public void onNext(String response) {}

    @Override
    public void onError(Throwable failure) {
      throw new AssertionError(failure);
    }

    @Override
    public void onCompleted() {}
  }

  private UnaryCall<String> call() {
    return new UnaryCall<>(member, new Client()) {
      @Override
      protected void succeeded(Answer answer) {}

      @Override
      public void retry() {
        retries++;
      }
    };
  }

  @Test
  void ninthAddition_waitsForAnAnswer_andADeletionDoesNot() {
    var admission =
        new WriteAdmission(member, new RequestIds(1), 1 << 20, (_, _, go) -> go.run(), () -> false);
    for (int i = 0; i < 9; i++) {
      admission.admit(new AuthCommand.RoleAdd("r" + i), call());
    }
    assertThat(proposed).hasSize(8);
    assertThat(retries).isOne();

    admission.admit(new AuthCommand.RoleDelete("r"), call());
    assertThat(proposed).hasSize(9);

    ((PendingCall) proposed.getFirst().caller()).answered(new Answer.TooManyRequests());
    admission.admit(new AuthCommand.RoleAdd("r8"), call());
    assertThat(proposed).hasSize(10);
  }
}
