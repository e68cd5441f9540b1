package io.kvorum.node.server;

import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettyServerBuilder;
import io.kvorum.node.config.AuditLevel;
import io.kvorum.node.config.AuthSettings;
import io.kvorum.node.config.NodeConfig;
import io.kvorum.node.config.Retention;
import io.kvorum.node.config.TokenSpec;
import io.kvorum.node.core.kv.model.Identity;
import io.kvorum.node.datadir.DataDirectory;
import io.kvorum.node.datadir.NamedMember;
import io.kvorum.node.datadir.StopReason;
import io.kvorum.node.proto.etcd.ClusterGrpc;
import io.kvorum.node.proto.etcd.KVGrpc;
import io.kvorum.node.proto.etcd.LeaseGrpc;
import io.kvorum.node.proto.etcd.MaintenanceGrpc;
import io.kvorum.node.proto.etcd.StatusRequest;
import io.kvorum.node.proto.etcd.WatchGrpc;
import io.kvorum.node.server.api.Backend;
import io.kvorum.node.server.cluster.peer.PeerPort;
import io.kvorum.node.server.config.MemberConfig;
import io.kvorum.node.server.config.MemberConfig.BootstrapMode;
import io.kvorum.node.server.listener.ClientListeners;
import io.kvorum.node.server.member.Member;
import io.kvorum.node.server.member.RunningMember;
import io.kvorum.node.server.pipeline.MemberEvents;
import io.kvorum.node.server.status.LocalStatus;
import io.kvorum.node.transport.http.HttpCall;
import io.kvorum.node.transport.http.HttpHandler;
import io.kvorum.node.transport.limits.ClientMemory;
import io.kvorum.node.transport.limits.Flow;
import io.kvorum.node.transport.limits.Machine;
import io.kvorum.node.transport.rpc.CallScope;
import io.kvorum.node.transport.rpc.ClientIdentity;
import io.kvorum.testkit.Await;
import io.kvorum.testkit.Loopback;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Members in this process, on loopback addresses of their own and with real disks, that can be
/// stopped, killed and started again.
public final class LocalCluster implements AutoCloseable {
  static final Duration BOUND = Duration.ofMinutes(2);

  private static final int PEER_PORT = 2380;
  private static final int CLIENT_PORT = 2379;
  public static final long CLUSTER_ID = 0xc1;

  /// Names the caller as a certificate would, in a call that begins while auth is disabled.
  static final Metadata.Key<String> CERTIFIED_USER =
      Metadata.Key.of("certified-user", Metadata.ASCII_STRING_MARSHALLER);

  private final Path directory;
  private final List<Node> nodes = new ArrayList<>();
  private NodeConfig.Limits limits =
      new NodeConfig.Limits(0, 1_572_864, 128, 1, true, 5_000, new Retention.Everything(), 0);

  private int electionTicks = 10;
  private boolean hasDeadPeerUrls;
  private Duration requestTimeout = Duration.ofMillis(5_400);
  private NodeConfig.Comparisons comparisons =
      new NodeConfig.Comparisons(false, true, Duration.ZERO);

  /// The cheapest hashes.
  private AuthSettings auth =
      new AuthSettings(new TokenSpec.Simple(), Duration.ofMinutes(5), 4, false);

  private LocalCluster(Path directory) {
    this.directory = directory;
  }

  /// Members that know each other and have not started.
  public static LocalCluster of(Path directory, int size) {
    var cluster = new LocalCluster(directory);
    for (int i = 1; i <= size; i++) {
      cluster.nodes.add(cluster.new Node(i, "m" + i));
    }
    return cluster;
  }

  public static LocalCluster started(Path directory, int size) {
    return of(directory, size).start();
  }

  /// For a test that a change of the leader would fail. Each election takes seconds.
  static LocalCluster startedWithSteadyLeader(Path directory, int size) {
    LocalCluster cluster = of(directory, size);
    cluster.electionTicks = 100;
    return cluster.start();
  }

  LocalCluster start() {
    nodes.forEach(Node::bootstrap);
    nodes.forEach(Node::awaitOpen);
    return this;
  }

  LocalCluster withLimits(NodeConfig.Limits changed) {
    limits = changed;
    return this;
  }

  LocalCluster withRequestTimeout(Duration changed) {
    requestTimeout = changed;
    return this;
  }

  LocalCluster withComparisons(NodeConfig.Comparisons changed) {
    comparisons = changed;
    return this;
  }

  LocalCluster withAuth(AuthSettings changed) {
    auth = changed;
    return this;
  }

  /// Gives each member a second peer URL, which comes first and at which nothing listens.
  LocalCluster withDeadPeerUrls() {
    hasDeadPeerUrls = true;
    return this;
  }

  /// Counts from 1.
  public Node node(int number) {
    return nodes.get(number - 1);
  }

  List<Node> nodes() {
    return nodes;
  }

  /// A further member that is not part of the cluster yet.
  Node spare(long memberId) {
    var node = new Node(memberId, "m" + (nodes.size() + 1));
    nodes.add(node);
    return node;
  }

  /// The spare member once the cluster has given it an id; its addresses stay.
  Node respare(long memberId) {
    Node last = nodes.removeLast();
    var node = new Node(memberId, last.name, last.address);
    nodes.add(node);
    return node;
  }

  /// The running member that leads, as it sees it itself.
  public Node leader() {
    var leaders = new ArrayList<Node>();
    Await.until(
        "somebody leads", BOUND, () -> leaders.addAll(nodes.stream().filter(Node::leads).toList()));
    return leaders.getFirst();
  }

  /// A running member that does not lead.
  Node follower() {
    Node leader = leader();
    return nodes.stream()
        .filter(node -> node.isRunning() && node != leader)
        .findFirst()
        .orElseThrow();
  }

  @Override
  public void close() {
    nodes.forEach(Node::kill);
  }

  /// One member, running or not.
  public final class Node {
    public final long id;
    private final String name;
    private final String address;
    private @Nullable Member member;
    private @Nullable TestListeners listeners;
    private @Nullable ManagedChannel channel;
    private CompletableFuture<StopReason> stopped = new CompletableFuture<>();

    private Node(long id, String name) {
      this(id, name, Loopback.next(PEER_PORT, CLIENT_PORT));
    }

    private Node(long id, String name, String address) {
      this.id = id;
      this.name = name;
      this.address = address;
    }

    public String peerUrl() {
      return "http://" + address + ":" + PEER_PORT;
    }

    List<String> peerUrls() {
      return hasDeadPeerUrls ? List.of("http://" + address + ":1", peerUrl()) : List.of(peerUrl());
    }

    public String endpoint() {
      return address + ":" + CLIENT_PORT;
    }

    private NamedMember named() {
      return new NamedMember(id, name, peerUrls(), false);
    }

    void bootstrap() {
      start(new BootstrapMode.NewCluster(nodes.stream().map(Node::named).toList()));
    }

    void join() {
      start(
          new BootstrapMode.Join(
              nodes.stream()
                  .filter(node -> node == this || node.isRunning())
                  .map(Node::named)
                  .toList()));
    }

    void resume() {
      start(new BootstrapMode.Resume(false));
    }

    void start(BootstrapMode bootstrapMode) {
      stopped = new CompletableFuture<>();
      var opened = new TestListeners(new InetSocketAddress(address, CLIENT_PORT));
      listeners = opened;
      try {
        MemberConfig config = config(bootstrapMode);
        var port =
            new PeerPort(Machine.ofProcess(), config.peers(), config.limits().maxRequestBytes());
        member = RunningMember.START.start(config, port, opened, new Events(stopped));
      } catch (IOException failure) {
        throw new UncheckedIOException(failure);
      }
    }

    /// Files of its log, the oldest first.
    public List<String> logSegments() throws IOException {
      try (Stream<Path> files = Files.list(directory.resolve(name).resolve("log"))) {
        return files
            .map(file -> file.getFileName().toString())
            .filter(file -> file.endsWith(".log"))
            .sorted()
            .toList();
      }
    }

    private MemberConfig config(BootstrapMode bootstrapMode) throws IOException {
      Path home = directory.resolve(name);
      var directories =
          new DataDirectory.Directories(
              Files.createDirectories(home.resolve("log")),
              Files.createDirectories(home.resolve("state")),
              Files.createDirectories(home.resolve("received")));
      return new MemberConfig(
          Machine.ofProcess(),
          new MemberConfig.Identity(CLUSTER_ID, id, name),
          bootstrapMode,
          List.of(),
          directories,
          new MemberConfig.Peers(
              List.of(new InetSocketAddress(address, PEER_PORT)),
              false,
              peerUrls().stream().map(URI::create).toList(),
              true,
              false,
              Optional.empty()),
          List.of("http://" + endpoint()),
          new NodeConfig.Timing(
              20, electionTicks, true, requestTimeout.toMillis(), Duration.ofMillis(500)),
          limits,
          0,
          comparisons,
          new MemberConfig.Versions("3.6.11", "0.1.0"),
          auth,
          AuditLevel.NONE,
          Optional.empty());
    }

    void awaitOpen() {
      Await.until(
          name + " is open for clients", BOUND, () -> listeners != null && listeners.isOpen());
    }

    boolean isRunning() {
      return member != null;
    }

    boolean leads() {
      Member running = member;
      return running != null && running.status().currentStatus().leader();
    }

    LocalStatus status() {
      return running().status();
    }

    private Member running() {
      if (member == null) {
        throw new IllegalStateException(name + " does not run");
      }
      return member;
    }

    /// Why the member stopped by itself, once it does.
    CompletableFuture<StopReason> stopped() {
      return stopped;
    }

    /// Ends at once; what is on disk stays.
    void kill() {
      end(false);
    }

    void stop() {
      end(true);
    }

    private void end(boolean graceful) {
      if (channel != null) {
        channel.shutdownNow();
        channel = null;
      }
      if (member != null) {
        member.close(graceful);
        member = null;
      }
    }

    ManagedChannel channel() {
      if (channel == null) {
        channel =
            NettyChannelBuilder.forAddress(address, CLIENT_PORT)
                .usePlaintext()
                .maxInboundMessageSize(Integer.MAX_VALUE)
                .build();
      }
      return channel;
    }

    public KVGrpc.KVBlockingStub kv() {
      return KVGrpc.newBlockingStub(channel()).withDeadlineAfter(2, TimeUnit.MINUTES);
    }

    ClusterGrpc.ClusterBlockingStub cluster() {
      return ClusterGrpc.newBlockingStub(channel()).withDeadlineAfter(2, TimeUnit.MINUTES);
    }

    LeaseGrpc.LeaseBlockingStub lease() {
      return LeaseGrpc.newBlockingStub(channel()).withDeadlineAfter(2, TimeUnit.MINUTES);
    }

    LeaseGrpc.LeaseStub leaseStream() {
      return LeaseGrpc.newStub(channel());
    }

    WatchGrpc.WatchStub watch() {
      return WatchGrpc.newStub(channel());
    }

    /// The services as a front has them, to be called without a connection.
    List<ServerServiceDefinition> services() {
      return listeners == null ? List.of() : listeners.services;
    }

    MaintenanceGrpc.MaintenanceBlockingStub maintenance() {
      return MaintenanceGrpc.newBlockingStub(channel()).withDeadlineAfter(2, TimeUnit.MINUTES);
    }

    long statusLeader() {
      return maintenance().status(StatusRequest.getDefaultInstance()).getLeader();
    }
  }

  /// A plain gRPC server.
  private static final class TestListeners implements ClientListeners {
    private final ClientMemory memory = ClientMemory.ofHeap(Machine.ofProcess());
    private final InetSocketAddress address;
    private volatile @Nullable Server server;
    private volatile List<ServerServiceDefinition> services = List.of();

    TestListeners(InetSocketAddress address) {
      this.address = address;
    }

    boolean isOpen() {
      return server != null;
    }

    @Override
    public void drain(long rejectMillis) {}

    @Override
    public boolean isDrained(boolean butOne) {
      return true;
    }

    @Override
    public ClientMemory memory() {
      return memory;
    }

    @Override
    public void open(
        List<ServerServiceDefinition> services,
        HttpHandler v2,
        LocalStatus status,
        Predicate<HttpCall> isRoot) {
      this.services = List.copyOf(services);
      NettyServerBuilder builder = NettyServerBuilder.forAddress(address).directExecutor();
      services.forEach(builder::addService);
      builder.intercept(
          new ServerInterceptor() {
            @Override
            public <Q, S> ServerCall.Listener<Q> interceptCall(
                ServerCall<Q, S> call, Metadata headers, ServerCallHandler<Q, S> next) {
              var scope = CallScope.of(Context.current(), memory.own(), null);
              String user = headers.get(CERTIFIED_USER);
              if (user != null) {
                scope.setCredentials(() ->
                    new ClientIdentity.Known(
                        new Identity(user, ((Backend) status).accounts().revision(), true)));
              }
              return Contexts.interceptCall(scope.context(), call, headers, next);
            }
          });
      try {
        server = builder.build().start();
      } catch (IOException failure) {
        throw new UncheckedIOException(failure);
      }
    }

    @Override
    public void close(long deadlineMillis) {
      Server open = server;
      if (open == null) {
        return;
      }
      open.shutdown();
      try {
        if (!open.awaitTermination(Math.min(deadlineMillis, 500), TimeUnit.MILLISECONDS)) {
          open.shutdownNow();
          open.awaitTermination(5, TimeUnit.SECONDS);
        }
      } catch (InterruptedException interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  private record Events(CompletableFuture<StopReason> stopped) implements MemberEvents {
    @Override
    public void opened() {}

    @Override
    public void logSynced(int entries, long bytes, long nanos) {}

    @Override
    public void batchApplied(int entries, long nanos) {}

    @Override
    public void readServed(long nanos, Flow client, Supplier<String> request) {}

    @Override
    public void stopping(StopReason reason) {
      stopped.complete(reason);
    }
  }
}
