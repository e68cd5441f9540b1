package io.kvorum.node.server;

import com.sun.management.OperatingSystemMXBean;
import io.kvorum.node.config.ConfigNotice;
import io.kvorum.node.config.DiscoveryConfig;
import io.kvorum.node.config.ExitCode;
import io.kvorum.node.config.NodeConfig;
import io.kvorum.node.config.StartFailure;
import io.kvorum.node.config.V2ProxyConfig;
import io.kvorum.node.config.Version;
import io.kvorum.node.datadir.DamageRecord;
import io.kvorum.node.datadir.DataDirectory;
import io.kvorum.node.datadir.StopReason;
import io.kvorum.node.datadir.StopReasons;
import io.kvorum.node.net.limits.HeapBudget;
import io.kvorum.node.proxy.v2.ClusterFile;
import io.kvorum.node.proxy.v2.V2MemberLookup;
import io.kvorum.node.proxy.v2.V2Proxy;
import io.kvorum.node.server.cluster.bootstrap.Bootstrap;
import io.kvorum.node.server.cluster.discovery.FullClusterException;
import io.kvorum.node.server.cluster.discovery.TokenDiscovery;
import io.kvorum.node.server.cluster.peer.ClusterProbe;
import io.kvorum.node.server.cluster.peer.PeerPort;
import io.kvorum.node.server.config.MemberConfig;
import io.kvorum.node.server.http.metrics.MemberMetrics;
import io.kvorum.node.server.listener.ClientPorts;
import io.kvorum.node.server.member.Member;
import io.kvorum.node.server.pipeline.MemberEvents;
import io.kvorum.node.server.takeover.Takeover;
import io.kvorum.node.transport.limits.Flow;
import io.kvorum.node.transport.limits.Machine;
import io.kvorum.node.transport.logging.Protections;
import io.kvorum.node.transport.logging.RateLimitedLog;
import io.kvorum.node.transport.port.EarlySockets;
import io.kvorum.node.transport.port.EventLoops;
import io.kvorum.node.transport.process.ProcessExit;
import io.kvorum.node.transport.process.SystemdNotify;
import io.kvorum.node.transport.tls.NodeTls;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.URI;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.spi.LoggingEventBuilder;

/// One run of `kvorum node`: opens the data directory, starts a member or a v2 proxy, waits until
/// it stops, and chooses the exit code.
final class Node {

  private static final Logger log = LoggerFactory.getLogger("node");

  /// Lines in ten seconds. All reads of an overloaded member are slow.
  private static final int MAX_SLOW_READ_LINES = 20;

  private final NodeConfig config;
  private final Machine machine;
  private final Function<StartFailure, ExitCode> reasons;
  private final Member.Start start;
  private final ClusterProbe probe;
  private final CompletableFuture<End> end = new CompletableFuture<>();

  /// Whether start-up is complete.
  private volatile boolean started;

  private boolean isScratch;

  /// Why a run ends.
  private sealed interface End {
    record Asked(int signal) implements End {}

    record Stopped(StopReason reason) implements End {}

    record Aborted() implements End {}
  }

  /// @param reasons is told at once why the run fails, and returns the exit code
  Node(
      NodeConfig config,
      Machine machine,
      Member.Start start,
      ClusterProbe probe,
      Function<StartFailure, ExitCode> reasons) {
    this.machine = machine;
    this.reasons = reasons;
    this.config = config;
    this.start = start;
    this.probe = probe;
  }

  /// Requests a graceful stop. Returns false if the run is already stopping.
  boolean stop(int signal) {
    return end.complete(new End.Asked(signal));
  }

  /// Ends the run without a handover or a flush, as a kill ends a process.
  void abort() {
    end.complete(new End.Aborted());
  }

  /// Whether the node is still starting, perhaps waiting for discovery. It serves no clients yet,
  /// so it is safe to kill.
  boolean isStarting() {
    return !started;
  }

  /// Ends the run because of an unhandled failure.
  void fail(Throwable failure) {
    if (!end.complete(new End.Stopped(new StopReason.Defect(failure)))) {
      log.error("unexpected error", failure);
    }
  }

  /// Runs until it is stopped or stops itself.
  ExitCode run(List<ConfigNotice> notices) {
    announce(notices);
    try {
      ClusterFile known = ClusterFile.in(config.dataDirectory());
      if (known.exists()) {
        return forward(known.read());
      }
      return config.proxy().mode() == V2ProxyConfig.Mode.OFF
          ? runMember()
          : forward(initialMembers());
    } catch (IOException e) {
      return reasons.apply(
          StartFailure.ofDisk("cannot use the data directory " + config.dataDirectory(), e));
    } catch (RuntimeException | Error e) {
      return reasons.apply(StopReasons.ofDefect(e));
    }
  }

  /// Runs a member of the [WarmUp] until it is stopped. Its end is not that of the process.
  void runWarmUp() throws IOException {
    isScratch = true;
    var _ = runMember();
  }

  /// The kernel ends a member that exceeds its limit without a word in the member's log.
  private static void warnOfLittleMemory() {
    var system = (OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();
    long megabytes = system.getTotalMemorySize() >> 20;
    if (megabytes < HeapBudget.MIN_MEMORY_MEGABYTES) {
      log.warn(
          "the memory limit is {} MiB, but a member needs at least {} MiB; raise the limit, or the kernel may kill the member under load or during an exec probe",
          megabytes,
          HeapBudget.MIN_MEMORY_MEGABYTES);
    }
  }

  /// Runs a member, or a proxy if discovery finds the cluster full.
  private ExitCode runMember() throws IOException {
    if (!isScratch) {
      warnOfLittleMemory();
    }
    new Takeover(config.dataDirectory(), config.logDirectory()).maybeRun();
    String initialMembers;
    try (Member.Preparation _ = start.prepare();
        DataDirectory directory =
            DataDirectory.open(config.dataDirectory(), config.logDirectory());
        var early = new EarlySockets()) {
      var damage = new DamageRecord(directory, Version.product());
      if (config.cluster().ignoresDamage()) {
        damage.forget();
      }
      damage.check();
      // A new member rejects clients, because it may wait for its cluster without end.
      if (directory.isFormed()) {
        ClientPorts.listenEarly(config.listen(), early);
      }
      return run(directory, damage, early);
    } catch (FullClusterException full) {
      if (!config.proxy().fallback()
          || !(config.cluster().discovery().orElse(null) instanceof DiscoveryConfig.Http)) {
        throw StartFailure.configuration(String.valueOf(full.getMessage()));
      }
      initialMembers = full.initialMembers();
    }
    log.info("discovery: cluster is full; this process becomes a proxy of its members");
    return forward(peerUrls(initialMembers));
  }

  /// Returns the peer URLs of the members behind an explicitly configured proxy.
  private List<URI> initialMembers() {
    if (config.cluster().discovery().orElse(null) instanceof DiscoveryConfig.Http place) {
      try (TokenDiscovery search = TokenDiscovery.at(place)) {
        return peerUrls(search.observe());
      }
    }
    return peerUrls(config.cluster().initialMembers());
  }

  private static List<URI> peerUrls(String initialMembers) {
    return Stream.of(initialMembers.split(",", -1))
        .map(pair -> URI.create(pair.substring(pair.indexOf('=') + 1).strip()))
        .toList();
  }

  /// Runs a proxy until it is stopped.
  private ExitCode forward(List<URI> peerUrls) {
    if (Files.exists(config.dataDirectory().resolve("member").resolve("IDENTITY"))) {
      throw StartFailure.configuration(
          "invalid datadir; both member and proxy directories exist in " + config.dataDirectory());
    }
    NodeTls tls = NodeTls.load(config);
    try (V2Proxy _ =
        V2Proxy.start(
            config, peerUrls, tls.clients(), (url, millis) -> memberUrls(url, tls, millis))) {
      SystemdNotify.notifyReady();
      return switch (awaitEnd()) {
        case End.Asked(int signal) -> {
          ProcessExit.logSignal(signal);
          yield ExitCode.GRACEFUL;
        }
        case End.Stopped(StopReason reason) -> exitCode(reason);
        case End.Aborted() -> ExitCode.FATAL;
      };
    }
  }

  /// The URLs of all members, as the Kvorum member at this peer URL knows them.
  private Optional<V2MemberLookup.Urls> memberUrls(URI peerUrl, NodeTls tls, long millis) {
    if (probe.ask(
                List.of(peerUrl), tls.peers(), millis, ClusterProbe.Answer.Known.class::isInstance)
            instanceof ClusterProbe.Answer.Known known
        && !known.view().clientUrls().isEmpty()) {
      return Optional.of(
          new V2MemberLookup.Urls(
              Long.toHexString(known.view().clusterId()),
              known.view().members().stream()
                  .flatMap(member -> member.peerUrls().stream())
                  .map(URI::create)
                  .toList(),
              known.view().clientUrls().stream().map(URI::create).toList()));
    }
    return Optional.empty();
  }

  private void announce(List<ConfigNotice> notices) {
    for (ConfigNotice notice : notices) {
      (notice.warning() ? log.atWarn() : log.atInfo()).log(notice.text());
    }
    long admitted = machine.requests().replicatedBytes();
    if (admitted < config.limits().maxRequestBytes()) {
      log.warn(
          "--max-request-bytes is lowered to {}, the most that this member can replicate ({} while it is alone); a higher memory limit allows more, up to 60 MiB",
          admitted,
          config.limits().admittedRequestBytes(machine.requests()));
    }
    long shortfall =
        machine.heap().shortfallBytes(Math.min(admitted, config.limits().maxRequestBytes()));
    if (shortfall > 0) {
      log.warn(
          "the heap is {} MiB too small for all that this member may hold at once; raise the memory limit, or -Xmx if you have set it",
          Math.ceilDiv(shortfall, 1 << 20));
    }
    log.atInfo()
        .addKeyValue("version", Version.product())
        .addKeyValue("etcd-version", Version.ETCD_API)
        .addKeyValue("java", Runtime.version().toString())
        .addKeyValue("name", config.name())
        .addKeyValue("data-dir", config.dataDirectory())
        .addKeyValue("listen-peer-urls", config.listen().peerUrls())
        .addKeyValue("listen-client-urls", config.listen().clientUrls())
        .log("starting");
  }

  private ExitCode run(DataDirectory directory, DamageRecord damage, EarlySockets early)
      throws IOException {
    NodeTls tls = NodeTls.load(config);
    var metrics =
        new MemberMetrics(
            machine, config.extensiveMetrics(), config.comparisons(), config.dataDirectory());
    MemberConfig.Peers peers = MemberConfigs.peers(config, tls);
    try (EventLoops loops = EventLoops.startSharing("client-io", machine.cpus());
        var port =
            new PeerPort(machine, peers, config.limits().maxRequestBytes(), loops.shared())) {
      var listeners = new ClientPorts(machine, config, loops, metrics, tls.clients(), early);
      listeners.secureAdminPort(tls.admin());
      listeners.requirePortsFree();
      Bootstrap.Decision decision = decide(directory, new BootstrapPeers(tls, port));
      Member member;
      try {
        member =
            start.start(
                MemberConfigs.of(machine, config, decision, directory.directories(), peers, tls),
                port,
                new RecordingListeners(listeners, directory),
                new Events(directory, damage, metrics));
      } catch (StartFailure failure) {
        // Bootstrap's findings are not recorded: a log that is missing may only be mounted late.
        damage.maybeWrite(failure);
        throw failure;
      }
      try {
        listeners.openMetrics(member.status());
        log.atInfo()
            .addKeyValue("local-member-id", Long.toHexString(decision.identity().memberId()))
            .addKeyValue("initial-advertise-peer-urls", config.cluster().advertisePeerUrls())
            .addKeyValue("advertise-client-urls", config.cluster().advertiseClientUrls())
            .log("now serving peer/client/metrics");
      } catch (StartFailure taken) {
        fail(taken);
      }
      ExitCode code;
      try (var _ = WarmUp.begin(config.warmUp(), machine.heap(), member.status(), this::scratch)) {
        code = await(member);
      }
      listeners.close(0);
      return code;
    }
  }

  private Node scratch(NodeConfig flags) {
    var own = new Machine(machine.heap(), machine.cpus(), machine.clock(), new Protections());
    return new Node(flags, own, start, probe, _ -> ExitCode.FATAL);
  }

  /// Decides this member's identity and records it in the data directory.
  private Bootstrap.Decision decide(DataDirectory directory, Bootstrap.Peers peers) {
    Bootstrap.Decision decision = new Bootstrap(config, directory, peers).decide();
    log.atInfo()
        .addKeyValue("cluster-id", Long.toHexString(decision.identity().clusterId()))
        .addKeyValue("member-id", Long.toHexString(decision.identity().memberId()))
        .addKeyValue("bootstrap-mode", decision.bootstrapMode().getClass().getSimpleName())
        .log("determined the cluster ID and member ID");
    if (decision.bootstrapMode() instanceof MemberConfig.BootstrapMode.Resume
        && config.cluster().discovery().isPresent()) {
      log.warn("discovery is ignored: the data directory belongs to a cluster already");
    }
    return decision;
  }

  /// The peer calls that a member makes and answers during bootstrap.
  private final class BootstrapPeers implements Bootstrap.Peers {
    private final NodeTls tls;
    private final PeerPort port;

    BootstrapPeers(NodeTls tls, PeerPort port) {
      this.tls = tls;
      this.port = port;
    }

    @Override
    public void announceBootstrap(long clusterId, long memberId) {
      port.announceBootstrap(clusterId, memberId);
    }

    @Override
    public ClusterProbe.Answer ask(
        List<URI> peerUrls, long deadlineMillis, Predicate<ClusterProbe.Answer> isWanted) {
      if (end.getNow(null) instanceof End.Aborted) {
        throw StartFailure.configuration("the member was stopped before it had found its cluster");
      }
      return probe.ask(peerUrls, tls.peers(), deadlineMillis, isWanted);
    }
  }

  private ExitCode await(Member member) {
    return switch (awaitEnd()) {
      case End.Asked(int signal) -> {
        ProcessExit.logSignal(signal);
        log.atInfo().addKeyValue("name", config.name()).log("closing etcd server");
        member.close(!isScratch);
        log.info("stopped serving peer traffic");
        log.atInfo().addKeyValue("name", config.name()).log("closed etcd server");
        yield ExitCode.GRACEFUL;
      }
      case End.Stopped(StopReason reason) -> {
        // The reason comes first, because closing may hang.
        ExitCode code = exitCode(reason);
        member.close(false);
        yield code;
      }
      case End.Aborted() -> {
        member.close(false);
        yield ExitCode.FATAL;
      }
    };
  }

  private End awaitEnd() {
    started = true;
    return end.join();
  }

  private ExitCode exitCode(StopReason reason) {
    return reasons.apply(StopReasons.explain(reason));
  }

  /// Handles the member's events: durations for the metrics, and its stop.
  private final class Events implements MemberEvents {
    private final DataDirectory directory;
    private final DamageRecord damage;
    private final MemberMetrics metrics;
    private final RateLimitedLog slowReads = new RateLimitedLog(log, MAX_SLOW_READ_LINES);

    Events(DataDirectory directory, DamageRecord damage, MemberMetrics metrics) {
      this.damage = damage;
      this.directory = directory;
      this.metrics = metrics;
    }

    @Override
    public void opened() {
      directory.recordOpened();
    }

    @Override
    public void logSynced(int entries, long bytes, long nanos) {
      metrics.logSynced(bytes, nanos);
    }

    @Override
    public void readServed(long nanos, Flow client, Supplier<String> request) {
      if (nanos > config.slowApply().toNanos()) {
        tookTooLong(client.addTo(slowReads.atWarn()), nanos, config.slowApply())
            .addKeyValue("prefix", "read-only range ")
            .addKeyValue("request", request::get)
            .log("apply request took too long");
      }
    }

    @Override
    public void batchApplied(int entries, long nanos) {
      boolean slow = nanos > config.slowApply().toNanos();
      metrics.batchApplied(nanos, slow);
      if (slow) {
        tookTooLong(log.atWarn(), nanos, config.slowApply())
            .addKeyValue("entries", entries)
            .log("apply request took too long");
      }
    }

    private static LoggingEventBuilder tookTooLong(
        LoggingEventBuilder line, long nanos, Duration expected) {
      return line.addKeyValue("took", nanos / 1_000_000 + "ms")
          .addKeyValue("expected-duration", expected.toMillis() + "ms");
    }

    @Override
    public void stopping(StopReason reason) {
      if (reason instanceof StopReason.Removed) {
        directory.recordRemoved();
      }
      damage.maybeWrite(StopReasons.explain(reason));
      var _ = end.complete(new End.Stopped(reason));
    }
  }
}
