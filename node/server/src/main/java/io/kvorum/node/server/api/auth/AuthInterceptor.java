package io.kvorum.node.server.api.auth;

import io.grpc.Context;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.kvorum.node.config.AuthSettings;
import io.kvorum.node.core.kv.auth.Access;
import io.kvorum.node.core.kv.auth.Accounts;
import io.kvorum.node.core.kv.auth.AuthRole;
import io.kvorum.node.core.kv.model.Identity;
import io.kvorum.node.core.kv.model.Tenant;
import io.kvorum.node.net.tls.CertificateRole;
import io.kvorum.node.net.tls.CommonName;
import io.kvorum.node.net.users.ManagedUsers;
import io.kvorum.node.proto.etcd.AuthGrpc;
import io.kvorum.node.proto.etcd.WatchGrpc;
import io.kvorum.node.server.pipeline.LatestView;
import io.kvorum.node.server.pipeline.StateWaiters;
import io.kvorum.node.transport.http.HttpCall;
import io.kvorum.node.transport.internals.CurrentExecutor;
import io.kvorum.node.transport.limits.ConnectionMemory;
import io.kvorum.node.transport.limits.Flow;
import io.kvorum.node.transport.metrics.GrpcMetrics;
import io.kvorum.node.transport.rpc.ApiError;
import io.kvorum.node.transport.rpc.CallScope;
import io.kvorum.node.transport.rpc.ClientIdentity;
import io.kvorum.node.transport.rpc.Methods;
import io.kvorum.node.transport.rpc.StreamRejection;
import io.netty.util.concurrent.EventExecutor;
import java.util.ArrayDeque;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/// Identifies the caller for the handler, and enforces who may call each method according to
/// [Methods].
///
/// If another member issued the token and this member has not applied it yet, the call waits. A
/// token that is still unknown when the member has caught up is of another log, and is rejected.
final class AuthInterceptor implements ServerInterceptor {
  private static final Metadata.Key<String> TOKEN =
      Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);
  private static final Metadata.Key<String> AUTHORIZATION =
      Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);

  /// Marks calls from the JSON gateway. For these, a certificate does not identify the user.
  private static final Metadata.Key<String> GATEWAY =
      Metadata.Key.of("grpcgateway-accept", Metadata.ASCII_STRING_MARSHALLER);

  private static final String BEARER = "Bearer ";

  /// It needs no token, but clients send their last one.
  private static final String LOGIN = AuthGrpc.getAuthenticateMethod().getFullMethodName();

  private final LatestView views;
  private final TokenProvider tokens;
  private final TokenTable table;
  private final AuthSettings settings;
  private final StateWaiters waits;
  private final BooleanSupplier drainsClients;

  /// Whether `--await-accounts` was met. Nothing closes a running member again.
  private volatile boolean accountsAgree;

  AuthInterceptor(
      LatestView views,
      TokenProvider tokens,
      TokenTable table,
      AuthSettings settings,
      StateWaiters waits,
      BooleanSupplier drainsClients) {
    this.views = views;
    this.tokens = tokens;
    this.table = table;
    this.settings = settings;
    this.waits = waits;
    this.drainsClients = drainsClients;
    this.accountsAgree = settings.awaitedAccounts().isEmpty();
  }

  @Override
  public <Q, S> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, S> call, Metadata headers, ServerCallHandler<Q, S> next) {
    CallScope scope = CallScope.current();
    if (scope.isFromAdminPort()) {
      GrpcMetrics.calledBy(scope.connection().calledWithoutAuth());
      scope.setCredentials(() -> new ClientIdentity.Known(Identity.CLUSTER));
      return next.startCall(call, headers);
    }
    if (isClosed()) {
      call.close(ApiError.AWAITING_AUTH.status(), new Metadata());
      return new ServerCall.Listener<>() {};
    }
    boolean enabled = views.accounts().enabled();
    if (!enabled) {
      GrpcMetrics.calledBy(scope.connection().calledWithoutAuth());
    }
    if (!enabled && call.getMethodDescriptor().getType() == MethodDescriptor.MethodType.UNARY) {
      // Auth may be enabled before the call is served. A certificate then still names its user.
      if (settings.certificateNames()) {
        scope.setCredentials(() -> certified(call, headers).caller());
      }
      return next.startCall(call, headers);
    }
    String token = token(headers);
    ClientIdentity.Credentials credentials =
        token.isEmpty() ? certified(call, headers) : bearing(token);
    scope.setCredentials(credentials);
    if (!enabled) {
      // A stream may still be open when auth is enabled, and then needs its caller's identity.
      return next.startCall(call, headers);
    }
    if (token.isEmpty()) {
      ClientIdentity caller = credentials.caller();
      boolean streams =
          call.getMethodDescriptor().getType() == MethodDescriptor.MethodType.BIDI_STREAMING;
      return streams && caller.equals(ClientIdentity.Known.NOBODY) && maybeDrain(call, headers)
          ? new ServerCall.Listener<>() {}
          : admitted(call, headers, next, scope, caller);
    }
    TokenProvider.Resolution resolved = tokens.resolve(token, views.accounts());
    if (awaitedIndex(resolved) > 0 && needsFreshAccounts(call)) {
      return awaited(
          call,
          awaitedIndex(resolved),
          () -> {
            if (isAhead(token)) {
              call.close(ApiError.TIMED_OUT.status(), new Metadata());
              return new ServerCall.Listener<>() {};
            }
            return admitted(call, headers, next, scope, credentials.caller());
          });
    }
    if (!(resolved instanceof TokenProvider.Resolution.Later(long index))
        || call.getMethodDescriptor().getFullMethodName().equals(LOGIN)) {
      return admitted(call, headers, next, scope, caller(resolved));
    }
    return maybeDrain(call, headers)
        ? new ServerCall.Listener<>() {}
        : awaited(call, index, () -> admitted(call, headers, next, scope, credentials.caller()));
  }

  /// Nothing checks root's methods again, and no client repeats a watch that was denied. Only root
  /// may have a password hashed.
  private static boolean needsFreshAccounts(ServerCall<?, ?> call) {
    String method = call.getMethodDescriptor().getFullMethodName();
    return method.equals(WatchGrpc.getWatchMethod().getFullMethodName())
        || method.equals(AuthGrpc.getUserAddMethod().getFullMethodName())
        || method.equals(AuthGrpc.getUserChangePasswordMethod().getFullMethodName())
        || Methods.named(method).callers() == Methods.Callers.ROOT;
  }

  /// Whether the token's login has seen newer accounts than this member.
  private boolean isAhead(String token) {
    return awaitedIndex(tokens.resolve(token, views.accounts())) > 0;
  }

  private static long awaitedIndex(TokenProvider.Resolution token) {
    return token instanceof TokenProvider.Resolution.Valid(_, long index) ? index : 0;
  }

  /// A degraded member may never apply the token, or the `auth disable` that made the client drop
  /// it.
  private boolean maybeDrain(ServerCall<?, ?> call, Metadata headers) {
    boolean drains = drainsClients.getAsBoolean();
    if (drains) {
      StreamRejection.of(call, headers).run();
    }
    return drains;
  }

  boolean isClosed() {
    if (awaitsAccounts()) {
      return true;
    }
    Accounts accounts = views.accounts();
    return !accounts.isDecided()
        && (settings.awaited() || (settings.hasAdminPort() && accounts.enabled()));
  }

  boolean awaitsAccounts() {
    if (!accountsAgree) {
      String agreed =
          views.accounts().role(ManagedUsers.AGREED_ROLE).map(AuthRole::owner).orElse("");
      if (!agreed.contains(settings.awaitedAccounts())) {
        return true;
      }
      accountsAgree = true;
    }
    return false;
  }

  static String token(Metadata headers) {
    String token = headers.get(TOKEN);
    if (token == null || token.isEmpty()) {
      token = headers.get(AUTHORIZATION);
    }
    return token == null ? "" : withoutScheme(token);
  }

  private static String withoutScheme(String token) {
    return token.startsWith(BEARER) ? token.substring(BEARER.length()) : token;
  }

  private ClientIdentity.Credentials bearing(String token) {
    return new ClientIdentity.Credentials() {
      @Override
      public ClientIdentity caller() {
        return AuthInterceptor.this.caller(token);
      }

      @Override
      public String secret() {
        return tokens.secretOf(token);
      }
    };
  }

  private ClientIdentity.Credentials certified(ServerCall<?, ?> call, Metadata headers) {
    SSLSession session =
        settings.certificateNames() && !headers.containsKey(GATEWAY)
            ? call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION)
            : null;
    String name = CommonName.of(session);
    String role = name.isEmpty() ? "" : CertificateRole.of(session);
    return () -> named(name, role);
  }

  /// A revoked certificate is rejected like that of a deleted user: no user has its role's name.
  private ClientIdentity named(String name, String role) {
    Accounts accounts = views.accounts();
    boolean isRevoked = !role.isEmpty() && accounts.role(role).isEmpty();
    return name.isEmpty()
        ? ClientIdentity.Known.NOBODY
        : new ClientIdentity.Known(
            new Identity(isRevoked ? role : name, accounts.revision(), true), role);
  }

  /// Identifies the caller of an HTTP endpoint that is not part of the gateway.
  ClientIdentity caller(HttpCall call) {
    String token = withoutScheme(call.header("authorization"));
    if (!token.isEmpty() && isAhead(token)) {
      return new ClientIdentity.BadToken();
    }
    return token.isEmpty()
        ? named(settings.certificateNames() ? call.client().commonName() : "", call.client().role())
        : caller(token);
  }

  private ClientIdentity caller(String token) {
    return caller(tokens.resolve(token, views.accounts()));
  }

  private static ClientIdentity caller(TokenProvider.Resolution token) {
    return switch (token) {
      case TokenProvider.Resolution.Valid(Identity identity, _) ->
          new ClientIdentity.Known(identity);
      case TokenProvider.Resolution.Bad _, TokenProvider.Resolution.Later _ ->
          new ClientIdentity.BadToken();
    };
  }

  private <Q, S> ServerCall.Listener<Q> admitted(
      ServerCall<Q, S> call,
      Metadata headers,
      ServerCallHandler<Q, S> next,
      CallScope scope,
      ClientIdentity caller) {
    Identity identity =
        caller instanceof ClientIdentity.Known known ? known.identity() : Identity.NOBODY;
    Flow flow = flowOf(scope.connection(), identity);
    scope.audit().identify(identity.user());
    scope.setFlow(flow);
    GrpcMetrics.calledBy(flow);
    ApiError rejection = rejection(call.getMethodDescriptor().getFullMethodName(), caller);
    if (rejection != null) {
      call.close(rejection.status(), new Metadata());
      return new ServerCall.Listener<>() {};
    }
    if (call.getMethodDescriptor().getType() != MethodDescriptor.MethodType.UNARY) {
      Runnable release = table.hold(scope.credentials().secret());
      scope.context().addListener(_ -> release.run(), Runnable::run);
    }
    return next.startCall(call, headers);
  }

  private Flow flowOf(ConnectionMemory connection, Identity identity) {
    Tenant tenant = Access.of(views.accounts(), identity).tenant();
    return connection.calledBy(identity.user(), tenant == null ? "" : tenant.prefix().toString());
  }

  private @Nullable ApiError rejection(String method, ClientIdentity caller) {
    return switch (Methods.named(method).callers()) {
      case ANYONE, HANDLER -> null;
      case USER -> caller.rejection(views.accounts(), Access::anyUser);
      case ROOT -> caller.rejection(views.accounts(), Access::root);
    };
  }

  private <Q> ServerCall.Listener<Q> awaited(
      ServerCall<Q, ?> call, long index, Supplier<ServerCall.Listener<Q>> start) {
    var listener = new Deferred<Q>();
    EventExecutor eventLoop = CurrentExecutor.orImmediate();
    Runnable resume =
        Context.current()
            .wrap(() -> {
              if (!call.isCancelled()) {
                listener.resume(start.get());
              }
            });
    waits.until(index, () -> eventLoop.execute(resume));
    return listener;
  }

  /// A placeholder listener for a waiting call. It buffers events until the real listener exists,
  /// because the handler asks for the request while its listener is still being created.
  private static final class Deferred<Q> extends ServerCall.Listener<Q> {
    /// At most three events: the request, the half-close and the end of the call.
    private final ArrayDeque<Consumer<ServerCall.Listener<Q>>> early = new ArrayDeque<>();

    private ServerCall.@Nullable Listener<Q> listener;

    void resume(ServerCall.Listener<Q> real) {
      while (!early.isEmpty()) {
        early.remove().accept(real);
      }
      listener = real;
    }

    private void dispatch(Consumer<ServerCall.Listener<Q>> event) {
      if (listener == null) {
        early.add(event);
      } else {
        event.accept(listener);
      }
    }

    @Override
    public void onMessage(Q message) {
      dispatch(real -> real.onMessage(message));
    }

    @Override
    public void onHalfClose() {
      dispatch(ServerCall.Listener::onHalfClose);
    }

    @Override
    public void onCancel() {
      dispatch(ServerCall.Listener::onCancel);
    }

    @Override
    public void onComplete() {
      dispatch(ServerCall.Listener::onComplete);
    }

    @Override
    public void onReady() {
      dispatch(ServerCall.Listener::onReady);
    }
  }
}
