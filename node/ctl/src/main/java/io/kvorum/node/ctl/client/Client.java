package io.kvorum.node.ctl.client;

import com.google.protobuf.MessageLite;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.ClientStreamTracer;
import io.grpc.Deadline;
import io.grpc.ForwardingClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.kvorum.node.ctl.console.Console;
import io.kvorum.node.ctl.console.ConsoleOutput;
import io.kvorum.node.ctl.console.CtlFailure;
import io.kvorum.node.ctl.console.ExitStatus;
import io.kvorum.node.ctl.console.PasswordPrompt;
import io.kvorum.node.proto.etcd.AuthGrpc;
import io.kvorum.node.proto.etcd.AuthenticateRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// A gRPC client that fails over between endpoints and renews its auth token.
///
/// A *read* that fails with Unavailable is retried at the next endpoint. A *write* is retried only
/// if the request never left this process, because the outcome of an unanswered write is unknown.
public final class Client implements AutoCloseable {

  /// How many Unavailable responses a read tolerates.
  private static final int ANSWERED_ATTEMPTS_MAX = 100;

  private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(25);
  private static final Metadata.Key<String> TOKEN =
      Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);

  private final CtlConfig settings;
  private final ConsoleOutput errors;
  private final List<Connection> connections;
  private final Session session;
  private final ChannelFactory transport;

  /// The index of the connection for the next call. The clients of `as` and `within` share it.
  private AtomicInteger current = new AtomicInteger();

  /// The auth token and the credentials to renew it. All clients of a command share it.
  private static final class Session {
    private volatile @Nullable AuthenticateRequest request;
    private volatile Metadata headers = new Metadata();
  }

  private Client(
      CtlConfig settings,
      ConsoleOutput errors,
      ChannelFactory transport,
      List<Connection> connections,
      Session session) {
    this.transport = transport;
    this.settings = settings;
    this.errors = errors;
    this.connections = List.copyOf(connections);
    this.session = session;
  }

  /// Creates a client and authenticates if a user is set. Connections open on first use.
  public static Client open(CtlConfig settings, Console console)
      throws CtlFailure, ConsoleOutput.Closed {
    Client client =
        new Client(
                settings, console.errors(), new ChannelFactory(settings), List.of(), new Session())
            .of(settings.endpoints());
    if (!settings.credentials().user().isEmpty()) {
      try {
        client.logIn(console);
      } catch (CtlFailure e) {
        client.shutDown();
        throw e;
      }
    }
    return client;
  }

  /// A client for other endpoints, with the same settings and user.
  public Client of(List<ClientEndpoint> endpoints) {
    List<Connection> others =
        endpoints.stream().map(endpoint -> new Connection(endpoint, transport)).toList();
    return new Client(settings, errors, transport, others, session);
  }

  /// A client that shares this one's connections, with the user of another.
  public Client as(Client other) {
    return as(other.session);
  }

  /// Logs a user in, and returns a client for them that shares this one's connections.
  public Client as(String user, String password) throws CtlFailure, ConsoleOutput.Closed {
    Client client = as(new Session());
    client.session.request =
        AuthenticateRequest.newBuilder().setName(user).setPassword(password).build();
    client.authenticate();
    return client;
  }

  private Client as(Session other) {
    var client = new Client(settings, errors, transport, connections, other);
    client.current = current;
    return client;
  }

  /// The user who has logged in; empty if there is none.
  public String user() {
    AuthenticateRequest request = session.request;
    return request == null || session.headers.get(TOKEN) == null ? "" : request.getName();
  }

  /// A client that shares this one's connections, with another timeout for each call.
  public Client within(Duration timeout) {
    var client =
        new Client(settings.withCommandTimeout(timeout), errors, transport, connections, session);
    client.current = current;
    return client;
  }

  /// A client for another thread. It shares this client's connections and does not own them.
  public Client sharing() {
    return new Client(settings, errors, transport, connections, session);
  }

  /// One client for each endpoint, in order; they share this one's connections.
  public List<Client> each() {
    var clients = new ArrayList<Client>();
    for (Connection connection : connections) {
      clients.add(new Client(settings, errors, transport, List.of(connection), session));
    }
    return clients;
  }

  public List<ClientEndpoint> endpoints() {
    return connections.stream().map(Connection::endpoint).toList();
  }

  /// The endpoints as etcdctl lists them in errors: `[a b]`.
  public String describeEndpoints() {
    return endpoints().stream()
        .map(ClientEndpoint::text)
        .collect(Collectors.joining(" ", "[", "]"));
  }

  /// The endpoint that gets the next call.
  public ClientEndpoint endpoint() {
    return connections.get(current.get()).endpoint();
  }

  /// Makes a unary call that is safe to repeat.
  public <Q, R> R read(MethodDescriptor<Q, R> method, Q request)
      throws CtlFailure, ConsoleOutput.Closed {
    return call(method, request, true);
  }

  /// Makes a unary call that is retried only if it was never sent.
  public <Q, R> R write(MethodDescriptor<Q, R> method, Q request)
      throws CtlFailure, ConsoleOutput.Closed {
    return call(method, request, false);
  }

  private <Q, R> R call(MethodDescriptor<Q, R> method, Q request, boolean repeatable)
      throws CtlFailure, ConsoleOutput.Closed {
    var deadline = deadline();
    var failures = new LinkedHashMap<String, String>();
    int answered = 0;
    boolean renewed = false;
    while (true) {
      Connection connection = connections.get(current.get());
      var trace = new Trace();
      try {
        Channel channel =
            ClientInterceptors.intercept(connection.channel(), withHeaders(deadline, trace));
        return ClientCalls.blockingUnaryCall(channel, method, CallOptions.DEFAULT, request);
      } catch (StatusRuntimeException e) {
        Status status = e.getStatus();
        if (status.getCode() == Status.Code.DEADLINE_EXCEEDED) {
          next();
          throw deadlineExceeded(failures);
        }
        if (!renewed && isTokenExpired(status)) {
          renewed = true;
          authenticate();
          continue;
        }
        if (status.getCode() != Status.Code.UNAVAILABLE || (trace.sent && !repeatable)) {
          throw CtlFailure.error(RpcErrors.text(status));
        }
        if (trace.sent && ++answered >= ANSWERED_ATTEMPTS_MAX) {
          throw CtlFailure.error(RpcErrors.text(status));
        }
        failures.put(connection.endpoint().text(), RpcErrors.connectionText(status));
        next();
        if (deadline.isExpired()) {
          throw deadlineExceeded(failures);
        }
      }
    }
  }

  /// Whether the server rejected an expired token. The request had no effect in that case.
  private boolean isTokenExpired(Status status) {
    String text = status.getDescription() == null ? "" : status.getDescription();
    return session.request != null
        && (text.equals("etcdserver: invalid auth token")
            || text.equals("etcdserver: revision of auth store is old"));
  }

  private Deadline deadline() {
    return Deadline.after(settings.commandTimeout().toNanos(), TimeUnit.NANOSECONDS);
  }

  /// Switches to the next endpoint, with a pause after each full round.
  public void next() {
    if (current.updateAndGet(old -> (old + 1) % connections.size()) == 0) {
      LockSupport.parkNanos(PAUSE_NANOS);
    }
    connections.get(current.get()).reconnect();
  }

  private CtlFailure deadlineExceeded(Map<String, String> failures) throws ConsoleOutput.Closed {
    for (Map.Entry<String, String> failure : failures.entrySet()) {
      errors.line("endpoint " + failure.getKey() + ": " + failure.getValue());
    }
    return CtlFailure.error("context deadline exceeded");
  }

  /// The current endpoint's channel without a deadline, for streams.
  public Channel stream() {
    return ClientInterceptors.intercept(
        connections.get(current.get()).channel(), withHeaders(null, new Trace()));
  }

  private ClientInterceptor withHeaders(@Nullable Deadline deadline, Trace trace) {
    return new ClientInterceptor() {
      @Override
      public <Q, R> ClientCall<Q, R> interceptCall(
          MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
        CallOptions timed = deadline == null ? options : options.withDeadline(deadline);
        CallOptions traced = timed.withStreamTracerFactory(trace.factory());
        return new ForwardingClientCall.SimpleForwardingClientCall<Q, R>(
            next.newCall(method, traced)) {
          @Override
          public void start(Listener<R> listener, Metadata sent) {
            sent.merge(session.headers);
            super.start(listener, sent);
          }

          @Override
          public void sendMessage(Q message) {
            int limit = settings.limits().requestBytes();
            if (message instanceof MessageLite sent && sent.getSerializedSize() > limit) {
              throw Status.RESOURCE_EXHAUSTED
                  .withDescription(
                      "trying to send message larger than max (%d vs. %d)"
                          .formatted(sent.getSerializedSize(), limit))
                  .asRuntimeException();
            }
            super.sendMessage(message);
          }
        };
      }
    };
  }

  /// Records whether a request was written to a connection.
  private static final class Trace {

    private volatile boolean sent;

    ClientStreamTracer.Factory factory() {
      return new ClientStreamTracer.Factory() {
        @Override
        public ClientStreamTracer newClientStreamTracer(
            ClientStreamTracer.StreamInfo info, Metadata sent) {
          return new ClientStreamTracer() {
            @Override
            public void outboundHeaders() {
              Trace.this.sent = true;
            }
          };
        }
      };
    }
  }

  private void logIn(Console console) throws CtlFailure, ConsoleOutput.Closed {
    String user = settings.credentials().user();
    String password = settings.credentials().password();
    int colon = user.indexOf(':');
    if (colon >= 0 && password.isEmpty()) {
      password = user.substring(colon + 1);
      user = user.substring(0, colon);
    } else if (password.isEmpty()) {
      password = PasswordPrompt.password(console);
    }
    session.request = AuthenticateRequest.newBuilder().setName(user).setPassword(password).build();
    try {
      authenticate();
    } catch (CtlFailure e) {
      if (!e.text().equals("etcdserver: authentication is not enabled")) {
        throw CtlFailure.of(ExitStatus.BAD_CONNECTION, e.text());
      }
    }
  }

  private void authenticate() throws CtlFailure, ConsoleOutput.Closed {
    AuthenticateRequest request = session.request;
    if (request == null) {
      throw new IllegalStateException("no user to authenticate");
    }
    // The old token stays until there is a new one. Without it, the calls of other threads would
    // have the rights of the client certificate.

    var headers = new Metadata();
    headers.put(
        TOKEN, as(new Session()).read(AuthGrpc.getAuthenticateMethod(), request).getToken());

    session.headers = headers;
  }

  @Override
  public void close() {
    connections.forEach(Connection::close);
  }

  /// Closes this client and all that were derived from it, and ends their I/O thread.
  public void shutDown() {
    close();
    transport.shutDown();
  }
}
