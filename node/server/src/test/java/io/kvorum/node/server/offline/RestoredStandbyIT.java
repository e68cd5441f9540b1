package io.kvorum.node.server.offline;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import io.kvorum.node.core.kv.model.AuthCommand;
import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.datadir.offline.MemberHistory;
import io.kvorum.node.datadir.offline.OfflineRun;
import io.kvorum.node.datadir.offline.TestRestore;
import io.kvorum.node.proto.auth.Permission;
import io.kvorum.node.proto.etcd.AlarmRequest;
import io.kvorum.node.proto.etcd.AlarmType;
import io.kvorum.node.proto.etcd.AuthGrpc;
import io.kvorum.node.proto.etcd.AuthUserAddRequest;
import io.kvorum.node.proto.etcd.KVGrpc;
import io.kvorum.node.proto.etcd.LeaseGrpc;
import io.kvorum.node.proto.etcd.LeaseKeepAliveRequest;
import io.kvorum.node.proto.etcd.LeaseRevokeRequest;
import io.kvorum.node.proto.etcd.MaintenanceGrpc;
import io.kvorum.node.proto.etcd.PutRequest;
import io.kvorum.node.proto.etcd.RangeRequest;
import io.kvorum.node.proto.etcd.StatusRequest;
import io.kvorum.node.proto.mvcc.KeyValue;
import io.kvorum.node.proto.standby.CopiedPart;
import io.kvorum.node.proto.standby.CutOverRequest;
import io.kvorum.node.proto.standby.GetStandbyRequest;
import io.kvorum.node.proto.standby.StandbyGrpc;
import io.kvorum.node.proto.standby.StandbyRecord;
import io.kvorum.node.proto.standby.StandbyRecord.Phase;
import io.kvorum.node.proto.standby.StandbyState;
import io.kvorum.node.proto.standby.UpdateStandbyRequest;
import io.kvorum.node.standby.Phases;
import io.kvorum.testkit.Certificates;
import io.kvorum.testkit.Http;
import io.kvorum.testkit.Loopback;
import io.kvorum.testkit.Program;
import java.io.File;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import org.assertj.core.api.ThrowingConsumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Who may do what at the ports of a real standby, and what outlasts its stop or recovery.
@Tag("store")
final class RestoredStandbyIT {
  private static final Duration BOUND = Duration.ofMinutes(3);
  private static final ByteString KEY = ByteString.copyFromUtf8("k");
  private static final long LEASE = 7;

  /// The answers to a client, to the backups' password and to the import password.
  private static final String EXPECTED =
      """
      range: OK OK OK
      put: FAILED_PRECONDITION PERMISSION_DENIED PERMISSION_DENIED
      renew: FAILED_PRECONDITION PERMISSION_DENIED PERMISSION_DENIED
      revoke: FAILED_PRECONDITION PERMISSION_DENIED PERMISSION_DENIED
      add a user: FAILED_PRECONDITION PERMISSION_DENIED PERMISSION_DENIED
      status: OK OK PERMISSION_DENIED
      put with API v2: 500
      skip to FENCED: UNIMPLEMENTED PERMISSION_DENIED INVALID_ARGUMENT
      skip to COPIED: UNIMPLEMENTED PERMISSION_DENIED INVALID_ARGUMENT
      skip to SOURCE_LOST: UNIMPLEMENTED PERMISSION_DENIED INVALID_ARGUMENT
      skip to DRAINING: UNIMPLEMENTED PERMISSION_DENIED INVALID_ARGUMENT
      skip to OPEN: UNIMPLEMENTED PERMISSION_DENIED INVALID_ARGUMENT
      a small request for a large entry: UNIMPLEMENTED PERMISSION_DENIED INVALID_ARGUMENT
      an empty key: UNIMPLEMENTED PERMISSION_DENIED INVALID_ARGUMENT
      promote: UNIMPLEMENTED PERMISSION_DENIED OK
      open: UNIMPLEMENTED PERMISSION_DENIED OK
      range: OK OK PERMISSION_DENIED
      put: OK PERMISSION_DENIED PERMISSION_DENIED
      renew: OK PERMISSION_DENIED PERMISSION_DENIED
      revoke: OK PERMISSION_DENIED PERMISSION_DENIED
      add a user: OK PERMISSION_DENIED PERMISSION_DENIED
      status: OK OK PERMISSION_DENIED
      put with API v2: 201
      """;

  @TempDir Path directory;
  private final String address = Loopback.next(2379, 2380, 2382);
  private final StringBuilder answers = new StringBuilder();
  private List<Channel> callers = List.of();

  @Test
  void eachCaller_hasOnlyItsOwnPermissions() throws Exception {
    withStandby(_ -> {
      ordinaryCalls();
      illegalUpdates();
      assertThat(state().getTenantsList()).containsExactly("red:/red/");
      StandbyRecord.Builder record =
          StandbyRecord.newBuilder().setRequest(CutOverRequest.newBuilder().setWithoutProbe(true));
      update("promote", request().setRecord(record.setPhase(Phase.SOURCE_LOST)));
      update("open", request().setRecord(record.setPhase(Phase.OPEN)));
      assertThat(state().getCompactRevision()).isGreaterThan(1_000_000_000);
      ordinaryCalls();
    });
    assertThat(answers.toString()).isEqualTo(EXPECTED);
  }

  @Test
  void restoredPasswords_awaitTheAdminPort_withoutAFlag() throws Exception {
    var history = new MemberHistory();
    history.add(new AuthCommand.UserAdd("root", "old", false));
    history.add(new AuthCommand.GrantRole("root", "root"));
    history.add(new AuthCommand.Enable());
    Path file = history.save(directory.resolve("old.db"));
    new TestRestore(file, directory.resolve("data")).run().success();

    withStandby(
        _ -> call("range", KVGrpc.getRangeMethod(), RangeRequest.newBuilder().setKey(KEY).build()));

    assertThat(answers.toString()).startsWith("range: UNAVAILABLE OK");
  }

  @Test
  void stoppedMember_letsTheAgentsRollBack() throws Exception {
    withStandby(member -> {
      enter(Phase.PREPARING, Phase.PREPARED, Phase.FENCED, Phase.COPIED);
      member.signal("TERM");
      member.awaitLine("waiting for the cut-over", BOUND);
      enter(Phase.UNFENCING);
    });
  }

  @Test
  void copyOfAMember_keepsItsFenceAndItsPinnedLeases() throws Exception {
    withStandby(member -> {
      fence("closed", 0);
      enter(Phase.PREPARING, Phase.PREPARED, Phase.FENCED, Phase.COPIED, Phase.DRAINING);
      fence("draining", -1);
      fence("going back", 0);
      member.kill();
      var _ = member.awaitExit(BOUND);
    });
    Path data = directory.resolve("data");
    Path old = Files.move(data, directory.resolve("old"));
    Path file = directory.resolve("old.db");
    OfflineRun.save(file, old).success();
    new TestRestore(file, data).copyOf(old).run().success();

    withStandby(_ -> {
      assertThat(state().getRecord().getPhase()).isEqualTo(Phase.DRAINING);
      assertThat(state().getLeasesMap()).containsOnlyKeys(LEASE);
      ordinaryCalls();
    });
    assertThat(answers.toString())
        .contains(
            "closed: FAILED_PRECONDITION",
            "draining: FAILED_PRECONDITION",
            "going back: OK",
            "put: DATA_LOSS");
  }

  private void fence(String name, long random) {
    call(
        name,
        MaintenanceGrpc.getAlarmMethod(),
        AlarmRequest.newBuilder()
            .setAction(AlarmRequest.AlarmAction.ACTIVATE)
            .setAlarm(AlarmType.CORRUPT)
            .setMemberID(Phases.fence(random))
            .build());
  }

  private void enter(Phase... phases) {
    for (Phase phase : phases) {
      update("enter", request().setRecord(StandbyRecord.newBuilder().setPhase(phase)));
      assertThat(state().getRecord().getPhase()).isEqualTo(phase);
    }
  }

  private void withStandby(ThrowingConsumer<Program> test) throws Exception {
    var certificates = new Certificates(Files.createTempDirectory(directory, "tls"));
    certificates.issue("peer", "IP:" + address);
    ManagedChannel client = NettyChannelBuilder.forAddress(address, 2379).usePlaintext().build();
    ManagedChannel admin =
        NettyChannelBuilder.forAddress(address, 2382)
            .sslContext(
                GrpcSslContexts.forClient()
                    .trustManager(new File(certificates.file("ca.crt")))
                    .build())
            .build();
    callers = List.of(client, withPassword(admin, "backup"), withPassword(admin, "import"));
    try (Program member = startStandby(certificates)) {
      member.awaitWhileAlive(
          "health", BOUND, () -> Http.get("http://" + address + ":2379/readyz").status() == 200);
      test.accept(member);
    } finally {
      client.shutdownNow();
      admin.shutdownNow();
    }
  }

  private Program startStandby(Certificates certificates) throws Exception {
    var history = new MemberHistory();
    history.add(new Command.LeaseGrant(LEASE, 600));
    history.add(new AuthCommand.RoleAdd("kvorum:tenant:red:/red/"));
    Path data = directory.resolve("data");
    new TestRestore(history.save(directory.resolve("source.db")), data)
        .standbyOf(0)
        .ifMissing()
        .run()
        .success();
    return OfflineProcessesIT.node(
            "--data-dir=" + data,
            "--enable-v2",
            "--listen-client-urls=http://" + address + ":2379",
            "--advertise-client-urls=http://" + address + ":2379",
            "--listen-peer-urls=https://" + address + ":2380",
            "--listen-admin-urls=https://" + address + ":2382",
            "--peer-cert-file=" + certificates.file("peer.crt"),
            "--peer-key-file=" + certificates.file("peer.key"),
            "--peer-trusted-ca-file=" + certificates.file("ca.crt"),
            "--backup-password-file=" + Files.writeString(directory.resolve("backup"), "backup"),
            "--import-password-file=" + Files.writeString(directory.resolve("import"), "import"))
        .start();
  }

  private static Channel withPassword(Channel admin, String password) {
    var headers = new Metadata();
    headers.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), password);
    return ClientInterceptors.intercept(admin, MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  private void ordinaryCalls() throws Exception {
    call("range", KVGrpc.getRangeMethod(), RangeRequest.newBuilder().setKey(KEY).build());
    call("put", KVGrpc.getPutMethod(), PutRequest.newBuilder().setKey(KEY).build());
    call(
        "renew",
        LeaseGrpc.getLeaseKeepAliveMethod(),
        LeaseKeepAliveRequest.newBuilder().setID(LEASE).build());
    call(
        "revoke",
        LeaseGrpc.getLeaseRevokeMethod(),
        LeaseRevokeRequest.newBuilder().setID(LEASE).build());
    call(
        "add a user",
        AuthGrpc.getUserAddMethod(),
        AuthUserAddRequest.newBuilder().setName("root").setPassword("p").build());
    call("status", MaintenanceGrpc.getStatusMethod(), StatusRequest.getDefaultInstance());
    try (HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
      HttpRequest put =
          HttpRequest.newBuilder(URI.create("http://" + address + ":2379/v2/keys/k"))
              .PUT(HttpRequest.BodyPublishers.noBody())
              .timeout(BOUND)
              .build();
      int status = http.send(put, HttpResponse.BodyHandlers.discarding()).statusCode();
      answers.append("put with API v2: ").append(status).append('\n');
    }
  }

  private void illegalUpdates() {
    for (Phase phase :
        List.of(Phase.FENCED, Phase.COPIED, Phase.SOURCE_LOST, Phase.DRAINING, Phase.OPEN)) {
      update("skip to " + phase, request().setRecord(StandbyRecord.newBuilder().setPhase(phase)));
    }
    // The entry repeats the name for each permission.
    CopiedPart.Builder roles = CopiedPart.newBuilder();
    roles
        .addRolesBuilder()
        .setName(ByteString.copyFromUtf8("r".repeat(10_000)))
        .addAllKeyPermission(Collections.nCopies(1_000, Permission.getDefaultInstance()));
    update("a small request for a large entry", request().setStage(roles));
    KeyValue nameless =
        KeyValue.newBuilder().setCreateRevision(2).setModRevision(2).setVersion(1).build();
    update("an empty key", request().setAppend(CopiedPart.newBuilder().addChanges(nameless)));
  }

  private StandbyState state() {
    return StandbyGrpc.newBlockingStub(callers.getLast())
        .withDeadlineAfter(BOUND)
        .get(GetStandbyRequest.newBuilder().setWithLeases(true).build());
  }

  private UpdateStandbyRequest.Builder request() {
    StandbyState state = state();
    return UpdateStandbyRequest.newBuilder()
        .setClusterId(state.getClusterId())
        .setVersion(state.getVersion());
  }

  private void update(String name, UpdateStandbyRequest.Builder request) {
    call(name, StandbyGrpc.getUpdateMethod(), request.build());
  }

  private <Q, R> void call(String name, MethodDescriptor<Q, R> method, Q request) {
    answers.append(name).append(':');
    for (Channel caller : callers) {
      try {
        var _ =
            ClientCalls.blockingUnaryCall(
                caller, method, CallOptions.DEFAULT.withDeadlineAfter(BOUND), request);
        answers.append(" OK");
      } catch (StatusRuntimeException e) {
        answers.append(' ').append(e.getStatus().getCode());
      }
    }
    answers.append('\n');
  }
}
