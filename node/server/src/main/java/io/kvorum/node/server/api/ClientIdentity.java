package io.kvorum.node.server.api;

import io.grpc.Context;
import io.kvorum.node.core.kv.auth.Access;
import io.kvorum.node.core.kv.auth.Accounts;
import io.kvorum.node.core.kv.model.AuthRefusal;
import io.kvorum.node.core.kv.model.Identity;
import io.kvorum.node.runtime.rpc.ApiError;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// The user behind a call, according to its token or certificate at the time of the check.
public sealed interface ClientIdentity {
  /// A user, or nobody.
  record Known(Identity identity) implements ClientIdentity {
    public static final Known NOBODY = new Known(Identity.NOBODY);
  }

  /// The token is none of ours, or no longer.
  record BadToken() implements ClientIdentity {}

  /// What a call came with. Asked anew for each request of a stream, since tokens expire.
  @FunctionalInterface
  interface Credentials {
    Context.Key<Credentials> KEY = Context.keyWithDefault("credentials", () -> Known.NOBODY);

    ClientIdentity caller();

    /// Those of the call that is being handled.
    static Credentials current() {
      return KEY.get(Context.current());
    }
  }

  /// The error that stands against what the caller wants, if there is one.
  default @Nullable ApiError refusal(
      Accounts accounts, Function<Access, @Nullable AuthRefusal> want) {
    if (!accounts.enabled()) {
      return null;
    }
    return switch (this) {
      case BadToken _ -> ApiError.INVALID_AUTH_TOKEN;
      case Known(Identity identity) -> {
        AuthRefusal reason = want.apply(Access.of(accounts, identity));
        yield reason == null ? null : ApiErrors.of(reason);
      }
    };
  }

  /// The same for what goes on after it was let in: rights may change meanwhile, but a new
  /// password, the end of the user, and auth that is switched off or on end it.
  default @Nullable ApiError laterRefusal(
      Accounts accounts, Function<Access, @Nullable AuthRefusal> want) {
    if (!(this instanceof Known(Identity(String user, long since))) || user.isEmpty()) {
      return refusal(accounts, want);
    }
    if (accounts.enabled() && !accounts.honours(user, since)) {
      return ApiError.INVALID_AUTH_TOKEN;
    }
    return new Known(new Identity(user, accounts.revision())).refusal(accounts, want);
  }
}
