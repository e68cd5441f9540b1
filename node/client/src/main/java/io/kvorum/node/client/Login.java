package io.kvorum.node.client;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import io.kvorum.node.proto.etcd.AuthGrpc;
import io.kvorum.node.proto.etcd.AuthenticateRequest;

/// A user's password and token. It adds the token to every call. Thread-safe.
public final class Login implements ClientInterceptor {

  private static final Metadata.Key<String> TOKEN =
      Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);

  /// No user.
  public static final Login NONE = new Login("", "");

  private final String user;
  private final String password;
  private volatile Metadata headers = new Metadata();
  private volatile boolean authWasDisabled;

  public Login(String user, String password) {
    this.user = user;
    this.password = password;
  }

  /// The same user, who has yet to log in.
  public Login withoutToken() {
    return new Login(user, password);
  }

  /// The user who has logged in; empty if there is none.
  public String user() {
    return headers.containsKey(TOKEN) ? user : "";
  }

  /// Gets a new token. The old one stays until then: without it, the calls of other threads would
  /// have the permissions of the client certificate.
  ///
  /// @throws StatusRuntimeException also if authentication is not enabled
  public void logIn(Channel channel, CallOptions options) {
    var request = AuthenticateRequest.newBuilder().setName(user).setPassword(password).build();
    try {
      var fresh = new Metadata();
      fresh.put(
          TOKEN,
          ClientCalls.blockingUnaryCall(channel, AuthGrpc.getAuthenticateMethod(), options, request)
              .getToken());
      headers = fresh;
    } catch (StatusRuntimeException e) {
      authWasDisabled = ErrorType.of(e.getStatus()) == ErrorType.AUTH_NOT_ENABLED;
      throw e;
    }
  }

  /// Whether the first login is still to come.
  boolean isDue() {
    return !user.isEmpty() && user().isEmpty() && !authWasDisabled;
  }

  /// Whether a new token may cure an error. Authentication may have been enabled since the login.
  public boolean mayCure(ErrorType error) {
    return !user.isEmpty()
        && (error == ErrorType.STALE_TOKEN || (error.isDenied() && user().isEmpty()));
  }

  @Override
  public <Q, R> ClientCall<Q, R> interceptCall(
      MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
    // etcd rejects even a login if it carries a stale token.
    return method.getFullMethodName().equals("etcdserverpb.Auth/Authenticate")
        ? next.newCall(method, options)
        : MetadataUtils.newAttachHeadersInterceptor(headers).interceptCall(method, options, next);
  }
}
