package io.kvorum.node.server.cluster.peer;

import com.google.common.util.concurrent.FutureCallback;
import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.ListenableFuture;
import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.Status;
import io.kvorum.node.core.kv.auth.User;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.kv.read.HashScope;
import io.kvorum.node.core.raft.MemberId;
import io.kvorum.node.core.replica.Cluster;
import io.kvorum.node.proto.peer.ClockReading;
import io.kvorum.node.proto.peer.DrainRequest;
import io.kvorum.node.proto.peer.HashStateRequest;
import io.kvorum.node.proto.peer.PeerGrpc;
import io.kvorum.node.proto.peer.PromoteRequest;
import io.kvorum.node.proto.peer.ProposeLoginRequest;
import io.kvorum.node.proto.peer.ReadClockRequest;
import io.kvorum.node.proto.peer.ReadTokenUsesRequest;
import io.kvorum.node.proto.peer.RenewLeaseRequest;
import io.kvorum.node.proto.peer.TimeToLiveReply;
import io.kvorum.node.proto.peer.TimeToLiveRequest;
import io.kvorum.node.proto.peer.TokenUses;
import io.kvorum.node.server.api.CallFailedException;
import io.kvorum.node.server.api.PromotionCalls;
import io.kvorum.node.server.api.lease.LeaderCalls;
import io.kvorum.node.server.cluster.corruption.HashPoint;
import io.kvorum.node.server.cluster.corruption.PeerHashes;
import io.kvorum.node.server.cluster.revisionclock.PeerClocks;
import io.kvorum.node.server.pipeline.RaftStage;
import io.kvorum.node.transport.rpc.ApiError;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;

/// Makes unary calls to other members, mostly to the leader on behalf of clients. They do not share
/// connections with Raft messages.
public final class PeerClient implements LeaderCalls, PromotionCalls, PeerHashes, PeerClocks {

  /// Short, so that no connection is deep in TCP's backoff when a partition ends.
  private static final long POLL_SECONDS = 2;

  private final RaftStage raftStage;
  private final PeerTransport transport;
  private final PeerDialer.Purpose purpose;
  private final long timeoutMillis;

  /// Calls in flight that can be retried on a new leader. Confined to the Raft loop.
  private final Set<Repeatable> repeatable = new LinkedHashSet<>();

  /// A call and the leader it was sent to. Compared by identity.
  private static final class Repeatable {
    final ListenableFuture<?> reply;
    final MemberId leader;

    Repeatable(ListenableFuture<?> reply, MemberId leader) {
      this.reply = reply;
      this.leader = leader;
    }
  }

  PeerClient(
      RaftStage raftStage,
      PeerTransport transport,
      PeerDialer.Purpose purpose,
      long timeoutMillis) {
    this.raftStage = raftStage;
    this.transport = transport;
    this.purpose = purpose;
    this.timeoutMillis = timeoutMillis;
  }

  @Override
  public CompletableFuture<Long> renew(long leaderId, long leaseId) {
    return repeatable(
        leaderId,
        stub -> stub.renewLease(RenewLeaseRequest.newBuilder().setId(leaseId).build()),
        reply -> reply.getTtl());
  }

  @Override
  public CompletableFuture<List<Long>> renewBatch(long leaderId, List<Long> leaseIds) {
    var request = RenewLeaseRequest.newBuilder().addAllIds(leaseIds).build();
    return repeatable(leaderId, stub -> stub.renewLease(request), reply -> reply.getTtlsList());
  }

  @Override
  public CompletableFuture<TimeToLive> timeToLive(long leaderId, long leaseId) {
    var request = TimeToLiveRequest.newBuilder().setId(leaseId).build();
    return repeatable(leaderId, stub -> stub.timeToLive(request), PeerClient::timeToLive);
  }

  private static TimeToLive timeToLive(TimeToLiveReply reply) {
    return new TimeToLive(reply.getTtl(), reply.getGrantedTtl());
  }

  /// A promotion without an answer may be in the log, so it must not end as "no leader".
  @Override
  public CompletableFuture<Cluster> promote(long leaderId, long memberId) {
    return call(
        leaderId,
        stub -> stub.promote(PromoteRequest.newBuilder().setId(memberId).build()),
        ClusterDescriptionCodec::read,
        ApiError.TIMED_OUT_CONNECTION_LOST);
  }

  public CompletableFuture<Outcome.Authenticated> proposeLogin(
      long leaderId, User user, Bytes tokenDigest) {
    var request =
        ProposeLoginRequest.newBuilder()
            .setUser(user.name())
            .setTokenDigest(ByteString.copyFrom(tokenDigest.array()))
            .setPasswordHash(user.passwordHash())
            .build();
    return repeatable(
        leaderId,
        stub -> stub.proposeLogin(request),
        reply ->
            new Outcome.Authenticated(
                reply.getRevision(),
                user.name(),
                tokenDigest,
                reply.getAuthRevision(),
                reply.getIndex()));
  }

  /// Asks a member to drain its clients, and waits this long for it.
  public CompletableFuture<?> drain(MemberId member, long millis) {
    var request = DrainRequest.getDefaultInstance();
    return call(
        member.value(),
        stub -> stub.withDeadlineAfter(millis, TimeUnit.MILLISECONDS).drain(request),
        reply -> reply);
  }

  @Override
  public CompletableFuture<Outcome.Hashed> of(
      MemberId member, HashPoint point, HashScope scope, Duration timeout) {
    var request =
        HashStateRequest.newBuilder()
            .setIndex(point.index())
            .setRevision(point.revision())
            .setRecentFrom(scope.recentFrom())
            .setSliceFrom(scope.sliceFrom())
            .setSliceBytes(scope.sliceBytes())
            .build();
    return call(
        member.value(),
        stub -> stub.withDeadlineAfter(timeout).hashState(request),
        reply ->
            new Outcome.Hashed(
                reply.getRevision(),
                reply.getHashedRevision(),
                reply.getCompactRevision(),
                reply.getHash(),
                0));
  }

  @Override
  public CompletableFuture<Long> unixMillisOf(MemberId member) {
    var request = ReadClockRequest.getDefaultInstance();
    return call(member.value(), stub -> stub.readClock(request), ClockReading::getUnixMillis);
  }

  /// Succeeds if the member leads. No lease has the ID 0, and only a quorum lets a leader say so.
  public CompletableFuture<?> confirmLeader(MemberId member) {
    return poll(member, stub -> stub.timeToLive(TimeToLiveRequest.getDefaultInstance()));
  }

  CompletableFuture<TokenUses> tokenUses(MemberId member, long cursor) {
    var request = ReadTokenUsesRequest.newBuilder().setCursor(cursor).build();
    return poll(member, stub -> stub.readTokenUses(request));
  }

  private <R> CompletableFuture<R> poll(
      MemberId member, Function<PeerGrpc.PeerFutureStub, ListenableFuture<R>> call) {
    return call(
        member.value(),
        stub -> call.apply(stub.withDeadlineAfter(POLL_SECONDS, TimeUnit.SECONDS)),
        reply -> reply);
  }

  /// Cancels calls to any former leader, which may hang. Otherwise a lease that is renewed through
  /// this member could expire while its renewal waits.
  void follow(MemberId leader) {
    for (Repeatable call : List.copyOf(repeatable)) {
      if (!call.leader.equals(leader)) {
        call.reply.cancel(true);
      }
    }
  }

  private <R, V> CompletableFuture<V> repeatable(
      long leaderId,
      Function<PeerGrpc.PeerFutureStub, ListenableFuture<R>> call,
      Function<R, V> value) {
    return call(
        leaderId,
        stub -> {
          ListenableFuture<R> reply = call.apply(stub);
          var known = new Repeatable(reply, new MemberId(leaderId));
          repeatable.add(known);
          reply.addListener(() -> repeatable.remove(known), raftStage.loop());
          return reply;
        },
        value);
  }

  private <R, V> CompletableFuture<V> call(
      long memberId,
      Function<PeerGrpc.PeerFutureStub, ListenableFuture<R>> call,
      Function<R, V> value) {
    return call(memberId, call, value, ApiError.NO_LEADER);
  }

  /// @param unanswered the error if the call fails without an answer from the other member
  private <R, V> CompletableFuture<V> call(
      long memberId,
      Function<PeerGrpc.PeerFutureStub, ListenableFuture<R>> call,
      Function<R, V> value,
      ApiError unanswered) {
    var result = new CompletableFuture<V>();
    Consumer<Channel> send =
        channel -> {
          var stub =
              PeerGrpc.newFutureStub(channel)
                  .withDeadlineAfter(timeoutMillis, TimeUnit.MILLISECONDS);
          Futures.addCallback(
              call.apply(stub), new Finish<>(result, value, unanswered), raftStage.loop());
        };
    Runnable unsent =
        () -> result.completeExceptionally(new CallFailedException(ApiError.NO_LEADER));
    raftStage.loop().execute(() -> withChannel(new MemberId(memberId), send, unsent));
    return result;
  }

  private void withChannel(MemberId member, Consumer<Channel> send, Runnable unsent) {
    transport
        .dialerOf(member)
        .ifPresentOrElse(
            dialer ->
                dialer.afterFirstSearch(
                    () -> dialer.channel(purpose).ifPresentOrElse(send, unsent)),
            unsent);
  }

  private record Finish<R, V>(
      CompletableFuture<V> result, Function<R, V> value, ApiError unanswered)
      implements FutureCallback<R> {
    @Override
    public void onSuccess(R reply) {
      result.complete(value.apply(reply));
    }

    @Override
    public void onFailure(Throwable failure) {
      ApiError error = errorOf(Status.fromThrowable(failure)).orElse(unanswered);
      result.completeExceptionally(new CallFailedException(error));
    }
  }

  /// Recognizes the error that another member has answered, by its text.
  static Optional<ApiError> errorOf(Status status) {
    return Stream.of(ApiError.values())
        .filter(error -> error.text().equals(status.getDescription()))
        .findFirst();
  }
}
