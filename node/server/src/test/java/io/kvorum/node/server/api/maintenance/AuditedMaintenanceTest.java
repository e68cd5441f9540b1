package io.kvorum.node.server.api.maintenance;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Attributes;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerInterceptors;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.kvorum.node.config.AuditLevel;
import io.kvorum.node.core.raft.MemberId;
import io.kvorum.node.core.replica.Answer;
import io.kvorum.node.core.replica.Cluster;
import io.kvorum.node.core.replica.Request;
import io.kvorum.node.proto.etcd.MaintenanceGrpc;
import io.kvorum.node.proto.etcd.MoveLeaderRequest;
import io.kvorum.node.server.api.Backend;
import io.kvorum.node.server.api.UnaryCall;
import io.kvorum.node.server.api.audit.AuditLog;
import io.kvorum.node.server.pipeline.TransferThrottle;
import io.kvorum.node.server.status.MemberCounters;
import io.kvorum.node.server.status.RaftStatus;
import io.kvorum.node.transport.limits.ClientMemory;
import io.kvorum.node.transport.limits.ConnectionMemory;
import io.kvorum.node.transport.limits.Machine;
import io.kvorum.node.transport.rpc.RequestDecoding;
import java.io.ByteArrayInputStream;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/// The audit lines of calls that go on after their client has left. The test plays Raft.
final class AuditedMaintenanceTest {
  private static final byte[] MOVE =
      MoveLeaderRequest.newBuilder().setTargetID(2).build().toByteArray();

  private final BlockingQueue<String> lines = new LinkedBlockingQueue<>();
  private final AuditLog audit = new AuditLog(AuditLevel.ADMINISTRATION, lines::add);
  private final ClientMemory memory = new ClientMemory(Machine.ofProcess(), 1 << 20);
  private final List<Request> submitted = new ArrayList<>();
  private final CompletableFuture<Boolean> defragmented = new CompletableFuture<>();

  private final Backend member =
      (Backend)
          Proxy.newProxyInstance(
              Backend.class.getClassLoader(),
              new Class<?>[] {Backend.class},
              (_, method, arguments) ->
                  switch (method.getName()) {
                    case "counters" -> new MemberCounters();
                    case "submit" -> submitted.add((Request) arguments[0]);
                    default -> throw new UnsupportedOperationException(method.getName());
                  });

  @Test
  void defragmentation_thatOutlastsItsClient_isRecordedWhenItEnds() throws InterruptedException {
    call("Defragment", new byte[0]).leave();
    defragmented.complete(true);

    assertThat(lines.poll(2, TimeUnit.MINUTES)).contains("Defragment", "\"result\":\"ok\"");
    assertThat(lines).isEmpty();
  }

  @Test
  void transfer_thatOutlastsItsClient_isRecordedWithItsOutcome() {
    call("MoveLeader", MOVE).leave();
    answer(new Answer.LeadershipMoved());
    call("MoveLeader", MOVE).leave();
    answer(new Answer.Stopped());

    assertThat(lines)
        .satisfiesExactly(
            line -> assertThat(line).contains("\"result\":\"ok\"", "0000000000000002"),
            line -> assertThat(line).contains("\"result\":\"unknown\""));
  }

  @Test
  void transfer_whoseClientStays_hasOneLine() {
    var _ = call("MoveLeader", MOVE);
    answer(new Answer.LeadershipMoved());

    assertThat(lines).singleElement().asString().contains("\"result\":\"ok\"");
  }

  private void answer(Answer answer) {
    ((UnaryCall<?>) submitted.removeFirst().caller()).completeWith(answer);
  }

  private Client<?, ?> call(String method, byte[] request) {
    String name = MaintenanceGrpc.SERVICE_NAME + "/" + method;
    return call(Objects.requireNonNull(service().getMethod(name)), request);
  }

  private <Q, S> Client<Q, S> call(ServerMethodDefinition<Q, S> method, byte[] request) {
    var client = new Client<>(method.getMethodDescriptor());
    client.listener = method.getServerCallHandler().startCall(client, new Metadata());
    client.listener.onMessage(client.method.parseRequest(new ByteArrayInputStream(request)));
    client.listener.onHalfClose();
    return client;
  }

  @SuppressWarnings("NullAway") // These calls need no admission.
  private ServerServiceDefinition service() {
    var raft = new RaftStatus(1, new MemberId(1), () -> Cluster.UNKNOWN);
    raft.publish(1, new MemberId(1), 0);
    var maintenance =
        new MaintenanceService(
            member,
            raft,
            (_, _, _) -> {},
            () -> null,
            null,
            "3.6.0",
            new TransferThrottle(0),
            new Defragmentation(defragmented::join, new MemberCounters()));
    return RequestDecoding.of(
        ServerInterceptors.intercept(maintenance, audit), Machine.ofProcess());
  }

  private final class Client<Q, S> extends ServerCall<Q, S> {
    private final MethodDescriptor<Q, S> method;
    private ServerCall.Listener<Q> listener = new ServerCall.Listener<>() {};
    private volatile boolean hasLeft;

    Client(MethodDescriptor<Q, S> method) {
      this.method = method;
    }

    void leave() {
      hasLeft = true;
      listener.onCancel();
    }

    @Override
    public Attributes getAttributes() {
      return Attributes.newBuilder().set(ConnectionMemory.OF_TRANSPORT, memory.own()).build();
    }

    @Override
    public boolean isCancelled() {
      return hasLeft;
    }

    @Override
    public MethodDescriptor<Q, S> getMethodDescriptor() {
      return method;
    }

    @Override
    public void request(int messages) {}

    @Override
    public void sendHeaders(Metadata headers) {}

    @Override
    public void sendMessage(S message) {}

    @Override
    public void close(Status status, Metadata trailers) {}
  }
}
