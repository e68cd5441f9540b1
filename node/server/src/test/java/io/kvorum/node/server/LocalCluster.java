package io.kvorum.node.server;

import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.netty.NettyChannelBuilder;
import io.kvorum.node.config.AuthSettings;
import io.kvorum.node.config.NodeConfig;
import io.kvorum.node.config.StartFailure;
import io.kvorum.node.core.kv.model.Identity;
import io.kvorum.node.datadir.DataDirectory;
import io.kvorum.node.datadir.InitialCluster;
import io.kvorum.node.datadir.StopReason;
import io.kvorum.node.net.limits.HeapBudget;
import io.kvorum.node.proto.etcd.ClusterGrpc;
import io.kvorum.node.proto.etcd.KVGrpc;
import io.kvorum.node.proto.etcd.LeaseGrpc;
import io.kvorum.node.proto.etcd.MaintenanceGrpc;
import io.kvorum.node.proto.etcd.StatusRequest;
import io.kvorum.node.proto.etcd.WatchGrpc;
import io.kvorum.node.server.api.Backend;
import io.kvorum.node.server.cluster.peer.PeerPort;
import io.kvorum.node.server.config.MemberConfig;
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
import io.kvorum.node.transport.logging.Protections;
import io.kvorum.node.transport.rpc.CallScope;
import io.kvorum.node.transport.rpc.ClientIdentity;
import io.kvorum.testkit.Await;
import io.kvorum.testkit.Loopback;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Members in this JVM, with the real flags, ports and disks, on loopback addresses of their own.
/// They can be stopped, killed and started again, and their clock can skip ahead.
public final class LocalCluster implements AutoCloseable {
  static final Duration BOUND = Duration.ofMinutes(2);

  private static final int PEER_PORT = 2380;
  private static final int CLIENT_PORT = 2379;
  private static final String TOKEN = "local";

  /// Raft then has a thread of its own.
  private static final int CPUS = 4;

  /// Names the caller as a certificate would, in a call that begins while auth is disabled.
  static final Metadata.Key<String> CERTIFIED_USER =
      Metadata.Key.of("certified-user", Metadata.ASCII_STRING_MARSHALLER);

  private final Path directory;
  private final int founders;
  private final List<Node> nodes = new ArrayList<>();
  private final AtomicLong skippedNanos = new AtomicLong();

  /// Of two flags with one name, the later counts.
  private final List<String> flags =
      new ArrayList<>(
          List.of(
              "--heartbeat-interval=20",
              "--election-timeout=200",
              "--watch-progress-notify-interval=500ms",
              "--bcrypt-cost=4",
              "--initial-cluster-token=" + TOKEN));

  private boolean hasDeadPeerUrls;
  private @Nullable Duration requestTimeout;
  private @Nullable AuthSettings auth;

  private LocalCluster(Path directory, int founders) {
    this.directory = directory;
    this.founders = founders;
  }

  /// Members that know each other and have not started.
  public static LocalCluster of(Path directory, int size) {
    var cluster = new LocalCluster(directory, size);
    for (int i = 0; i < size; i++) {
      var _ = cluster.spare();
    }
    return cluster;
  }

  public static LocalCluster started(Path directory, int size) {
    return of(directory, size).start();
  }

  /// For a test that a change of the leader would fail. Each election takes seconds.
  static LocalCluster startedWithSteadyLeader(Path directory, int size) {
    return of(directory, size).with("--election-timeout=2000").start();
  }

  LocalCluster start() {
    nodes.forEach(Node::bootstrap);
    nodes.forEach(Node::awaitOpen);
    return this;
  }

  /// Adds flags to every later start.
  LocalCluster with(String... more) {
    flags.addAll(List.of(more));
    return this;
  }

  /// No flag sets it apart from the election timeout.
  LocalCluster withRequestTimeout(Duration changed) {
    requestTimeout = changed;
    return this;
  }

  /// For the settings whose flags need an admin port with certificates.
  LocalCluster withAuth(AuthSettings changed) {
    auth = changed;
    return this;
  }

  /// Gives each member a second peer URL, which comes first and at which nothing listens.
  LocalCluster withDeadPeerUrls() {
    hasDeadPeerUrls = true;
    return this;
  }

  /// Moves the [clock][Machine#clock] of all members ahead.
  void skip(Duration time) {
    skippedNanos.addAndGet(time.toNanos());
  }

  public long id() {
    return founding().clusterId();
  }

  private InitialCluster founding() {
    return InitialCluster.parse(listOf(nodes.subList(0, founders)), TOKEN);
  }

  private static String listOf(List<Node> members) {
    return members.stream()
        .flatMap(node -> node.peerUrls().stream().map(url -> node.name + "=" + url))
        .collect(Collectors.joining(","));
  }

  /// Counts from 1.
  public Node node(int number) {
    return nodes.get(number - 1);
  }

  List<Node> nodes() {
    return nodes;
  }

  /// A further member that is not part of the cluster yet.
  Node spare() {
    nodes.add(new Node("m" + (nodes.size() + 1)));
    return nodes.getLast();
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
    nodes.stream()
        .map(node -> node.run)
        .filter(Objects::nonNull)
        .forEach(run -> run.process.abort());
    nodes.forEach(Node::kill);
  }

  /// One member, running or not.
  public final class Node {
    private final String name;
    private final String address = Loopback.next(PEER_PORT, CLIENT_PORT);

    /// Its latest run, which may have ended.
    private @Nullable Run run;

    private @Nullable ManagedChannel channel;

    private Node(String name) {
      this.name = name;
    }

    /// A member that joins has an ID once it runs.
    public long id() {
      return nodes.indexOf(this) < founders
          ? founding().memberId(name)
          : latest().awaitStart().memberId();
    }

    public long clusterId() {
      return LocalCluster.this.id();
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

    Path dataDirectory() {
      return directory.resolve(name);
    }

    Path logDirectory() {
      return DataDirectory.defaultLog(dataDirectory());
    }

    Path stateDirectory() {
      return logDirectory().resolveSibling("state");
    }

    /// Does not wait, because the members of a new cluster ask each other first.
    void bootstrap() {
      start(nodes.subList(0, founders));
    }

    void join() {
      start(nodes, "--initial-cluster-state=existing");
      var _ = latest().awaitStart();
    }

    /// @throws StartFailure if it does not start
    void resume(String... more) {
      start(nodes, more);
      var _ = latest().awaitStart();
    }

    private void start(List<Node> listed, String... more) {
      var all = new ArrayList<>(flags);
      all.addAll(
          List.of(
              "--name=" + name,
              "--data-dir=" + dataDirectory(),
              "--listen-client-urls=http://" + endpoint(),
              "--advertise-client-urls=http://" + endpoint(),
              "--listen-peer-urls=" + peerUrl(),
              "--initial-advertise-peer-urls=" + String.join(",", peerUrls()),
              "--initial-cluster=" + listOf(listed)));
      all.addAll(List.of(more));
      run = new Run(all);
    }

    private Run latest() {
      return Objects.requireNonNull(run, name + " was not started");
    }

    /// Files of its log, the oldest first.
    public List<String> logSegments() throws IOException {
      try (Stream<Path> files = Files.list(logDirectory())) {
        return files
            .map(file -> file.getFileName().toString())
            .filter(file -> file.endsWith(".log"))
            .sorted()
            .toList();
      }
    }

    void awaitOpen() {
      var _ = latest().awaitStart();
      Await.until(name + " is open for clients", BOUND, this::hasOpened);
    }

    /// Whether its latest run has opened the client port.
    boolean hasOpened() {
      return latest().hasOpened;
    }

    boolean isRunning() {
      return run != null && !run.exit.isDone() && !run.stopped.isDone();
    }

    boolean leads() {
      return isRunning() && latest().started.isDone() && status().currentStatus().leader();
    }

    LocalStatus status() {
      return latest().awaitStart().member().status();
    }

    /// Why the member stopped by itself, once it does.
    CompletableFuture<StopReason> stopped() {
      return latest().stopped;
    }

    /// Ends at once; what is on disk stays.
    void kill() {
      end(EmbeddedMember::abort);
    }

    void stop() {
      end(EmbeddedMember::stop);
    }

    private void end(Consumer<EmbeddedMember> how) {
      if (channel != null) {
        channel.shutdownNow();
        channel = null;
      }
      if (run != null) {
        how.accept(run.process);
        var _ = await(run.exit);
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

    MaintenanceGrpc.MaintenanceBlockingStub maintenance() {
      return MaintenanceGrpc.newBlockingStub(channel()).withDeadlineAfter(2, TimeUnit.MINUTES);
    }

    long statusLeader() {
      return maintenance().status(StatusRequest.getDefaultInstance()).getLeader();
    }
  }

  private static <T> T await(CompletableFuture<T> result) {
    return result.copy().orTimeout(BOUND.toSeconds(), TimeUnit.SECONDS).join();
  }

  private record Started(Member member, long memberId) {}

  /// One run of a member. It stands between the node and the member to observe them.
  private final class Run implements Member.Start {
    final CompletableFuture<Started> started = new CompletableFuture<>();
    final CompletableFuture<StopReason> stopped = new CompletableFuture<>();
    final EmbeddedMember process;
    final CompletableFuture<Integer> exit;
    volatile boolean hasOpened;

    Run(List<String> flags) {
      var machine =
          new Machine(
              HeapBudget.ofProcess(),
              CPUS,
              () -> System.nanoTime() + skippedNanos.get(),
              new Protections());
      process = new EmbeddedMember(flags, Map.of(), machine, this, started::completeExceptionally);
      exit = process.launch(() -> {});
    }

    Started awaitStart() {
      try {
        return await(started);
      } catch (CompletionException e) {
        if (e.getCause() instanceof StartFailure failure) {
          var _ = await(exit);
          throw failure;
        }
        throw e;
      }
    }

    @Override
    public Member start(
        MemberConfig config, PeerPort port, ClientListeners listeners, MemberEvents events)
        throws IOException {
      Member member =
          RunningMember.START.start(
              adjusted(config), port, new Listeners(listeners, this), new Events(events, stopped));
      started.complete(new Started(member, config.identity().memberId()));
      return member;
    }
  }

  private MemberConfig adjusted(MemberConfig config) {
    NodeConfig.Timing usual = config.timing();
    return new MemberConfig(
        config.machine(),
        config.identity(),
        config.bootstrapMode(),
        config.listedMembers(),
        config.directories(),
        config.peers(),
        config.advertiseClientUrls(),
        new NodeConfig.Timing(
            usual.tickMillis(),
            usual.electionTicks(),
            usual.hastensFirstElection(),
            requestTimeout == null ? usual.requestTimeoutMillis() : requestTimeout.toMillis(),
            usual.watchProgressInterval()),
        config.limits(),
        config.memoryRequestBytes(),
        config.comparisons(),
        config.versions(),
        auth == null ? config.auth() : auth,
        config.audit(),
        config.quorumProbeTls());
  }

  /// The real client ports, which also take [#CERTIFIED_USER].
  private record Listeners(ClientListeners real, Run run) implements ClientListeners {
    @Override
    public void open(
        List<ServerServiceDefinition> services,
        HttpHandler v2,
        LocalStatus status,
        Predicate<HttpCall> isRoot) {
      var certifying =
          new ServerInterceptor() {
            @Override
            public <Q, S> ServerCall.Listener<Q> interceptCall(
                ServerCall<Q, S> call, Metadata headers, ServerCallHandler<Q, S> next) {
              String user = headers.get(CERTIFIED_USER);
              if (user != null) {
                CallScope.current()
                    .setCredentials(() ->
                        new ClientIdentity.Known(
                            new Identity(user, ((Backend) status).accounts().revision(), true)));
              }
              return next.startCall(call, headers);
            }
          };
      real.open(
          services.stream().map(each -> ServerInterceptors.intercept(each, certifying)).toList(),
          v2,
          status,
          isRoot);
      run.hasOpened = true;
    }

    @Override
    public void drain(long rejectMillis) {
      real.drain(rejectMillis);
    }

    @Override
    public boolean isDrained(boolean butOne) {
      return real.isDrained(butOne);
    }

    @Override
    public void close(long deadlineMillis) {
      real.close(deadlineMillis);
    }

    @Override
    public ClientMemory memory() {
      return real.memory();
    }
  }

  private record Events(MemberEvents real, CompletableFuture<StopReason> stopped)
      implements MemberEvents {
    @Override
    public void opened() {
      real.opened();
    }

    @Override
    public void logSynced(int entries, long bytes, long nanos) {
      real.logSynced(entries, bytes, nanos);
    }

    @Override
    public void batchApplied(int entries, long nanos) {
      real.batchApplied(entries, nanos);
    }

    @Override
    public void readServed(long nanos, Flow client, Supplier<String> request) {
      real.readServed(nanos, client, request);
    }

    @Override
    public void stopping(StopReason reason) {
      real.stopping(reason);
      stopped.complete(reason);
    }
  }
}
