package io.kvorum.node.agent.backupjob;

import com.google.protobuf.ByteString;
import io.grpc.Context;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.kvorum.node.agent.download.SnapshotDownload;
import io.kvorum.node.agent.v2.V2Keys;
import io.kvorum.node.agent.v2.V2Probe;
import io.kvorum.node.backup.ArchiveException;
import io.kvorum.node.backup.ArchiveException.Reason;
import io.kvorum.node.backup.ProgressStream;
import io.kvorum.node.backup.catalog.BackupManifest;
import io.kvorum.node.backup.catalog.ClusterDirectory;
import io.kvorum.node.backup.save.EpochHistory;
import io.kvorum.node.backup.save.LiveStore;
import io.kvorum.node.client.ErrorType;
import io.kvorum.node.client.RpcErrors;
import io.kvorum.node.client.cluster.Client;
import io.kvorum.node.client.cluster.ClientConfig;
import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.proto.archive.ArchiveGrpc;
import io.kvorum.node.proto.archive.ChangesRequest;
import io.kvorum.node.proto.archive.ChangesResponse;
import io.kvorum.node.proto.archive.EpochsRequest;
import io.kvorum.node.proto.archive.EpochsResponse;
import io.kvorum.node.proto.archive.HoldRequest;
import io.kvorum.node.proto.archive.HoldsRequest;
import io.kvorum.node.proto.etcd.HashKVRequest;
import io.kvorum.node.proto.etcd.HashKVResponse;
import io.kvorum.node.proto.etcd.KVGrpc;
import io.kvorum.node.proto.etcd.LeaseGrantRequest;
import io.kvorum.node.proto.etcd.LeaseGrpc;
import io.kvorum.node.proto.etcd.LeaseRevokeRequest;
import io.kvorum.node.proto.etcd.MaintenanceGrpc;
import io.kvorum.node.proto.etcd.RangeRequest;
import io.kvorum.node.proto.etcd.ResponseHeader;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Iterator;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;

/// The member that a backup reads from, over gRPC.
///
/// @param timeout of a small call. One that reads the whole store ends only with its [ArchiveRun].
record RemoteMember(
    Client client,
    BackupManifest.Origin origin,
    ClientConfig.Tls tls,
    Duration timeout,
    Consumer<String> progress,
    SnapshotHash snapshotHash)
    implements LiveStore, AutoCloseable {

  /// Reads linearizably, after which the member has every finished write. It also renews the token.
  @Override
  public long revision() {
    var request =
        RangeRequest.newBuilder().setKey(ByteString.copyFrom(new byte[1])).setCountOnly(true);
    ResponseHeader header;
    try {
      header = client.read(KVGrpc.getRangeMethod(), request.build()).getHeader();
    } catch (ClientFailure e) {
      throw failure(client.endpoint().text(), e.type(), e.text());
    }
    requireSameCluster(header);
    return header.getRevision();
  }

  private void requireSameCluster(ResponseHeader header) {
    if (!Long.toHexString(header.getClusterId()).equals(origin.clusterID())) {
      throw failure(client.endpoint().text(), ErrorType.OTHER, "another cluster answers there now");
    }
  }

  @Override
  public EpochHistory epochs() {
    var _ = revision();
    try {
      EpochsResponse response = archiveCall().epochs(EpochsRequest.getDefaultInstance());
      requireSameCluster(response.getHeader());
      return new EpochHistory(
          response.getEpochsList().stream()
              .map(each -> new EpochHistory.Start(each.getId(), each.getFirstIndex()))
              .toList(),
          response.getAppliedIndex());
    } catch (StatusRuntimeException e) {
      if (e.getStatus().getCode() != Status.Code.UNIMPLEMENTED) {
        throw failure(client, e.getStatus());
      }
      return EpochHistory.NONE;
    }
  }

  @Override
  public Optional<Duration> uptime() {
    return EtcdUptime.of(client.endpoint(), tls, timeout);
  }

  @Override
  public void grantLease(long id, Duration ttl) {
    write(
        LeaseGrpc.getLeaseGrantMethod(),
        LeaseGrantRequest.newBuilder().setID(id).setTTL(ttl.toSeconds()).build());
  }

  @Override
  public void revokeLease(long id) {
    write(LeaseGrpc.getLeaseRevokeMethod(), LeaseRevokeRequest.newBuilder().setID(id).build());
  }

  private <Q> void write(MethodDescriptor<Q, ?> method, Q request) {
    var _ = revision();
    try {
      var _ = client.write(method, request);
    } catch (ClientFailure e) {
      throw failure(client.endpoint().text(), e.type(), e.text());
    }
  }

  V2Keys unsavedV2Keys() {
    return new V2Probe(client.stream(), client.endpoint(), tls, timeout).unsaved();
  }

  @Override
  public void saveSnapshot(Path file) {
    var _ = revision();
    try {
      SnapshotDownload.save(
          client.stream(),
          file,
          0,
          ProgressStream.begin(progress, "reading a snapshot"),
          snapshotHash::maybeBegin);
    } catch (ClientFailure e) {
      throw failure(client.endpoint().text(), e.type(), e.text());
    } catch (IOException e) {
      throw ArchiveException.of(file, e);
    }
    // A snapshot does not name its cluster.
    var _ = revision();
  }

  @Override
  public void hashSnapshots() {
    snapshotHash.enable();
  }

  @Override
  public ChangesOutcome changes(ChangesRequest request, Predicate<ChangesResponse> receiver) {
    var _ = revision();
    // Closing the context cancels a stream that the receiver has left.
    try (Context.CancellableContext context = Context.current().withCancellation()) {
      context.run(() -> receive(request, receiver));
      return ChangesOutcome.SENT;
    } catch (StatusRuntimeException e) {
      if (e.getStatus().getCode() == Status.Code.UNIMPLEMENTED) {
        return ChangesOutcome.UNSUPPORTED;
      }
      if (e.getStatus().getCode() == Status.Code.OUT_OF_RANGE) {
        return isCompacted(e) ? ChangesOutcome.COMPACTED : ChangesOutcome.FUTURE;
      }
      throw failure(client, e.getStatus());
    }
  }

  private void receive(ChangesRequest request, Predicate<ChangesResponse> receiver) {
    Iterator<ChangesResponse> messages =
        ArchiveGrpc.newBlockingStub(client.stream()).changes(request);
    boolean wanted = true;
    while (wanted && messages.hasNext()) {
      wanted = receiver.test(messages.next());
    }
  }

  private static boolean isCompacted(StatusRuntimeException e) {
    return ErrorType.of(e.getStatus()) == ErrorType.COMPACTED;
  }

  @Override
  public Optional<KvHash> hash(long revision) {
    progress.accept("waiting for the member's hash");
    return snapshotHash
        .await(revision)
        .or(() -> hashNow(revision))
        .map(answer ->
            new KvHash(Integer.toUnsignedLong(answer.getHash()), answer.getCompactRevision()));
  }

  private Optional<HashKVResponse> hashNow(long revision) {
    // etcd hashes its compact revision only if it is asked for the newest. Otherwise 3.4 fails,
    // and later versions return the hash from before that compaction.
    Optional<HashKVResponse> newest = revision() == revision ? hashKv(0) : Optional.empty();
    return newest
        .filter(answer -> answer.getHeader().getRevision() == revision)
        .or(() -> hashKv(revision));
  }

  private Optional<HashKVResponse> hashKv(long revision) {
    try {
      return Optional.of(
          MaintenanceGrpc.newBlockingStub(client.stream())
              .hashKV(HashKVRequest.newBuilder().setRevision(revision).build()));
    } catch (StatusRuntimeException e) {
      if (isCompacted(e)) {
        return Optional.empty();
      }
      throw failure(client, e.getStatus());
    }
  }

  @Override
  public Map<Integer, Long> holds(ClusterDirectory directory) {
    var _ = revision();
    var holds = new TreeMap<Integer, Long>();
    try {
      for (HoldRequest hold :
          archiveCall().holds(HoldsRequest.getDefaultInstance()).getHoldsList()) {
        directory
            .numberOf(hold.getArchive())
            .ifPresent(each -> holds.put(each, hold.getFirstRevision()));
      }
    } catch (StatusRuntimeException e) {
      if (e.getStatus().getCode() != Status.Code.UNIMPLEMENTED) {
        throw failure(client, e.getStatus());
      }
    }
    return holds;
  }

  @Override
  public void hold(ClusterDirectory directory, long firstRevision, long maxBytes) {
    hold(directory.uri(), firstRevision, maxBytes);
    holds(directory).keySet().stream()
        .filter(other -> other != directory.number())
        .forEach(other -> hold(directory.withNumber(other).uri(), 0, 0));
  }

  private void hold(String archive, long firstRevision, long maxBytes) {
    var _ = revision();
    var request =
        HoldRequest.newBuilder()
            .setArchive(archive)
            .setFirstRevision(firstRevision)
            .setMaxBytes(maxBytes);
    try {
      var _ = archiveCall().hold(request.build());
    } catch (StatusRuntimeException e) {
      if (e.getStatus().getCode() != Status.Code.UNIMPLEMENTED) {
        throw failure(client, e.getStatus());
      }
    }
  }

  private ArchiveGrpc.ArchiveBlockingStub archiveCall() {
    return ArchiveGrpc.newBlockingStub(client.stream()).withDeadlineAfter(timeout);
  }

  @Override
  public void close() {
    client.close();
  }

  static ArchiveException failure(Client client, Status status) {
    boolean unreachable = status.getCode() == Status.Code.UNAVAILABLE;
    return failure(
        client.endpoint().text(),
        ErrorType.of(status),
        unreachable ? RpcErrors.connectionText(status) : RpcErrors.text(status));
  }

  /// The failure of a call, with the store's error message.
  static ArchiveException failure(String member, ErrorType type, String words) {
    return type.isDenied() || type == ErrorType.CORRUPT || type == ErrorType.REJECTED
        ? new ArchiveException(
            Reason.REQUEST_REJECTED,
            "%s rejects the call: %s; a backup needs a healthy member, and the role root (--user, --cert)"
                .formatted(member, words))
        : new ArchiveException(
            Reason.STORE_UNAVAILABLE,
            "cannot read from %s: %s; check the address, TLS, and that the cluster has a quorum"
                .formatted(member, words));
  }
}
