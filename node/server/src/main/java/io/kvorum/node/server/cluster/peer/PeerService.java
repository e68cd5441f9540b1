package io.kvorum.node.server.cluster.peer;

import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.kvorum.node.core.kv.auth.Accounts;
import io.kvorum.node.core.kv.auth.User;
import io.kvorum.node.core.kv.model.AuthCommand;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.kv.read.HashScope;
import io.kvorum.node.core.raft.MemberId;
import io.kvorum.node.core.replica.Answer;
import io.kvorum.node.core.replica.Cluster;
import io.kvorum.node.core.replica.Lineage;
import io.kvorum.node.core.replica.MembershipRequest;
import io.kvorum.node.core.replica.PeerMessage;
import io.kvorum.node.core.replica.Request;
import io.kvorum.node.core.replica.RequestIds;
import io.kvorum.node.proto.peer.ClockReading;
import io.kvorum.node.proto.peer.ClusterDescription;
import io.kvorum.node.proto.peer.DescribeRequest;
import io.kvorum.node.proto.peer.DrainReply;
import io.kvorum.node.proto.peer.DrainRequest;
import io.kvorum.node.proto.peer.Envelope;
import io.kvorum.node.proto.peer.Handshake;
import io.kvorum.node.proto.peer.HashStateRequest;
import io.kvorum.node.proto.peer.MessageBatch;
import io.kvorum.node.proto.peer.PeerGrpc;
import io.kvorum.node.proto.peer.PromoteRequest;
import io.kvorum.node.proto.peer.ProposeLoginReply;
import io.kvorum.node.proto.peer.ProposeLoginRequest;
import io.kvorum.node.proto.peer.ReadClockRequest;
import io.kvorum.node.proto.peer.ReadTokenUsesRequest;
import io.kvorum.node.proto.peer.RenewLeaseReply;
import io.kvorum.node.proto.peer.RenewLeaseRequest;
import io.kvorum.node.proto.peer.StateHash;
import io.kvorum.node.proto.peer.TimeToLiveReply;
import io.kvorum.node.proto.peer.TimeToLiveRequest;
import io.kvorum.node.proto.peer.TokenUses;
import io.kvorum.node.server.api.CallFailedException;
import io.kvorum.node.server.api.auth.TokenTable;
import io.kvorum.node.server.api.lease.LeaderCalls.TimeToLive;
import io.kvorum.node.server.api.lease.LeaseRequests;
import io.kvorum.node.server.cluster.corruption.HashPoint;
import io.kvorum.node.server.cluster.corruption.StateHashes;
import io.kvorum.node.server.cluster.peer.PeerHeaders.Sender;
import io.kvorum.node.server.pipeline.LatestView;
import io.kvorum.node.server.pipeline.PendingCall;
import io.kvorum.node.server.pipeline.Proposer;
import io.kvorum.node.server.pipeline.RaftStage;
import io.kvorum.node.server.status.RaftStatus;
import io.kvorum.node.transport.rpc.ApiError;
import io.kvorum.node.transport.rpc.ApiErrors;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/// Serves the calls of other members, on the Raft loop.
final class PeerService extends PeerGrpc.PeerImplBase {
  private final RaftStatus raft;
  private final LatestView views;
  private final Proposer proposer;
  private final RaftStage raftStage;
  private final PeerTransport transport;
  private final LeaseRequests leases;
  private final RequestIds ids;
  private final SnapshotCalls snapshots;
  private final StateHashes hashes;
  private final TokenTable tokens;
  private final Supplier<CompletableFuture<?>> drain;
  private final Map<MemberId, Set<Inbound>> inbound = new LinkedHashMap<>();

  PeerService(
      RaftStatus raft,
      LatestView views,
      Proposer proposer,
      RaftStage raftStage,
      PeerTransport transport,
      LeaseRequests leases,
      RequestIds ids,
      SnapshotCalls snapshots,
      StateHashes hashes,
      TokenTable tokens,
      Supplier<CompletableFuture<?>> drain) {
    this.raft = raft;
    this.views = views;
    this.proposer = proposer;
    this.raftStage = raftStage;
    this.transport = transport;
    this.leases = leases;
    this.ids = ids;
    this.snapshots = snapshots;
    this.hashes = hashes;
    this.tokens = tokens;
    this.drain = drain;
  }

  // ---- Streams

  @Override
  public StreamObserver<MessageBatch> deliver(StreamObserver<Handshake> client) {
    Sender sender = PeerInterceptor.SENDER.get();
    var stream = new Inbound(sender, (ServerCallStreamObserver<Handshake>) client);
    inbound.computeIfAbsent(sender.from(), _ -> new LinkedHashSet<>()).add(stream);
    transport.onStreamOpened(sender);
    client.onNext(Handshake.getDefaultInstance());
    return stream;
  }

  /// Ends the open streams of removed members, with the removal as the reason.
  void follow(Cluster cluster) {
    for (MemberId member : List.copyOf(inbound.keySet())) {
      if (cluster.isRemoved(member)) {
        end(
            member,
            Status.FAILED_PRECONDITION.withDescription("the sender was removed from the cluster"),
            PeerHeaders.rejection(PeerHeaders.Rejection.REMOVED));
      }
    }
  }

  /// Ends the streams of peers that are no longer admitted.
  void closeUnadmittedStreams() {
    for (MemberId member : List.copyOf(inbound.keySet())) {
      if (!transport.admits(member)) {
        end(member, PeerInterceptor.UNKNOWN_SENDER, new Metadata());
      }
    }
  }

  private void end(MemberId member, Status status, Metadata trailers) {
    for (Inbound stream : List.copyOf(inbound.getOrDefault(member, Set.of()))) {
      stream.reject(status, trailers);
    }
  }

  private final class Inbound implements StreamObserver<MessageBatch> {
    private final Sender sender;
    private final ServerCallStreamObserver<Handshake> call;
    private final Consumer<String> onConflict = this::conflicts;
    private Lineage lineage;
    private boolean rejected;

    Inbound(Sender sender, ServerCallStreamObserver<Handshake> call) {
      this.sender = sender;
      this.call = call;
      this.lineage = sender.lineage();
      call.setOnCancelHandler(this::ended);
    }

    @Override
    public void onNext(MessageBatch batch) {
      transport.recordReceived(sender.from(), batch.getSerializedSize());
      if (!rejected && (batch.hasWarmCallsPerSecond() || batch.hasHealth())) {
        transport.recordLoad(sender.from(), PeerCodec.readLoad(batch));
      }
      if (!rejected && batch.hasHealth()) {
        transport.recordDisk(sender.from(), batch.getDiskFreeBytes(), batch.getDiskTotalBytes());
        raftStage.reported(sender.from(), PeerCodec.readReport(batch.getHealth()));
      }
      if (rejected || (batch.getEnvelopesCount() == 0 && !batch.hasLineage())) {
        return;
      }
      if (batch.hasLineage()) {
        lineage = LineageCodec.read(batch.getLineage());
      }
      var messages = new ArrayList<PeerMessage>(batch.getEnvelopesCount());
      try {
        for (Envelope envelope : batch.getEnvelopesList()) {
          messages.add(PeerCodec.read(envelope));
        }
      } catch (IllegalArgumentException unreadable) {
        reject(Status.INVALID_ARGUMENT.withDescription(unreadable.getMessage()), new Metadata());
        return;
      }
      messages.forEach(message -> transport.received(sender.from(), message));
      Lineage sentWith = lineage;
      raftStage.postLocally(replica -> {
        if (replica.admits(sender.from(), sentWith, onConflict)) {
          messages.forEach(message -> replica.receive(sender.from(), message));
        }
      });
    }

    private void conflicts(String conflict) {
      transport.conflictsWith(sender.from(), conflict);
      // The stream may have ended since the batch arrived.
      if (inbound.getOrDefault(sender.from(), Set.of()).contains(this)) {
        reject(
            PeerInterceptor.otherHistory(conflict),
            PeerHeaders.rejection(PeerHeaders.Rejection.HISTORY));
      }
    }

    /// Ends the stream. Messages that are already in flight may still arrive.
    private void reject(Status status, Metadata trailers) {
      rejected = true;
      ended();
      call.onError(status.asRuntimeException(trailers));
    }

    private void ended() {
      inbound.computeIfPresent(
          sender.from(),
          (_, streams) -> {
            streams.remove(this);
            return streams.isEmpty() ? null : streams;
          });
    }

    @Override
    public void onError(Throwable failure) {
      ended();
    }

    @Override
    public void onCompleted() {
      ended();
      if (!rejected) {
        call.onCompleted();
      }
    }
  }

  // ---- Calls

  @Override
  public void describe(DescribeRequest request, StreamObserver<ClusterDescription> client) {
    client.onNext(ClusterDescriptionCodec.write(raft.clusterId(), raft.cluster()));
    client.onCompleted();
  }

  @Override
  public void renewLease(RenewLeaseRequest request, StreamObserver<RenewLeaseReply> client) {
    if (request.getIdsCount() > 0) {
      finish(
          leases.renewBatchAsLeader(request.getIdsList()),
          client,
          ttls -> RenewLeaseReply.newBuilder().addAllTtls(ttls).build());
      return;
    }
    finish(
        leases.renewAsLeader(request.getId()),
        client,
        seconds -> RenewLeaseReply.newBuilder().setTtl(seconds).build());
  }

  @Override
  public void timeToLive(TimeToLiveRequest request, StreamObserver<TimeToLiveReply> client) {
    finish(leases.timeToLiveAsLeader(request.getId()), client, PeerService::reply);
  }

  private static TimeToLiveReply reply(TimeToLive found) {
    return TimeToLiveReply.newBuilder()
        .setTtl(found.leftSeconds())
        .setGrantedTtl(found.grantedSeconds())
        .build();
  }

  @Override
  public void promote(PromoteRequest request, StreamObserver<ClusterDescription> client) {
    var promoted = new CompletableFuture<Cluster>();
    raftStage.submit(
        new Request.ChangeMembership(
            ids.next(),
            new MembershipRequest.Promote(new MemberId(request.getId())),
            new PendingCall() {
              @Override
              protected void answered(Answer answer) {
                switch (answer) {
                  case Answer.MembersChanged(Cluster cluster) -> promoted.complete(cluster);
                  case Answer.Rejected rejected ->
                      promoted.completeExceptionally(
                          new CallFailedException(ApiErrors.of(rejected)));
                  case Answer.Applied _, Answer.ReadReady _, Answer.LeadershipMoved _ ->
                      promoted.completeExceptionally(new CallFailedException(ApiError.TIMED_OUT));
                }
              }
            }));
    finish(promoted, client, cluster -> ClusterDescriptionCodec.write(raft.clusterId(), cluster));
  }

  @Override
  public void proposeLogin(ProposeLoginRequest request, StreamObserver<ProposeLoginReply> client) {
    Accounts accounts = views.accounts();
    String hash = accounts.user(request.getUser()).map(User::passwordHash).orElse("");

    if (!accounts.enabled() || hash.isEmpty() || !hash.equals(request.getPasswordHash())) {
      client.onError(
          (accounts.enabled() ? ApiError.AUTH_FAILED : ApiError.AUTH_NOT_ENABLED).exception());
      return;
    }
    var applied = new CompletableFuture<Outcome.Authenticated>();
    proposer.propose(
        new AuthCommand.Authenticate(
            request.getUser(),
            Bytes.wrap(request.getTokenDigest().toByteArray()),
            accounts.revision()),
        new PendingCall() {
          @Override
          protected void answered(Answer answer) {
            if (answer instanceof Answer.Applied(Outcome.Authenticated done)) {
              applied.complete(done);
            } else {
              applied.completeExceptionally(new CallFailedException(ApiError.AUTH_FAILED));
            }
          }
        });
    finish(
        applied,
        client,
        done ->
            ProposeLoginReply.newBuilder()
                .setRevision(done.revision())
                .setIndex(done.index())
                .setAuthRevision(done.authRevision())
                .build());
  }

  @Override
  public void readTokenUses(ReadTokenUsesRequest request, StreamObserver<TokenUses> client) {
    client.onNext(tokens.usesAfter(request.getCursor()));
    client.onCompleted();
  }

  @Override
  public void drain(DrainRequest request, StreamObserver<DrainReply> client) {
    finish(drain.get(), client, _ -> DrainReply.getDefaultInstance());
  }

  private static <V, R> void finish(
      CompletableFuture<V> future, StreamObserver<R> client, Function<V, R> reply) {
    var _ =
        future.whenComplete((value, failure) -> {
          if (failure == null) {
            client.onNext(reply.apply(value));
            client.onCompleted();
          } else {
            client.onError(CallFailedException.errorOf(failure).exception());
          }
        });
  }

  @Override
  public void hashState(HashStateRequest request, StreamObserver<StateHash> client) {
    var scope =
        new HashScope(request.getRecentFrom(), request.getSliceFrom(), request.getSliceBytes());
    finish(
        hashes.at(
            new HashPoint(request.getIndex(), request.getRevision()),
            scope,
            PeerInterceptor.SENDER.get().from()),
        client,
        hashed ->
            StateHash.newBuilder()
                .setHash(hashed.hash())
                .setRevision(hashed.revision())
                .setHashedRevision(hashed.hashedRevision())
                .setCompactRevision(hashed.compactRevision())
                .build());
  }

  @Override
  public void readClock(ReadClockRequest request, StreamObserver<ClockReading> client) {
    client.onNext(ClockReading.newBuilder().setUnixMillis(System.currentTimeMillis()).build());
    client.onCompleted();
  }

  // ---- Snapshots

  @Override
  public void openSnapshot(
      io.kvorum.node.proto.peer.OpenSnapshotRequest request,
      StreamObserver<io.kvorum.node.proto.peer.SnapshotManifest> client) {
    snapshots.open(PeerInterceptor.SENDER.get().from(), request, client);
  }

  @Override
  public void readFile(
      io.kvorum.node.proto.peer.ReadFileRequest request,
      StreamObserver<io.kvorum.node.proto.peer.FileChunk> client) {
    snapshots.read(PeerInterceptor.SENDER.get().from(), request, client);
  }

  @Override
  public void closeSnapshot(
      io.kvorum.node.proto.peer.CloseSnapshotRequest request,
      StreamObserver<io.kvorum.node.proto.peer.CloseSnapshotReply> client) {
    snapshots.close(PeerInterceptor.SENDER.get().from(), request, client);
  }
}
