package io.kvorum.node.server.api;

import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.kvorum.node.config.AuditLevel;
import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.core.replica.Answer;
import io.kvorum.node.net.tls.CommonName;
import io.kvorum.node.transport.http.HttpCall;
import io.kvorum.node.transport.logging.Logs;
import io.kvorum.node.transport.rpc.Methods;
import java.net.SocketAddress;
import java.util.function.Consumer;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/// The record of who changed what. It begins an [AuditedCall] for each call, as the outermost
/// interceptor of a port. A member whose audit log is off has none.
///
/// @param output takes the JSON fields of each line, and never blocks
public record AuditLog(AuditLevel level, Consumer<String> output) implements ServerInterceptor {
  /// The name in the certificate of a JSON call, which has no TLS session.
  public static final Context.Key<String> NAME_OVER_HTTP = Context.keyWithDefault("name", "");

  public static @Nullable AuditLog of(AuditLevel level) {
    return level == AuditLevel.NONE ? null : new AuditLog(level, Logs::audit);
  }

  /// Whether calls of this kind get a line even if they are not denied.
  boolean records(Methods.Audit kind) {
    return kind == Methods.Audit.ADMIN
        || (kind == Methods.Audit.WRITE && level == AuditLevel.WRITES);
  }

  /// Runs a step of a request of API v2, with its [AuditedCall#KEY] if there is a log.
  public static void within(
      @Nullable AuditLog log, HttpCall call, Methods.Audit kind, Runnable step) {
    Context outer = Context.current();
    (log == null ? outer : outer.withValue(AuditedCall.KEY, log.begin(call, kind))).run(step);
  }

  /// Records that a request of API v2 is denied, if there is a log.
  public static void denied(@Nullable AuditLog log, HttpCall call) {
    if (log != null) {
      log.begin(call, Methods.Audit.DENIED).record(Status.UNAUTHENTICATED);
    }
  }

  private AuditedCall begin(HttpCall call, Methods.Audit kind) {
    String verb = call.method().matches("[A-Z]{1,10}") ? call.method() : "other";
    var audited = new AuditedCall(this, "v2/" + verb, kind, call.client().address());
    audited.user = call.client()::commonName;
    audited.subject = () -> ",\"path\":" + AuditSubject.quote(call.path());
    return audited;
  }

  /// Records the member's own revocation of a lease.
  public void expired(Command.LeaseRevoke revoke, Answer answer) {
    new AuditedCall(this, "expiry", Methods.Audit.WRITE, null).answered(() -> revoke, answer);
  }

  @Override
  public <Q, S> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, S> call, Metadata headers, ServerCallHandler<Q, S> next) {
    String method = call.getMethodDescriptor().getFullMethodName();
    SocketAddress client = call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR);
    SSLSession session = call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION);
    var audited = new AuditedCall(this, method, Methods.named(method).audit(), client);
    audited.identify(session == null ? NAME_OVER_HTTP.get() : certificateName(session));
    var closing =
        new SimpleForwardingServerCall<>(call) {
          @Override
          public void close(Status status, Metadata trailers) {
            audited.closed(status);
            super.close(status, trailers);
          }
        };
    Context context = Context.current().withValue(AuditedCall.KEY, audited);
    return new SimpleForwardingServerCallListener<>(
        Contexts.interceptCall(context, closing, headers, next)) {
      @Override
      public void onMessage(Q request) {
        audited.received(request);
        super.onMessage(request);
      }

      @Override
      public void onCancel() {
        audited.closed(Status.CANCELLED);
        super.onCancel();
      }
    };
  }

  /// Parsing the name costs more than a line, so the TLS session keeps it.
  private static String certificateName(SSLSession session) {
    if (session.getValue("audit") == null) {
      session.putValue("audit", CommonName.of(session));
    }
    return (String) session.getValue("audit");
  }
}
