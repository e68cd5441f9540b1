package io.kvorum.node.agent.migration;

import com.google.common.collect.Iterators;
import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.kvorum.node.agent.download.SnapshotDownload;
import io.kvorum.node.agent.v2.V2Probe;
import io.kvorum.node.client.CallFailure;
import io.kvorum.node.client.EndpointClient;
import io.kvorum.node.client.ErrorType;
import io.kvorum.node.client.Login;
import io.kvorum.node.client.cluster.ClientConfig;
import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.client.identity.Identity;
import io.kvorum.node.client.identity.WrongAddressee;
import io.kvorum.node.client.keys.KeySpan;
import io.kvorum.node.etcdformat.BackupContents;
import io.kvorum.node.etcdformat.BackupFile;
import io.kvorum.node.etcdformat.bolt.BoltFile;
import io.kvorum.node.proto.etcd.AlarmRequest;
import io.kvorum.node.proto.etcd.AlarmType;
import io.kvorum.node.proto.etcd.AuthGrpc;
import io.kvorum.node.proto.etcd.AuthRoleGetRequest;
import io.kvorum.node.proto.etcd.AuthRoleListRequest;
import io.kvorum.node.proto.etcd.AuthStatusRequest;
import io.kvorum.node.proto.etcd.AuthStatusResponse;
import io.kvorum.node.proto.etcd.AuthUserGetRequest;
import io.kvorum.node.proto.etcd.AuthUserListRequest;
import io.kvorum.node.proto.etcd.AuthenticateRequest;
import io.kvorum.node.proto.etcd.ClusterGrpc;
import io.kvorum.node.proto.etcd.DowngradeRequest;
import io.kvorum.node.proto.etcd.KVGrpc;
import io.kvorum.node.proto.etcd.LeaseGrpc;
import io.kvorum.node.proto.etcd.LeaseLeasesRequest;
import io.kvorum.node.proto.etcd.LeaseStatus;
import io.kvorum.node.proto.etcd.LeaseTimeToLiveRequest;
import io.kvorum.node.proto.etcd.LeaseTimeToLiveResponse;
import io.kvorum.node.proto.etcd.MaintenanceGrpc;
import io.kvorum.node.proto.etcd.Member;
import io.kvorum.node.proto.etcd.MemberListRequest;
import io.kvorum.node.proto.etcd.RangeRequest;
import io.kvorum.node.proto.etcd.RangeResponse;
import io.kvorum.node.proto.etcd.ResponseHeader;
import io.kvorum.node.proto.etcd.SnapshotRequest;
import io.kvorum.node.proto.etcd.StatusRequest;
import io.kvorum.node.proto.etcd.StatusResponse;
import io.kvorum.node.proto.etcd.WatchResponse;
import io.kvorum.node.proto.standby.SourceStatus;
import io.kvorum.node.standby.Phases;
import io.kvorum.node.standby.StoreFailure;
import io.kvorum.node.standby.StoreFailure.Kind;
import io.kvorum.node.standby.StoreFailure.Side;
import io.kvorum.node.standby.Stores;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/// One member of the source. gRPC reconnects by itself, but the watch ends with its connection. So
/// an answer counts only if the watch still runs afterwards.
final class SourceConnection implements Stores.Source {
  /// A snapshot may take this long, and the time to send the database at this rate.
  private static final Duration SNAPSHOT_TIMEOUT = Duration.ofHours(1);

  private static final long MIN_SNAPSHOT_BYTES_PER_SECOND = 1_000_000;

  private static final RangeRequest COUNT =
      RangeRequest.newBuilder().setKey(KeySpan.ZERO).setCountOnly(true).build();

  private final EndpointClient client;
  private final Supplier<Duration> timeout;
  private final Path work;
  private final ClientConfig.Tls tls;
  private StatusResponse status = StatusResponse.getDefaultInstance();
  private boolean isStranger;
  private Consumer<List<Member>> votersListener = _ -> {};
  private ToLongFunction<List<Member>> largestDatabase = _ -> 0;
  private volatile @Nullable WatchSpool spool;

  SourceConnection(
      EndpointClient client, Supplier<Duration> timeout, Path work, ClientConfig.Tls tls) {
    this.tls = tls;
    this.client = client;
    this.timeout = timeout;
    this.work = work;
  }

  /// Checks that the member has a leader. A member of another cluster is not asked anything, and
  /// its [#facts] have only that cluster's ID.
  SourceConnection open() throws StoreFailure {
    try {
      var _ = client.call(KVGrpc.getRangeMethod(), COUNT, timeout.get());
    } catch (CallFailure e) {
      Identity other = WrongAddressee.of(e.status()).orElseThrow(() -> failure(e));
      isStranger = true;
      status =
          StatusResponse.newBuilder()
              .setHeader(ResponseHeader.newBuilder().setClusterId(other.clusterId()))
              .build();
      return this;
    }
    status = call(MaintenanceGrpc.getStatusMethod(), StatusRequest.getDefaultInstance());
    return this;
  }

  /// Each [#facts] reports the voters, because they change while a connection lasts.
  void reportVotersTo(Consumer<List<Member>> listener, ToLongFunction<List<Member>> sizes) {
    largestDatabase = sizes;
    votersListener = listener;
  }

  private List<Member> voters() throws StoreFailure {
    return call(ClusterGrpc.getMemberListMethod(), MemberListRequest.getDefaultInstance())
        .getMembersList()
        .stream()
        .filter(member -> !member.getIsLearner())
        .toList();
  }

  /// The member's status when it was opened.
  StatusResponse status() {
    return status;
  }

  private <Q, R extends Message> R call(MethodDescriptor<Q, R> method, Q request)
      throws StoreFailure {
    try {
      return checked(client.call(method, request, timeout.get()));
    } catch (CallFailure e) {
      throw failure(e);
    }
  }

  private <R extends Message> R checked(R response) throws StoreFailure {
    requireWatch();
    return ofSameCluster(response);
  }

  private <R extends Message> R ofSameCluster(R response) throws StoreFailure {
    var header =
        (ResponseHeader)
            response.getField(response.getDescriptorForType().findFieldByName("header"));
    if (status.hasHeader()
        && header.getClusterId() != 0
        && header.getClusterId() != status.getHeader().getClusterId()) {
      throw new StoreFailure(Side.SOURCE, Kind.UNAVAILABLE, "another cluster has answered");
    }
    return response;
  }

  private void requireWatch() throws StoreFailure {
    WatchSpool watch = spool;
    Status end = watch == null ? null : watch.end();
    if (end != null) {
      StoreFailure failure = failure(client.failure(end));
      // The caller would take another kind for the answer to its own request.
      throw failure.kind() == Kind.REJECTED
          ? failure
          : new StoreFailure(Side.SOURCE, Kind.UNAVAILABLE, String.valueOf(failure.getMessage()));
    }
  }

  private static StoreFailure failure(CallFailure failure) {
    return RemoteStores.failure(Side.SOURCE, failure);
  }

  @Override
  public RangeResponse range(RangeRequest request) throws StoreFailure {
    return call(KVGrpc.getRangeMethod(), request);
  }

  @Override
  public SourceStatus facts() throws StoreFailure {
    if (isStranger) {
      return SourceStatus.newBuilder().setClusterId(status.getHeader().getClusterId()).build();
    }
    List<Member> voters = voters();
    votersListener.accept(voters);
    SourceStatus.Builder facts =
        SourceStatus.newBuilder().setVersion(oldestVersion()).setVoters(voters.size());
    if (Phases.hasWeakFence(facts.getVersion())) {
      facts.setDatabaseBytes(largestDatabase.applyAsLong(voters));
    }
    call(MaintenanceGrpc.getAlarmMethod(), AlarmRequest.getDefaultInstance())
        .getAlarmsList()
        .forEach(alarm -> facts.addAlarms(alarm.getMemberID()));
    ResponseHeader header = range(COUNT).getHeader();
    return facts.setClusterId(header.getClusterId()).setRevision(header.getRevision()).build();
  }

  /// During an upgrade, other members may be one minor version behind this one.
  private String oldestVersion() throws StoreFailure {
    StatusResponse now =
        call(MaintenanceGrpc.getStatusMethod(), StatusRequest.getDefaultInstance());
    String own = now.getVersion();
    if (own.startsWith("3.6.") && !now.getStorageVersion().startsWith("3.6.")) {
      return "3.5.0";
    }
    return own.startsWith("3.5.") && !hasClusterVersion35() ? "3.4.0" : own;
  }

  /// etcd 3.5 has no storage version, but it validates a downgrade against the cluster's version.
  /// That changes nothing.
  private boolean hasClusterVersion35() throws StoreFailure {
    var request =
        DowngradeRequest.newBuilder()
            .setAction(DowngradeRequest.DowngradeAction.VALIDATE)
            .setVersion("3.4")
            .build();
    try {
      var _ = client.call(MaintenanceGrpc.getDowngradeMethod(), request, timeout.get());
      return true;
    } catch (CallFailure e) {
      if (e.type() != ErrorType.OTHER && e.type() != ErrorType.REJECTED) {
        throw failure(e);
      }
      return false;
    }
  }

  /// CORRUPT passes through the log, so every member rejects every later write, also on open
  /// connections and after a restart. NOSPACE would let deletions pass.
  static AlarmRequest fence(long id, boolean raised) {
    return AlarmRequest.newBuilder()
        .setAction(raised ? AlarmRequest.AlarmAction.ACTIVATE : AlarmRequest.AlarmAction.DEACTIVATE)
        .setAlarm(AlarmType.CORRUPT)
        .setMemberID(id)
        .build();
  }

  @Override
  public void setFence(long id, boolean raised) throws StoreFailure {
    var _ = call(MaintenanceGrpc.getAlarmMethod(), fence(id, raised));
  }

  @Override
  public void watch(long revision) throws StoreFailure {
    requireWatch();
    Optional.ofNullable(spool).ifPresent(WatchSpool::close);
    try {
      var next = new WatchSpool(unnamedFile(), status.getDbSize());
      next.start(client.stream(), revision);
      spool = next;
    } catch (IOException e) {
      throw local(e);
    }
  }

  /// The file loses its name at once, so a killed agent leaves none of the source's data.
  private FileChannel unnamedFile() throws IOException {
    return FileChannel.open(
        Files.createTempFile(work, "source-", ""),
        StandardOpenOption.READ,
        StandardOpenOption.WRITE,
        StandardOpenOption.DELETE_ON_CLOSE);
  }

  private StoreFailure local(Throwable cause) {
    return new StoreFailure(
        Side.SOURCE, Kind.UNAVAILABLE, "cannot copy its data to %s: %s".formatted(work, cause));
  }

  @Override
  public Optional<WatchResponse> events() throws StoreFailure {
    try {
      Optional<WatchResponse> response = Objects.requireNonNull(spool).poll();
      if (response.isEmpty()) {
        requireWatch();
        return response;
      }
      return Optional.of(ofSameCluster(response.get()));
    } catch (IOException e) {
      throw local(e);
    }
  }

  @Override
  public List<Long> leases() throws StoreFailure {
    return call(LeaseGrpc.getLeaseLeasesMethod(), LeaseLeasesRequest.getDefaultInstance())
        .getLeasesList()
        .stream()
        .map(LeaseStatus::getID)
        .toList();
  }

  @Override
  public List<LeaseTimeToLiveResponse> timesToLive(List<Long> ids) throws StoreFailure {
    var calls = new ArrayList<Future<LeaseTimeToLiveResponse>>();
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (long id : ids) {
        var request = LeaseTimeToLiveRequest.newBuilder().setID(id).build();
        calls.add(threads.submit(() -> call(LeaseGrpc.getLeaseTimeToLiveMethod(), request)));
      }
    }
    var answers = new ArrayList<LeaseTimeToLiveResponse>();
    for (Future<LeaseTimeToLiveResponse> call : calls) {
      answers.add(result(call));
    }
    return answers;
  }

  private <T> T result(Future<T> done) throws StoreFailure {
    if (done.state() == Future.State.FAILED) {
      throw done.exceptionNow() instanceof StoreFailure failure
          ? failure
          : local(done.exceptionNow());
    }
    return done.resultNow();
  }

  @Override
  public Stores.AuthVersion authVersion() throws StoreFailure {
    // AuthStatus passes through the log, and crashes each member of 3.4 at every start.
    if (!oldestVersion().startsWith("3.4.")) {
      AuthStatusResponse auth =
          call(AuthGrpc.getAuthStatusMethod(), AuthStatusRequest.getDefaultInstance());
      return new Stores.AuthVersion(auth.getEnabled(), auth.getAuthRevision(), true);
    }
    var listed = new ArrayList<List<Object>>();
    for (String user :
        call(AuthGrpc.getUserListMethod(), AuthUserListRequest.getDefaultInstance())
            .getUsersList()) {
      listed.add(
          List.of(
              user,
              call(
                      AuthGrpc.getUserGetMethod(),
                      AuthUserGetRequest.newBuilder().setName(user).build())
                  .getRolesList()));
    }
    for (String role :
        call(AuthGrpc.getRoleListMethod(), AuthRoleListRequest.getDefaultInstance())
            .getRolesList()) {
      listed.add(
          List.of(
              role,
              call(
                      AuthGrpc.getRoleGetMethod(),
                      AuthRoleGetRequest.newBuilder().setRole(role).build())
                  .getPermList()));
    }
    long hash =
        ByteBuffer.wrap(
                BackupFile.sha256()
                    .digest(ByteString.copyFromUtf8(listed.toString()).toByteArray()))
            .getLong();
    return new Stores.AuthVersion(isAuthEnabled(), hash, listed.isEmpty());
  }

  /// etcd 3.4 has no AuthStatus, but a login tells.
  private boolean isAuthEnabled() throws StoreFailure {
    try {
      var _ =
          client
              .as(Login.NONE)
              .call(
                  AuthGrpc.getAuthenticateMethod(),
                  AuthenticateRequest.newBuilder().setName("kvorum-probe").build(),
                  timeout.get());
      return true;
    } catch (CallFailure e) {
      if (e.type() != ErrorType.AUTH_NOT_ENABLED && e.type() != ErrorType.LOGIN_FAILED) {
        throw failure(e);
      }
      return e.type() == ErrorType.LOGIN_FAILED;
    }
  }

  @Override
  public Optional<String> v2Obstacle() {
    return new V2Probe(client.stream(), client.endpoint(), tls, timeout.get())
        .served()
        .obstacle(
            "the cluster",
            "which a standby does not follow",
            "move them out and delete them there");
  }

  /// Only a snapshot has the passwords.
  @Override
  public Stores.Download downloadAccounts() {
    var task =
        new FutureTask<>(() -> {
          try (FileChannel file = unnamedFile()) {
            var parts =
                MaintenanceGrpc.newBlockingStub(client.stream())
                    .withDeadlineAfter(
                        SNAPSHOT_TIMEOUT.plusSeconds(
                            status.getDbSize() / MIN_SNAPSHOT_BYTES_PER_SECOND))
                    .snapshot(SnapshotRequest.getDefaultInstance());
            Iterator<InputStream> blobs =
                Iterators.transform(parts, part -> part.getBlob().newInput());
            BackupFile backup =
                BackupFile.copyWithoutKeys(
                    new SequenceInputStream(Iterators.asEnumeration(blobs)), file);
            requireWatch();
            return new BackupContents(BoltFile.open(backup)).accounts();
          } catch (StatusRuntimeException e) {
            throw failure(client.failure(e.getStatus()));
          }
        });
    Thread.startVirtualThread(task);
    return () -> task.isDone() ? Optional.of(result(task)) : Optional.empty();
  }

  void download(Path file, IntConsumer percent) throws StoreFailure, IOException {
    try {
      var _ = SnapshotDownload.save(client.stream(), file, 0, percent, _ -> {});
    } catch (ClientFailure e) {
      throw RemoteStores.failure(Side.SOURCE, e.type(), e.text());
    }
  }

  @Override
  public void close() {
    Optional.ofNullable(spool).ifPresent(WatchSpool::close);
    client.close();
  }
}
