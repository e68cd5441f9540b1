package io.kvorum.node.server;

import static io.kvorum.node.server.Calls.bytes;
import static io.kvorum.node.server.Calls.errorOf;
import static io.kvorum.node.server.Calls.putRequest;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.stub.MetadataUtils;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.Tenant;
import io.kvorum.node.core.kv.store.Rows;
import io.kvorum.node.proto.auth.Permission;
import io.kvorum.node.proto.etcd.AuthEnableRequest;
import io.kvorum.node.proto.etcd.AuthGrpc;
import io.kvorum.node.proto.etcd.AuthRoleAddRequest;
import io.kvorum.node.proto.etcd.AuthRoleGrantPermissionRequest;
import io.kvorum.node.proto.etcd.AuthUserAddRequest;
import io.kvorum.node.proto.etcd.AuthUserGrantRoleRequest;
import io.kvorum.node.proto.etcd.AuthenticateRequest;
import io.kvorum.node.proto.etcd.DeleteRangeRequest;
import io.kvorum.node.proto.etcd.KVGrpc;
import io.kvorum.node.proto.etcd.LeaseGrantRequest;
import io.kvorum.node.proto.etcd.LeaseGrpc;
import io.kvorum.node.proto.etcd.LeaseRevokeRequest;
import io.kvorum.node.proto.etcd.RangeRequest;
import io.kvorum.node.proto.tenancy.AccountsRequest;
import io.kvorum.node.proto.tenancy.ListedRole;
import io.kvorum.node.proto.tenancy.SetTenantRequest;
import io.kvorum.node.proto.tenancy.TenancyGrpc;
import io.kvorum.node.proto.tenancy.TenantLimits;
import io.kvorum.node.transport.rpc.ApiError;
import io.kvorum.testkit.Await;
import io.kvorum.testkit.Golden;
import io.kvorum.testkit.Seeds;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Two tenants, `a` and `b`, with the prefixes `a/` and `b/`.
final class TenancyTest {
  private static final String SMALL_STORE = "--quota-backend-bytes=" + (8 << 20);
  private static final long QUOTA = 20_000;
  private static final long LEASE = 7;

  @TempDir private Path directory;

  private static void setUp(LocalCluster.Node node) {
    AuthGrpc.AuthBlockingStub auth = AuthGrpc.newBlockingStub(node.channel());
    for (String name : List.of("root", "a", "b")) {
      var _ = auth.userAdd(AuthUserAddRequest.newBuilder().setName(name).setPassword(name).build());
      var _ = auth.roleAdd(AuthRoleAddRequest.newBuilder().setName(name).build());
      var _ =
          auth.userGrantRole(
              AuthUserGrantRoleRequest.newBuilder().setUser(name).setRole(name).build());
      var _ =
          auth.roleGrantPermission(
              AuthRoleGrantPermissionRequest.newBuilder()
                  .setName(name)
                  .setPerm(
                      Permission.newBuilder()
                          .setPermType(Permission.Type.READWRITE)
                          .setKey(bytes(name + "/"))
                          .setRangeEnd(bytes(name + "0")))
                  .build());
    }
    setTenant(node.channel(), "a", "a/");
    setTenant(node.channel(), "b", "b/");
    var _ = auth.authEnable(AuthEnableRequest.getDefaultInstance());
  }

  private static void setTenant(Channel root, String role, String prefix) {
    var _ =
        TenancyGrpc.newBlockingStub(root)
            .setTenant(
                SetTenantRequest.newBuilder()
                    .setRole(role)
                    .setTenant(
                        TenantLimits.newBuilder().setPrefix(bytes(prefix)).setQuotaBytes(QUOTA))
                    .build());
  }

  private static Channel as(LocalCluster.Node node, String user) {
    var headers = new Metadata();
    headers.put(
        Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER),
        AuthGrpc.newBlockingStub(node.channel())
            .authenticate(AuthenticateRequest.newBuilder().setName(user).setPassword(user).build())
            .getToken());
    return ClientInterceptors.intercept(
        node.channel(), MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  private static String put(Channel user, String key, int size, long lease) {
    return errorOf(() ->
        KVGrpc.newBlockingStub(user)
            .put(putRequest(key, "v".repeat(size)).toBuilder().setLease(lease).build()));
  }

  private static long grant(Channel user, long id) {
    return LeaseGrpc.newBlockingStub(user)
        .leaseGrant(LeaseGrantRequest.newBuilder().setID(id).setTTL(1_000).build())
        .getID();
  }

  /// The retention is so long that the first write beyond the burst is not paid off in this test.
  @Test
  void rewrites_arePacedByWhatTheyStore_andTheNeighbourDoesNotWait() {

    try (var cluster =
        LocalCluster.of(directory, 1)
            .with(
                SMALL_STORE,
                "--auto-compaction-mode=pressure",
                "--auto-compaction-retention=10m")) {
      LocalCluster.Node node = cluster.node(1);
      node.bootstrap();
      node.awaitOpen();
      setUp(node);
      Channel noisy = as(node, "root");
      Channel neighbour = as(node, "b");
      assertThat(put(noisy, "large", 1_000_000, 0)).isEqualTo("OK");

      var rewrite = putRequest("large", "").toBuilder().setIgnoreValue(true).build();
      for (int i = 0; i < 20; i++) {
        var _ = KVGrpc.newFutureStub(noisy).put(rewrite);
      }
      Await.until(
          "a rewrite is applied",
          LocalCluster.BOUND,
          () -> node.status().currentStatus().revision() >= 3);
      for (int i = 0; i < 10; i++) {
        var _ =
            KVGrpc.newBlockingStub(neighbour)
                .withDeadlineAfter(LocalCluster.BOUND)
                .put(putRequest("b/1", "v"));
      }

      assertThat(node.status().currentStatus().revision()).isLessThan(2 + 10 + 6);
    }
  }

  /// All of them arrive while the store is nearly empty.
  @Test
  void waitingRewrites_endAtTheQuota() {

    try (var cluster = LocalCluster.of(directory, 1).with(SMALL_STORE)) {
      LocalCluster.Node node = cluster.node(1);
      node.bootstrap();
      node.awaitOpen();
      setUp(node);
      Channel noisy = as(node, "root");
      assertThat(put(as(node, "b"), "b/1", 1, 0)).isEqualTo("OK");
      assertThat(put(noisy, "large", 1_000_000, 0)).isEqualTo("OK");

      var rewrite = putRequest("large", "").toBuilder().setIgnoreValue(true).build();
      var calls =
          Stream.generate(() -> KVGrpc.newFutureStub(noisy).put(rewrite)).limit(100).toList();
      Await.until(
          "all are answered", LocalCluster.BOUND, () -> calls.stream().allMatch(Future::isDone));

      assertThat(node.status().currentStatus().revision()).isLessThan(2 + 12);
    }
  }

  /// Each request names the neighbour's key, lease, user or role wherever it has a field for one.
  /// The lease has no key yet, which is when etcd lets everybody use it.
  @Test
  void hostileTenant_triesEveryMethod() {
    var table = new StringBuilder();
    try (var cluster = LocalCluster.started(directory, 1)) {
      LocalCluster.Node node = cluster.node(1);
      setUp(node);
      Channel victim = as(node, "b");
      assertThat(put(victim, "b/1", 1, 0)).isEqualTo("OK");
      grant(victim, LEASE);
      for (MethodDescriptor<?, ?> method : ApiMethods.all()) {
        table.append(
            "%-42s %s%n".formatted(method.getFullMethodName(), attack(as(node, "a"), method)));
      }
      table.append(
          "%-42s %s%n"
              .formatted(
                  "its own key on the neighbour's lease", put(as(node, "a"), "a/1", 1, LEASE)));
      assertThat(put(victim, "b/2", 1, LEASE)).isEqualTo("OK");
    }
    Golden.file(Path.of("src/test/resources/golden/auth/hostile-tenant.txt"), table.toString());
  }

  @SuppressWarnings("unchecked") // The request is of its prototype's class.
  private static <Q, S> String attack(Channel tenant, MethodDescriptor<Q, S> method) {
    Message prototype = ApiMethods.emptyRequest(method);
    ClientCall<Q, S> call =
        tenant.newCall(method, CallOptions.DEFAULT.withDeadlineAfter(LocalCluster.BOUND));
    var end = new CompletableFuture<String>();
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onMessage(S response) {
            end.complete(
                "ANSWERS "
                    + ((Message) response)
                        .getAllFields().entrySet().stream()
                            .filter(field -> !field.getKey().getName().equals("header"))
                            .map(field ->
                                field.getKey().getName().equals("cancel_reason")
                                    ? field.getValue().toString()
                                    : field.getKey().getName())
                            .toList());
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            end.complete(String.valueOf(status.getDescription()));
          }
        },
        new Metadata());
    call.request(1);
    call.sendMessage((Q) aimed(prototype.newBuilderForType()));
    if (method.getType().clientSendsOneMessage()) {
      call.halfClose();
    }
    String outcome = end.join();
    call.cancel("done", null);
    return outcome;
  }

  private static Message aimed(Message.Builder request) {
    for (FieldDescriptor field : request.getDescriptorForType().getFields()) {
      Object value =
          switch (field.getName()) {
            case "key" -> bytes("b/1");
            case "name", "user", "role" ->
                field.getType() == FieldDescriptor.Type.BYTES ? bytes("b") : "b";
            case "ID", "lease" -> LEASE;
            case "action" -> field.getEnumType().findValueByNumber(1);
            case "create_request", "leader", "perm", "success", "request_range" ->
                aimed(request.newBuilderForField(field));
            default -> null;
          };
      if (value != null) {
        var _ =
            field.isRepeated()
                ? request.addRepeatedField(field, value)
                : request.setField(field, value);
      }
    }
    return request.build();
  }

  @Test
  void fullTenant_isRejected_untilItDeletes_andItsNeighbourWritesOn() {
    try (var cluster = LocalCluster.started(directory, 1)) {
      LocalCluster.Node node = cluster.node(1);
      setUp(node);
      Channel full = as(node, "a");
      for (int key = 0; key < 3; key++) {
        assertThat(put(full, "a/" + key, 6_000, 0)).isEqualTo("OK");
      }

      assertThat(put(full, "a/3", 6_000, 0))
          .endsWith(
              "%s (it uses %d of 20000 bytes, and this write needs 6259)"
                  .formatted(ApiError.TENANT_FULL.text(), 3 * Rows.cost(3, 6_000)));
      assertThat(put(as(node, "b"), "b/1", 6_000, 0)).isEqualTo("OK");
      var _ =
          KVGrpc.newBlockingStub(full)
              .deleteRange(DeleteRangeRequest.newBuilder().setKey(bytes("a/0")).build());
      assertThat(put(full, "a/3", 6_000, 0)).isEqualTo("OK");
      assertThat(errorOf(() -> setTenant(as(node, "root"), "b", "a/b")))
          .endsWith(ApiError.INVALID_AUTH_MANAGEMENT.text());
    }
  }

  @Test
  @Tag("slow")
  void tenantWithAllItsLeases_getsNoMore_andIsListedSo() throws Exception {
    try (var cluster = LocalCluster.started(directory, 1)) {
      LocalCluster.Node node = cluster.node(1);
      setUp(node);
      Channel tenant = as(node, "a");
      LeaseGrpc.LeaseFutureStub leases = LeaseGrpc.newFutureStub(tenant);
      var request = LeaseGrantRequest.newBuilder().setTTL(1_000).build();
      for (int granted = 0; granted < Tenant.MAX_LEASES; granted += 100) {
        for (var call : Stream.generate(() -> leases.leaseGrant(request)).limit(100).toList()) {
          assertThat(call.get().getID()).isNotZero();
        }
      }

      assertThat(errorOf(() -> grant(tenant, 0))).endsWith(ApiError.TENANT_OUT_OF_LEASES.text());
      assertThat(
              TenancyGrpc.newBlockingStub(as(node, "root"))
                  .accounts(AccountsRequest.getDefaultInstance())
                  .getRolesList())
          .filteredOn(role -> role.getName().equals("a"))
          .singleElement()
          .matches(role -> role.getLeases() == 20_000 && role.getMaxLeases() == 20_000);
    }
  }

  @Test
  void usage_isWhatIsUnderThePrefix_afterAnyChanges_andAKill() {
    Seeds.forEachSeed(
        2,
        (seed, random) -> {
          try (var cluster =
              LocalCluster.started(Files.createDirectory(directory.resolve("seed" + seed)), 1)) {
            LocalCluster.Node node = cluster.node(1);
            setUp(node);
            Channel root = as(node, "root");
            String prefix = "a/";
            long lease = grant(root, 0);
            for (int step = 0; step < 150; step++) {
              String key =
                  List.of("a", "a/", "a/x", "a0", "c/").get(random.nextInt(5)) + random.nextInt(4);
              switch (step == 100 ? -1 : random.nextInt(12)) {
                case -1 -> {
                  node.kill();
                  node.resume();
                  node.awaitOpen();
                  root = as(node, "root");
                }
                case 0 -> {
                  prefix = List.of("a/", "a/x", "c/").get(random.nextInt(3));
                  setTenant(root, "a", prefix);
                }
                case 1 -> {
                  var _ =
                      KVGrpc.newBlockingStub(root)
                          .deleteRange(
                              DeleteRangeRequest.newBuilder()
                                  .setKey(bytes(key))
                                  .setRangeEnd(bytes(key.charAt(0) + "0"))
                                  .build());
                }
                case 2 -> {
                  var _ =
                      LeaseGrpc.newBlockingStub(root)
                          .leaseRevoke(LeaseRevokeRequest.newBuilder().setID(lease).build());
                  lease = grant(root, 0);
                }
                default ->
                    assertThat(
                            put(root, key, random.nextInt(500), random.nextBoolean() ? lease : 0))
                        .isEqualTo("OK");
              }
              var under =
                  KVGrpc.newBlockingStub(root)
                      .range(
                          RangeRequest.newBuilder()
                              .setKey(bytes(prefix))
                              .setRangeEnd(bytes(prefix + "~"))
                              .build())
                      .getKvsList();
              ListedRole role =
                  TenancyGrpc.newBlockingStub(root)
                      .accounts(AccountsRequest.getDefaultInstance())
                      .getRoles(0);
              assertThat(role.getKeys()).isEqualTo(under.size());
              assertThat(role.getBytes())
                  .isEqualTo(
                      under.stream()
                          .mapToLong(kv ->
                              Rows.cost(
                                  Bytes.wrap(kv.getKey().toByteArray()), kv.getValue().size()))
                          .sum());
            }
          }
        });
  }

  @Test
  void changesOfOtherAccounts_failNoRequest() throws Exception {
    try (var cluster = LocalCluster.started(directory, 1);
        var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      LocalCluster.Node node = cluster.node(1);
      setUp(node);
      Channel root = as(node, "root");
      Channel user = as(node, "a");
      var changes =
          threads.submit(() -> IntStream.range(0, 100).forEach(_ -> setTenant(root, "b", "b/")));
      do {
        assertThat(put(user, "a/1", 1, 0)).isEqualTo("OK");
      } while (!changes.isDone());
      changes.get();
    }
  }
}
