package io.kvorum.node.config;

import static io.kvorum.node.config.Flag.noEffect;
import static io.kvorum.node.config.Flag.works;
import static io.kvorum.node.config.FlagGroup.CLUSTERING;
import static io.kvorum.node.config.FlagGroup.KVORUM;
import static io.kvorum.node.config.ValueType.CLIENT_URLS;
import static io.kvorum.node.config.ValueType.LIST;
import static io.kvorum.node.config.ValueType.OPTIONAL_HTTP_URL;
import static io.kvorum.node.config.ValueType.OPTIONAL_ID;
import static io.kvorum.node.config.ValueType.PEER_URLS;
import static io.kvorum.node.config.ValueType.SWITCH;
import static io.kvorum.node.config.ValueType.TEXT;
import static io.kvorum.node.config.ValueType.choice;
import static io.kvorum.node.config.ValueType.duration;
import static io.kvorum.node.config.ValueType.whole;

import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/// The flags that say which cluster a member belongs to and how it finds the others.
final class ClusteringFlags {

  static final Flag<List<Url>> INITIAL_ADVERTISE_PEER_URLS =
      works(
          "initial-advertise-peer-urls",
          CLUSTERING,
          PEER_URLS,
          "http://localhost:2380",
          "Peer URLs that the other members use to reach this member.");
  static final Flag<String> AUTO_COMPACTION_RETENTION =
      works(
          "auto-compaction-retention",
          CLUSTERING,
          TEXT,
          "0",
          "History that auto compaction keeps: hours or a duration in periodic and pressure mode,"
              + " revisions in revision mode. 0 disables auto compaction.");
  static final Flag<String> AUTO_COMPACTION_MODE =
      works(
          "auto-compaction-mode",
          CLUSTERING,
          choice("periodic", "revision", "pressure", ""),
          "periodic",
          "periodic and revision compact all history beyond --auto-compaction-retention. pressure"
              + " compacts it only near the quota or the disk's capacity, and slows down writes"
              + " that would fill the store sooner.");
  static final Flag<String> INITIAL_CLUSTER =
      works(
          "initial-cluster",
          CLUSTERING,
          TEXT,
          "default=http://localhost:2380",
          "Initial members, as comma-separated name=peerURL pairs. Repeat the name"
              + " for a member with several URLs. Defaults to this member alone.");
  static final Flag<Optional<URI>> DISCOVERY =
      works(
          "discovery",
          CLUSTERING,
          OPTIONAL_HTTP_URL,
          "",
          "Discovery URL (API v2) at which the members of a new cluster find each"
              + " other. Replaces --initial-cluster.");
  static final Flag<Optional<URI>> DISCOVERY_PROXY =
      works(
          "discovery-proxy",
          CLUSTERING,
          OPTIONAL_HTTP_URL,
          "",
          "HTTP proxy for requests to the --discovery URL.");
  static final Flag<String> DISCOVERY_FALLBACK =
      works(
          "discovery-fallback",
          CLUSTERING,
          choice("exit", "proxy", ""),
          "",
          "What to do if --discovery finds the cluster full: proxy (become an HTTP"
              + " proxy, the default) or exit.");
  static final Flag<String> DISCOVERY_SRV =
      works(
          "discovery-srv",
          CLUSTERING,
          TEXT,
          "",
          "Domain whose SRV records _etcd-server-ssl._tcp (https) and"
              + " _etcd-server._tcp (http) list the members of a new cluster. Replaces"
              + " --initial-cluster.");
  static final Flag<String> DISCOVERY_SRV_NAME =
      works(
          "discovery-srv-name",
          CLUSTERING,
          TEXT,
          "",
          "Suffix for the SRV service names: NAME looks up _etcd-server-ssl-NAME._tcp"
              + " and _etcd-server-NAME._tcp.");
  static final Flag<String> DISCOVERY_TOKEN =
      works(
          "discovery-token",
          CLUSTERING,
          TEXT,
          "",
          "Discovery token (API v3) under which the members of a new cluster find"
              + " each other. Requires --discovery-endpoints.");
  static final Flag<List<String>> DISCOVERY_ENDPOINTS =
      works(
          "discovery-endpoints",
          CLUSTERING,
          LIST,
          "",
          "Endpoints of the discovery service, as host:port or URLs.");
  static final Flag<Duration> DISCOVERY_DIAL_TIMEOUT =
      discoveryDuration(
          "discovery-dial-timeout", "2s", "Timeout for connecting to the discovery service.");
  static final Flag<Duration> DISCOVERY_REQUEST_TIMEOUT =
      discoveryDuration(
          "discovery-request-timeout", "5s", "Timeout for a request to the discovery service.");
  static final Flag<Duration> DISCOVERY_KEEPALIVE_TIME =
      discoveryDuration(
          "discovery-keepalive-time",
          "2s",
          "Idle time before a keepalive ping to the discovery service; at least 10s."
              + " 0 disables pings.");
  static final Flag<Duration> DISCOVERY_KEEPALIVE_TIMEOUT =
      discoveryDuration(
          "discovery-keepalive-timeout",
          "6s",
          "Timeout for a keepalive ping to the discovery service.");
  static final Flag<Boolean> DISCOVERY_INSECURE_TRANSPORT =
      works(
          "discovery-insecure-transport",
          CLUSTERING,
          SWITCH,
          "true",
          "Connect to host:port endpoints of the discovery service without TLS,"
              + " unless another discovery flag sets up TLS.");
  static final Flag<Boolean> DISCOVERY_INSECURE_SKIP_TLS_VERIFY =
      works(
          "discovery-insecure-skip-tls-verify",
          CLUSTERING,
          SWITCH,
          "false",
          "Do not verify the discovery service's certificate (for tests only).");
  static final Flag<String> DISCOVERY_CERT =
      discoveryText(
          "discovery-cert", "PEM file with the client certificate for the discovery service.");
  static final Flag<String> DISCOVERY_KEY =
      discoveryText("discovery-key", "PEM file with that certificate's private key.");
  static final Flag<String> DISCOVERY_CACERT =
      discoveryText(
          "discovery-cacert",
          "PEM file with the CA certificates that verify the discovery service.");
  static final Flag<String> DISCOVERY_USER =
      discoveryText("discovery-user", "User for the discovery service, as name or name:password.");
  static final Flag<String> DISCOVERY_PASSWORD =
      discoveryText("discovery-password", "Password of --discovery-user.");
  static final Flag<String> INITIAL_CLUSTER_STATE =
      works(
          "initial-cluster-state",
          CLUSTERING,
          choice("new", "existing"),
          "new",
          "'new' forms a cluster, 'existing' joins one that already lists this member. Ignored"
              + " once the data directory belongs to a cluster.");
  static final Flag<String> INITIAL_CLUSTER_TOKEN =
      works(
          "initial-cluster-token",
          CLUSTERING,
          TEXT,
          "etcd-cluster",
          "Token that gives this cluster and its members different IDs from another"
              + " cluster with the same URLs.");
  static final Flag<List<Url>> ADVERTISE_CLIENT_URLS =
      works(
          "advertise-client-urls",
          CLUSTERING,
          text -> {
            if (text.isEmpty()) {
              throw new UnusableValueException("expected at least one URL");
            }
            return CLIENT_URLS.parse(text);
          },
          "http://localhost:2379",
          "Client URLs that the member publishes. Required when --listen-client-urls is set.");
  static final Flag<Boolean> STRICT_RECONFIG_CHECK =
      works(
          "strict-reconfig-check",
          CLUSTERING,
          SWITCH,
          "true",
          "Reject membership changes that would endanger the quorum.");
  static final Flag<Long> MAX_LEARNERS =
      works(
          "max-learners",
          CLUSTERING,
          whole(0, 1_000),
          "1",
          "Maximum number of learners in the cluster.");
  static final Flag<Long> EXPECT_CLUSTER_ID =
      works(
          "expect-cluster-id",
          KVORUM,
          OPTIONAL_ID,
          "",
          "Refuse to start unless the cluster has this ID (hexadecimal).");
  static final Flag<Boolean> IGNORE_DAMAGE =
      works(
          "ignore-damage",
          KVORUM,
          SWITCH,
          "false",
          "Start although an earlier run found damaged data, to read what is left. The member exits again when it meets the damage.");
  static final Flag<Long> MAX_FEATURE_LEVEL =
      works(
          "max-feature-level",
          KVORUM,
          whole(0, 1_000),
          "0",
          "Highest feature level that the cluster may reach, so that a rollback to an"
              + " older version stays possible. 0 means no limit.");

  static final List<Flag<?>> ALL =
      List.of(
          INITIAL_ADVERTISE_PEER_URLS,
          INITIAL_CLUSTER,
          INITIAL_CLUSTER_STATE,
          INITIAL_CLUSTER_TOKEN,
          ADVERTISE_CLIENT_URLS,
          DISCOVERY,
          DISCOVERY_PROXY,
          DISCOVERY_FALLBACK,
          DISCOVERY_SRV,
          DISCOVERY_SRV_NAME,
          DISCOVERY_TOKEN,
          DISCOVERY_ENDPOINTS,
          DISCOVERY_DIAL_TIMEOUT,
          DISCOVERY_REQUEST_TIMEOUT,
          DISCOVERY_KEEPALIVE_TIME,
          DISCOVERY_KEEPALIVE_TIMEOUT,
          DISCOVERY_INSECURE_TRANSPORT,
          DISCOVERY_INSECURE_SKIP_TLS_VERIFY,
          DISCOVERY_CERT,
          DISCOVERY_KEY,
          DISCOVERY_CACERT,
          DISCOVERY_USER,
          DISCOVERY_PASSWORD,
          STRICT_RECONFIG_CHECK,
          noEffect("pre-vote", CLUSTERING, SWITCH, "true", "pre-vote is always enabled"),
          AUTO_COMPACTION_RETENTION,
          AUTO_COMPACTION_MODE,
          MAX_LEARNERS,
          noEffect(
              "v2-deprecation",
              CLUSTERING,
              choice(
                  "not-yet", "write-only", "write-only-skip-check", "write-only-drop-data", "gone"),
              "write-only",
              "there is no v2 data to deprecate"),
          EXPECT_CLUSTER_ID,
          IGNORE_DAMAGE,
          MAX_FEATURE_LEVEL);

  private ClusteringFlags() {}

  private static Flag<Duration> discoveryDuration(String name, String defaultText, String help) {
    return works(name, CLUSTERING, duration(Duration.ZERO), defaultText, help);
  }

  private static Flag<String> discoveryText(String name, String help) {
    return works(name, CLUSTERING, TEXT, "", help);
  }
}
