package io.kvorum.node.transport.rpc;

import io.grpc.Context;
import io.kvorum.node.transport.limits.ConnectionMemory;
import io.kvorum.node.transport.limits.Flow;
import io.kvorum.node.transport.limits.Permit;
import io.kvorum.node.transport.limits.QueuedWork;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// What is known about one call of a client, beside its request.
///
/// [RequestDecoding] makes it, and the interceptors fill it in on the call's event loop. What they
/// have set stays, so any thread may read it. A handler takes it from [#current], and passes it to
/// whatever works for the call.
public final class CallScope {
  private static final Context.Key<CallScope> KEY = Context.key("call");

  private final Context context;
  private final boolean isCancellable;
  private final ConnectionMemory connection;
  private final @Nullable ResponseChunks chunks;
  private ClientIdentity.Credentials credentials = () -> ClientIdentity.Known.NOBODY;
  private CallAudit audit = CallAudit.NONE;
  private boolean isFromAdminPort;
  private boolean isLeaderRequired;
  private boolean isAdmitted;

  /// Null while auth is off.
  private @Nullable Flow flow;

  private CallScope(
      Context parent,
      boolean isCancellable,
      ConnectionMemory connection,
      @Nullable ResponseChunks chunks) {
    this.isCancellable = isCancellable;
    this.connection = connection;
    this.chunks = chunks;
    this.context = parent.withValue(KEY, this);
  }

  /// Begins the scope of a call whose context is cancelled when it ends.
  public static CallScope of(
      Context call, ConnectionMemory connection, @Nullable ResponseChunks chunks) {
    return new CallScope(call, true, connection, chunks);
  }

  /// Begins the scope of a call that is not told when its client leaves, as in API v2.
  public static CallScope withoutCancellation(ConnectionMemory connection) {
    return new CallScope(Context.ROOT, false, connection, null);
  }

  /// The scope of the call whose interceptor or handler runs on this thread.
  public static CallScope current() {
    return Objects.requireNonNull(KEY.get(), "this thread does not run a client's call");
  }

  /// Begins the scope of a call that this one makes to its own member, as a lock does.
  ///
  /// @param call this scope's context, or one that is derived from it
  public CallScope nested(Context call, ClientIdentity.Credentials caller) {
    var nested = new CallScope(call, isCancellable, connection, null);
    nested.credentials = caller;
    nested.flow = flow;
    nested.audit = audit;
    return nested;
  }

  /// The context in which this scope is the current one.
  public Context context() {
    return context;
  }

  public ConnectionMemory connection() {
    return connection;
  }

  /// Whose turn the call takes.
  public Flow flow() {
    return flow == null ? connection.flow() : flow;
  }

  /// Returns an empty permit for the call's work.
  public Permit permit() {
    return connection.permit(flow());
  }

  /// Registers work of the call that enters a queue. One thread at a time does a call's work.
  ///
  /// @param requestBytes the size of the request, if it can be large
  /// @return null if the call is rejected, which is possible only at its first queue
  public @Nullable QueuedWork maybeQueue(long requestBytes) {
    isAdmitted = isAdmitted || connection.admits(flow());
    return isAdmitted
        ? QueuedWork.of(connection, flow(), isCancellable ? context : null, requestBytes)
        : null;
  }

  /// Lets the call's work into every queue, because it must not be rejected.
  public void admit() {
    isAdmitted = true;
  }

  /// Null if the response must be sent whole, because of its method or its protocol.
  public @Nullable ResponseChunks chunks() {
    return chunks;
  }

  public ClientIdentity.Credentials credentials() {
    return credentials;
  }

  public CallAudit audit() {
    return audit;
  }

  /// Whether the admin port has admitted the call.
  public boolean isFromAdminPort() {
    return isFromAdminPort;
  }

  /// Whether the call is a stream that must end when the member has no leader.
  public boolean isLeaderRequired() {
    return isLeaderRequired;
  }

  // ---- For interceptors

  public void setCredentials(ClientIdentity.Credentials credentials) {
    this.credentials = credentials;
  }

  public void setFlow(Flow flow) {
    this.flow = flow;
  }

  public void setAudit(CallAudit audit) {
    this.audit = audit;
  }

  public void setFromAdminPort() {
    isFromAdminPort = true;
  }

  public void setLeaderRequired() {
    isLeaderRequired = true;
  }
}
