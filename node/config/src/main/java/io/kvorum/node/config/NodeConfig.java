package io.kvorum.node.config;

import io.kvorum.node.net.http.BrowserGuard;
import io.kvorum.node.net.limits.RequestLimit;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// The validated configuration of one process.
///
/// @param name the member's name
/// @param dataDirectory the root of the member's files
/// @param logDirectory the write-ahead log's directory; inside the data directory by default
/// @param listen the listen addresses
/// @param cluster the cluster to form or join
/// @param calls the limits of a client connection
/// @param clientTls the TLS settings for clients
/// @param peerTls the TLS settings for peers
/// @param logging the log level, format and outputs
/// @param audit what the audit log records
/// @param extensiveMetrics whether every gRPC method has a latency histogram
/// @param http the allowed HTTP hosts, origins and APIs
/// @param slowApply how long applying a batch may take before it is logged
/// @param timing the tick and timeouts
/// @param limits the limits of requests and membership
/// @param memoryRequestBytes the memory that is reserved for the member; 0 if unknown
/// @param warmUp how long the member may warm up before it is ready; zero for not at all
/// @param comparisons when the member compares its state with the other members'
/// @param auth the authentication settings
/// @param proxy the v2 proxy settings
public record NodeConfig(
    String name,
    Path dataDirectory,
    Path logDirectory,
    Listen listen,
    Cluster cluster,
    Calls calls,
    TlsFiles clientTls,
    TlsFiles peerTls,
    Logging logging,
    AuditLevel audit,
    boolean extensiveMetrics,
    Http http,
    Duration slowApply,
    Timing timing,
    Limits limits,
    long memoryRequestBytes,
    Duration warmUp,
    Comparisons comparisons,
    AuthSettings auth,
    V2ProxyConfig proxy) {

  /// Returns the guard of the client ports. It knows every name in the member's own URLs.
  public BrowserGuard browserGuard() {
    List<String> ownHosts =
        Stream.of(
                cluster.advertiseClientUrls(),
                cluster.advertisePeerUrls(),
                listen.clientUrls(),
                listen.clientHttpUrls(),
                listen.metricsUrls())
            .flatMap(List::stream)
            .map(Url::host)
            .toList();
    return new BrowserGuard(http.origins(), http.hosts(), ownHosts);
  }

  /// Where the process listens.
  ///
  /// @param clientUrls gRPC, and also HTTP if `clientHttpUrls` is empty
  /// @param clientHttpUrls HTTP only
  /// @param metricsUrls health and metrics only
  /// @param adminUrls gRPC under the peers' certificates
  public record Listen(
      List<Url> peerUrls,
      List<Url> clientUrls,
      List<Url> clientHttpUrls,
      List<Url> metricsUrls,
      List<Url> adminUrls,
      boolean reusePort) {
    public Listen {
      peerUrls = List.copyOf(peerUrls);
      clientUrls = List.copyOf(clientUrls);
      clientHttpUrls = List.copyOf(clientHttpUrls);
      metricsUrls = List.copyOf(metricsUrls);
      adminUrls = List.copyOf(adminUrls);
    }
  }

  /// Which cluster the member forms or joins.
  ///
  /// @param initialMembers the text of `--initial-cluster`; read only while there is no data
  /// @param discovery how the members of a new cluster find each other, if they are not listed
  /// @param joining whether the cluster already exists
  /// @param expectedClusterId 0 means any
  /// @param alone whether a member with data continues as the only one (`--force-new-cluster`)
  public record Cluster(
      List<Url> advertisePeerUrls,
      List<Url> advertiseClientUrls,
      String initialMembers,
      Optional<DiscoveryConfig> discovery,
      boolean joining,
      String token,
      long expectedClusterId,
      boolean alone,
      boolean ignoresDamage) {
    public Cluster {
      advertisePeerUrls = List.copyOf(advertisePeerUrls);
      advertiseClientUrls = List.copyOf(advertiseClientUrls);
    }
  }

  /// The limits of a client connection. A zero interval or timeout disables pings.
  public record Calls(
      int maxConcurrent, Duration pingMinTime, Duration pingInterval, Duration pingTimeout) {}

  /// The allowed HTTP hosts, origins and APIs.
  ///
  /// @param hosts the value of `--host-whitelist`
  /// @param origins the origins allowed by CORS
  /// @param gateway whether the JSON gateway is enabled
  public record Http(List<String> hosts, List<String> origins, boolean gateway, boolean v2) {
    public Http {
      hosts = List.copyOf(hosts);
      origins = List.copyOf(origins);
    }
  }

  /// Ticks and timeouts.
  ///
  /// @param tickMillis one tick, which is also the heartbeat interval
  /// @param electionTicks the shortest election timeout
  /// @param hastensFirstElection whether the first election timeout after a start is shortened
  /// @param requestTimeoutMillis how long a request may wait
  /// @param watchProgressInterval the interval of progress notifications to idle watchers
  public record Timing(
      int tickMillis,
      int electionTicks,
      boolean hastensFirstElection,
      long requestTimeoutMillis,
      Duration watchProgressInterval) {}

  /// The limits that affect clients.
  ///
  /// @param quotaBytes the storage quota; 0 for the default, negative for none
  /// @param maxRequestBytes the maximum size of a command
  /// @param maxTxnOperations the maximum number of operations in a transaction
  /// @param maxLearners the maximum number of learners
  /// @param strictReconfiguration whether to reject membership changes that endanger the quorum
  /// @param catchUpEntries entries kept in the log for slow followers
  /// @param retention how much history auto compaction keeps
  /// @param maxFeatureLevel the highest feature level that this member offers; 0 for no limit
  public record Limits(
      long quotaBytes,
      int maxRequestBytes,
      int maxTxnOperations,
      int maxLearners,
      boolean strictReconfiguration,
      int catchUpEntries,
      Retention retention,
      int maxFeatureLevel) {
    /// Lowers [#maxRequestBytes] to what fits in a member that is alone.
    public int admittedRequestBytes(RequestLimit fitting) {
      return (int) Math.min(maxRequestBytes, fitting.aloneBytes());
    }
  }

  /// When a member compares its state with the other members'.
  ///
  /// @param beforeServing whether to compare at start, before serving clients
  /// @param byItself whether to compare after starts and compactions, if that is cheap
  /// @param interval a fixed interval, regardless of cost; 0 for none
  public record Comparisons(boolean beforeServing, boolean byItself, Duration interval) {}

  /// The log level, format and outputs.
  public record Logging(Level level, boolean console, List<String> outputs) {
    public Logging {
      outputs = List.copyOf(outputs);
    }

    /// etcd's log levels, with its fatal levels merged into one.
    public enum Level {
      DEBUG,
      INFO,
      WARN,
      ERROR,
      FATAL
    }
  }
}
