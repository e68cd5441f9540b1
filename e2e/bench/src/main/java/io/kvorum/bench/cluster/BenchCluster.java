package io.kvorum.bench.cluster;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.kvorum.bench.load.Connections;
import io.kvorum.bench.load.LoadEndpoint;
import io.kvorum.bench.load.SecurityOptions;
import io.kvorum.node.proto.etcd.ClusterGrpc;
import io.kvorum.node.proto.etcd.CompactionRequest;
import io.kvorum.node.proto.etcd.KVGrpc;
import io.kvorum.node.proto.etcd.MaintenanceGrpc;
import io.kvorum.node.proto.etcd.MemberAddRequest;
import io.kvorum.node.proto.etcd.PutRequest;
import io.kvorum.node.proto.etcd.RangeRequest;
import io.kvorum.node.proto.etcd.StatusRequest;
import io.kvorum.node.proto.etcd.StatusResponse;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// A new cluster on this machine. Closing it, or exiting, kills its processes and deletes its data.
public final class BenchCluster implements AutoCloseable {

  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);
  private static final long CATCH_UP_NANOS = TimeUnit.MINUTES.toNanos(5);
  private static final long SNAPSHOT_SECONDS = 300;

  /// About ten seconds of polls, for the first election.
  private static final int ELECTION_POLLS = 500;

  /// Members count as idle when they stay below this share of a CPU. Three members that only
  /// exchange heartbeats use a few percent.
  private static final double REST_CPU_SHARE = 0.15;

  private static final long REST_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
  private static final long MAX_REST_NANOS = TimeUnit.SECONDS.toNanos(20);

  private final SystemUnderTest contender;
  private final long quotaBytes;
  private final Path folder;
  private final Optional<BlockDevice> device;
  private final Optional<BenchCertificates> certificates;
  private final SecurityOptions security;
  private final MemberPolling polling;
  private final List<String> peers = new ArrayList<>();
  private final List<ServerProcess> members = new ArrayList<>();
  private final Thread hook = new Thread(this::remove, "remove-cluster");
  private final double secondsToFirstWrite;
  private boolean removed;

  /// Starts the members and waits until each of them accepts writes.
  public BenchCluster(SystemUnderTest contender, int size, Path base, long quotaBytes) {
    this.contender = contender;
    this.quotaBytes = quotaBytes;
    try {
      folder = Files.createTempDirectory(Files.createDirectories(base), contender.name() + "-");
    } catch (IOException e) {
      throw new UncheckedIOException("cannot create a directory in " + base, e);
    }
    device = BlockDevice.of(folder);
    Runtime.getRuntime().addShutdownHook(hook);
    try {
      certificates =
          contender.tls() ? Optional.of(new BenchCertificates(folder)) : Optional.empty();
      security = certificates.map(BenchCertificates::client).orElseGet(SecurityOptions::new);
      polling = new MemberPolling(security);
      IntStream.range(0, size).forEach(_ -> peers.add(newPeer()));
      long begun = System.nanoTime();
      IntStream.range(0, size).forEach(i -> launch(i, "new"));
      members.forEach(member -> polling.await(member, BenchCluster::put));
      secondsToFirstWrite = (System.nanoTime() - begun) / 1e9;
    } catch (RuntimeException e) {
      close();
      throw e;
    }
  }

  private String newPeer() {
    return contender.peerScheme() + "://127.0.0.1:" + ServerProcess.freePort();
  }

  private void launch(int number, String state) {
    var endpoint = new LoadEndpoint("127.0.0.1", ServerProcess.freePort());
    String cluster =
        IntStream.range(0, peers.size())
            .mapToObj(i -> "m" + i + "=" + peers.get(i))
            .collect(Collectors.joining(","));
    var command = new ArrayList<>(contender.command());
    command.addAll(
        List.of(
            "--name=m" + number,
            "--data-dir=" + folder.resolve("m" + number),
            "--listen-client-urls=" + url(endpoint),
            "--advertise-client-urls=" + url(endpoint),
            "--listen-peer-urls=" + peers.get(number),
            "--initial-advertise-peer-urls=" + peers.get(number),
            "--initial-cluster=" + cluster,
            "--initial-cluster-state=" + state,
            "--initial-cluster-token=bench",
            "--quota-backend-bytes=" + quotaBytes));
    certificates.ifPresent(files -> command.addAll(files.memberFlags()));
    synchronized (this) {
      if (!removed) {
        members.add(
            new ServerProcess(command, endpoint, folder, folder.resolve("m" + number + ".out")));
      }
    }
  }

  private String url(LoadEndpoint endpoint) {
    return contender.clientScheme() + "://" + endpoint;
  }

  private static Object put(Channel channel) {
    return KVGrpc.newBlockingStub(channel)
        .withDeadlineAfter(2, TimeUnit.SECONDS)
        .put(PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("ready")).build());
  }

  private static Object linearizableRead(Channel channel) {
    return KVGrpc.newBlockingStub(channel)
        .withDeadlineAfter(20, TimeUnit.SECONDS)
        .range(RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("ready")).build());
  }

  /// The time from starting the processes until every member had accepted a put.
  public double secondsToFirstWrite() {
    return secondsToFirstWrite;
  }

  public ServerProcess member(int number) {
    return members.get(number);
  }

  /// Restarts a stopped member.
  ///
  /// @return the seconds until it has answered a linearizable read
  public double restart(int number) {
    long begun = System.nanoTime();
    ServerProcess member = members.get(number);
    synchronized (this) {
      if (!removed) {
        member.start();
      }
    }
    var _ = polling.await(member, BenchCluster::linearizableRead);
    return (System.nanoTime() - begun) / 1e9;
  }

  /// Saves a snapshot of the first member with `etcdctl`.
  ///
  /// @return the seconds that it took
  public double saveSnapshot() {
    Path file = folder.resolve("snapshot.db");
    var command = new ArrayList<>(List.of("etcdctl", "snapshot", "save", file.toString()));
    command.add("--endpoints=" + url(members.getFirst().endpoint()));
    certificates.ifPresent(files -> command.addAll(files.etcdctlFlags()));
    var builder =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(folder.resolve("snapshot.out").toFile());
    builder.environment().put("ETCDCTL_API", "3");
    long begun = System.nanoTime();
    try {
      Process process = builder.start();
      if (!process.waitFor(SNAPSHOT_SECONDS, TimeUnit.SECONDS) || process.exitValue() != 0) {
        process.destroyForcibly();
        throw new IllegalStateException(
            "etcdctl snapshot save failed: " + Files.readString(folder.resolve("snapshot.out")));
      }
      double seconds = (System.nanoTime() - begun) / 1e9;
      Files.delete(file);
      return seconds;
    } catch (IOException e) {
      throw new UncheckedIOException("cannot run etcdctl", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted while saving a snapshot", e);
    }
  }

  /// Adds a member and starts it. A client writes meanwhile: in an idle cluster, a member of etcd
  /// 3.6 that joins by a snapshot never begins to serve.
  ///
  /// @return the seconds until it has applied everything the leader had when it was added
  public double addMember() {
    LoadEndpoint leader = leader();
    int number = members.size();
    String peer = newPeer();
    long wanted = status(leader).getRaftAppliedIndex();
    long begun = askToAdd(leader, peer);
    peers.add(peer);
    launch(number, "existing");
    ServerProcess added = members.get(number);
    try (var _ = new Trickle(polling.open(leader), BenchCluster::put)) {
      while (polling.await(added, BenchCluster::askStatus).getRaftAppliedIndex() < wanted) {
        if (System.nanoTime() - begun > CATCH_UP_NANOS) {
          throw new IllegalStateException("the added member did not catch up in time");
        }
        LockSupport.parkNanos(POLL_NANOS);
      }
    }
    double seconds = (System.nanoTime() - begun) / 1e9;
    if (count(added.endpoint()) != count(leader)) {
      throw new IllegalStateException("the added member's key count differs from the leader's");
    }
    return seconds;
  }

  /// Retries, because a cluster rejects membership changes until its members have been connected
  /// for a few seconds.
  ///
  /// @return when the successful request was sent
  private long askToAdd(LoadEndpoint leader, String peer) {
    for (int attempt = 1; ; attempt++) {
      long asked = System.nanoTime();
      try {
        var _ =
            polling.once(
                leader,
                channel ->
                    ClusterGrpc.newBlockingStub(channel)
                        .withDeadlineAfter(20, TimeUnit.SECONDS)
                        .memberAdd(MemberAddRequest.newBuilder().addPeerURLs(peer).build()));
        return asked;
      } catch (StatusRuntimeException e) {
        if (e.getStatus().getCode() != Status.Code.UNAVAILABLE || attempt == ELECTION_POLLS) {
          throw new IllegalStateException("cannot add a member: " + e.getStatus(), e);
        }
        LockSupport.parkNanos(POLL_NANOS);
      }
    }
  }

  /// Compacts the history up to a revision, unless that is 0.
  ///
  /// @return the current revision
  public long compact(long revision) {
    LoadEndpoint leader = leader();
    if (revision > 0) {
      var request = CompactionRequest.newBuilder().setRevision(revision).build();
      var _ =
          polling.once(
              leader,
              channel ->
                  KVGrpc.newBlockingStub(channel)
                      .withDeadlineAfter(1, TimeUnit.MINUTES)
                      .compact(request));
    }
    return status(leader).getHeader().getRevision();
  }

  private long count(LoadEndpoint endpoint) {
    return polling.once(
        endpoint,
        channel ->
            KVGrpc.newBlockingStub(channel)
                .withDeadlineAfter(20, TimeUnit.SECONDS)
                .range(
                    RangeRequest.newBuilder()
                        .setKey(ByteString.copyFrom(new byte[1]))
                        .setRangeEnd(ByteString.copyFrom(new byte[1]))
                        .setCountOnly(true)
                        .setSerializable(true)
                        .build())
                .getCount());
  }

  private StatusResponse status(LoadEndpoint endpoint) {
    return polling.once(endpoint, BenchCluster::askStatus);
  }

  private static StatusResponse askStatus(Channel channel) {
    return MaintenanceGrpc.newBlockingStub(channel)
        .withDeadlineAfter(2, TimeUnit.SECONDS)
        .status(StatusRequest.getDefaultInstance());
  }

  /// Opens connections to the current leader.
  public Connections connectToLeader(int count) {
    return new Connections(List.of(leader()), count, security).open();
  }

  /// What a client needs to connect to the members.
  public SecurityOptions security() {
    return security;
  }

  /// The current leader.
  public LoadEndpoint leader() {
    return members.get(indexOfLeader()).endpoint();
  }

  public int indexOfLeader() {
    for (int poll = 0; poll < ELECTION_POLLS; poll++) {
      for (int i = 0; i < members.size(); i++) {
        try {
          StatusResponse status = status(members.get(i).endpoint());
          if (status.getLeader() == status.getHeader().getMemberId()) {
            return i;
          }
        } catch (StatusRuntimeException _) {
          // The member may be busy. Try the others, and poll again.
        }
      }
      LockSupport.parkNanos(POLL_NANOS);
    }
    throw new IllegalStateException("the cluster has no leader");
  }

  public List<LoadEndpoint> endpoints() {
    return members.stream().map(ServerProcess::endpoint).toList();
  }

  /// A connection to each member; the caller closes them.
  public List<ManagedChannel> openChannels() {
    return endpoints().stream().map(polling::open).toList();
  }

  public double cpuSeconds() {
    return members.stream().mapToDouble(ServerProcess::cpuSeconds).sum();
  }

  /// Waits until the members are idle, or for 20 seconds.
  public void awaitRest() {
    long begun = System.nanoTime();
    double looked = cpuSeconds();
    while (System.nanoTime() - begun < MAX_REST_NANOS) {
      LockSupport.parkNanos(REST_NANOS);
      double now = cpuSeconds();
      if (now - looked < REST_CPU_SHARE * REST_NANOS / 1e9) {
        return;
      }
      looked = now;
    }
  }

  public double residentMegabytes() {
    return members.stream().mapToDouble(ServerProcess::residentMegabytes).sum();
  }

  /// The bytes that all processes have written to the members' disk, if that is known.
  public OptionalDouble writtenBytes() {
    return device
        .map(disk -> OptionalDouble.of((double) disk.writtenBytes()))
        .orElse(OptionalDouble.empty());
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
    removed = true;
    members.forEach(ServerProcess::kill);
    if (!Files.exists(folder)) {
      return;
    }
    try (Stream<Path> files = Files.walk(folder)) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    } catch (IOException e) {
      System.err.println("bench: cannot remove " + folder + ": " + e.getMessage());
    }
  }
}
