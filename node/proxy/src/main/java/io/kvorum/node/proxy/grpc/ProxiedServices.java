package io.kvorum.node.proxy.grpc;

import io.grpc.MethodDescriptor;
import io.grpc.ServerCallHandler;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.grpc.health.v1.HealthGrpc;
import io.kvorum.node.transport.rpc.Methods;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;

/// Binds every method of API v3 to its handler in the proxy.
final class ProxiedServices {

  private ProxiedServices() {}

  /// @param own the handlers of methods that the proxy serves itself, by full name
  /// @param forwarding creates the handlers of all other methods
  static List<ServerServiceDefinition> of(
      Map<String, ServerCallHandler<RawMessage, RawMessage>> own,
      Function<MethodDescriptor<RawMessage, RawMessage>, ServerCallHandler<RawMessage, RawMessage>>
          forwarding) {
    return Stream.concat(Methods.services().stream(), Stream.of(HealthGrpc.getServiceDescriptor()))
        .map(service -> of(service, own, forwarding))
        .toList();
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
