package io.kvorum.operator.cluster;

import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.util.MutableHandlerRegistry;
import io.kvorum.node.proto.etcd.ClusterGrpc;
import io.kvorum.node.proto.etcd.KVGrpc;
import io.kvorum.node.proto.etcd.MaintenanceGrpc;
import io.kvorum.node.proto.etcd.Member;
import io.kvorum.node.proto.etcd.MemberAddRequest;
import io.kvorum.node.proto.etcd.MemberAddResponse;
import io.kvorum.node.proto.etcd.MemberListRequest;
import io.kvorum.node.proto.etcd.MemberListResponse;
import io.kvorum.node.proto.etcd.MemberPromoteRequest;
import io.kvorum.node.proto.etcd.MemberPromoteResponse;
import io.kvorum.node.proto.etcd.RangeResponse;
import io.kvorum.node.proto.etcd.ResponseHeader;
import io.kvorum.node.proto.etcd.StatusResponse;
import io.kvorum.operator.model.Naming;
import io.kvorum.operator.model.Scheme;
import io.kvorum.testkit.Loopback;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/// The members of a [PacedCluster] as gRPC servers, with the faults that a check must find. A
/// member's ID is its serial, and the first one leads.
final class CheckedMembers implements AutoCloseable {
  private static final Naming NAMING = new Naming("demo", "default");
  private static final long FAULTY = 3;

  /// Those of one member concern the third.
  enum Fault {
    SILENT,
    ALL_SILENT,
    CUT_OFF,
    DEGRADED,
    CLOSED,
    ALARM,
    FULL_DISK,
    NEAR_QUOTA,
    /// All name a leader, which cannot reach a majority.
    NO_QUORUM,
    ADDED_BY_HAND
  }

  volatile @Nullable Fault fault;
  volatile long revision = 7;
  final AtomicInteger calls = new AtomicInteger();

  /// It counts down with each attempt, and promotions succeed from 0 on.
  final AtomicInteger refusedPromotions = new AtomicInteger();

  private final List<Server> servers = new ArrayList<>();
  private final Map<Long, Member> members = new ConcurrentSkipListMap<>();

  /// Starts the member, and returns its address.
  String start(String name) {
    long id = NAMING.serial(name).orElseThrow();
    members.put(
        id,
        member(id, id > 1).toBuilder()
            .setName(name)
            .addClientURLs("http://" + NAMING.host(name) + ":" + Naming.CLIENT_PORT)
            .build());
    var services = new MutableHandlerRegistry();
    services.addService(
        service(unary(MaintenanceGrpc.getStatusMethod(), (_, to) -> status(id, to))));
    services.addService(
        service(unary(KVGrpc.getRangeMethod(), (_, _) -> RangeResponse.getDefaultInstance())));
    services.addService(
        ServerServiceDefinition.builder(ClusterGrpc.SERVICE_NAME)
            .addMethod(unary(ClusterGrpc.getMemberListMethod(), (asked, _) -> list(id, asked)))
            .addMethod(unary(ClusterGrpc.getMemberAddMethod(), (asked, _) -> add(asked)))
            .addMethod(unary(ClusterGrpc.getMemberPromoteMethod(), (asked, _) -> promote(asked)))
            .build());
    String address = Loopback.next(Naming.CLIENT_PORT);
    try {
      servers.add(
          NettyServerBuilder.forAddress(new InetSocketAddress(address, Naming.CLIENT_PORT))
              .directExecutor()
              .fallbackHandlerRegistry(services)
              .build()
              .start());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return address;
  }

  private static Member member(long id, boolean isLearner) {
    return Member.newBuilder()
        .setID(id)
        .addPeerURLs(NAMING.peerUrl(NAMING.member((int) id), Scheme.HTTP))
        .setIsLearner(isLearner)
        .build();
  }

  private StatusResponse status(long id, Metadata trailers) {
    Fault own = id == FAULTY ? fault : null;
    if (fault == Fault.ALL_SILENT || own == Fault.SILENT) {
      throw Status.DEADLINE_EXCEEDED.asRuntimeException();
    }
    put(trailers, "kvorum-disk-total-bytes", "1000000000");
    put(trailers, "kvorum-disk-free-bytes", own == Fault.FULL_DISK ? "0" : "900000000");
    if (own == Fault.DEGRADED) {
      put(trailers, "kvorum-degradation", "its disk is slow");
    } else if (own == Fault.CLOSED) {
      put(trailers, "kvorum-closed", "true");
    }
    return StatusResponse.newBuilder()
        .setHeader(header(id))
        .setLeader(own == Fault.CUT_OFF ? 0 : 1)
        .setIsLearner(members.getOrDefault(id, Member.getDefaultInstance()).getIsLearner())
        .setDbSize(own == Fault.NEAR_QUOTA ? 8L << 30 : revision)
        .addAllErrors(own == Fault.ALARM ? List.of("memberID:3 alarm:NOSPACE") : List.of())
        .build();
  }

  private static void put(Metadata trailers, String key, String value) {
    trailers.put(Metadata.Key.of(key, Metadata.ASCII_STRING_MARSHALLER), value);
  }

  private ResponseHeader header(long id) {
    return ResponseHeader.newBuilder()
        .setClusterId(0xc1)
        .setMemberId(id)
        .setRevision(revision)
        .build();
  }

  private MemberListResponse list(long id, MemberListRequest request) {
    if (fault == Fault.NO_QUORUM && request.getLinearizable()) {
      throw Status.DEADLINE_EXCEEDED.asRuntimeException();
    }
    return MemberListResponse.newBuilder()
        .setHeader(header(id))
        .addAllMembers(members.values())
        .addAllMembers(fault == Fault.ADDED_BY_HAND ? List.of(member(9, true)) : List.of())
        .build();
  }

  private MemberAddResponse add(MemberAddRequest request) {
    long id = NAMING.serialOfPeerUrl(request.getPeerURLs(0)).orElseThrow();
    members.put(id, member(id, true));
    return MemberAddResponse.getDefaultInstance();
  }

  private MemberPromoteResponse promote(MemberPromoteRequest request) {
    if (refusedPromotions.getAndDecrement() > 0) {
      throw Status.FAILED_PRECONDITION.asRuntimeException();
    }
    members.computeIfPresent(
        request.getID(), (_, learner) -> learner.toBuilder().setIsLearner(false).build());
    return MemberPromoteResponse.getDefaultInstance();
  }

  private static ServerServiceDefinition service(ServerMethodDefinition<?, ?> method) {
    return ServerServiceDefinition.builder(method.getMethodDescriptor().getServiceName())
        .addMethod(method)
        .build();
  }

  /// @param answer gets the request, and the trailers to fill
  private <Q, S> ServerMethodDefinition<Q, S> unary(
      MethodDescriptor<Q, S> method, BiFunction<Q, Metadata, S> answer) {
    return ServerMethodDefinition.create(
        method,
        (call, _) -> {
          call.request(1);
          return new ServerCall.Listener<>() {
            @Override
            public void onMessage(Q request) {
              calls.incrementAndGet();
              var trailers = new Metadata();
              try {
                S response = answer.apply(request, trailers);
                call.sendHeaders(new Metadata());
                call.sendMessage(response);
                call.close(Status.OK, trailers);
              } catch (StatusRuntimeException e) {
                call.close(e.getStatus(), trailers);
              }
            }
          };
        });
  }

  @Override
  public void close() {
    servers.forEach(Server::shutdownNow);
  }
}
