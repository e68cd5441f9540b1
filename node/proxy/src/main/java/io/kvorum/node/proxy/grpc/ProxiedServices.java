package io.kvorum.node.proxy.grpc;

import io.grpc.MethodDescriptor;
import io.grpc.ServerCallHandler;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.grpc.health.v1.HealthGrpc;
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
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/// Binds every method of API v3 to its handler in the proxy.
final class ProxiedServices {

  private static final List<ServiceDescriptor> ALL =
      List.of(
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
          TenancyGrpc.getServiceDescriptor(),
          HealthGrpc.getServiceDescriptor());

  private ProxiedServices() {}

  /// @param own the handlers of methods that the proxy serves itself, by full name
  /// @param forwarding creates the handlers of all other methods
  static List<ServerServiceDefinition> of(
      Map<String, ServerCallHandler<RawMessage, RawMessage>> own,
      Function<MethodDescriptor<RawMessage, RawMessage>, ServerCallHandler<RawMessage, RawMessage>>
          forwarding) {
    return ALL.stream().map(service -> of(service, own, forwarding)).toList();
  }

  private static ServerServiceDefinition of(
      ServiceDescriptor service,
      Map<String, ServerCallHandler<RawMessage, RawMessage>> own,
      Function<MethodDescriptor<RawMessage, RawMessage>, ServerCallHandler<RawMessage, RawMessage>>
          forwarding) {
    var definition = ServerServiceDefinition.builder(service.getName());
    for (MethodDescriptor<?, ?> typed : service.getMethods()) {
      MethodDescriptor<RawMessage, RawMessage> method = unread(typed);
      ServerCallHandler<RawMessage, RawMessage> handler = own.get(method.getFullMethodName());
      definition.addMethod(method, handler == null ? forwarding.apply(method) : handler);
    }
    return definition.build();
  }

  /// The same method with messages as bytes.
  static MethodDescriptor<RawMessage, RawMessage> unread(MethodDescriptor<?, ?> method) {
    return method.toBuilder(RawMessage.MARSHALLER, RawMessage.MARSHALLER).build();
  }
}
