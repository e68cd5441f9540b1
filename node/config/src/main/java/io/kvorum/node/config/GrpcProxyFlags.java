package io.kvorum.node.config;

import static io.kvorum.node.config.Flag.noEffect;
import static io.kvorum.node.config.Flag.rejected;
import static io.kvorum.node.config.Flag.works;
import static io.kvorum.node.config.FlagGroup.CLUSTERING;
import static io.kvorum.node.config.FlagGroup.LOGGING;
import static io.kvorum.node.config.FlagGroup.MEMBER;
import static io.kvorum.node.config.FlagGroup.MONITORING;
import static io.kvorum.node.config.FlagGroup.SECURITY;
import static io.kvorum.node.config.ValueType.CSV;
import static io.kvorum.node.config.ValueType.OPTIONAL_URLS;
import static io.kvorum.node.config.ValueType.SWITCH;
import static io.kvorum.node.config.ValueType.TEXT;
import static io.kvorum.node.config.ValueType.choice;
import static io.kvorum.node.config.ValueType.duration;
import static io.kvorum.node.config.ValueType.whole;

import java.time.Duration;
import java.util.List;

/// The flags of `grpc-proxy start`.
final class GrpcProxyFlags {

  private static final long MAX_UNSIGNED_INT = 0xFFFF_FFFFL;

  static final Flag<String> ADVERTISE_CLIENT_URL =
      works(
          "advertise-client-url",
          MEMBER,
          TEXT,
          "127.0.0.1:23790",
          "Address of this proxy in the member list that clients receive. If empty,"
              + " clients receive the real members.");
  static final Flag<String> DATA_DIR =
      works(
          "data-dir",
          MEMBER,
          TEXT,
          "default.proxy",
          "Directory for the certificate that --auto-tls generates.");
  static final Flag<String> NAMESPACE =
      works(
          "namespace",
          MEMBER,
          TEXT,
          "",
          "Prefix added to every key. Clients see their keys without it.");
  static final Flag<Long> MAX_SEND_BYTES =
      works(
          "max-send-bytes",
          MEMBER,
          whole(1, Integer.MAX_VALUE),
          "1572864",
          "Maximum size of a request in bytes, without gRPC's overhead.");
  static final Flag<Long> MAX_RECV_BYTES =
      works(
          "max-recv-bytes",
          MEMBER,
          whole(1, Integer.MAX_VALUE),
          "2147483647",
          "Maximum size of a member's response in bytes.");
  static final Flag<Long> MAX_CONCURRENT_STREAMS =
      works(
          "max-concurrent-streams",
          MEMBER,
          whole(1, MAX_UNSIGNED_INT),
          "4294967295",
          "Maximum number of concurrent streams on one client connection.");
  static final Flag<Duration> GRPC_KEEPALIVE_MIN_TIME =
      works(
          "grpc-keepalive-min-time",
          MEMBER,
          duration(Duration.ZERO),
          "5s",
          "Minimum interval between a client's pings. A client that pings more often"
              + " is disconnected.");
  static final Flag<Duration> GRPC_KEEPALIVE_INTERVAL =
      works(
          "grpc-keepalive-interval",
          MEMBER,
          duration(Duration.ZERO),
          "2h0m0s",
          "Idle time before a client is pinged. 0 disables pings.");
  static final Flag<Duration> GRPC_KEEPALIVE_TIMEOUT =
      works(
          "grpc-keepalive-timeout",
          MEMBER,
          duration(Duration.ZERO),
          "20s",
          "Timeout for that ping.");
  static final Flag<Duration> ENDPOINTS_AUTO_SYNC_INTERVAL =
      works(
          "endpoints-auto-sync-interval",
          CLUSTERING,
          duration(Duration.ZERO),
          "0s",
          "Interval at which the endpoints are updated from the member list. 0 disables updates.");
  static final Flag<Duration> DIAL_KEEPALIVE_TIME =
      works(
          "dial-keepalive-time",
          CLUSTERING,
          duration(Duration.ZERO),
          "10s",
          "Idle time before a member is pinged while calls are open. 0 disables" + " pings.");
  static final Flag<Duration> DIAL_KEEPALIVE_TIMEOUT =
      works(
          "dial-keepalive-timeout",
          CLUSTERING,
          duration(Duration.ofMillis(1)),
          "20s",
          "Timeout for that ping.");
  static final Flag<Boolean> PERMIT_WITHOUT_STREAM =
      works(
          "permit-without-stream",
          CLUSTERING,
          SWITCH,
          "false",
          "Ping members even while no call is open. The members must allow that.");
  static final Flag<String> RESOLVER_PREFIX =
      works(
          "resolver-prefix",
          CLUSTERING,
          TEXT,
          "",
          "Key prefix under which a cluster's proxies register. The member list then"
              + " names all registered proxies.");
  static final Flag<Long> RESOLVER_TTL =
      works(
          "resolver-ttl",
          CLUSTERING,
          whole(Integer.MIN_VALUE, Integer.MAX_VALUE),
          "0",
          "Time to live of a proxy's registration, in seconds.");

  static final Flag<String> CERT =
      works(
          "cert", SECURITY, TEXT, "", "PEM file with the client certificate presented to members.");
  static final Flag<String> KEY =
      works("key", SECURITY, TEXT, "", "PEM file with that certificate's private key.");
  static final Flag<String> CACERT =
      works(
          "cacert",
          SECURITY,
          TEXT,
          "",
          "PEM file with the CA certificates that verify members. Defaults to the"
              + " JVM's trust store.");
  static final Flag<Boolean> INSECURE_SKIP_TLS_VERIFY =
      works(
          "insecure-skip-tls-verify",
          SECURITY,
          SWITCH,
          "false",
          "Use TLS to the members without verifying their certificates.");
  static final Flag<String> CERT_FILE = SecurityFlags.CERT_FILE;
  static final Flag<String> KEY_FILE = SecurityFlags.KEY_FILE;
  static final Flag<String> TRUSTED_CA_FILE = SecurityFlags.TRUSTED_CA_FILE;
  static final Flag<Boolean> AUTO_TLS =
      works(
          "auto-tls",
          SECURITY,
          SWITCH,
          "false",
          "Serve clients with a generated self-signed certificate if no certificate file is set.");
  static final Flag<String> CLIENT_CRL_FILE = SecurityFlags.CLIENT_CRL_FILE;
  static final Flag<Long> SELF_SIGNED_CERT_VALIDITY =
      works(
          "self-signed-cert-validity",
          SECURITY,
          whole(1, 1_000),
          "1",
          "Validity of the certificate that --auto-tls generates, in years.");
  static final Flag<List<String>> LISTEN_CIPHER_SUITES =
      works(
          "listen-cipher-suites",
          SECURITY,
          CSV,
          "",
          "TLS 1.2 cipher suites for clients, in order of preference.");
  static final Flag<String> TLS_MIN_VERSION = SecurityFlags.TLS_MIN_VERSION;
  static final Flag<String> TLS_MAX_VERSION =
      works(
          "tls-max-version",
          SECURITY,
          choice("", "TLS1.2", "TLS1.3"),
          "",
          "Maximum TLS version. Defaults to the newest.");

  static final Flag<List<Url>> METRICS_ADDR =
      works(
          "metrics-addr",
          MONITORING,
          OPTIONAL_URLS,
          "",
          "URL of an additional listener that serves only health and metrics, such as"
              + " http://127.0.0.1:2381.");
  static final Flag<Boolean> DEBUG =
      works("debug", LOGGING, SWITCH, "false", "Enable debug logging.");

  static final FlagList LIST_OF_ALL =
      new FlagList(
          "grpc-proxy",
          "Serves the API in front of the members. Clients that watch the same keys"
              + " share one watch on a member.",
          List.of(
              UpstreamFlags.LISTEN_ADDR,
              ADVERTISE_CLIENT_URL,
              DATA_DIR,
              NAMESPACE,
              MAX_SEND_BYTES,
              MAX_RECV_BYTES,
              MAX_CONCURRENT_STREAMS,
              GRPC_KEEPALIVE_MIN_TIME,
              GRPC_KEEPALIVE_INTERVAL,
              GRPC_KEEPALIVE_TIMEOUT,
              UpstreamFlags.ENDPOINTS,
              UpstreamFlags.DISCOVERY_SRV,
              UpstreamFlags.DISCOVERY_SRV_NAME,
              UpstreamFlags.INSECURE_DISCOVERY,
              ENDPOINTS_AUTO_SYNC_INTERVAL,
              DIAL_KEEPALIVE_TIME,
              DIAL_KEEPALIVE_TIMEOUT,
              PERMIT_WITHOUT_STREAM,
              RESOLVER_PREFIX,
              RESOLVER_TTL,
              CERT,
              KEY,
              CACERT,
              INSECURE_SKIP_TLS_VERIFY,
              CERT_FILE,
              KEY_FILE,
              TRUSTED_CA_FILE,
              AUTO_TLS,
              CLIENT_CRL_FILE,
              SELF_SIGNED_CERT_VALIDITY,
              LISTEN_CIPHER_SUITES,
              TLS_MIN_VERSION,
              TLS_MAX_VERSION,
              SecurityFlags.CORS,
              SecurityFlags.HOST_WHITELIST,
              METRICS_ADDR,
              noEffect(
                  "enable-pprof",
                  MONITORING,
                  SWITCH,
                  "false",
                  "pprof profiles Go programs; use jcmd and the JDK's flight recorder"),
              DEBUG,
              noEffect(
                  "experimental-enable-grpc-logging",
                  LOGGING,
                  SWITCH,
                  "false",
                  "only gRPC's warnings and errors are logged"),
              rejected(
                  "experimental-leasing-prefix",
                  MEMBER,
                  TEXT,
                  "",
                  "the proxy has no key leasing; it caches serializable reads without it"),
              rejected(
                  "experimental-serializable-ordering",
                  MEMBER,
                  SWITCH,
                  "false",
                  "the proxy balances reads over the members, which may be at different"
                      + " revisions; use linearizable reads, or only one endpoint")));

  private GrpcProxyFlags() {}
}
