package io.kvorum.node.server.http.gateway;

import io.grpc.Metadata;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.kvorum.node.transport.http.HttpAnswer;
import io.kvorum.node.transport.http.HttpCall;
import io.kvorum.node.transport.http.HttpHandler;
import io.kvorum.node.transport.internals.RawMetadata;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Serves the gRPC services as JSON. A POST to a method's path calls the same handlers and
/// interceptors as gRPC, on the connection's event loop.
public final class JsonGateway {

  /// Headers with this prefix become metadata, with the prefix removed.
  private static final String METADATA_PREFIX = "grpc-metadata-";

  private final Map<String, ServerMethodDefinition<?, ?>> methods = new HashMap<>();
  private final GatewayCall.Limits limits;
  private final ServerStreamTracer.Factory tracers;

  /// @param maxMessageBytes gRPC's message size limit
  public JsonGateway(
      List<ServerServiceDefinition> services,
      ServerStreamTracer.Factory tracers,
      int maxMessageBytes) {
    for (ServerServiceDefinition service : services) {
      for (ServerMethodDefinition<?, ?> method : service.getMethods()) {
        methods.put(method.getMethodDescriptor().getFullMethodName(), method);
      }
    }
    this.tracers = tracers;
    // Base64 adds a third. The rest is for field names and whitespace.
    int maxBodyBytes = Math.toIntExact(Math.min(2L * maxMessageBytes, Integer.MAX_VALUE - 8));

    this.limits = new GatewayCall.Limits(maxMessageBytes, maxBodyBytes);
  }

  /// Whether a path is the gateway's.
  public static boolean isUnder(String path) {
    return Routes.isUnder(path);
  }

  /// Returns the handler for a request, or null if no method matches. [#rejection] gives the error.
  public HttpHandler.@Nullable HandlerFactory handlerFactory(HttpCall call) {
    String name = Routes.method(call.path());
    ServerMethodDefinition<?, ?> method = name == null ? null : methods.get(name);
    return method == null || !call.method().equals("POST") ? null : handlerFactory(method, call);
  }

  private <Q, S> HttpHandler.HandlerFactory handlerFactory(
      ServerMethodDefinition<Q, S> method, HttpCall call) {
    GrpcTimeout timeout = GrpcTimeout.of(call.header("grpc-timeout"));
    return reply -> {
      Metadata metadata = metadata(call);
      ServerStreamTracer tracer =
          tracers.newServerStreamTracer(method.getMethodDescriptor().getFullMethodName(), metadata);
      return new GatewayCall<>(
          method,
          new GatewayCall.Request(
              metadata,
              call.client(),
              call.header("host"),
              timeout,
              call.maxBodyBytes(limits.maxBodyBytes())),
          limits,
          tracer,
          reply);
    };
  }

  /// The response to a request that matches no method.
  public HttpAnswer rejection(HttpCall call) {
    String name = Routes.method(call.path());
    if (name == null) {
      return HttpErrors.answer(Status.NOT_FOUND.withDescription("Not Found"));
    }
    if (!call.method().equals("POST")) {
      HttpAnswer answer =
          HttpErrors.answer(Status.UNIMPLEMENTED.withDescription("Method Not Allowed"));
      return HttpAnswer.of(405, answer.contentType(), answer.body())
          .with(List.of(Map.entry("allow", "POST")));
    }
    return HttpErrors.answer(
        Status.UNIMPLEMENTED.withDescription(
            "unknown service " + name.substring(0, name.indexOf('/'))));
  }

  /// Builds the metadata that a gRPC client would send. `grpcgateway-accept` marks it as a gateway
  /// call, whose certificate does not identify the user.
  private static Metadata metadata(HttpCall call) {
    var pairs = new ArrayList<byte[]>();
    add(pairs, "grpcgateway-accept", call.header("accept"));
    add(pairs, "authorization", call.header("authorization"));
    call.headers()
        .forEach((name, value) -> {
          if (name.startsWith(METADATA_PREFIX) && !name.endsWith("-bin")) {
            add(pairs, name.substring(METADATA_PREFIX.length()), value);
          }
        });
    return RawMetadata.of(pairs);
  }

  private static void add(List<byte[]> pairs, String name, String value) {
    boolean marker = name.equals("grpcgateway-accept");
    if (!name.isEmpty() && (marker || !value.isEmpty())) {
      pairs.add(name.getBytes(StandardCharsets.US_ASCII));
      pairs.add(value.getBytes(StandardCharsets.ISO_8859_1));
    }
  }
}
