package io.kvorum.node.server.api.auth;

import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.kvorum.node.core.invariant.Invariant;
import io.kvorum.node.core.kv.auth.Accounts;
import io.kvorum.node.core.kv.auth.User;
import io.kvorum.node.core.kv.model.AuthCommand;
import io.kvorum.node.core.kv.model.AuthRejection;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.replica.Answer;
import io.kvorum.node.proto.etcd.AuthenticateRequest;
import io.kvorum.node.proto.etcd.AuthenticateResponse;
import io.kvorum.node.server.api.Backend;
import io.kvorum.node.server.api.CallFailedException;
import io.kvorum.node.server.api.UnaryCall;
import io.kvorum.node.server.api.admission.WriteAdmission;
import io.kvorum.node.server.status.RaftStatus;
import io.kvorum.node.transport.logging.RejectionLog;
import io.kvorum.node.transport.rpc.ApiError;
import io.kvorum.node.transport.rpc.CallScope;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/// The `Authenticate` call: checks a password and issues a token.
///
/// etcd's Go client logs in before each stream, and sends its last token along. The new token keeps
/// the secret of that one, so it needs no bcrypt and no new entry in the [TokenTable].
final class Logins {

  /// An attempt is repeated when users or roles change during it. They rarely do.
  private static final int MAX_ATTEMPTS = 10;

  /// The attempt of [LoginForwarding]. The usual ones follow, if this member has recovered.
  private static final int FORWARDED = 0;

  /// Its login always fails. The error tells whether authentication is enabled.
  private static final User NOBODY = new User("", "", false, List.of(), 0);

  private final Backend backend;
  private final RaftStatus raft;
  private final WriteAdmission admission;
  private final Passwords passwords;
  private final RecentPasswords recent;
  private final TokenProvider tokens;
  private final TokenTable table;
  private final LoginForwarding forwarding;

  Logins(
      Backend backend,
      RaftStatus raft,
      WriteAdmission admission,
      Passwords passwords,
      TokenProvider tokens,
      TokenTable table,
      LoginForwarding forwarding) {
    this.backend = backend;
    this.raft = raft;
    this.admission = admission;
    this.passwords = passwords;
    this.recent = new RecentPasswords(passwords::matches, System::nanoTime);
    this.tokens = tokens;
    this.table = table;
    this.forwarding = forwarding;
  }

  void authenticate(AuthenticateRequest request, StreamObserver<AuthenticateResponse> client) {
    if (client instanceof ServerCallStreamObserver<AuthenticateResponse> call) {
      // Other threads respond. Without a handler, a cancellation that they miss would throw there.
      call.setOnCancelHandler(() -> {});
    }
    new Attempt(
            CallScope.current(), request, client, forwarding.isOn().getAsBoolean() ? FORWARDED : 1)
        .start();
  }

  private static ApiError forLogin(CallScope scope, ApiError error) {
    scope
        .connection()
        .protections()
        .maybeRecord(scope.connection(), "Authenticate", error.status());
    boolean passes =
        error.status().getCode() == Status.Code.UNAVAILABLE
            || error == ApiError.DEADLINE_EXCEEDED
            || error == ApiError.TOO_MANY_REQUESTS;
    return passes ? ApiError.LOGIN_UNAVAILABLE : error;
  }

  /// One attempt: read the accounts linearizably, check the password, and propose the token. The
  /// proposal succeeds only if the accounts have not changed.
  private final class Attempt extends UnaryCall<AuthenticateResponse> {
    private final AuthenticateRequest request;
    private final StreamObserver<AuthenticateResponse> client;
    private final int attempt;

    Attempt(
        CallScope scope,
        AuthenticateRequest request,
        StreamObserver<AuthenticateResponse> client,
        int attempt) {
      super(Logins.this.backend, scope, client);
      this.request = request;
      this.client = client;
      this.attempt = attempt;
    }

    void start() {
      if (attempt == FORWARDED || backend.readsAlone()) {
        compare();
      } else {
        awaitFreshState();
      }
    }

    @Override
    protected int requestBytes() {
      return Character.BYTES * request.getSerializedSize();
    }

    @Override
    protected void succeeded(Answer answer) {
      compare();
    }

    private void compare() {
      Accounts accounts = backend.accounts();
      if (!accounts.enabled() && attempt != FORWARDED) {
        fail(ApiError.AUTH_NOT_ENABLED);
      } else {
        // In its context, a login that is forwarded ends with the call.
        runOn(passwords.comparing, requestBytes(), scope.context().wrap(() -> compare(accounts)));
      }
    }

    private void compare(Accounts accounts) {
      Optional<User> user = accounts.user(request.getName());
      // An unknown name may be a misplaced password.
      scope.audit().identify(user.map(User::name).orElse(""));
      String secret = scope.credentials().secret();
      boolean renews = table.belongsTo(secret, request.getName(), accounts);
      if (user.isEmpty()) {
        passwords.matchDummyHash(request.getPassword());
        reject(ApiError.AUTH_FAILED, "no such user");
      } else if (user.get().passwordless()) {
        reject(ApiError.PASSWORDLESS_USER, "the user has no password");
      } else if ((renews && table.proves(secret, request.getPassword()))
          || recent.matches(request.getPassword(), user.get().passwordHash())) {
        propose(user.get(), accounts.revision(), renews ? secret : SimpleTokens.newSecret());
      } else {
        reject(ApiError.AUTH_FAILED, "invalid password");
      }
    }

    /// @param cause only for the log, so that clients cannot learn whether a user exists
    private void reject(ApiError error, String cause) {
      // The next attempt may never get this far, and a guess must not go unnoticed.
      RejectionLog.LOGINS.record(
          scope.connection().remote(), cause + ", user " + request.getName());
      if (attempt == FORWARDED) {
        forward(NOBODY, 0, Bytes.EMPTY, _ -> retry());
      } else {
        fail(error);
      }
    }

    private void propose(User user, long authRevision, String secret) {
      Bytes digest = TokenTable.digest(secret);
      if (!tokens.canIssue()) {
        fail(ApiError.CANNOT_SIGN_TOKENS);
      } else if (attempt == FORWARDED) {
        forward(
            user,
            authRevision,
            digest,
            done -> {
              tokens.remember(done);
              issue(secret, done);
            });
      } else {
        admit(new AuthCommand.Authenticate(user.name(), digest, authRevision), secret);
      }
    }

    private void forward(
        User user, long authRevision, Bytes digest, Consumer<Outcome.Authenticated> onSuccess) {
      var _ =
          forwarding
              .leader()
              .propose(user, digest)
              .whenComplete((done, failure) -> {
                if (failure == null) {
                  onSuccess.accept(done);
                } else if (CallFailedException.errorOf(failure) != ApiError.AUTH_NOT_ENABLED) {
                  retry();
                } else if (backend.accounts().enabled()) {
                  // This member still asks for a token. It ends when the member has caught up.
                  onSuccess.accept(
                      new Outcome.Authenticated(0, user.name(), digest, authRevision, 0));
                } else {
                  fail(ApiError.AUTH_NOT_ENABLED);
                }
              });
    }

    @Override
    public void fail(ApiError error) {
      super.fail(forLogin(scope, error));
    }

    /// A draining member would wait in vain for a password that it has missed.
    private void retry() {
      if (attempt == FORWARDED && (raft.leaderId() == 0 || forwarding.isOn().getAsBoolean())) {
        fail(ApiError.NO_LEADER);
      } else {
        new Attempt(scope, request, client, attempt + 1).start();
      }
    }

    /// This runs on a stage of the member, which must not wait for a signature.
    private void issue(String secret, Outcome.Authenticated done) {
      Runnable sign =
          () -> {
            table.issued(done, secret, request.getPassword());
            respond(
                AuthenticateResponse.newBuilder()
                    .setHeader(header(done.revision()))
                    .setToken(tokens.issue(secret, done))
                    .build());
          };
      runOn(passwords.hashing, requestBytes(), sign);
    }

    private void admit(AuthCommand.Authenticate login, String secret) {
      admission.admit(
          login,
          new UnaryCall<>(backend, scope, client) {
            @Override
            public void fail(ApiError error) {
              super.fail(forLogin(scope, error));
            }

            @Override
            protected void answered(Answer answer) {
              boolean stale =
                  answer instanceof Answer.Applied(Outcome.Unauthorized(AuthRejection reason))
                      && reason == AuthRejection.OLD_REVISION;
              if (stale && attempt < MAX_ATTEMPTS) {
                retry();
              } else {
                super.answered(answer);
              }
            }

            @Override
            protected void succeeded(Answer answer) {
              if (answer instanceof Answer.Applied(Outcome.Authenticated done)) {
                issue(secret, done);
              } else {
                throw Invariant.unreachable("signing in is answered by a token");
              }
            }
          });
    }
  }
}
