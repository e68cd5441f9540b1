package io.kvorum.node.config;

import static io.kvorum.node.config.Flag.noEffect;
import static io.kvorum.node.config.Flag.works;
import static io.kvorum.node.config.FlagGroup.MEMBER;
import static io.kvorum.node.config.ValueType.CLIENT_URLS;
import static io.kvorum.node.config.ValueType.OPTIONAL_URLS;
import static io.kvorum.node.config.ValueType.PEER_URLS;
import static io.kvorum.node.config.ValueType.SWITCH;
import static io.kvorum.node.config.ValueType.TEXT;
import static io.kvorum.node.config.ValueType.duration;
import static io.kvorum.node.config.ValueType.orDefault;
import static io.kvorum.node.config.ValueType.whole;

import java.time.Duration;
import java.util.List;

/// The member's basic flags: directories, listen addresses and limits.
final class MemberFlags {

  private static final long MAX_MILLIS = 3_600_000;
  private static final long UINT32_MAX = 4_294_967_295L;
  private static final Duration PEER_TIMEOUT_MIN = Duration.ofSeconds(5);

  static final Flag<String> NAME =
      works("name", MEMBER, TEXT, "default", "Human-readable name of this member.");
  static final Flag<String> DATA_DIR =
      works("data-dir", MEMBER, TEXT, "", "Path of the data directory. Defaults to ${name}.etcd.");
  static final Flag<String> WAL_DIR =
      works(
          "wal-dir",
          MEMBER,
          TEXT,
          "",
          "Path of the write-ahead log's directory. Defaults to member/log in the data directory.");
  static final Flag<Long> SNAPSHOT_COUNT =
      noEffect(
          "snapshot-count",
          MEMBER,
          whole(1, Long.MAX_VALUE),
          "10000",
          "the state is flushed when it reaches a size limit, or after 200000 applied entries");
  static final Flag<Long> HEARTBEAT_INTERVAL =
      works(
          "heartbeat-interval",
          MEMBER,
          whole(0, MAX_MILLIS),
          "100",
          "Interval between the leader's heartbeats, in milliseconds.");
  static final Flag<Long> ELECTION_TIMEOUT =
      works(
          "election-timeout",
          MEMBER,
          whole(0, MAX_MILLIS),
          "1000",
          "Time without a leader before a member starts an election, in milliseconds.");
  static final Flag<Boolean> INITIAL_ELECTION_TICK_ADVANCE =
      works(
          "initial-election-tick-advance",
          MEMBER,
          SWITCH,
          "true",
          "Shorten the first election timeout after a start, once a majority is connected.");
  static final Flag<List<Url>> LISTEN_PEER_URLS =
      works(
          "listen-peer-urls",
          MEMBER,
          PEER_URLS,
          "http://localhost:2380",
          "URLs to listen on for peer traffic. While a cluster migrates to TLS, list"
              + " one address with both http and https; plaintext peers then need no"
              + " certificate.");
  static final Flag<List<Url>> LISTEN_CLIENT_URLS =
      works(
          "listen-client-urls",
          MEMBER,
          CLIENT_URLS,
          "http://localhost:2379",
          "URLs to listen on for clients: gRPC and HTTP on the same port.");
  static final Flag<List<Url>> LISTEN_CLIENT_HTTP_URLS =
      works(
          "listen-client-http-urls",
          MEMBER,
          OPTIONAL_URLS,
          "",
          "URLs to listen on for HTTP only. If set, the client URLs serve only gRPC.");
  static final Flag<List<Url>> LISTEN_ADMIN_URLS =
      works(
          "listen-admin-urls",
          MEMBER,
          OPTIONAL_URLS,
          "",
          "https URLs on which a peer certificate has all permissions, whatever the users are. They serve only gRPC.");
  static final Flag<Boolean> ENABLE_GRPC_GATEWAY =
      works(
          "enable-grpc-gateway",
          MEMBER,
          SWITCH,
          "true",
          "Also serve the API as JSON over HTTP, under /v3/.");
  static final Flag<Boolean> ENABLE_V2 =
      works(
          "enable-v2",
          MEMBER,
          SWITCH,
          "false",
          "Serve etcd's API v2 (keys, members, statistics) over HTTP, under /v2/.");
  static final Flag<Long> QUOTA_BACKEND_BYTES =
      works(
          "quota-backend-bytes",
          MEMBER,
          whole(Long.MIN_VALUE, Long.MAX_VALUE),
          "0",
          "Raise an alarm when the store grows beyond this many bytes; 0 means 2 GiB, negative"
              + " means never.");
  static final Flag<Long> MAX_TXN_OPS =
      works(
          "max-txn-ops",
          MEMBER,
          whole(1, Integer.MAX_VALUE),
          "128",
          "Maximum number of operations in a transaction.");
  static final Flag<Long> MAX_REQUEST_BYTES =
      works(
          "max-request-bytes",
          MEMBER,
          whole(1, Integer.MAX_VALUE - (1 << 20)),
          "1572864",
          "Maximum size of a client request in bytes. Above 2 MiB, the memory limits it too: to about 12 MiB with 1 GiB and several members.");
  static final Flag<Long> MAX_CONCURRENT_STREAMS =
      works(
          "max-concurrent-streams",
          MEMBER,
          whole(1, UINT32_MAX),
          "4294967295",
          "Maximum number of concurrent streams on one client connection. The heap"
              + " limits it too: one stream per 32 kB.");
  static final Flag<Duration> GRPC_KEEPALIVE_MIN_TIME =
      works(
          "grpc-keepalive-min-time",
          MEMBER,
          duration(Duration.ZERO),
          "5s",
          "Minimum interval between a client's pings. A TLS port that also serves HTTP has none.");
  static final Flag<Duration> GRPC_KEEPALIVE_INTERVAL =
      works(
          "grpc-keepalive-interval",
          MEMBER,
          duration(Duration.ZERO),
          "2h",
          "Idle time before a client is pinged. 0 disables pings.");
  static final Flag<Duration> GRPC_KEEPALIVE_TIMEOUT =
      works(
          "grpc-keepalive-timeout",
          MEMBER,
          duration(Duration.ZERO),
          "20s",
          "Timeout for a ping to a client. 0 disables pings.");
  static final Flag<Boolean> SOCKET_REUSE_PORT =
      works("socket-reuse-port", MEMBER, SWITCH, "false", "Set SO_REUSEPORT on listeners.");
  static final Flag<String> FEATURE_GATES =
      works(
          "feature-gates",
          MEMBER,
          TEXT,
          "",
          "Comma-separated Gate=bool pairs. " + FeatureGates.help());
  static final Flag<Boolean> VERSION =
      works("version", MEMBER, SWITCH, "false", "Print the version and exit.");
  static final Flag<String> CONFIG_FILE =
      works(
          "config-file",
          MEMBER,
          TEXT,
          "",
          "Path of a YAML file with the configuration; all other flags and variables are then"
              + " ignored.");

  static final List<Flag<?>> ALL =
      List.of(
          NAME,
          DATA_DIR,
          WAL_DIR,
          SNAPSHOT_COUNT,
          HEARTBEAT_INTERVAL,
          ELECTION_TIMEOUT,
          INITIAL_ELECTION_TICK_ADVANCE,
          LISTEN_PEER_URLS,
          LISTEN_CLIENT_URLS,
          LISTEN_CLIENT_HTTP_URLS,
          LISTEN_ADMIN_URLS,
          noEffect(
              "max-snapshots",
              MEMBER,
              whole(0, UINT32_MAX),
              "5",
              "the member keeps no snapshot files"),
          noEffect(
              "max-wals",
              MEMBER,
              whole(0, UINT32_MAX),
              "5",
              "the log is trimmed automatically; see --snapshot-catchup-entries"),
          noEffect(
              "memory-mlock",
              MEMBER,
              SWITCH,
              "false",
              "a JVM cannot lock its pages; run it in a cgroup without swap"),
          QUOTA_BACKEND_BYTES,
          noEffect(
              "backend-bbolt-freelist-type",
              MEMBER,
              orDefault(ValueType.choice("map", "array")),
              "map",
              "the state is kept by RocksDB, not bbolt"),
          noEffect(
              "backend-batch-interval",
              MEMBER,
              duration(Duration.ZERO),
              "0",
              "each committed batch is applied at once"),
          noEffect(
              "backend-batch-limit",
              MEMBER,
              whole(0, Integer.MAX_VALUE),
              "0",
              "each committed batch is applied at once"),
          MAX_TXN_OPS,
          MAX_REQUEST_BYTES,
          MAX_CONCURRENT_STREAMS,
          GRPC_KEEPALIVE_MIN_TIME,
          GRPC_KEEPALIVE_INTERVAL,
          GRPC_KEEPALIVE_TIMEOUT,
          ENABLE_GRPC_GATEWAY,
          SOCKET_REUSE_PORT,
          noEffect(
              "socket-reuse-address",
              MEMBER,
              SWITCH,
              "false",
              "listeners always have SO_REUSEADDR, so a restarted member gets its ports back"),
          noEffect(
              "raft-read-timeout",
              MEMBER,
              duration(PEER_TIMEOUT_MIN),
              "5s",
              "heartbeats detect broken peer connections; see --election-timeout"),
          noEffect(
              "raft-write-timeout",
              MEMBER,
              duration(PEER_TIMEOUT_MIN),
              "5s",
              "heartbeats detect broken peer connections; see --election-timeout"),
          FEATURE_GATES,
          ENABLE_V2,
          noEffect(
              "next-cluster-version-compatible",
              MEMBER,
              SWITCH,
              "false",
              "it lets etcd 3.4 join a 3.5 cluster, and Kvorum members do not join etcd"
                  + " clusters"),
          VERSION,
          CONFIG_FILE);

  private MemberFlags() {}
}
