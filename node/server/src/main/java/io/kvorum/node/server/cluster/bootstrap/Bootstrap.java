package io.kvorum.node.server.cluster.bootstrap;

import static io.kvorum.node.config.StartFailure.configuration;

import io.kvorum.node.config.DiscoveryConfig;
import io.kvorum.node.config.ExitCode;
import io.kvorum.node.config.NodeConfig;
import io.kvorum.node.config.StartFailure;
import io.kvorum.node.config.Url;
import io.kvorum.node.datadir.DataDirectory;
import io.kvorum.node.datadir.InitialCluster;
import io.kvorum.node.datadir.MemberIds;
import io.kvorum.node.datadir.NamedMember;
import io.kvorum.node.datadir.StoredIdentity;
import io.kvorum.node.datadir.UrlComparison;
import io.kvorum.node.server.cluster.discovery.DiscoveredMember;
import io.kvorum.node.server.cluster.discovery.SrvDiscovery;
import io.kvorum.node.server.cluster.discovery.TokenDiscovery;
import io.kvorum.node.server.cluster.peer.ClusterProbe.Answer;
import io.kvorum.node.server.cluster.peer.DescribedCluster;
import io.kvorum.node.server.config.MemberConfig;
import io.kvorum.node.server.config.MemberConfig.BootstrapMode;
import io.kvorum.node.transport.logging.RateLimitedLog;
import java.net.URI;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import org.slf4j.LoggerFactory;

/// Decides the member's identity and how it gets its first log entry.
///
/// If the data directory belongs to a cluster, the `initial-` flags are ignored. Otherwise
/// `existing` joins the cluster that a running peer describes, and `new` forms the cluster in the
/// flags. `new` fails if a running peer says that this member ran before: its votes and
/// acknowledgements were lost with its data, so it must not return under the same id.
public final class Bootstrap {

  private final NodeConfig config;
  private final DataDirectory directory;
  private final Peers peers;
  private final UrlComparison comparison;
  private final ClusterInquiry.Timeouts timeouts;
  private final Finder finder;

  Bootstrap(
      NodeConfig config,
      DataDirectory directory,
      Peers peers,
      UrlComparison comparison,
      ClusterInquiry.Timeouts timeouts,
      Finder finder) {
    this.config = config;
    this.directory = directory;
    this.peers = peers;
    this.comparison = comparison;
    this.timeouts = timeouts;
    this.finder = finder;
  }

  public Bootstrap(NodeConfig config, DataDirectory directory, Peers peers) {
    this(
        config,
        directory,
        peers,
        UrlComparison.ofThisMachine(),
        ClusterInquiry.Timeouts.USUAL,
        Bootstrap::find);
  }

  /// Access to the other members before this one runs.
  public interface Peers {
    /// Starts telling callers that this member is bootstrapping this cluster and has no data.
    void announceBootstrap(long clusterId, long memberId);

    /// Asks a member to describe the cluster, trying each of its URLs once. See [ClusterProbe#ask].
    Answer ask(List<URI> peerUrls, long deadlineMillis, Predicate<Answer> isWanted);
  }

  /// Finds the other members of a new cluster.
  @FunctionalInterface
  interface Finder {
    /// Returns all members, including this one, in the format of `--initial-cluster`.
    String find(DiscoveryConfig discovery, DiscoveredMember self);
  }

  private static String find(DiscoveryConfig discovery, DiscoveredMember self) {
    return switch (discovery) {
      case DiscoveryConfig.Http http -> discoverWith(TokenDiscovery.at(http), self);
      case DiscoveryConfig.Registry registry -> discoverWith(TokenDiscovery.at(registry), self);
      case DiscoveryConfig.Dns dns -> SrvDiscovery.ofThisMachine().find(dns, self);
    };
  }

  private static String discoverWith(TokenDiscovery search, DiscoveredMember self) {
    try (search) {
      return search.find(self);
    }
  }

  /// The member's identity, and how it starts.
  public record Decision(MemberConfig.Identity identity, BootstrapMode bootstrapMode) {}

  /// Decides, and records the identity before anything else is written.
  public Decision decide() {
    Decision decision = directory.stored().map(this::resume).orElseGet(this::start);
    long expected = config.cluster().expectedClusterId();
    if (expected != 0 && expected != decision.identity().clusterId()) {
      throw configuration(
          "this member belongs to cluster "
              + MemberIds.text(decision.identity().clusterId())
              + ", which does not match --expect-cluster-id="
              + MemberIds.text(expected)
              + ": check --data-dir and the --initial-* flags");
    }
    if (directory.stored().isEmpty()) {
      directory.write(
          new StoredIdentity(
              decision.identity().clusterId(),
              decision.identity().memberId(),
              StoredIdentity.Stage.FORMING));
    }
    return decision;
  }

  private Decision resume(StoredIdentity stored) {
    var identity = new MemberConfig.Identity(stored.clusterId(), stored.memberId(), config.name());
    return switch (stored.stage()) {
      case FORMED -> {
        requirePresent();
        yield new Decision(identity, new BootstrapMode.Resume(config.cluster().alone()));
      }
      case OPENED -> {
        requirePresent();
        yield reopen(identity);
      }
      case FORMING -> restart(identity);
    };
  }

  private void requirePresent() {
    if (!directory.hasLog()) {
      throw new StartFailure(
          ExitCode.DAMAGED_LOG,
          "this member's write-ahead log is missing from "
              + directory.directories().log()
              + ": check --wal-dir; if it is lost, remove the member and add a new one");
    }
    if (!directory.hasState()) {
      throw new StartFailure(
          ExitCode.DAMAGED_STATE,
          "this member's state database is missing from "
              + directory.directories().state()
              + ": if it is lost, remove the member and add a new one");
    }
  }

  /// Repeats a first start that was interrupted before any peer heard from this member.
  private Decision restart(MemberConfig.Identity identity) {
    Decision again = start();
    if (again.identity().clusterId() != identity.clusterId()
        || again.identity().memberId() != identity.memberId()) {
      throw configuration(
          "the data directory "
              + directory.path()
              + " was created by member "
              + MemberIds.text(identity.memberId())
              + " of cluster "
              + MemberIds.text(identity.clusterId())
              + ", but the flags describe member "
              + MemberIds.text(again.identity().memberId())
              + " of cluster "
              + MemberIds.text(again.identity().clusterId())
              + ": use the flags of its first start, or another --data-dir");
    }
    return again;
  }

  /// Resumes a member that crashed after it opened its log but before it served clients. The flags
  /// and the peers provide the members to dial first.
  private Decision reopen(MemberConfig.Identity identity) {
    InitialCluster cluster = initialCluster();
    if (!config.cluster().joining()) {
      return new Decision(identity, new BootstrapMode.NewCluster(cluster.initialMembers()));
    }
    for (Answer.Known known : ask(cluster, new ClusterInquiry.Purpose.Find()).known()) {
      if (known.view().clusterId() == identity.clusterId()) {
        return new Decision(identity, new BootstrapMode.Join(known.view().members()));
      }
    }
    return new Decision(identity, new BootstrapMode.Resume(false));
  }

  private Decision start() {
    InitialCluster cluster = initialCluster();
    return config.cluster().joining() ? join(cluster) : form(cluster);
  }

  private InitialCluster initialCluster() {
    NodeConfig.Cluster flags = config.cluster();
    InitialCluster cluster =
        flags
            .discovery()
            .map(this::discovered)
            .orElseGet(() -> InitialCluster.parse(flags.initialMembers(), flags.token()));
    cluster.requireValid(config.name());
    return cluster;
  }

  private InitialCluster discovered(DiscoveryConfig discovery) {
    if (config.cluster().joining() && !(discovery instanceof DiscoveryConfig.Dns)) {
      throw configuration(
          "discovery URL should not be set when joining existing initial cluster: list its members"
              + " with --initial-cluster");
    }
    String token =
        switch (discovery) {
          case DiscoveryConfig.Http(URI url, _) -> url.toString();
          case DiscoveryConfig.Registry registry -> registry.token();
          case DiscoveryConfig.Dns _ -> config.cluster().token();
        };
    List<Url> urls = config.cluster().advertisePeerUrls();
    var self =
        new DiscoveredMember(MemberIds.text(MemberIds.member(urls, token)), config.name(), urls);
    return InitialCluster.parse(finder.find(discovery, self), token);
  }

  private Decision form(InitialCluster cluster) {
    cluster.requireAdvertised(config.name(), config.cluster().advertisePeerUrls(), comparison);
    long clusterId = cluster.clusterId();
    long memberId = cluster.memberId(config.name());
    peers.announceBootstrap(clusterId, memberId);
    awaitInitialMembers(cluster, clusterId, memberId);
    return new Decision(
        new MemberConfig.Identity(clusterId, memberId, config.name()),
        new BootstrapMode.NewCluster(cluster.initialMembers()));
  }

  /// Waits while peers of another cluster answer and no majority is ready for this one. Their
  /// machines may be rebuilt next. Nothing is recorded meanwhile, so wrong flags can be corrected.
  private void awaitInitialMembers(InitialCluster cluster, long clusterId, long memberId) {
    var warnings = new RateLimitedLog(LoggerFactory.getLogger(Bootstrap.class));
    while (true) {
      ClusterInquiry.Findings found =
          ask(cluster, new ClusterInquiry.Purpose.NewCluster(clusterId));
      found.known().forEach(known -> requireUnstarted(known.view(), clusterId, memberId));
      if (found.known().stream().anyMatch(known -> known.view().clusterId() == clusterId)) {
        return;
      }
      found.known().forEach(known -> requireNoPartOf(cluster, known));
      if (found.known().isEmpty() || found.majorityBootstraps()) {
        return;
      }
      Answer.Known foreignPeer = found.known().getFirst();
      warnings
          .atWarn()
          .addKeyValue("error", "cluster ID mismatch")
          .addKeyValue("remote-peer-url", foreignPeer.from())
          .addKeyValue("remote-peer-cluster-id", MemberIds.text(foreignPeer.view().clusterId()))
          .addKeyValue("local-member-cluster-id", MemberIds.text(clusterId))
          .log(
              "a peer belongs to another cluster; waiting until a majority starts this one."
                  + " If that is not the plan, check --initial-cluster and --initial-cluster-token");
      LockSupport.parkNanos(timeouts.objections().toNanos());
    }
  }

  /// A member's id follows from the token and its URLs. So a cluster that has only ids of these
  /// members was meant to be this one, and began with a shorter list, as when DNS is late.
  private static void requireNoPartOf(InitialCluster cluster, Answer.Known peer) {
    List<Long> ids = cluster.initialMembers().stream().map(NamedMember::memberId).toList();
    List<Long> running = peer.view().members().stream().map(NamedMember::memberId).toList();
    if (!running.isEmpty() && ids.containsAll(running)) {
      throw configuration(
          ("the peer at %s runs cluster %s, which has the same token but only %d of these %d"
                  + " members: add this member to it with 'member add', or choose another"
                  + " --initial-cluster-token to form a second cluster")
              .formatted(
                  peer.from(),
                  MemberIds.text(peer.view().clusterId()),
                  running.size(),
                  ids.size()));
    }
  }

  private ClusterInquiry.Findings ask(InitialCluster cluster, ClusterInquiry.Purpose purpose) {
    return new ClusterInquiry(peers, cluster, config.name(), purpose).make(timeouts);
  }

  /// Another cluster knows this id only if the token is the same. The member has then lost its data
  /// and its list of members has changed.
  private static void requireUnstarted(DescribedCluster view, long clusterId, long memberId) {
    requireNotRemoved(view, memberId);
    for (NamedMember member : view.members()) {
      if (member.memberId() == memberId) {
        if (!member.name().isEmpty()) {
          throw identityLost(memberId, view);
        }
        return;
      }
    }
    if (view.clusterId() == clusterId) {
      throw configuration(
          "member "
              + MemberIds.text(memberId)
              + " is not part of the running cluster "
              + MemberIds.text(clusterId)
              + ": add it with 'member add' and start it with --initial-cluster-state=existing");
    }
  }

  private Decision join(InitialCluster cluster) {
    ClusterInquiry.Findings found = ask(cluster, new ClusterInquiry.Purpose.Join());
    if (found.known().isEmpty()) {
      throw configuration(
          "cannot fetch cluster info from peer urls: could not retrieve cluster information"
              + " from the given URLs ("
              + (found.attempts().isEmpty()
                  ? "--initial-cluster names no other member"
                  : String.join("; ", found.attempts()))
              + ")");
    }
    return joined(cluster, found.known());
  }

  /// Joins the cluster that one of the answers describes. A lagging peer may not list this member
  /// yet. If any peer of that cluster lists it as started, the join fails.
  private Decision joined(InitialCluster cluster, List<Answer.Known> answers) {
    var decisions = new ArrayList<Decision>();
    var failures = new LinkedHashMap<Answer.Known, StartFailure>();
    for (Answer.Known answer : answers) {
      try {
        decisions.add(joined(cluster, answer.view()));
      } catch (StartFailure e) {
        failures.put(answer, e);
      }
    }
    failures.forEach((answer, failure) -> {
      if (decisions.isEmpty()
          || (failure.exitCode() != ExitCode.FATAL
              && answer.view().clusterId() == decisions.getFirst().identity().clusterId())) {
        throw failure;
      }
    });
    return decisions.getFirst();
  }

  private Decision joined(InitialCluster cluster, DescribedCluster view) {
    requireNotStartedBefore(cluster, view);
    NamedMember self = matched(cluster, view);
    requireNotRemoved(view, self.memberId());
    if (!self.name().isEmpty()) {
      throw identityLost(self.memberId(), view);
    }
    return new Decision(
        new MemberConfig.Identity(view.clusterId(), self.memberId(), config.name()),
        new BootstrapMode.Join(view.members()));
  }

  /// Fails if a started member has one of this member's URLs: this member has lost its data. This
  /// error takes precedence, because the flags may date from a time with other members.
  private void requireNotStartedBefore(InitialCluster cluster, DescribedCluster view) {
    List<String> own = cluster.urls(config.name()).stream().map(Url::text).toList();
    for (NamedMember member : view.members()) {
      if (!member.name().isEmpty() && own.stream().anyMatch(member.peerUrls()::contains)) {
        throw identityLost(member.memberId(), view);
      }
    }
  }

  /// Finds this member in the live list. The flags must list the URLs of every live member.
  private NamedMember matched(InitialCluster cluster, DescribedCluster view) {
    if (view.members().size() != cluster.members().size()) {
      throw configuration(
          "error validating peerURLs "
              + describe(view)
              + ": member count is unequal"
              + " (the cluster has "
              + view.members().size()
              + ", --initial-cluster names "
              + cluster.members().size()
              + "; "
              + advice(cluster, view)
              + ")");
    }
    NamedMember self = null;
    for (NamedMember member : view.members()) {
      String name = nameOf(cluster, member);
      if (name.equals(config.name())) {
        self = member;
      }
    }
    if (self == null) {
      throw configuration(
          "error validating peerURLs "
              + describe(view)
              + ": no member has the URLs that"
              + " --initial-cluster gives for "
              + config.name());
    }
    return self;
  }

  /// Returns advice for member lists of different lengths.
  private String advice(InitialCluster cluster, DescribedCluster view) {
    var live = view.members().stream().flatMap(member -> member.peerUrls().stream()).toList();
    if (cluster.urls(config.name()).stream().map(Url::text).noneMatch(live::contains)) {
      return "add this member with 'member add' first";
    }
    List<String> unmatched =
        cluster.members().entrySet().stream()
            .filter(named -> named.getValue().stream().map(Url::text).noneMatch(live::contains))
            .map(Map.Entry::getKey)
            .toList();
    return unmatched.isEmpty()
        ? "name every member that 'member list' shows"
        : "remove %s: the cluster has no member with these URLs"
            .formatted(String.join(", ", unmatched));
  }

  private String nameOf(InitialCluster cluster, NamedMember member) {
    for (var candidate : cluster.members().entrySet()) {
      List<String> urls = candidate.getValue().stream().map(Url::text).toList();
      if (comparison.same(member.peerUrls(), urls)) {
        return candidate.getKey();
      }
    }
    throw configuration(
        "error validating peerURLs: PeerURLs: no match found for existing member ("
            + MemberIds.text(member.memberId())
            + ", "
            + member.peerUrls()
            + "), last resolver error ("
            + comparison.lastError()
            + ")");
  }

  private static void requireNotRemoved(DescribedCluster view, long memberId) {
    if (view.removed().contains(memberId)) {
      throw StartFailure.removed();
    }
  }

  private static StartFailure identityLost(long memberId, DescribedCluster view) {
    return new StartFailure(
        ExitCode.IDENTITY_LOST,
        "member "
            + MemberIds.text(memberId)
            + " has already been bootstrapped in cluster "
            + MemberIds.text(view.clusterId())
            + ", but its data directory is empty: check --data-dir; if the data is lost,"
            + " remove the member and add a new one");
  }

  static List<URI> uris(List<Url> urls) {
    return urls.stream().map(url -> URI.create(url.text())).toList();
  }

  private static String describe(DescribedCluster view) {
    var members = new ArrayList<String>();
    view.members()
        .forEach(member ->
            members.add(
                MemberIds.text(member.memberId()) + "=" + String.join(",", member.peerUrls())));
    return "{ClusterID:"
        + MemberIds.text(view.clusterId())
        + " Members:["
        + String.join(" ", members)
        + "]}";
  }
}
