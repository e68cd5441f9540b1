package io.kvorum.node.server.api.lock;

import com.google.protobuf.ByteString;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.kvorum.node.proto.election.CampaignRequest;
import io.kvorum.node.proto.election.CampaignResponse;
import io.kvorum.node.proto.election.ElectionGrpc;
import io.kvorum.node.proto.election.LeaderKey;
import io.kvorum.node.proto.election.LeaderRequest;
import io.kvorum.node.proto.election.LeaderResponse;
import io.kvorum.node.proto.election.ProclaimRequest;
import io.kvorum.node.proto.election.ProclaimResponse;
import io.kvorum.node.proto.election.ResignRequest;
import io.kvorum.node.proto.election.ResignResponse;
import io.kvorum.node.proto.etcd.RangeResponse;
import io.kvorum.node.proto.etcd.RequestOp;
import io.kvorum.node.proto.etcd.ResponseHeader;
import io.kvorum.node.proto.etcd.TxnRequest;
import io.kvorum.node.proto.etcd.TxnResponse;
import io.kvorum.node.transport.rpc.ApiError;
import java.util.Optional;

/// The Election service. The owner of the oldest key under a name is the leader while its lease
/// lives. The key's value is the leader's proclaimed value.
final class ElectionService extends ElectionGrpc.ElectionImplBase {
  private final LocalKvClient.Parts parts;
  private final WaitingCalls calls;

  ElectionService(LocalKvClient.Parts parts, WaitingCalls calls) {
    this.parts = parts;
    this.calls = calls;
  }

  @Override
  public void campaign(CampaignRequest request, StreamObserver<CampaignResponse> client) {
    var store = new LocalKvClient(parts);
    calls.answer(request, request.getLease(), client, () -> campaign(store, request));
  }

  private static CampaignResponse campaign(LocalKvClient store, CampaignRequest request)
      throws InterruptedException {
    long lease = SessionLeases.orGranted(store, request.getLease());
    WaitQueue.Ownership ownership =
        new WaitQueue(store, request.getName())
            .acquire(lease, Optional.of(request.getValue()), ApiError.NOT_ELECTION_LEADER);
    var leader =
        LeaderKey.newBuilder()
            .setName(request.getName())
            .setKey(ownership.key())
            .setRev(ownership.createRevision())
            .setLease(lease);
    return CampaignResponse.newBuilder().setHeader(ownership.entered()).setLeader(leader).build();
  }

  @Override
  public void proclaim(ProclaimRequest request, StreamObserver<ProclaimResponse> client) {
    if (!request.hasLeader()) {
      client.onError(ApiError.LEADER_FIELD_MISSING.exception());
      return;
    }
    var store = new LocalKvClient(parts);
    calls.answer(
        request,
        client,
        () ->
            ProclaimResponse.newBuilder()
                .setHeader(proclaim(store, request.getLeader(), request.getValue()))
                .build());
  }

  private static ResponseHeader proclaim(LocalKvClient store, LeaderKey place, ByteString value) {
    long lease = SessionLeases.orGranted(store, place.getLease());
    TxnResponse done =
        store.txn(
            TxnRequest.newBuilder()
                .addCompare(WaitQueue.createdAt(place.getKey(), place.getRev()))
                .addSuccess(
                    RequestOp.newBuilder()
                        .setRequestPut(WaitQueue.put(place.getKey(), value, lease)))
                .build());
    if (!done.getSucceeded()) {
      throw ApiError.NOT_ELECTION_LEADER.exception();
    }
    return done.getHeader();
  }

  @Override
  public void resign(ResignRequest request, StreamObserver<ResignResponse> client) {
    if (!request.hasLeader()) {
      client.onError(ApiError.LEADER_FIELD_MISSING.exception());
      return;
    }
    var store = new LocalKvClient(parts);
    LeaderKey place = request.getLeader();
    calls.answer(
        request,
        client,
        () ->
            ResignResponse.newBuilder()
                .setHeader(store.txn(WaitQueue.leaving(place.getKey(), place.getRev())).getHeader())
                .build());
  }

  @Override
  public void leader(LeaderRequest request, StreamObserver<LeaderResponse> client) {
    var store = new LocalKvClient(parts);
    calls.run(
        request,
        client,
        () ->
            store.range(
                new WaitQueue(store, request.getName()).first(),
                first -> WaitingCalls.maybeRespond(client, leader(first))));
  }

  private static LeaderResponse leader(RangeResponse first) {
    if (first.getKvsCount() == 0) {
      throw ApiError.NO_ELECTION_LEADER.exception();
    }
    return LeaderResponse.newBuilder().setHeader(first.getHeader()).setKv(first.getKvs(0)).build();
  }

  @Override
  public void observe(LeaderRequest request, StreamObserver<LeaderResponse> client) {
    var store = new LocalKvClient(parts);
    var observer =
        new LeaderObserver(
            store,
            new WaitQueue(store, request.getName()),
            new PacedStream<>((ServerCallStreamObserver<LeaderResponse>) client));
    calls.run(request, client, observer::run);
  }
}
