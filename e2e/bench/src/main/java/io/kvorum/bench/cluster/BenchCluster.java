package io.kvorum.bench.cluster;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.kvorum.bench.load.Connections;
import io.kvorum.bench.load.SecurityOptions;
import io.kvorum.node.client.ChannelFactory;
import io.kvorum.node.client.ClientEndpoint;
import io.kvorum.node.net.files.FileTree;
import io.kvorum.node.proto.etcd.ClusterGrpc;
import io.kvorum.node.proto.etcd.CompactionRequest;
import io.kvorum.node.proto.etcd.KVGrpc;
import io.kvorum.node.proto.etcd.MaintenanceGrpc;
import io.kvorum.node.proto.etcd.MemberAddRequest;
import io.kvorum.node.proto.etcd.PutRequest;
import io.kvorum.node.proto.etcd.RangeRequest;
import io.kvorum.node.proto.etcd.StatusRequest;
import io.kvorum.node.proto.etcd.StatusResponse;
import io.kvorum.testkit.Certificates;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.Pacing;
import io.kvorum.testkit.Program;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// A new cluster whose operations are timed. Closing it, or exiting, also deletes its data.
public final class BenchCluster extends LocalCluster<ServerProcess> {

  private static final Duration POLL_PAUSE = Duration.ofMillis(5);
  private static final Duration POLL_TIMEOUT = Duration.ofMinutes(15);
  private static final Duration SHORT_CALL = Duration.ofSeconds(2);
  private static final Duration LONG_CALL = Duration.ofMinutes(1);
  private static final ByteString KEY = ByteString.copyFromUtf8("ready");
  private static final ChannelFactory CHANNELS =
      new ChannelFactory("bench-control", ChannelFactory.Timeouts.DEFAULT);

  /// Members count as idle when they stay below this share of a CPU. Three members that only
  /// exchange heartbeats use a few percent.
  private static final double REST_CPU_SHARE = 0.15;

  private static final int MAX_REST_POLLS = 100;

  private final SystemUnderTest system;
  private final IntFunction<List<String>> commandPrefix;
  private final Path directory;
  private final SecurityOptions security;
  private final @Nullable Certificates certificates;
  private final Thread hook = new Thread(this::remove, "remove-cluster");
  private final double secondsToFirstWrite;
  private boolean removed;

  /// Starts the members and waits until each of them accepts writes.
  public BenchCluster(SystemUnderTest system, int size, Path base) {
    this(system, size, base, _ -> List.of(), _ -> {});
  }

  /// The same, with words before the command of each member.
  ///
  /// @param prepare gets each member's data directory, which does not exist yet
  public BenchCluster(
      SystemUnderTest system,
      int size,
      Path base,
      IntFunction<List<String>> commandPrefix,
      Consumer<Path> prepare) {
    super(ServerProcess.EXIT_BOUND);
    this.commandPrefix = commandPrefix;
    this.system = system;
    try {
      directory = Files.createTempDirectory(Files.createDirectories(base), system.name() + "-");
    } catch (IOException e) {
      throw new UncheckedIOException("cannot create a directory in " + base, e);
    }
    Runtime.getRuntime().addShutdownHook(hook);
    try {
      certificates = system.tls() ? new Certificates(directory) : null;
      maybeIssue("client", "IP:127.0.0.1");
      security =
          system.tls()
              ? SecurityOptions.ofFiles(file("ca.crt"), file("client.crt"), file("client.key"))
              : new SecurityOptions();
      IntStream.range(0, size).forEach(_ -> prepare.accept(newMember().dataDirectory()));
      long begun = System.nanoTime();
      members.forEach(member -> launch(member, "new"));
      IntStream.range(0, size).forEach(i -> await(i, "a put", BenchCluster::put));
      secondsToFirstWrite = secondsSince(begun);
    } catch (RuntimeException e) {
      close();
      throw e;
    }
  }

  private void maybeIssue(String name, String alternativeNames) {
    try {
      if (certificates != null) {
        certificates.issue(name, alternativeNames);
      }
    } catch (Exception e) {
      throw new IllegalStateException("cannot write a certificate to " + directory + ": " + e, e);
    }
  }

  @Override
  protected Optional<Certificates> certificates() {
    return Optional.ofNullable(certificates);
  }

  private Path file(String name) {
    return directory.resolve(name);
  }

  private synchronized ServerProcess newMember() {
    int number = members.size();
    var member =
        new ServerProcess(
            system.under(commandPrefix.apply(number)), "m" + number, directory, certificates);
    // A member dials from the usual address, which etcd looks for too.
    maybeIssue(member.name(), "IP:" + member.address() + ",IP:127.0.0.1");
    members.add(member);
    return member;
  }

  private synchronized void launch(ServerProcess member, String state) {
    checkNotRemoved();
    member.join(initialCluster(), state);
  }

  /// The shutdown hook must not miss a process.
  private void checkNotRemoved() {
    if (removed) {
      throw new IllegalStateException("the cluster was removed");
    }
  }

  /// The time from starting the processes until every member had accepted a put.
  public double secondsToFirstWrite() {
    return secondsToFirstWrite;
  }

  /// Restarts stopped members. Returns the seconds until each has answered a linearizable read.
  public double restart(int... numbers) {
    long begun = System.nanoTime();
    synchronized (this) {
      checkNotRemoved();
      IntStream.of(numbers).forEach(number -> member(number).restart());
    }
    var read = RangeRequest.newBuilder().setKey(KEY).build();
    for (int number : numbers) {
      await(number, "a read", channel -> kv(channel, LONG_CALL).range(read).hasHeader());
    }
    return secondsSince(begun);
  }

  /// Saves a snapshot of the only member. Returns the seconds that it took.
  public double saveSnapshot() {
    long begun = System.nanoTime();
    succeed("snapshot", "save", directory + "/snapshot.db");
    return secondsSince(begun);
  }

  /// Restores that snapshot in place of the only member, which has stopped. Returns the seconds
  /// until it has answered a linearizable read.
  public double restoreSnapshot() {
    delete(member(0).dataDirectory());
    Program.Launch restore =
        ServerProcess.launch(system.restoringTool())
            .with("snapshot", "restore", directory + "/snapshot.db")
            .with(member(0).identityFlags(initialCluster()).toArray(String[]::new));
    long begun = System.nanoTime();
    output(restore.run(ServerProcess.EXIT_BOUND), "snapshot", "restore");
    double seconds = secondsSince(begun) + restart(0);
    delete(directory.resolve("snapshot.db"));
    return seconds;
  }

  /// Adds a learner and starts it. Returns the seconds until it has applied everything that the
  /// leader had.
  public double addMember() {
    int leader = indexOfLeader();
    long wanted = call(leader, BenchCluster::status).getRaftAppliedIndex();
    ServerProcess learner = newMember();
    var request =
        MemberAddRequest.newBuilder().addPeerURLs(learner.peerUrl()).setIsLearner(true).build();
    // A cluster rejects new members until its own have been connected for a few seconds.
    long begun =
        await(
            leader,
            "a new member",
            channel ->
                ClusterGrpc.newBlockingStub(channel)
                    .withDeadlineAfter(LONG_CALL)
                    .memberAdd(request)
                    .hasMember());
    launch(learner, "existing");
    int added = members.size() - 1;
    await(added, "catching up", channel -> status(channel).getRaftAppliedIndex() >= wanted);
    double seconds = secondsSince(begun);
    if (!call(added, BenchCluster::countKeys).equals(call(leader, BenchCluster::countKeys))) {
      throw new IllegalStateException("the added member's key count differs from the leader's");
    }
    return seconds;
  }

  /// Compacts the history up to a revision, unless that is 0. Returns the current revision.
  public long compact(long revision) {
    int leader = indexOfLeader();
    if (revision > 0) {
      var request = CompactionRequest.newBuilder().setRevision(revision).build();
      var _ = call(leader, channel -> kv(channel, LONG_CALL).compact(request));
    }
    var read = RangeRequest.newBuilder().setKey(KEY).build();
    return call(leader, channel -> kv(channel, LONG_CALL).range(read)).getHeader().getRevision();
  }

  /// The number of keys that the member has.
  public static long countKeys(Channel channel) {
    ByteString all = ByteString.copyFrom(new byte[1]);
    var request = RangeRequest.newBuilder().setKey(all).setRangeEnd(all).setCountOnly(true);
    return kv(channel, LONG_CALL).range(request.setSerializable(true).build()).getCount();
  }

  private static boolean put(Channel channel) {
    try {
      return kv(channel, SHORT_CALL).put(PutRequest.newBuilder().setKey(KEY).build()).hasHeader();
    } catch (StatusRuntimeException _) {
      return false;
    }
  }

  private static KVGrpc.KVBlockingStub kv(Channel channel, Duration timeout) {
    return KVGrpc.newBlockingStub(channel).withDeadlineAfter(timeout);
  }

  private static StatusResponse status(Channel channel) {
    return MaintenanceGrpc.newBlockingStub(channel)
        .withDeadlineAfter(SHORT_CALL)
        .status(StatusRequest.getDefaultInstance());
  }

  /// Polls a member until the condition holds. Returns `System.nanoTime` of the last poll's start.
  private long await(int number, String what, Predicate<Channel> condition) {
    long begun = System.nanoTime();
    long deadline = begun + POLL_TIMEOUT.toNanos();
    String last = "no success";
    for (long now = System.nanoTime(); now < deadline; now = System.nanoTime()) {
      member(number).checkAlive();
      // A plain socket probes first, because it is much cheaper than a channel.
      try {
        if (member(number).isOpen() && call(number, condition::test)) {
          return now;
        }
      } catch (StatusRuntimeException e) {
        last = e.toString();
      }
      // A poll takes CPU time from the member, so a long wait is exact only to a percent.
      LockSupport.parkNanos(Math.max(POLL_PAUSE.toNanos(), (now - begun) / 100));
    }
    throw member(number).failure("waited in vain for %s: %s".formatted(what, last));
  }

  /// Makes one call over a new connection.
  private <T> T call(int number, Function<Channel, T> call) {
    ClientEndpoint endpoint = member(number).clientEndpoint();
    ManagedChannel channel = CHANNELS.connect(endpoint, security.tls(endpoint), "");
    try {
      return call.apply(channel);
    } finally {
      channel.shutdownNow();
    }
  }

  public Connections connectToLeader(int count) {
    return new Connections(List.of(member(indexOfLeader()).clientEndpoint()), count, security)
        .open();
  }

  /// What a client needs to connect to the members.
  public SecurityOptions security() {
    return security;
  }

  public int indexOfLeader() {
    var leader = new AtomicInteger();
    await(0, "a leader", _ -> leads(leader.updateAndGet(i -> (i + 1) % members.size())));
    return leader.get();
  }

  private boolean leads(int number) {
    StatusResponse status = call(number, BenchCluster::status);
    return status.getLeader() == status.getHeader().getMemberId();
  }

  public List<ClientEndpoint> clientEndpoints() {
    return members.stream().map(ServerProcess::clientEndpoint).toList();
  }

  /// A page of the member's metrics port, if it comes in time and with status 200.
  public Optional<String> page(int number, String path, Duration timeout) {
    try {
      var connection = URI.create(member(number).metricsUrl() + path).toURL().openConnection();
      // The kubelet opens a connection for each probe.
      connection.setRequestProperty("Connection", "close");
      connection.setConnectTimeout((int) timeout.toMillis());
      connection.setReadTimeout((int) timeout.toMillis());
      try (var body = connection.getInputStream()) {
        return Optional.of(new String(body.readAllBytes(), StandardCharsets.UTF_8));
      }
    } catch (IOException _) {
      return Optional.empty();
    }
  }

  /// The sum of all members' series of that name. Fails if one has none.
  public long metric(String name) {
    return (long)
        IntStream.range(0, members.size())
            .mapToDouble(number ->
                maybeMetric(number, name)
                    .orElseThrow(
                        () -> new IllegalStateException("a member lacks the metric " + name)))
            .sum();
  }

  public OptionalDouble maybeMetric(int number, String name) {
    return page(number, "/metrics", LONG_CALL)
        .orElseThrow(() -> member(number).failure("a member serves no metrics"))
        .lines()
        .filter(line -> line.startsWith(name + " ") || line.startsWith(name + "{"))
        .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
        .reduce(Double::sum);
  }

  /// Waits until the readiness probe of each member passes.
  public void awaitReady() {
    long deadline = System.nanoTime() + POLL_TIMEOUT.toNanos();
    for (int number = 0; number < members.size(); number++) {
      while (page(number, "/readyz", LONG_CALL).isEmpty()) {
        member(number).checkAlive();
        if (System.nanoTime() > deadline) {
          throw member(number).failure("a member stays unready");
        }
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(250));
      }
    }
  }

  /// Writes each member's log to `PREFIX-mN.log`, where it outlives the cluster.
  public void saveLogs(Path prefix) {
    try {
      for (int number = 0; number < members.size(); number++) {
        Files.write(Path.of(prefix + "-m" + number + ".log"), member(number).output());
      }
    } catch (IOException e) {
      throw new UncheckedIOException("cannot save the logs as " + prefix, e);
    }
  }

  public double compilerSeconds() {
    return members.stream().mapToDouble(ServerProcess::compilerSeconds).sum();
  }

  public double cpuSeconds() {
    return members.stream().mapToDouble(ServerProcess::cpuSeconds).sum();
  }

  public double residentMegabytes() {
    return members.stream().mapToDouble(ServerProcess::residentMegabytes).sum();
  }

  /// The size of all members' files.
  public long diskBytes() {
    return size(directory.toFile());
  }

  /// A file that has just been deleted counts as empty.
  private static long size(File file) {
    File[] children = file.listFiles();
    return children == null
        ? file.length()
        : Stream.of(children).mapToLong(BenchCluster::size).sum();
  }

  /// Waits until the members are idle for one window, or gives up.
  public void awaitRest(Duration window) {
    for (int poll = 0; poll < MAX_REST_POLLS; poll++) {
      double before = cpuSeconds();
      Pacing.pause(window);
      if (cpuSeconds() - before < REST_CPU_SHARE * window.toNanos() / 1e9) {
        return;
      }
    }
  }

  /// The seconds since a value of `System.nanoTime`.
  public static double secondsSince(long nanos) {
    return (System.nanoTime() - nanos) / 1e9;
  }

  @Override
  public void close() {
    remove();
    try {
      Runtime.getRuntime().removeShutdownHook(hook);
    } catch (IllegalStateException _) {
      // The JVM is already shutting down, so the hook is running.
    }
  }

  private synchronized void remove() {
    if (removed) {
      return;
    }
    removed = true;
    super.close();
    delete(directory);
  }

  private static void delete(Path directory) {
    try {
      FileTree.delete(directory);
    } catch (IOException e) {
      System.err.println("bench: cannot remove " + directory + ": " + e.getMessage());
    }
  }
}
