package io.kvorum.node.server.maintenance;

import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import java.util.function.IntSupplier;

/// Answers the request header `kvorum-version` with two trailers: `kvorum-version` for the product
/// version and `kvorum-feature-level` for the cluster's feature level. The version in the Status
/// response is that of the etcd API.
public record VersionTrailer(String version, IntSupplier featureLevel)
    implements ServerInterceptor {

  private static final Metadata.Key<String> KEY =
      Metadata.Key.of("kvorum-version", Metadata.ASCII_STRING_MARSHALLER);
  private static final Metadata.Key<String> FEATURE_LEVEL =
      Metadata.Key.of("kvorum-feature-level", Metadata.ASCII_STRING_MARSHALLER);

  @Override
  public <Q, S> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, S> call, Metadata headers, ServerCallHandler<Q, S> next) {
    if (!headers.containsKey(KEY)) {
      return next.startCall(call, headers);
    }
    return next.startCall(
        new SimpleForwardingServerCall<>(call) {
          @Override
          public void close(Status status, Metadata trailers) {
            trailers.put(KEY, version);
            trailers.put(FEATURE_LEVEL, Integer.toString(featureLevel.getAsInt()));
            super.close(status, trailers);
          }
        },
        headers);
  }
}
