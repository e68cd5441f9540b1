package io.kvorum.node.server.cluster.peer;

import com.google.common.util.concurrent.FutureCallback;
import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.ListenableFuture;
import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.MetadataUtils;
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
import io.kvorum.node.server.cluster.corruption.PeerHashes;
import io.kvorum.node.server.cluster.revisionclock.PeerClocks;
import io.kvorum.node.server.pipeline.RaftStage;
import io.kvorum.node.transport.rpc.ApiError;
import java.net.URI;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Makes unary calls to other members, mostly to the leader on behalf of clients. They do not share
/// connections with Raft messages.
public final class PeerClient implements LeaderCalls, PromotionCalls, PeerHashes, PeerClocks {

  /// Short, so that no connection is deep in TCP's backoff when a partition ends.
  private static final long POLL_SECONDS = 2;

  private final RaftStage raftStage;
  private final PeerTransport transport;
  private final PeerChannels channels;
  private final long timeoutMillis;

  /// Confined to the Raft loop.
  private final TreeMap<MemberId, Line> lines = new TreeMap<>();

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

  private record Line(List<URI> urls, ManagedChannel channel) {}

  PeerClient(
      RaftStage raftStage, PeerTransport transport, PeerChannels channels, long timeoutMillis) {
    this.raftStage = raftStage;
    this.transport = transport;
    this.channels = channels;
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
      MemberId member, long revision, HashScope scope, Duration timeout) {
    var request =
        HashStateRequest.newBuilder()
            .setRevision(revision)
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
    return call(
        member.value(),
        stub -> polled(member, stub.readClock(request)),
        ClockReading::getUnixMillis);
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
        stub -> polled(member, call.apply(stub.withDeadlineAfter(POLL_SECONDS, TimeUnit.SECONDS))),
        reply -> reply);
  }

  /// Drops the channel after a failure. Polls of a member that is down would drive it into a long
  /// backoff, and if that member came back as the leader, lease renewals would fail meanwhile.
  private <R> ListenableFuture<R> polled(MemberId member, ListenableFuture<R> reply) {
    reply.addListener(
        () -> {
          Line line = reply.state() == Future.State.SUCCESS ? null : lines.remove(member);
          if (line != null) {
            line.channel().shutdown();
          }
        },
        raftStage.loop());
    return reply;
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
      long leaderId,
      Function<PeerGrpc.PeerFutureStub, ListenableFuture<R>> call,
      Function<R, V> value) {
    return call(leaderId, call, value, ApiError.NO_LEADER);
  }

  /// @param unanswered the error if the call fails without an answer from the other member
  private <R, V> CompletableFuture<V> call(
      long leaderId,
      Function<PeerGrpc.PeerFutureStub, ListenableFuture<R>> call,
      Function<R, V> value,
      ApiError unanswered) {
    var result = new CompletableFuture<V>();
    raftStage
        .loop()
        .execute(() -> {
          var leader = new MemberId(leaderId);
          ManagedChannel channel = channelTo(leader);
          if (channel == null) {
            result.completeExceptionally(new CallFailedException(ApiError.NO_LEADER));
            return;
          }
          var stub =
              PeerGrpc.newFutureStub(channel)
                  .withDeadlineAfter(timeoutMillis, TimeUnit.MILLISECONDS)
                  .withInterceptors(
                      MetadataUtils.newAttachHeadersInterceptor(transport.headersFor(leader)));
          Futures.addCallback(
              call.apply(stub), new Finish<>(result, value, unanswered), raftStage.loop());
        });
    return result;
  }

  private @Nullable ManagedChannel channelTo(MemberId member) {
    List<URI> urls = transport.urlsOf(member);
    Line line = lines.get(member);
    if (line != null && line.urls().equals(urls)) {
      return line.channel();
    }
    if (line != null) {
      line.channel().shutdown();
      lines.remove(member);
    }
    if (urls.isEmpty()) {
      return null;
    }
    ManagedChannel channel = channels.open(urls.getFirst());
    lines.put(member, new Line(urls, channel));
    return channel;
  }

  void close() {
    lines.values().forEach(line -> line.channel().shutdownNow());
    lines.clear();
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
      result.completeExceptionally(new CallFailedException(error(failure)));
    }

    /// Recognizes the leader's error by its text.
    private ApiError error(Throwable failure) {
      if (failure instanceof StatusRuntimeException status) {
        String text = status.getStatus().getDescription();
        for (ApiError error : ApiError.values()) {
          if (error.text().equals(text)) {
            return error;
          }
        }
      }
      return unanswered;
    }
  }
}
