package io.kvorum.node.server.auth;

import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import io.kvorum.node.proto.etcd.AuthGrpc;
import io.kvorum.node.proto.etcd.AuthenticateRequest;
import io.kvorum.node.proto.etcd.AuthenticateResponse;
import io.kvorum.node.runtime.logging.RefusalLog;
import io.kvorum.node.runtime.rpc.ApiError;
import io.kvorum.node.runtime.tls.TlsReloader;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;

/// Admits the calls of the admin port. They depend on no account, so no change of users, and no
/// restore, can lock out whoever runs the cluster.
///
/// A peer's certificate may do everything, as it could on the peer port. The backup password may do
/// what a backup or an import needs. Nothing else is admitted, even while authentication is
/// disabled.
public final class AdminPort implements ServerInterceptor {
  static final Context.Key<Boolean> ADMITTED = Context.keyWithDefault("admitted", false);

  private static final Set<String> FOR_BACKUPS =
      Set.of(
          "etcdserverpb.KV/Range",
          "etcdserverpb.Cluster/MemberList",
          "etcdserverpb.Maintenance/Status",
          "etcdserverpb.Maintenance/HashKV",
          "etcdserverpb.Maintenance/Snapshot",
          "kvorum.Archive/Changes",
          "kvorum.Archive/Hold",
          "kvorum.Archive/Holds",
          "kvorum.Archive/Standby",
          "etcdserverpb.Lease/LeaseKeepAlive");

  /// What the follower of an import needs too. It is admitted only while the store is a standby.
  private static final Pattern FOR_IMPORTS =
      Pattern.compile("etcdserverpb\\.(KV/Txn|Watch/.*|Lease/.*|Auth/(?!Authenticate).*)");

  private final BooleanSupplier standby;

  private final Supplier<String> password;

  /// @param passwordFile empty if there is no password
  public AdminPort(String passwordFile, BooleanSupplier standby) {
    this.standby = standby;
    password = TlsReloader.ofText(passwordFile);
  }

  /// Whether the current call has come through this port.
  static boolean isCurrent() {
    return ADMITTED.get();
  }

  @Override
  public <Q, S> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, S> call, Metadata headers, ServerCallHandler<Q, S> next) {
    String method = call.getMethodDescriptor().getFullMethodName();
    if (hasCertificate(call)
        || ((FOR_BACKUPS.contains(method)
                || (standby.getAsBoolean() && FOR_IMPORTS.matcher(method).matches()))
            && isPassword(AuthInterceptor.token(headers)))) {
      return Contexts.interceptCall(
          Context.current().withValue(ADMITTED, true), call, headers, next);
    }
    if (method.equals(AuthGrpc.getAuthenticateMethod().getFullMethodName())) {
      return ServerCalls.<Q, S>asyncUnaryCall(this::logIn).startCall(call, headers);
    }
    call.close(ApiError.PERMISSION_DENIED.status(), new Metadata());
    return new ServerCall.Listener<>() {};
  }

  /// The password is its own token, so that it works with every member.
  @SuppressWarnings("unchecked") // The method is Authenticate.
  private <Q, S> void logIn(Q request, StreamObserver<S> client) {
    String given = ((AuthenticateRequest) request).getPassword();
    if (isPassword(given)) {
      client.onNext((S) AuthenticateResponse.newBuilder().setToken(given).build());
      client.onCompleted();
    } else {
      RefusalLog.LOGINS.record(null, "invalid backup password");
      client.onError(ApiError.AUTH_FAILED.exception());
    }
  }

  private boolean isPassword(String given) {
    return !given.isEmpty()
        && MessageDigest.isEqual(
            given.getBytes(StandardCharsets.UTF_8),
            password.get().getBytes(StandardCharsets.UTF_8));
  }

  /// The handshake has verified it.
  private static boolean hasCertificate(ServerCall<?, ?> call) {
    SSLSession session = call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION);
    try {
      return session != null && session.getPeerCertificates().length > 0;
    } catch (SSLPeerUnverifiedException _) {
      return false;
    }
  }
}
