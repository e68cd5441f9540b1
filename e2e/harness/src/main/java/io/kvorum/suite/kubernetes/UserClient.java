package io.kvorum.suite.kubernetes;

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
import io.kvorum.node.proto.etcd.AuthGrpc;
import io.kvorum.node.proto.etcd.AuthenticateRequest;
import io.kvorum.node.proto.etcd.KVGrpc;
import io.kvorum.node.proto.etcd.PutRequest;
import io.kvorum.node.proto.etcd.RangeRequest;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;

/// An application that has read a user's Secret. Like etcd's Go client, it logs in at first, and
/// again when a call is rejected for lack of a valid token. It repeats that call once.
final class UserClient implements AutoCloseable {
  private static final Set<String> NEEDS_LOGIN =
      Set.of("etcdserver: user name is empty", "etcdserver: invalid auth token");

  private final Map<String, String> secret;
  private final ManagedChannel channel;
  private Channel loggedIn;
  private boolean isNew = true;

  /// @param address the `host:port` behind the Secret's endpoint
  UserClient(Map<String, String> secret, String address) throws IOException {
    this.secret = secret;
    var builder =
        NettyChannelBuilder.forTarget(address)
            .overrideAuthority(URI.create(field("endpoints")).getAuthority());
    if (secret.containsKey("ca.crt")) {
      var tls = GrpcSslContexts.forClient().trustManager(file("ca.crt"));
      builder.sslContext(
          (secret.containsKey("tls.key") ? tls.keyManager(file("tls.crt"), file("tls.key")) : tls)
              .build());
    } else {
      builder.usePlaintext();
    }
    channel = builder.build();
    loggedIn = channel;
  }

  /// An application with the certificate that a cluster has for it by default.
  static UserClient ofApplication(Kubernetes kubernetes, String cluster, String address)
      throws IOException {
    var secret = new TreeMap<>(secret(kubernetes, cluster + "-client-app"));
    secret.put("endpoints", "https://%s-client:%d".formatted(cluster, Kubernetes.CLIENT_PORT));
    return new UserClient(secret, address);
  }

  /// A Secret's content; empty if it does not exist.
  static Map<String, String> secret(Kubernetes kubernetes, String name) {
    var data = new TreeMap<String, String>();
    kubernetes
        .get("/api/v1/namespaces/%s/secrets/%s".formatted(kubernetes.namespace(), name))
        .path("data")
        .properties()
        .forEach(field ->
            data.put(
                field.getKey(),
                new String(
                    Base64.getDecoder().decode(field.getValue().asText()),
                    StandardCharsets.UTF_8)));
    return data;
  }

  /// Waits until a StoreUser is Ready, and returns its Secret.
  static Map<String, String> awaitSecret(Kubernetes kubernetes, String user) {
    new BackupFixture(kubernetes)
        .await(
            "storeusers/" + user,
            "it is Ready",
            object ->
                object.at("/status/observedGeneration").equals(object.at("/metadata/generation"))
                    && Kubernetes.condition(object, "Ready")
                        .path("status")
                        .asText()
                        .equals("True"));
    return secret(kubernetes, user + "-credentials");
  }

  private String field(String key) {
    return Objects.requireNonNull(secret.get(key), key);
  }

  private InputStream file(String key) {
    return new ByteArrayInputStream(field(key).getBytes(StandardCharsets.UTF_8));
  }

  /// Returns `OK`, or the error.
  String put(String key, String value) {
    return call(
        KVGrpc.getPutMethod(),
        PutRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8(key))
            .setValue(ByteString.copyFromUtf8(value))
            .build(),
        _ -> "OK");
  }

  /// Returns the value, or the error.
  String get(String key) {
    return call(
        KVGrpc.getRangeMethod(),
        RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build(),
        found -> found.getKvsCount() == 0 ? "" : found.getKvs(0).getValue().toStringUtf8());
  }

  <Q, S> String call(MethodDescriptor<Q, S> method, Q request, Function<S, String> result) {
    if (isNew && secret.containsKey("password")) {
      try {
        logIn();
        isNew = false;
      } catch (StatusRuntimeException e) {
        isNew = !"etcdserver: authentication is not enabled".equals(e.getStatus().getDescription());
      }
    }
    for (boolean mayLogIn = secret.containsKey("password"), logsIn = false;
        ;
        logsIn = true, mayLogIn = false) {
      try {
        if (logsIn) {
          logIn();
        }
        return result.apply(ClientCalls.blockingUnaryCall(loggedIn, method, options(), request));
      } catch (StatusRuntimeException e) {
        String error = String.valueOf(e.getStatus().getDescription());
        if (!mayLogIn || !NEEDS_LOGIN.contains(error)) {
          return error;
        }
      }
    }
  }

  private void logIn() {
    var request =
        AuthenticateRequest.newBuilder()
            .setName(field("username"))
            .setPassword(field("password"))
            .build();
    var headers = new Metadata();
    headers.put(
        Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER),
        ClientCalls.blockingUnaryCall(channel, AuthGrpc.getAuthenticateMethod(), options(), request)
            .getToken());
    loggedIn =
        ClientInterceptors.intercept(channel, MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  private static CallOptions options() {
    return CallOptions.DEFAULT.withWaitForReady().withDeadlineAfter(Kubernetes.COMMAND_BOUND);
  }

  @Override
  public void close() {
    channel.shutdownNow();
  }
}
