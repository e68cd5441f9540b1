package io.kvorum.node.client;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ClientStreamTracer;
import io.grpc.Deadline;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/// A client of one endpoint. It connects and logs in on first use, and renews its token. It never
/// repeats a request that may have had an effect. Thread-safe.
public final class EndpointClient implements AutoCloseable {

  private final String side;
  private final ClientEndpoint endpoint;
  private final Connection connection;
  private final Login login;

  /// @param side names the cluster in failures, such as `source`
  public EndpointClient(String side, ClientEndpoint endpoint, Supplier<ManagedChannel> dial) {
    this(side, endpoint, new Connection(dial), Login.NONE);
  }

  private EndpointClient(String side, ClientEndpoint endpoint, Connection connection, Login login) {
    this.side = side;
    this.endpoint = endpoint;
    this.connection = connection;
    this.login = login;
  }

  /// A client for a user. It shares this one's connection.
  public EndpointClient as(Login user) {
    return new EndpointClient(side, endpoint, connection, user);
  }

  public ClientEndpoint endpoint() {
    return endpoint;
  }

  /// Makes one unary call, and dials again if the connection has failed. The timeout includes the
  /// login.
  ///
  /// gRPC fails its calls just before it marks the connection as failed. So a call right after a
  /// failed one may get the same error without dialing.
  public <Q, R> R call(MethodDescriptor<Q, R> method, Q request, Duration timeout)
      throws CallFailure {
    connection.forgetFailure();
    return callOrFailFast(method, request, Deadline.after(timeout.toNanos(), TimeUnit.NANOSECONDS));
  }

  /// Like [#call], but fails at once while the connection is down, so the caller can fail over.
  public <Q, R> R callOrFailFast(MethodDescriptor<Q, R> method, Q request, Deadline deadline)
      throws CallFailure {
    if (login.isDue()) {
      logInIfEnabled(deadline);
    }
    try {
      return send(method, request, deadline);
    } catch (CallFailure e) {
      if (!login.mayCure(e.type())) {
        throw e;
      }
    }
    logInIfEnabled(deadline);
    return send(method, request, deadline);
  }

  private void logInIfEnabled(Deadline deadline) throws CallFailure {
    try {
      logIn(deadline);
    } catch (CallFailure e) {
      if (e.type() != ErrorType.AUTH_NOT_ENABLED) {
        throw new CallFailure(side, endpoint, e.status(), false);
      }
    }
  }

  private <Q, R> R send(MethodDescriptor<Q, R> method, Q request, Deadline deadline)
      throws CallFailure {
    var trace = new Trace();
    try {
      return ClientCalls.blockingUnaryCall(stream(), method, trace.until(deadline), request);
    } catch (StatusRuntimeException e) {
      throw new CallFailure(side, endpoint, e.getStatus(), trace.sent);
    }
  }

  /// Gets a new token now. It fails if authentication is not enabled.
  public void logIn(Deadline deadline) throws CallFailure {
    var trace = new Trace();
    try {
      login.logIn(connection.channel(), trace.until(deadline));
    } catch (StatusRuntimeException e) {
      throw new CallFailure(side, endpoint, e.getStatus(), trace.sent);
    }
  }

  /// The channel for streams, without a deadline. They carry the token of the last [#call].
  public Channel stream() {
    return ClientInterceptors.intercept(connection.channel(), login);
  }

  /// The failure of a stream that has ended with this status.
  public CallFailure failure(Status status) {
    return new CallFailure(side, endpoint, status, true);
  }

  /// Skips the backoff that follows a failed connection attempt.
  public void reconnect() {
    connection.reconnect();
  }

  @Override
  public void close() {
    connection.close();
  }

  /// Records whether a request was written to a connection.
  private static final class Trace extends ClientStreamTracer.Factory {
    private volatile boolean sent;

    CallOptions until(Deadline deadline) {
      return CallOptions.DEFAULT.withDeadline(deadline).withStreamTracerFactory(this);
    }

    @Override
    public ClientStreamTracer newClientStreamTracer(
        ClientStreamTracer.StreamInfo info, Metadata headers) {
      return new ClientStreamTracer() {
        @Override
        public void outboundHeaders() {
          sent = true;
        }
      };
    }
  }
}
