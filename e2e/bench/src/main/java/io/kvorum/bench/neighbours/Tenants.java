package io.kvorum.bench.neighbours;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.kvorum.bench.load.Connections;
import io.kvorum.bench.load.RequestTemplate;
import io.kvorum.bench.load.SecurityOptions;
import io.kvorum.node.client.ClientEndpoint;
import io.kvorum.node.proto.auth.Permission;
import io.kvorum.node.proto.etcd.AuthEnableRequest;
import io.kvorum.node.proto.etcd.AuthGrpc;
import io.kvorum.node.proto.etcd.AuthRoleAddRequest;
import io.kvorum.node.proto.etcd.AuthRoleGrantPermissionRequest;
import io.kvorum.node.proto.etcd.AuthUserAddRequest;
import io.kvorum.node.proto.etcd.AuthUserGrantRoleRequest;
import io.kvorum.node.proto.etcd.KVGrpc;
import io.kvorum.node.proto.etcd.PutRequest;
import io.kvorum.node.proto.tenancy.SetTenantRequest;
import io.kvorum.node.proto.tenancy.TenancyGrpc;
import java.util.List;

/// The two tenants: their accounts, keys and connections.
final class Tenants {
  static final String QUIET = "quiet";
  static final String LOUD = "loud";
  static final String PASSWORD = "bench";
  static final String LISTED = "loud/list/";

  /// [Connections#open] reads it.
  static final String SHARED_KEY = "0";

  private Tenants() {}

  /// Prepares an empty store, and enables auth.
  static void create(Channel member) {
    for (int i = 0; i < 1_000; i++) {
      var _ = KVGrpc.newBlockingStub(member).put(put(LISTED + i, 1_000));
    }
    var auth = AuthGrpc.newBlockingStub(member);
    for (String name : List.of("root", QUIET, LOUD)) {
      var _ = auth.roleAdd(AuthRoleAddRequest.newBuilder().setName(name).build());
      var _ =
          auth.userAdd(AuthUserAddRequest.newBuilder().setName(name).setPassword(PASSWORD).build());
      var _ =
          auth.userGrantRole(
              AuthUserGrantRoleRequest.newBuilder().setUser(name).setRole(name).build());
    }
    grant(member, QUIET, "00");
    grant(member, LOUD, "loud/");
    var _ = auth.authEnable(AuthEnableRequest.getDefaultInstance());
  }

  private static void grant(Channel member, String role, String prefix) {
    var grant = AuthRoleGrantPermissionRequest.newBuilder().setName(role);
    grant
        .getPermBuilder()
        .setPermType(Permission.Type.READWRITE)
        .setKey(ByteString.copyFromUtf8(SHARED_KEY));
    var _ = AuthGrpc.newBlockingStub(member).roleGrantPermission(grant.build());
    grant.getPermBuilder().setKey(ByteString.copyFromUtf8(prefix)).setRangeEnd(end(prefix));
    var _ = AuthGrpc.newBlockingStub(member).roleGrantPermission(grant.build());
    var tenant = SetTenantRequest.newBuilder().setRole(role);
    tenant.getTenantBuilder().setPrefix(ByteString.copyFromUtf8(prefix));
    var _ = TenancyGrpc.newBlockingStub(member).setTenant(tenant.build());
  }

  static Connections connect(ClientEndpoint member, String user, int count) {
    return new Connections(List.of(member), count, SecurityOptions.ofUser(user, PASSWORD)).open();
  }

  static PutRequest put(String key, int valueBytes) {
    return PutRequest.newBuilder()
        .setKey(ByteString.copyFromUtf8(key))
        .setValue(RequestTemplate.value(valueBytes))
        .build();
  }

  /// A key after all that this benchmark writes under a prefix.
  static ByteString end(String prefix) {
    return ByteString.copyFromUtf8(prefix + "~");
  }
}
