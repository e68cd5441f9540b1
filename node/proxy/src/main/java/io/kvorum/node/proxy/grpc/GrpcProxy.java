package io.kvorum.node.proxy.grpc;

import io.grpc.ServerCallHandler;
import io.grpc.ServerServiceDefinition;
import io.kvorum.node.config.Endpoint;
import io.kvorum.node.config.ProxyConfig;
import io.kvorum.node.proto.etcd.ClusterGrpc;
import io.kvorum.node.proto.etcd.LeaseGrpc;
import io.kvorum.node.proto.etcd.WatchGrpc;
import io.kvorum.node.proxy.endpoints.ClientEndpoints;
import io.kvorum.node.proxy.endpoints.ClientEndpoints.Preferred;
import io.kvorum.node.transport.limits.Machine;
import io.kvorum.node.transport.port.EventLoops;
import io.kvorum.node.transport.port.Listener;
import io.kvorum.node.transport.port.Ports;
import io.kvorum.node.transport.tls.NodeTls;
import io.kvorum.node.transport.tls.ServerTls;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// A running gRPC proxy.
public final class GrpcProxy implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(GrpcProxy.class);

  /// The grace period for open calls when the proxy stops.
  private static final long DRAIN_MILLIS = 2_000;

  private final EventLoops loops = EventLoops.start("proxy-io");
  private final Upstream upstream;
  private final Ports ports;

  /// The close actions of background tasks.
  private final List<Runnable> companions = new ArrayList<>();

  GrpcProxy(ProxyConfig.GrpcProxy config, LongSupplier nanoTime, long heapBytes) {
    Machine machine = Machine.ofProcess();
    ServerTls tls = listeningTls(config);
    List<Endpoint> endpoints =
        ClientEndpoints.find(config.members(), config.dialling().tls().authorities()).stream()
            .map(Preferred::endpoint)
            .toList();
    this.upstream = Upstream.open(endpoints, config.dialling(), loops);
    var heap = new ProxyHeap(heapBytes);
    var cache = new RangeCache(nanoTime, heap.forBuffer());
    var metrics = new ProxyMetrics(machine, cache::size);
    Namespace namespace = Namespace.of(config.namespace());
    var dependencies =
        new MemberWatchStream.Dependencies(
            upstream.channel(), loops.group().next(), namespace, heap, metrics, nanoTime);
    this.ports =
        new Ports(
            machine,
            loops,
            metrics.grpc(),
            tls,
            new Ports.Limits(
                config.maxRequestBytes() + Ports.GRPC_OVERHEAD_BYTES, config.calls(), false));
    // That account is half of the heap, so it shrinks by half of what watches take.
    ports.memory().count(() -> heap.watchBytes() / 2);
    var limits =
        new ResponseLimits(ports.memory(), heap, namespace, config.dialling().maxAnswerBytes());
    var keys = new KeyCalls(namespace, cache, metrics);
    List<ServerServiceDefinition> services =
        ProxiedServices.of(
            own(config, dependencies),
            method -> new ForwardingHandler(upstream.channel(), limits, method, keys.of(method)));
    metrics.grpc().register(services);
    var pages = new ProxyHttpHandler(upstream, config.dialling(), metrics);
    ports.listen(
        new Listener(
            config.listen().toString(), config.listen().listenAddress(), tls == null, tls != null),
        new Ports.Content(services, pages, config.guard()));
    Listener.of(config.metrics())
        .forEach(listener ->
            ports.listen(
                listener, new Ports.Content(List.of(), pages, config.guard().forMonitoring())));
    config
        .registration()
        .ifPresent(registration ->
            companions.add(
                new ProxyRegistration(
                        upstream.channel(), namespace, registration, config.advertised())
                    ::close));
    if (!config.syncInterval().isZero()) {
      companions.add(new MemberSync(upstream, config.syncInterval())::close);
    }
    LOG.atInfo()
        .addKeyValue("listen-addr", config.listen())
        .addKeyValue("endpoints", endpoints)
        .log("started gRPC proxy");
  }

  /// Starts the proxy and opens its ports.
  public static GrpcProxy start(ProxyConfig.GrpcProxy config) {
    return new GrpcProxy(config, System::nanoTime, Runtime.getRuntime().maxMemory());
  }

  /// Returns the handlers of the methods that the proxy serves itself.
  private static Map<String, ServerCallHandler<RawMessage, RawMessage>> own(
      ProxyConfig.GrpcProxy config, MemberWatchStream.Dependencies dependencies) {
    var own = new HashMap<String, ServerCallHandler<RawMessage, RawMessage>>();
    own.put(
        WatchGrpc.getWatchMethod().getFullMethodName(),
        new WatchCalls(new SharedWatches(dependencies)));
    own.put(
        LeaseGrpc.getLeaseKeepAliveMethod().getFullMethodName(), new KeepAliveProxy(dependencies));
    if (!config.advertised().isEmpty()) {
      own.put(
          ClusterGrpc.getMemberListMethod().getFullMethodName(),
          new MemberLists(
              dependencies.members(),
              dependencies.namespace(),
              config.advertised(),
              config.registration()));
    }
    return own;
  }

  private static @Nullable ServerTls listeningTls(ProxyConfig.GrpcProxy config) {
    Path directory =
        Path.of(config.dataDir()).toAbsolutePath().resolve("fixtures").resolve("proxy");
    String host = config.listen().host();
    return NodeTls.listening(
        config.tls(), directory, host.isEmpty() ? List.of("localhost") : List.of(host));
  }

  @Override
  public void close() {
    companions.forEach(Runnable::run);
    ports.close(DRAIN_MILLIS);
    upstream.close();
    loops.close();
  }
}
