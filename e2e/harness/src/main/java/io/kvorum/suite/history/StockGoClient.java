package io.kvorum.suite.history;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.node.proto.etcd.ClusterGrpc;
import io.kvorum.node.proto.etcd.MemberRemoveRequest;
import io.kvorum.testkit.Loopback;
import io.kvorum.testkit.Program;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;

/// etcd's official Go client, inside the program in `e2e/go/etcd`. That program takes each call
/// over gRPC and makes it once on the client.
public final class StockGoClient extends StockClient {

  private static final int PORT = 2379;

  private static final Duration BOUND = Duration.ofMinutes(1);

  private final Program program;
  private final StoreClient relay;
  private int endpointChanges;

  public StockGoClient(List<String> endpoints) {
    String address = Loopback.next(PORT) + ":" + PORT;
    program = Program.command("goclient", address, String.join(",", endpoints)).start();
    program.awaitLine("ready", BOUND);
    relay = new StoreClient(address, TIMEOUT);
  }

  @Override
  RecordedOperation.Result ask(RecordedOperation.Request request) {
    return relay.ask(request);
  }

  @Override
  public void removeMember(long id) {
    var _ =
        ClusterGrpc.newBlockingStub(relay.channel())
            .withDeadlineAfter(TIMEOUT.toSeconds(), TimeUnit.SECONDS)
            .memberRemove(MemberRemoveRequest.newBuilder().setID(id).build());
  }

  @Override
  public void setEndpoints(List<String> endpoints) {
    endpointChanges++;
    program.write((String.join(",", endpoints) + "\n").getBytes(UTF_8));
    program.awaitLine("endpoints " + endpointChanges + " set", BOUND);
  }

  @Override
  public void close() {
    relay.close();
    program.close();
  }
}
