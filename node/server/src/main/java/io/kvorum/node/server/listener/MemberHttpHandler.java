package io.kvorum.node.server.listener;

import io.kvorum.node.config.Version;
import io.kvorum.node.net.json.JsonObjects;
import io.kvorum.node.server.http.gateway.JsonGateway;
import io.kvorum.node.server.http.metrics.HealthCounts;
import io.kvorum.node.server.http.v2.V2Api;
import io.kvorum.node.server.status.LocalStatus;
import io.kvorum.node.transport.http.CleanPath;
import io.kvorum.node.transport.http.HttpAnswer;
import io.kvorum.node.transport.http.HttpCall;
import io.kvorum.node.transport.http.HttpHandler;
import io.kvorum.node.transport.metrics.MetricsText;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Routes a member's HTTP requests. Every port serves `/health`, `/livez`, `/readyz` and
/// `/metrics`. Client ports add `/version`, `/debug/vars`, the log level, the JSON gateway and API
/// v2.
final class MemberHttpHandler implements HttpHandler {

  private static final String LOG_LEVEL = "/config/local/log";

  private final HealthEndpoint health;
  private final HealthChecks checks;
  private final LocalStatus status;
  private final MetricsText metrics;
  private final Scope scope;

  /// Which pages a port has.
  sealed interface Scope {
    /// Health and metrics alone, as on `--listen-metrics-urls`.
    record Metrics() implements Scope {}

    /// All pages.
    ///
    /// @param gateway null if the JSON gateway is disabled
    /// @param v2 null if the v2 API is disabled
    record Clients(
        @Nullable JsonGateway gateway, @Nullable HttpHandler v2, Predicate<HttpCall> isRoot)
        implements Scope {}
  }

  MemberHttpHandler(LocalStatus status, HealthCounts counts, MetricsText metrics, Scope scope) {
    this.health = new HealthEndpoint(status, counts);
    this.checks = new HealthChecks(status, counts);
    this.status = status;
    this.metrics = metrics;
    this.scope = scope;
  }

  @Override
  public CompletableFuture<HttpAnswer> answer(HttpCall call) {
    return switch (scope) {
      case Scope.Metrics _ -> cleaned(call, this::monitoring);
      case Scope.Clients clients -> {
        if (isByWrongUser(clients, call)) {
          yield done(wrongUser());
        }
        yield call.method().equals("OPTIONS")
            ? done(HttpAnswer.empty(200))
            : cleaned(call, clean -> forClients(clients, clean));
      }
    };
  }

  @Override
  public @Nullable HandlerFactory handlerFactory(HttpCall call) {
    if (!(scope instanceof Scope.Clients clients)
        || !call.path().equals(CleanPath.of(call))
        || isByWrongUser(clients, call)) {
      return null;
    }
    HandlerFactory handlerFactory = null;
    if (clients.gateway() != null && JsonGateway.isUnder(call.path())) {
      handlerFactory = clients.gateway().handlerFactory(call);
    } else if (clients.v2() != null && V2Api.isUnder(call.path())) {
      handlerFactory = clients.v2().handlerFactory(call);
    } else if (call.path().equals(LOG_LEVEL)
        && call.method().equals("PUT")
        && clients.isRoot().test(call)) {
      handlerFactory = LogLevelHandler::new;
    }
    return handlerFactory;
  }

  /// Redirects an unclean path, such as `//health` to `/health`.
  private static CompletableFuture<HttpAnswer> cleaned(
      HttpCall call, Function<HttpCall, CompletableFuture<HttpAnswer>> page) {
    String clean = CleanPath.of(call);
    return clean.equals(call.path()) ? page.apply(call) : done(CleanPath.sendTo(clean, call));
  }

  /// Allows WebSockets only for the gateway.
  @Override
  public @Nullable HandlerFactory socketHandlerFactory(HttpCall call) {
    return scope instanceof Scope.Clients clients
            && clients.gateway() != null
            && JsonGateway.isUnder(call.path())
        ? handlerFactory(call.bySocket())
        : null;
  }

  private CompletableFuture<HttpAnswer> forClients(Scope.Clients clients, HttpCall call) {
    if (clients.gateway() != null && JsonGateway.isUnder(call.path())) {
      return done(clients.gateway().rejection(call));
    }
    if (clients.v2() != null && V2Api.isUnder(call.path())) {
      return clients.v2().answer(call);
    }
    return switch (call.path()) {
      case "/version" -> done(onlyGet(call, version()));
      case "/debug/vars" -> done(onlyGet(call, DebugVars.answer(status.currentStatus())));
      case LOG_LEVEL ->
          done(call.method().equals("PUT") ? onlyRoot() : HttpAnswer.methodNotAllowed("PUT"));
      case String _ -> monitoring(call);
    };
  }

  private static HttpAnswer onlyRoot() {
    return HttpAnswer.text(
        403, "permission denied: send the token of a user with the root role as Authorization\n");
  }

  private static HttpAnswer onlyGet(HttpCall call, HttpAnswer answer) {
    return call.method().equals("GET") ? answer : HttpAnswer.methodNotAllowed("GET");
  }

  private CompletableFuture<HttpAnswer> monitoring(HttpCall call) {
    String path = call.path();
    if (path.equals("/metrics")) {
      return metrics.scrape();
    }
    if (!path.equals("/health") && !isUnder(path, "/livez") && !isUnder(path, "/readyz")) {
      return done(HttpAnswer.notFound());
    }
    if (!call.method().equals("GET")) {
      return done(HttpAnswer.methodNotAllowed("GET"));
    }
    return path.equals("/health") ? health.answer(call) : checks.answer(call);
  }

  private static boolean isUnder(String path, String page) {
    return path.equals(page) || path.startsWith(page + "/");
  }

  private HttpAnswer version() {
    String cluster =
        status
            .currentStatus()
            .clusterVersion()
            .map(MemberHttpHandler::withPatch)
            .orElse("not_decided");
    return HttpAnswer.ok(
        HttpAnswer.JSON,
        JsonObjects.write(json -> {
          json.writeStringField("etcdserver", Version.ETCD_API);
          json.writeStringField("etcdcluster", cluster);
          json.writeStringField("storage", cluster.equals("not_decided") ? "unknown" : cluster);
          json.writeStringField("kvorum", Version.product());
        }));
  }

  /// The cluster version is major.minor, but the page also shows a patch number.
  private static String withPatch(String version) {
    return version.indexOf('.') == version.lastIndexOf('.') ? version + ".0" : version;
  }

  /// A certificate identifies a user only for gRPC. A JSON client that presents such a certificate
  /// gets an error.
  private boolean isByWrongUser(Scope.Clients clients, HttpCall call) {
    return clients.gateway() != null
        && JsonGateway.isUnder(call.path())
        && !call.client().commonName().isEmpty()
        && status.certificatesAreUsers();
  }

  private static HttpAnswer wrongUser() {
    return HttpAnswer.text(
        400,
        "CommonName of client sending a request against gateway will be ignored and not used as"
            + " expected\n");
  }

  static CompletableFuture<HttpAnswer> done(HttpAnswer answer) {
    return CompletableFuture.completedFuture(answer);
  }
}
