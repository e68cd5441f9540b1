package io.kvorum.node.server.listener;

import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.kvorum.node.config.NodeConfig;
import io.kvorum.node.config.StartFailure;
import io.kvorum.node.config.Url;
import io.kvorum.node.net.http.BrowserGuard;
import io.kvorum.node.proto.etcd.ClusterGrpc;
import io.kvorum.node.proto.standby.StandbyGrpc;
import io.kvorum.node.server.api.audit.AuditLog;
import io.kvorum.node.server.api.auth.AdminPort;
import io.kvorum.node.server.http.gateway.JsonGateway;
import io.kvorum.node.server.http.metrics.MemberMetrics;
import io.kvorum.node.server.status.LocalStatus;
import io.kvorum.node.transport.http.HttpCall;
import io.kvorum.node.transport.http.HttpHandler;
import io.kvorum.node.transport.limits.ClientMemory;
import io.kvorum.node.transport.limits.Machine;
import io.kvorum.node.transport.port.ClientTimeouts;
import io.kvorum.node.transport.port.EarlySockets;
import io.kvorum.node.transport.port.EventLoops;
import io.kvorum.node.transport.port.Listener;
import io.kvorum.node.transport.port.Ports;
import io.kvorum.node.transport.tls.ServerTls;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// A member's ports for clients: gRPC with HTTP, HTTP only, and health with metrics.
///
/// The metrics ports open as soon as the member runs. The others open when it has joined.
public final class ClientPorts implements ClientListeners {

  private static final Logger LOG = LoggerFactory.getLogger("listener");

  private final Machine machine;
  private final NodeConfig config;
  private final MemberMetrics metrics;
  private final Ports ports;
  private final EarlySockets early;
  private @Nullable ServerTls adminTls;

  /// @param tls null if no listener uses TLS
  public ClientPorts(
      Machine machine,
      NodeConfig config,
      EventLoops loops,
      MemberMetrics metrics,
      @Nullable ServerTls tls,
      EarlySockets early) {
    this(machine, config, loops, metrics, tls, early, ClientTimeouts.USUAL);
  }

  ClientPorts(
      Machine machine,
      NodeConfig config,
      EventLoops loops,
      MemberMetrics metrics,
      @Nullable ServerTls tls,
      EarlySockets early,
      ClientTimeouts timeouts) {
    this.machine = machine;
    this.early = early;
    this.config = config;
    this.metrics = metrics;
    this.ports =
        new Ports(
            machine,
            loops,
            metrics.grpc(),
            tls,
            new Ports.Limits(maxMessageBytes(), config.calls(), config.listen().reusePort()),
            timeouts);
    metrics.observe(ports.memory());
  }

  /// Sets the TLS of the admin port, before that opens.
  public synchronized void secureAdminPort(@Nullable ServerTls tls) {
    adminTls = tls;
  }

  /// Lets clients connect while the member starts. A port that other processes may share stays
  /// closed, because those can serve the clients meanwhile.
  public static void listenEarly(NodeConfig.Listen listen, EarlySockets early) throws IOException {
    if (!listen.reusePort()) {
      for (Listener listener : Listener.of(listen.clientUrls())) {
        early.listen(listener);
      }
    }
  }

  /// Fails early, before the member joins a cluster, if a client, metrics or peer port is in use.
  public void requirePortsFree() {
    NodeConfig.Listen listen = config.listen();
    List<Url> urls =
        Stream.of(
                listen.clientUrls(),
                listen.clientHttpUrls(),
                listen.metricsUrls(),
                listen.peerUrls(),
                listen.adminUrls())
            .flatMap(List::stream)
            .toList();
    for (Listener listener : listen.reusePort() ? List.<Listener>of() : Listener.of(urls)) {
      try {
        if (!early.has(listener)) {
          listener.requireFree();
        }
      } catch (IOException e) {
        throw StartFailure.cannotListen(listener.name(), e);
      }
    }
  }

  /// Opens the ports of `--listen-metrics-urls`.
  public synchronized void openMetrics(LocalStatus status) {
    metrics.observe(status);
    HttpHandler pages =
        new MemberHttpHandler(status, metrics, metrics, new MemberHttpHandler.Scope.Metrics());
    listen(
        config.listen().metricsUrls(),
        new Ports.Content(List.of(), pages, config.browserGuard().forMonitoring()));
    for (Url url : config.listen().metricsUrls()) {
      LOG.atInfo().addKeyValue("address", url).log("serving metrics");
    }
  }

  @Override
  public synchronized void open(
      List<ServerServiceDefinition> services,
      HttpHandler v2,
      LocalStatus status,
      Predicate<HttpCall> isRoot) {
    metrics.observe(status);
    metrics.grpc().register(services);
    JsonGateway gateway =
        config.http().gateway()
            ? new JsonGateway(audited(services), metrics.grpc(), maxMessageBytes())
            : null;
    HttpHandler pages =
        new MemberHttpHandler(
            status,
            metrics,
            metrics,
            new MemberHttpHandler.Scope.Clients(gateway, config.http().v2() ? v2 : null, isRoot));
    BrowserGuard guard = config.browserGuard();
    for (Listener listener : Listener.of(config.listen().adminUrls())) {
      var admin = new AdminPort(config.auth(), status::isStandby);
      ports.listenApart(
          listener,
          new Ports.Content(
              identified(audited(behind(admin, services)), status), null, BrowserGuard.DEFAULT),
          Objects.requireNonNull(adminTls));
    }
    // Without authentication, any client could change or open a standby.
    List<ServerServiceDefinition> offered =
        services.stream()
            .filter(service ->
                config.listen().adminUrls().isEmpty()
                    || !service.getServiceDescriptor().getName().equals(StandbyGrpc.SERVICE_NAME))
            .toList();
    boolean apart = !config.listen().clientHttpUrls().isEmpty();
    listen(
        config.listen().clientUrls(),
        new Ports.Content(identified(audited(offered), status), apart ? null : pages, guard));
    listen(config.listen().clientHttpUrls(), new Ports.Content(List.of(), pages, guard));
    Stream.of(config.listen().clientUrls(), config.listen().clientHttpUrls())
        .flatMap(List::stream)
        .distinct()
        .forEach(ClientPorts::logServing);
  }

  /// Only the calls of the service Cluster pass the interceptor, so a put costs no more.
  private List<ServerServiceDefinition> identified(
      List<ServerServiceDefinition> services, LocalStatus status) {
    LocalStatus.Summary own = status.currentStatus();
    var answer = new IdentityAnswer(own.clusterId(), own.memberId(), config.cluster());
    return services.stream()
        .map(each ->
            each.getServiceDescriptor().getName().equals(ClusterGrpc.SERVICE_NAME)
                ? ServerInterceptors.intercept(each, answer)
                : each)
        .toList();
  }

  private List<ServerServiceDefinition> audited(List<ServerServiceDefinition> services) {
    AuditLog log = AuditLog.of(config.audit());
    return log == null ? services : behind(log, services);
  }

  private static List<ServerServiceDefinition> behind(
      ServerInterceptor interceptor, List<ServerServiceDefinition> services) {
    return services.stream().map(each -> ServerInterceptors.intercept(each, interceptor)).toList();
  }

  /// Logs etcd's exact messages, because many tools wait for them.
  private static void logServing(Url url) {
    LOG.info("ready to serve client requests");
    LOG.atInfo()
        .addKeyValue("address", url.address())
        .log(
            url.secure()
                ? "serving client traffic securely"
                : "serving client traffic insecurely; this is strongly discouraged!");
  }

  @Override
  public void drain(long rejectMillis) {
    ports.drain(rejectMillis);
  }

  @Override
  public boolean isDrained(boolean butOne) {
    return ports.isDrained(butOne);
  }

  @Override
  public void close(long deadlineMillis) {
    ports.close(deadlineMillis);
  }

  @Override
  public ClientMemory memory() {
    return ports.memory();
  }

  private int maxMessageBytes() {
    return config.limits().admittedRequestBytes(machine.requests()) + Ports.GRPC_OVERHEAD_BYTES;
  }

  private void listen(List<Url> urls, Ports.Content content) {
    Listener.of(urls).forEach(listener -> ports.listen(listener, content, early));
  }
}
