package io.kvorum.node.transport.rpc;

import io.grpc.ServiceDescriptor;
import io.grpc.Status;
import io.kvorum.node.core.health.Need;
import io.kvorum.node.proto.archive.ArchiveGrpc;
import io.kvorum.node.proto.election.ElectionGrpc;
import io.kvorum.node.proto.etcd.AuthGrpc;
import io.kvorum.node.proto.etcd.ClusterGrpc;
import io.kvorum.node.proto.etcd.KVGrpc;
import io.kvorum.node.proto.etcd.LeaseGrpc;
import io.kvorum.node.proto.etcd.MaintenanceGrpc;
import io.kvorum.node.proto.etcd.WatchGrpc;
import io.kvorum.node.proto.lock.LockGrpc;
import io.kvorum.node.proto.standby.StandbyGrpc;
import io.kvorum.node.proto.tenancy.TenancyGrpc;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/// Every gRPC method that clients can call, and how members and proxies treat it.
///
/// A new method needs a row here. `MethodsTest` compares the table with the protobuf descriptors.
public final class Methods {

  /// One row of the table.
  ///
  /// @param name the full name, such as `etcdserverpb.KV/Put`
  /// @param servedByLearner whether a learner serves it; of ranges, only serializable ones
  /// @param need what a member must have to serve it; `DATA` holds only for serializable requests
  /// @param jsonPaths its paths in the JSON gateway, below `/v3/`
  public record Method(
      String name,
      Callers callers,
      boolean servedByLearner,
      Need need,
      Accounting accounting,
      Proxying proxying,
      Audit audit,
      List<String> jsonPaths) {

    public Method {
      jsonPaths = List.copyOf(jsonPaths);
    }
  }

  /// Who may call a method while authentication is enabled.
  public enum Callers {
    /// No credentials are needed.
    ANYONE,
    /// The handler decides, because the answer depends on the request.
    HANDLER,
    /// Any authenticated user.
    USER,
    /// Users with the root role.
    ROOT
  }

  /// How a member bounds the memory of a method's responses.
  public enum Accounting {
    /// The handler reserves it, or paces its stream.
    HANDLER,
    /// A response that does not fit is dropped, and the call runs again in its turn. Only for
    /// reads.
    REPEAT,
    /// The response is counted, and left out if the pool is over its limit.
    COUNT
  }

  /// What the gRPC proxy does with a call.
  public enum Proxying {
    /// Forwards it unchanged.
    FORWARD,
    /// Applies the namespace to its keys, and evicts cached reads of the keys that it writes.
    REWRITE,
    /// Applies the namespace, and answers from the cache if it can.
    CACHE,
    /// Applies the namespace if there are keys, and clears the whole cache.
    CLEAR,
    /// Serves it with a handler of its own.
    OWN
  }

  /// When a call gets a line in the audit log: only if it is denied, at every level, or also at the
  /// level for writes. A denied call always gets one.
  public enum Audit {
    DENIED,
    ADMIN,
    WRITE
  }

  private static final String HEALTH = "grpc.health.v1.Health/";

  /// Each service, then its methods: name, callers, served by a learner, need, accounting,
  /// proxying, audit, JSON paths.
  private static final String TABLE =
      """
      etcdserverpb.KV
        Range                 HANDLER  yes  DATA    HANDLER  CACHE    DENIED  kv/range
        RangeStream           HANDLER  yes  DATA    HANDLER  REWRITE  DENIED
        Put                   HANDLER  no   LOG     HANDLER  REWRITE  WRITE   kv/put
        DeleteRange           HANDLER  no   LOG     HANDLER  REWRITE  WRITE   kv/deleterange
        Txn                   HANDLER  no   DATA    HANDLER  REWRITE  WRITE   kv/txn
        Compact               HANDLER  no   LOG     COUNT    REWRITE  ADMIN   kv/compaction
      etcdserverpb.Watch
        Watch                 HANDLER  no   LOG     HANDLER  OWN      DENIED  watch
      etcdserverpb.Lease
        LeaseGrant            HANDLER  no   LOG     COUNT    FORWARD  WRITE   lease/grant
        LeaseRevoke           HANDLER  no   LOG     COUNT    REWRITE  WRITE   lease/revoke kv/lease/revoke
        LeaseKeepAlive        HANDLER  no   LEADER  HANDLER  OWN      DENIED  lease/keepalive
        LeaseTimeToLive       HANDLER  no   LOG     HANDLER  REWRITE  DENIED  lease/timetolive kv/lease/timetolive
        LeaseLeases           HANDLER  no   LOG     HANDLER  FORWARD  DENIED  lease/leases kv/lease/leases
      etcdserverpb.Cluster
        MemberAdd             ROOT     no   LOG     COUNT    FORWARD  ADMIN   cluster/member/add
        MemberRemove          ROOT     no   LOG     COUNT    FORWARD  ADMIN   cluster/member/remove
        MemberUpdate          ROOT     no   LOG     COUNT    FORWARD  ADMIN   cluster/member/update
        MemberList            USER     no   DATA    REPEAT   OWN      DENIED  cluster/member/list
        MemberPromote         ROOT     no   LOG     COUNT    FORWARD  ADMIN   cluster/member/promote
      etcdserverpb.Maintenance
        Alarm                 HANDLER  no   LOG     COUNT    FORWARD  ADMIN   maintenance/alarm
        Status                USER     yes  MEMBER  REPEAT   FORWARD  DENIED  maintenance/status
        Defragment            ROOT     no   MEMBER  COUNT    FORWARD  ADMIN   maintenance/defragment
        Hash                  ROOT     no   MEMBER  COUNT    FORWARD  DENIED  maintenance/hash
        HashKV                ROOT     no   MEMBER  COUNT    FORWARD  DENIED  maintenance/hashkv
        Snapshot              ROOT     yes  MEMBER  HANDLER  FORWARD  ADMIN   maintenance/snapshot
        MoveLeader            ROOT     no   MEMBER  COUNT    FORWARD  ADMIN   maintenance/transfer-leadership
        Downgrade             ROOT     no   LOG     COUNT    FORWARD  ADMIN   maintenance/downgrade
      etcdserverpb.Auth
        AuthEnable            HANDLER  no   LOG     COUNT    CLEAR    ADMIN   auth/enable
        AuthDisable           HANDLER  no   LOG     COUNT    CLEAR    ADMIN   auth/disable
        AuthStatus            HANDLER  no   LOG     COUNT    CLEAR    DENIED  auth/status
        Authenticate          ANYONE   no   LEADER  COUNT    CLEAR    ADMIN   auth/authenticate
        UserAdd               HANDLER  no   LOG     COUNT    CLEAR    ADMIN   auth/user/add
        UserGet               HANDLER  no   LOG     REPEAT   CLEAR    DENIED  auth/user/get
        UserList              HANDLER  no   LOG     REPEAT   CLEAR    DENIED  auth/user/list
        UserDelete            HANDLER  no   LOG     COUNT    CLEAR    ADMIN   auth/user/delete
        UserChangePassword    HANDLER  no   LOG     COUNT    CLEAR    ADMIN   auth/user/changepw
        UserGrantRole         HANDLER  no   LOG     COUNT    CLEAR    ADMIN   auth/user/grant
        UserRevokeRole        HANDLER  no   LOG     COUNT    CLEAR    ADMIN   auth/user/revoke
        RoleAdd               HANDLER  no   LOG     COUNT    CLEAR    ADMIN   auth/role/add
        RoleGet               HANDLER  no   LOG     REPEAT   CLEAR    DENIED  auth/role/get
        RoleList              HANDLER  no   LOG     REPEAT   CLEAR    DENIED  auth/role/list
        RoleDelete            HANDLER  no   LOG     COUNT    CLEAR    ADMIN   auth/role/delete
        RoleGrantPermission   HANDLER  no   LOG     COUNT    CLEAR    ADMIN   auth/role/grant
        RoleRevokePermission  HANDLER  no   LOG     COUNT    CLEAR    ADMIN   auth/role/revoke
      v3lockpb.Lock
        Lock                  HANDLER  no   LOG     COUNT    CLEAR    WRITE   lock/lock
        Unlock                HANDLER  no   LOG     COUNT    CLEAR    WRITE   lock/unlock
      v3electionpb.Election
        Campaign              HANDLER  no   LOG     COUNT    CLEAR    WRITE   election/campaign
        Proclaim              HANDLER  no   LOG     COUNT    CLEAR    WRITE   election/proclaim
        Leader                HANDLER  no   LOG     HANDLER  REWRITE  DENIED  election/leader
        Observe               HANDLER  no   LOG     HANDLER  REWRITE  DENIED  election/observe
        Resign                HANDLER  no   LOG     COUNT    CLEAR    WRITE   election/resign
      kvorum.Archive
        Changes               ROOT     no   LOG     HANDLER  FORWARD  ADMIN
        Hold                  ROOT     no   LOG     COUNT    FORWARD  ADMIN
        Holds                 ROOT     no   LOG     REPEAT   FORWARD  DENIED
        Clock                 USER     no   LOG     COUNT    FORWARD  DENIED
        Epochs                ROOT     no   LOG     REPEAT   FORWARD  DENIED
      kvorum.Standby
        Get                   ROOT     no   LOG     REPEAT   FORWARD  DENIED
        Update                ROOT     no   LOG     COUNT    CLEAR    WRITE
      kvorum.Tenancy
        Accounts              ROOT     no   LOG     REPEAT   FORWARD  DENIED
        SetOwner              ROOT     no   LOG     COUNT    CLEAR    ADMIN
        SetTenant             ROOT     no   LOG     COUNT    CLEAR    ADMIN
      grpc.health.v1.Health
        Check                 ANYONE   yes  MEMBER  COUNT    FORWARD  DENIED
        Watch                 ANYONE   yes  MEMBER  HANDLER  FORWARD  DENIED
      """;

  private static final String PEER = "kvorum.peer.Peer/";

  private static final Map<String, Method> BY_NAME = parse();

  /// A method without a row gets the most restrictive treatment.
  private static final Method UNLISTED =
      new Method(
          "",
          Callers.ROOT,
          false,
          Need.LOG,
          Accounting.COUNT,
          Proxying.FORWARD,
          Audit.ADMIN,
          List.of());

  /// The writes that etcd's Go client or jetcd repeats after Unavailable, and whose second attempt
  /// would have another effect or answer.
  private static final Set<String> REPEATED_IF_UNAVAILABLE =
      Set.of(
          "etcdserverpb.KV/Compact",
          "etcdserverpb.Lease/LeaseGrant",
          "etcdserverpb.Lease/LeaseRevoke");

  private Methods() {}

  /// All rows, in no particular order.
  public static Collection<Method> all() {
    return BY_NAME.values();
  }

  /// The services of the table, except gRPC's own health service.
  public static List<ServiceDescriptor> services() {
    return List.of(
        KVGrpc.getServiceDescriptor(),
        WatchGrpc.getServiceDescriptor(),
        LeaseGrpc.getServiceDescriptor(),
        ClusterGrpc.getServiceDescriptor(),
        MaintenanceGrpc.getServiceDescriptor(),
        AuthGrpc.getServiceDescriptor(),
        LockGrpc.getServiceDescriptor(),
        ElectionGrpc.getServiceDescriptor(),
        ArchiveGrpc.getServiceDescriptor(),
        StandbyGrpc.getServiceDescriptor(),
        TenancyGrpc.getServiceDescriptor());
  }

  /// The row of a method, by its full name.
  public static Method named(String name) {
    return BY_NAME.getOrDefault(name, UNLISTED);
  }

  /// Whether the peer port rejects this method and points the caller to the client port.
  public static boolean isRejectedOnPeerPort(String name) {
    return BY_NAME.containsKey(name) && !name.startsWith(HEALTH);
  }

  /// Whether only members or root can call this method, with very many changes in a request.
  static boolean mayCarryBatches(String name) {
    return name.startsWith(PEER) || name.equals("kvorum.Standby/Update");
  }

  /// Whether this method may use [ResponseChunks]. grpc-java is told that it streams: only then
  /// does it send the headers at once, and let a call succeed without a message.
  static boolean mayRespondInChunks(String name) {
    return name.equals("etcdserverpb.KV/Range")
        || name.equals("etcdserverpb.KV/Txn")
        || name.equals("etcdserverpb.KV/DeleteRange");
  }

  /// Whether the requests of this method carry values into the log. Nothing keeps a small part of a
  /// large one beyond its call, so their fields may share one array.
  static boolean carriesValues(String name) {
    return name.equals("etcdserverpb.KV/Put")
        || name.equals("etcdserverpb.KV/Txn")
        || name.equals(PEER + "Deliver");
  }

  /// Whether a call of this method is known to have a single request.
  public static boolean hasOneRequest(String name) {
    return (BY_NAME.containsKey(name) || name.startsWith(PEER))
        && !name.equals(PEER + "Deliver")
        && !name.equals("etcdserverpb.Watch/Watch")
        && !name.equals("etcdserverpb.Lease/LeaseKeepAlive");
  }

  /// Returns the status to end a call with. Unavailable becomes Unknown, with the same text, if a
  /// client would otherwise repeat a write that may have taken effect. "No leader" stays
  /// Unavailable, because such a write has had no effect.
  static Status notRepeated(String name, Status status) {
    boolean repeated =
        status.getCode() == Status.Code.UNAVAILABLE
            && REPEATED_IF_UNAVAILABLE.contains(name)
            && !ApiError.NO_LEADER.text().equals(status.getDescription());
    return repeated ? Status.UNKNOWN.withDescription(status.getDescription()) : status;
  }

  private static Map<String, Method> parse() {
    var methods = new HashMap<String, Method>();
    String service = "";
    for (String line : TABLE.lines().toList()) {
      List<String> words = Stream.of(line.split(" ", -1)).filter(word -> !word.isEmpty()).toList();
      if (words.size() == 1) {
        service = words.getFirst();
      } else {
        var method =
            new Method(
                service + "/" + words.get(0),
                Callers.valueOf(words.get(1)),
                words.get(2).equals("yes"),
                Need.valueOf(words.get(3)),
                Accounting.valueOf(words.get(4)),
                Proxying.valueOf(words.get(5)),
                Audit.valueOf(words.get(6)),
                words.subList(7, words.size()));
        methods.put(method.name(), method);
      }
    }
    return Map.copyOf(methods);
  }
}
