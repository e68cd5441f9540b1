package io.kvorum.node.server.api.auth;

import io.grpc.BindableService;
import io.grpc.ServerInterceptor;
import io.kvorum.node.config.AuthSettings;
import io.kvorum.node.config.TokenSpec;
import io.kvorum.node.core.kv.auth.Access;
import io.kvorum.node.server.api.Backend;
import io.kvorum.node.server.api.admission.WriteAdmission;
import io.kvorum.node.server.pipeline.LatestView;
import io.kvorum.node.server.pipeline.StateObserver;
import io.kvorum.node.server.pipeline.StateWaiters;
import io.kvorum.node.server.status.RaftStatus;
import io.kvorum.node.transport.http.HttpCall;
import io.kvorum.node.transport.limits.Machine;
import java.security.SecureRandom;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/// Wires passwords, tokens, the interceptor and the Auth service together.
public final class Authentication implements AutoCloseable {
  private final LatestView views;
  private final Passwords passwords;
  private final TokenTable table;
  private final TokenProvider tokens;
  private final StateWaiters entries;
  private final AuthInterceptor interceptor;

  /// @param timeoutMillis how long a call waits for this member to apply its token
  /// @param appliedIndex the applied index at start
  /// @param drainsClients whether the member is degraded and drains its clients
  public Authentication(
      LatestView views,
      Backend backend,
      AuthSettings settings,
      long timeoutMillis,
      long appliedIndex,
      BooleanSupplier drainsClients) {
    this.views = views;
    Machine machine = backend.memory().machine();
    this.passwords = new Passwords(settings.bcryptCost(), machine.cpus());
    long firstSequence = new SecureRandom().nextLong(1, Long.MAX_VALUE / 2);
    table = new TokenTable(settings.tokenTtl(), machine, appliedIndex, firstSequence);
    tokens =
        switch (settings.tokens()) {
          case TokenSpec.Simple _ -> new SimpleTokens(table);
          case TokenSpec.Jwt jwt ->
              new JwtTokens(jwt, JwtKeys.read(jwt), () -> System.currentTimeMillis() / 1_000);
        };
    long timeoutNanos = TimeUnit.MILLISECONDS.toNanos(timeoutMillis);
    entries =
        new StateWaiters(
            timeoutNanos,
            System::nanoTime,
            table::processedIndex,
            () -> views.stats().appliedIndex(),
            backend::submit);
    interceptor = new AuthInterceptor(views, tokens, table, settings, entries, drainsClients);
  }

  public TokenTable table() {
    return table;
  }

  /// The interceptor for all calls.
  public ServerInterceptor interceptor() {
    return interceptor;
  }

  /// Whether all clients are rejected until the accounts are set up.
  public boolean isClosed() {
    return interceptor.isClosed();
  }

  /// Whether it is closed by `--await-accounts`.
  public boolean awaitsAccounts() {
    return interceptor.awaitsAccounts();
  }

  /// Whether an HTTP request may do what only root may.
  public boolean isRoot(HttpCall call) {
    return !interceptor.isClosed()
        && interceptor.caller(call).rejection(views.accounts(), Access::root) == null;
  }

  /// The order matters: a token must be stored before the calls that wait for it resume.
  public List<StateObserver> observers() {
    return List.of(table, entries);
  }

  public BindableService service(
      Backend backend, RaftStatus raft, WriteAdmission admission, LoginForwarding forwarding) {
    var logins = new Logins(backend, raft, admission, passwords, tokens, table, forwarding);
    return new AuthService(backend, admission, passwords, logins);
  }

  /// Times out the calls that wait for their token. Call it about once a second.
  public void sweepWaitingCalls() {
    entries.sweep();
  }

  @Override
  public void close() {
    passwords.close();
  }
}
