package io.kvorum.node.client.cluster;

import io.grpc.Channel;
import io.grpc.Deadline;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.kvorum.node.client.CallFailure;
import io.kvorum.node.client.ClientEndpoint;
import io.kvorum.node.client.EndpointClient;
import io.kvorum.node.client.ErrorType;
import io.kvorum.node.client.Login;
import io.kvorum.node.client.RpcErrors;
import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.client.compat.ExitStatus;
import io.kvorum.node.client.identity.Addressee;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/// A client that fails over between endpoints, and reports errors as etcdctl does.
///
/// A *read* that fails with Unavailable is retried at the next endpoint. A *write* is retried only
/// if no server has taken the request, because the outcome of an unanswered write is unknown.
public final class Client implements AutoCloseable {

  /// How many Unavailable responses a read tolerates.
  private static final int ANSWERED_ATTEMPTS_MAX = 100;

  private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(25);

  private final ClientConfig settings;
  private final Consumer<String> warnings;
  private final List<EndpointClient> connections;
  private final Login login;
  private final Transport transport;

  /// The index of the connection for the next call. The clients of `as` and `within` share it.
  private AtomicInteger current = new AtomicInteger();

  /// How the clients of one [#open] connect, and to whom.
  private record Transport(ClientChannels channels, Addressee addressee) {}

  private Client(
      ClientConfig settings,
      Consumer<String> warnings,
      Transport transport,
      List<EndpointClient> connections,
      Login login) {
    this.transport = transport;
    this.settings = settings;
    this.warnings = warnings;
    this.connections = List.copyOf(connections);
    this.login = login;
  }

  /// Creates a client and authenticates if a user is set. Connections open on first use.
  ///
  /// @param warnings gets the last error of each endpoint when a call times out
  public static Client open(
      ClientConfig settings, Login login, Addressee addressee, Consumer<String> warnings)
      throws ClientFailure {
    var transport = new Transport(new ClientChannels(settings), addressee);
    try {
      Client client =
          new Client(settings, warnings, transport, List.of(), login).of(settings.endpoints());
      if (!settings.credentials().user().isEmpty()) {
        client.logInIfEnabled();
      }
      return client;
    } catch (ClientFailure e) {
      transport.channels().shutDown();
      throw e;
    }
  }

  /// A client with its own connections, and the same settings, user and addressee.
  public Client of(List<ClientEndpoint> endpoints) {
    return of(endpoints, transport.addressee());
  }

  /// A client for the endpoints of another addressee, with the same settings and user.
  public Client of(List<ClientEndpoint> endpoints, Addressee addressee) {
    List<EndpointClient> others =
        endpoints.stream()
            .map(endpoint -> transport.channels().client("endpoint", endpoint, addressee))
            .toList();
    return new Client(
        settings, warnings, new Transport(transport.channels(), addressee), others, login);
  }

  /// A client that shares this one's connections, with the user of another.
  public Client as(Client other) {
    return as(other.login);
  }

  /// Logs a user in, and returns a client for them that shares this one's connections.
  public Client as(String user, String password) throws ClientFailure {
    Client client = as(new Login(user, password));
    client.logIn();
    return client;
  }

  private Client as(Login other) {
    var client = new Client(settings, warnings, transport, connections, other);
    client.current = current;
    return client;
  }

  /// The user who has logged in; empty if there is none.
  public String user() {
    return login.user();
  }

  /// A client that shares this one's connections, with another timeout for each call.
  public Client within(Duration timeout) {
    var client =
        new Client(settings.withCommandTimeout(timeout), warnings, transport, connections, login);
    client.current = current;
    return client;
  }

  /// A client for another thread. It shares this client's connections and does not own them.
  public Client sharing() {
    return new Client(settings, warnings, transport, connections, login);
  }

  /// One client for each endpoint, in order; they share this one's connections.
  public List<Client> each() {
    var clients = new ArrayList<Client>();
    for (EndpointClient connection : connections) {
      clients.add(new Client(settings, warnings, transport, List.of(connection), login));
    }
    return clients;
  }

  public List<ClientEndpoint> endpoints() {
    return connections.stream().map(EndpointClient::endpoint).toList();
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
  public <Q, R> R read(MethodDescriptor<Q, R> method, Q request) throws ClientFailure {
    return failOver((member, deadline) -> member.callOrFailFast(method, request, deadline), true);
  }

  /// Makes a unary call that is retried only if it was never sent.
  public <Q, R> R write(MethodDescriptor<Q, R> method, Q request) throws ClientFailure {
    return failOver((member, deadline) -> member.callOrFailFast(method, request, deadline), false);
  }

  private interface Attempt<R> {
    R at(EndpointClient member, Deadline deadline) throws CallFailure;
  }

  private <R> R failOver(Attempt<R> attempt, boolean repeatable) throws ClientFailure {
    var deadline = Deadline.after(settings.commandTimeout().toNanos(), TimeUnit.NANOSECONDS);
    var failures = new LinkedHashMap<String, String>();
    int answered = 0;
    while (true) {
      EndpointClient member = connections.get(current.get()).as(login);
      try {
        return attempt.at(member, deadline);
      } catch (CallFailure e) {
        if (e.type() == ErrorType.TIMED_OUT) {
          next();
          throw deadlineExceeded(failures);
        }
        if (e.status().getCode() != Status.Code.UNAVAILABLE
            || (e.wasSent() && (!repeatable || ++answered >= ANSWERED_ATTEMPTS_MAX))) {
          throw ClientFailure.error(RpcErrors.text(e.status())).withType(e.type());
        }
        failures.put(member.endpoint().text(), RpcErrors.connectionText(e.status()));
        next();
        if (deadline.isExpired()) {
          throw deadlineExceeded(failures);
        }
      }
    }
  }

  /// Switches to the next endpoint, with a pause after each full round.
  public void next() {
    if (current.updateAndGet(old -> (old + 1) % connections.size()) == 0) {
      LockSupport.parkNanos(PAUSE_NANOS);
    }
    connections.get(current.get()).reconnect();
  }

  private ClientFailure deadlineExceeded(Map<String, String> failures) {
    for (Map.Entry<String, String> failure : failures.entrySet()) {
      warnings.accept("endpoint " + failure.getKey() + ": " + failure.getValue());
    }
    return ClientFailure.error("context deadline exceeded").withType(ErrorType.TIMED_OUT);
  }

  /// The current endpoint's channel without a deadline, for streams.
  public Channel stream() {
    return connections.get(current.get()).as(login).stream();
  }

  /// Gets a new token if that may cure a stream's error, and returns whether it has. Only a new
  /// stream carries it.
  public boolean maybeLogInAgain(ErrorType error) throws ClientFailure {
    boolean mayCure = login.mayCure(error);
    if (mayCure) {
      logIn();
    }
    return mayCure;
  }

  private void logInIfEnabled() throws ClientFailure {
    try {
      logIn();
    } catch (ClientFailure e) {
      if (e.type() != ErrorType.AUTH_NOT_ENABLED) {
        close();
        throw ClientFailure.of(ExitStatus.BAD_CONNECTION, e.text()).withType(e.type());
      }
    }
  }

  private void logIn() throws ClientFailure {
    var _ =
        failOver(
            (member, deadline) -> {
              member.logIn(deadline);
              return member;
            },
            true);
  }

  @Override
  public void close() {
    connections.forEach(EndpointClient::close);
  }

  /// Closes this client and all that were derived from it, and ends their I/O thread.
  public void shutDown() {
    close();
    transport.channels().shutDown();
  }
}
