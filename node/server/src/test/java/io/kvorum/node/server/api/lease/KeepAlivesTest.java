package io.kvorum.node.server.api.lease;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.kvorum.node.proto.etcd.LeaseKeepAliveRequest;
import io.kvorum.node.proto.etcd.LeaseKeepAliveResponse;
import io.kvorum.node.server.api.CallFailedException;
import io.kvorum.node.server.api.OpenStreams;
import io.kvorum.node.transport.limits.ClientMemory;
import io.kvorum.node.transport.limits.Flow;
import io.kvorum.node.transport.limits.Machine;
import io.kvorum.node.transport.rpc.ApiError;
import io.kvorum.node.transport.rpc.CallScope;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/// Keep-alive streams on a follower. The test is the connection, the event loop and the leader.
final class KeepAlivesTest {
  private static final long TTL = 20;
  private static final long EXPIRING = -1;
  private static final long FORBIDDEN = -2;

  private final ArrayDeque<Runnable> loop = new ArrayDeque<>();
  private final KeepAlives.Backlog backlog = new KeepAlives.Backlog();
  private final FakeLeader leader = new FakeLeader();
  private final RenewalBatches batches = new RenewalBatches(leader, () -> 1, loop::add);
  private long nanos;

  @Test
  void fiftyThousandRenewals_takeFewRoundTrips_andAreAnsweredInOrder() {
    long[] ids = LongStream.range(0, 50_000).toArray();
    var client = new Client(ids);
    for (int i = 0; i < 25; i++) {
      roundTrip();
    }
    assertThat(client.answered).isEqualTo(LongStream.of(ids).boxed().toList());
    assertThat(leader.calls).isLessThanOrEqualTo(50);
  }

  @Test
  void expiringLease_delaysOnlyItsOwnStream() {
    var slow = new Client(EXPIRING, 1);
    var other = new Client(2);
    roundTrip();
    slow.stream.onCompleted();
    assertThat(other.answered).containsExactly(2L);
    assertThat(slow.answered).isEmpty();
    assertThat(slow.end).isNull();

    leader.revoked.complete(0L);
    runLoop();
    assertThat(slow.answered).containsExactly(EXPIRING, 1L);
    assertThat(slow.end).isEqualTo(Status.Code.OK);
  }

  @Test
  void renewalsWhoseAnswersHaveWaited_areRepeatedTogether() {
    var client = new Client(EXPIRING, 1, 2);
    roundTrip();
    nanos += KeepAlives.MAX_AGE_NANOS;
    leader.revoked.complete(0L);
    runLoop();
    assertThat(client.answered).containsExactly(EXPIRING);

    roundTrip();
    assertThat(client.answered).containsExactly(EXPIRING, 1L, 2L);
    assertThat(backlog.renewals).hasValue(0);
  }

  @Test
  void rejection_followsTheEarlierAnswers() {
    var client = new Client(1, FORBIDDEN, 2);
    roundTrip();
    assertThat(client.answered).containsExactly(1L);
    assertThat(client.end).isEqualTo(Status.Code.PERMISSION_DENIED);
    assertThat(client.unread).containsExactly(2L);
  }

  @Test
  void nextRenewalIsRead_whenTheConnectionHasRoom() {
    var client = new Client(1, 2);
    client.ready = false;
    roundTrip();
    assertThat(client.unread).containsExactly(2L);

    client.ready = true;
    client.onReady.run();
    roundTrip();
    assertThat(client.answered).containsExactly(1L, 2L);
  }

  @Test
  void allStreamsTogether_areBounded_andGiveTheirShareBack() {
    List<Client> clients =
        Stream.generate(() -> new Client(new long[KeepAlives.MAX_PENDING])).limit(10).toList();
    var light = new Client(1);
    runLoop();
    assertThat(backlog.renewals).hasValueLessThanOrEqualTo(KeepAlives.MAX_PENDING_OF_ALL + 11);

    clients.forEach(client -> client.stream.onError(Status.CANCELLED.asException()));
    while (!leader.replies.isEmpty()) {
      roundTrip();
    }
    assertThat(light.answered).containsExactly(1L);
    assertThat(backlog.renewals).hasValue(0);
    assertThat(backlog.streams).hasValue(0);
  }

  @Test
  void backlogOfOtherStreams_leavesANewOneItsShare() {
    for (int i = 0; i < 7; i++) {
      var _ = new Client(new long[20_000]);
    }
    roundTrip();
    var late = new Client(new long[1_000]);
    for (int i = 0; i < 8; i++) {
      roundTrip();
    }
    assertThat(late.answered.size()).isEqualTo(1_000);
  }

  @Test
  void tenantWithThousandsOfStreams_leavesAnotherItsShare() {
    for (int i = 0; i < 3_000; i++) {
      var _ = new Client(Flow.ofUser("loud", "", i % 100), new long[30]);
    }
    roundTrip();
    var quiet = new Client(Flow.ofUser("quiet", "", 0), new long[1_000]);

    for (int i = 0; i < 8; i++) {
      roundTrip();
    }

    assertThat(quiet.answered.size()).isEqualTo(1_000);
  }

  private void roundTrip() {
    runLoop();
    loop.addAll(leader.replies);
    leader.replies.clear();
    runLoop();
  }

  private void runLoop() {
    while (!loop.isEmpty()) {
      loop.remove().run();
    }
  }

  private CompletableFuture<LeaseKeepAliveResponse> renew(long id) {
    return id == FORBIDDEN
        ? CompletableFuture.failedFuture(new CallFailedException(ApiError.PERMISSION_DENIED))
        : batches
            .renew(id)
            .thenApply(ttl -> LeaseKeepAliveResponse.newBuilder().setID(id).setTTL(ttl).build());
  }

  private static final class FakeLeader implements LeaderCalls {
    final List<Runnable> replies = new ArrayList<>();
    final CompletableFuture<Long> revoked = new CompletableFuture<>();
    int calls;

    @Override
    public CompletableFuture<List<Long>> renewBatch(long leaderId, List<Long> ids) {
      calls++;
      return CompletableFuture.supplyAsync(
          () -> ids.stream().map(id -> id == EXPIRING ? 0 : TTL).toList(), replies::add);
    }

    @Override
    public CompletableFuture<Long> renew(long leaderId, long id) {
      return revoked;
    }

    @Override
    public CompletableFuture<TimeToLive> timeToLive(long leaderId, long id) {
      throw new UnsupportedOperationException();
    }
  }

  private final class Client extends ServerCallStreamObserver<LeaseKeepAliveResponse> {
    final ArrayDeque<Long> unread = new ArrayDeque<>();
    final List<Long> answered = new ArrayList<>();
    final KeepAlives stream;
    Status.@Nullable Code end;
    Runnable onReady = () -> {};
    boolean ready = true;

    Client(long... ids) {
      this(Flow.of("connection"), ids);
    }

    Client(Flow flow, long... ids) {
      stream =
          new KeepAlives(this, KeepAlivesTest.this::renew, flow, loop::add, backlog, () -> nanos);
      LongStream.of(ids).forEach(unread::add);
      stream.start(
          new OpenStreams(),
          CallScope.withoutCancellation(new ClientMemory(Machine.ofProcess(), 1 << 20).own()));
    }

    /// As gRPC does, it delivers what has arrived before the loop's next task.
    @Override
    public void request(int messages) {
      if (!unread.isEmpty()) {
        var request = LeaseKeepAliveRequest.newBuilder().setID(unread.remove()).build();
        loop.addFirst(() -> stream.onNext(request));
      }
    }

    @Override
    public void onNext(LeaseKeepAliveResponse response) {
      answered.add(response.getID());
    }

    @Override
    public void onError(Throwable failure) {
      end = Status.fromThrowable(failure).getCode();
    }

    @Override
    public void onCompleted() {
      end = Status.Code.OK;
    }

    @Override
    public boolean isReady() {
      return ready;
    }

    @Override
    public void setOnReadyHandler(Runnable handler) {
      onReady = handler;
    }

    @Override
    public boolean isCancelled() {
      return false;
    }

    @Override
    public void setOnCancelHandler(Runnable handler) {}

    @Override
    public void setCompression(String compression) {}

    @Override
    public void setMessageCompression(boolean enabled) {}

    @Override
    public void disableAutoInboundFlowControl() {}

    @Override
    public void disableAutoRequest() {}
  }
}
