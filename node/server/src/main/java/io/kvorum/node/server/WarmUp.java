package io.kvorum.node.server;

import io.grpc.ManagedChannel;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyChannelBuilder;
import io.kvorum.node.config.NodeConfig;
import io.kvorum.node.config.NodeConfigReader;
import io.kvorum.node.datadir.StateDirectory;
import io.kvorum.node.net.limits.CpuLimit;
import io.kvorum.node.net.limits.HeapBudget;
import io.kvorum.node.server.status.ClientLoad;
import io.kvorum.node.server.status.ClientLoad.Others;
import io.kvorum.node.server.status.LocalStatus;
import io.kvorum.node.server.status.LocalStatus.Probe;
import io.kvorum.node.transport.logging.Logs;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.management.CompilationMXBean;
import java.lang.management.ManagementFactory;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Gets a member's code compiled before clients depend on it. A scratch cluster of two members runs
/// in this process and serves made-up requests, until the compilers have little left to do.
///
/// The real member votes and serves meanwhile. Only `/readyz` waits. That spares clients only while
/// warm members take them, so the warm-up runs only while those report a heavy [ClientLoad]. It
/// also ends early if real load arrives, which does the same job.
final class WarmUp implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger("node");

  /// A process with a smaller heap has no memory for two more members.
  private static final long MIN_HEAP_BYTES = 320 << 20;

  /// Code is optimised after 5,000 calls, and much of it runs once per batch.
  private static final long MIN_ROUNDS = 5_000;

  /// The compilers are done if they work for less than this in a second.
  private static final long QUIET_MILLIS = 250;

  /// A peer that has not reported its load this long after the member has joined is taken for down.
  private static final long REPORT_MILLIS = 1_500;

  private static final long POLL_MILLIS = 50;
  private static final String NEEDLESS = "no warm member has a heavy load";
  private static final String COMPILED = "the code is compiled";
  private static final String TIME_IS_OVER = "the time is over";
  private static final long REAL_CALLS_PER_SECOND = 100;
  private static final InetAddress HOST = InetAddress.ofLiteral("127.0.0.1");
  private static final int CLIENTS = 4;

  private final LocalStatus member;
  private final Function<NodeConfig, Node> nodes;
  private final CompletableFuture<String> end = new CompletableFuture<>();
  private final LongAdder rounds = new LongAdder();

  private final Thread thread = Thread.ofPlatform().name("warm-up").daemon().unstarted(this::run);
  private volatile boolean isQuiet = true;

  private WarmUp(LocalStatus member, Function<NodeConfig, Node> nodes) {
    this.member = member;
    this.nodes = nodes;
  }

  /// Begins in the background, unless the limit is zero or this JVM has no memory, CPU or compiler
  /// for it. With less than one CPU it would starve the real member, and still compile little.
  static WarmUp begin(
      Duration limit, HeapBudget heap, LocalStatus member, Function<NodeConfig, Node> nodes) {
    var warmUp = new WarmUp(member, nodes);
    if (limit.isPositive()
        && !CpuLimit.OF_PROCESS.isBelowOneCpu()
        && heap.heapBytes() >= MIN_HEAP_BYTES
        && ManagementFactory.getCompilationMXBean() != null) {
      member.counters().warmingUp.increment();
      var _ =
          warmUp
              .end
              .completeOnTimeout(TIME_IS_OVER, limit.toMillis(), TimeUnit.MILLISECONDS)
              .thenRun(member.counters().warmingUp::decrement);
      warmUp.thread.start();
    }
    return warmUp;
  }

  private void run() {
    long began = System.nanoTime();
    awaitLoad();
    if (!end.isDone()) {
      LOG.info("warming up while other members take a heavy load; /readyz fails until that ends");
      exercise();
    }
    isQuiet = false;
    LOG.atInfo()
        .addKeyValue("took", (System.nanoTime() - began) / 1_000_000 + "ms")
        .addKeyValue("rounds", rounds.sum())
        .addKeyValue("reason", end.join())
        .log("ended the warm-up");
  }

  /// Waits until the member has joined its cluster, and ends the warm-up unless the load is heavy.
  private void awaitLoad() {
    while (!end.isDone() && others() != Others.LIGHT && !hasJoined()) {
      pause(POLL_MILLIS);
    }
    for (long left = REPORT_MILLIS;
        left > 0 && !end.isDone() && others() == Others.INCOMPLETE;
        left -= POLL_MILLIS) {
      pause(POLL_MILLIS);
    }
    if (others() != Others.HEAVY) {
      end.complete(NEEDLESS);
    }
  }

  private Others others() {
    return member.counters().load.others();
  }

  private boolean hasJoined() {
    return member.probe(true).exceptionally(_ -> new Probe.Unhealthy("")).join()
        instanceof Probe.Healthy;
  }

  private void exercise() {
    // The name is fixed, so that the next start removes what a killed process has left.
    Path directory =
        Path.of(
            System.getProperty("java.io.tmpdir"),
            "kvorum-warm-up-" + Long.toHexString(member.currentStatus().memberId()));
    try {
      StateDirectory.delete(directory);
      Files.createDirectory(
          directory,
          PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
      Thread cluster = spawn(() -> runWarmUp(directory));
      awaitCompilers();
      if (List.of(COMPILED, TIME_IS_OVER).contains(end.join())) {
        member.counters().load.warmedUp();
      }
      cluster.join();
      StateDirectory.delete(directory);
    } catch (IOException | UncheckedIOException | InterruptedException e) {
      end.complete(e.toString());
    }
  }

  private void awaitCompilers() {
    CompilationMXBean compilers = ManagementFactory.getCompilationMXBean();
    while (!end.isDone()) {
      long millis = compilers.getTotalCompilationTime();
      long calls = member.counters().callsAnswered();
      pause(1_000);
      if (member.counters().callsAnswered() - calls > REAL_CALLS_PER_SECOND) {
        end.complete("clients have come");
      } else if (others() != Others.HEAVY) {
        end.complete(NEEDLESS);
      } else if (rounds.sum() >= MIN_ROUNDS
          && compilers.getTotalCompilationTime() - millis < QUIET_MILLIS) {
        end.complete(COMPILED);
      }
    }
  }

  /// Waits so long, or until the end.
  private void pause(long millis) {
    end.copy().completeOnTimeout("", millis, TimeUnit.MILLISECONDS).join();
  }

  private interface Work {
    void run() throws IOException, InterruptedException;
  }

  /// Runs a part of the scratch cluster, without a log. The warm-up ends when any part does.
  private Thread spawn(Work work) {
    return Thread.ofPlatform()
        .name("warm-up")
        .daemon()
        .start(() -> {
          Logs.muteWhile(() -> isQuiet);
          try {
            work.run();
            end.complete("a scratch member has stopped");
          } catch (IOException | InterruptedException | RuntimeException e) {
            end.complete(e.toString());
          }
        });
  }

  private void runWarmUp(Path directory) throws IOException, InterruptedException {
    var scratch = new ArrayList<Node>();
    var threads = new ArrayList<Thread>();
    var channels = new ArrayList<ManagedChannel>();
    try {
      List<Integer> ports = freePorts();
      for (int i = 0; i < 2 && !end.isDone(); i++) {
        Node node = nodes.apply(config(directory.resolve("m" + i), i, ports));
        scratch.add(node);
        threads.add(spawn(node::runWarmUp));
      }
      while (!end.isDone() && scratch.stream().anyMatch(Node::isStarting)) {
        pause(1_000);
      }
      for (int i = 0; i < CLIENTS && !end.isDone(); i++) {
        ManagedChannel channel = connect(directory.resolve("m" + i % 2), ports.get(2 + i % 2));
        channels.add(channel);
        int number = i;
        threads.add(spawn(() -> load(channel, number)));
      }
      end.join();
    } finally {
      channels.forEach(ManagedChannel::shutdownNow);
      scratch.forEach(node -> node.stop(0));
      for (Thread part : threads) {
        part.join();
      }
    }
  }

  /// The peer ports of both members, then their client ports.
  private static List<Integer> freePorts() throws IOException {

    try (var a = new ServerSocket(0, 1, HOST);
        var b = new ServerSocket(0, 1, HOST);
        var c = new ServerSocket(0, 1, HOST);
        var d = new ServerSocket(0, 1, HOST)) {
      return Stream.of(a, b, c, d).map(ServerSocket::getLocalPort).toList();
    }
  }

  /// A client needs the member's own key, so no other user of this machine gets in.
  private static NodeConfig config(Path data, int number, List<Integer> ports) {
    List<String> urls = ports.stream().map(port -> "https://127.0.0.1:" + port).toList();
    List<String> flags =
        List.of(
            "--name=m" + number,
            "--data-dir=" + data,
            "--auto-tls",
            "--peer-auto-tls",
            "--client-cert-auth",
            "--trusted-ca-file=" + ownFile(data, "cert.pem"),
            "--memory-request-bytes=1",
            "--initial-cluster=m0=%s,m1=%s".formatted(urls.get(0), urls.get(1)),
            "--listen-peer-urls=" + urls.get(number),
            "--initial-advertise-peer-urls=" + urls.get(number),
            "--listen-client-urls=" + urls.get(2 + number),
            "--advertise-client-urls=" + urls.get(2 + number));
    return ((NodeConfigReader.Request.Run) NodeConfigReader.read(flags, Map.of(), () -> ""))
        .config();
  }

  private static File ownFile(Path data, String name) {
    return data.resolve("fixtures", "client", name).toFile();
  }

  private static ManagedChannel connect(Path data, int port) throws IOException {
    File certificate = ownFile(data, "cert.pem");
    return NettyChannelBuilder.forAddress(new InetSocketAddress(HOST, port))
        .sslContext(
            GrpcSslContexts.forClient()
                .keyManager(certificate, ownFile(data, "key.pem"))
                .trustManager(certificate)
                .build())
        .directExecutor()
        .disableRetry()
        .build();
  }

  private void load(ManagedChannel channel, int number) {
    var client = new WarmUpClient(channel, number);
    for (int round = 0; !end.isDone(); round++) {
      client.run(round);
      rounds.increment();
    }
  }

  /// Ends the warm-up, and gives it a moment to remove its files.
  @Override
  public void close() {
    end.complete("the member stops");
    try {
      thread.join(1_000);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }
}
