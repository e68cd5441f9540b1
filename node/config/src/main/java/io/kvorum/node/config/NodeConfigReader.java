package io.kvorum.node.config;

import static io.kvorum.node.config.StartFailure.configuration;
import static java.util.function.Predicate.not;

import io.kvorum.node.net.time.GoDuration;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;

/// Turns the command line and environment into a request: run a member, or print and exit.
public final class NodeConfigReader {

  private static final long MAX_ELECTION_MILLIS = 50_000;
  private static final int HEARTBEATS_PER_ELECTION = 5;

  /// The request timeout is this plus two election timeouts, as in etcd.
  private static final long REQUEST_MILLIS = 5_000;

  private final ResolvedFlags settings;
  private final LocalHost localHost;

  private NodeConfigReader(ResolvedFlags settings, LocalHost localHost) {
    this.settings = settings;
    this.localHost = localHost;
  }

  /// What a command line asks for.
  public sealed interface Request {

    /// Run a member; the notices are for its log.
    record Run(NodeConfig config, List<ConfigNotice> notices) implements Request {
      public Run {
        notices = List.copyOf(notices);
      }
    }

    /// Print a text and exit.
    record Print(String text) implements Request {}
  }

  /// Looks up the address of the default route, only when it is needed.
  @FunctionalInterface
  public interface LocalHost {
    /// The address as text, or empty when there is no default route.
    String address();
  }

  /// Reads the request.
  ///
  /// @throws StartFailure with a one-line message that names the error and the fix
  public static Request read(
      List<String> arguments, Map<String, String> environment, LocalHost localHost) {
    CommandLine line = CommandLine.parse(arguments);
    if (line.help()) {
      return new Request.Print(HelpText.text());
    }
    FlagValue version = line.given().get(MemberFlags.VERSION.name());
    if (version != null && ResolvedFlags.parse(MemberFlags.VERSION, version)) {
      return new Request.Print(Version.text());
    }
    ResolvedFlags settings = ResolvedFlags.gather(line.given(), environment);
    NodeConfig config = new NodeConfigReader(settings, localHost).config();
    return new Request.Run(config, settings.notices());
  }

  private NodeConfig config() {
    String name = settings.value(MemberFlags.NAME);
    String given = settings.value(MemberFlags.DATA_DIR);
    Path dataDirectory = Path.of(given.isEmpty() ? name + ".etcd" : given).toAbsolutePath();
    String log = settings.value(MemberFlags.WAL_DIR);
    return new NodeConfig(
        name,
        dataDirectory,
        log.isEmpty()
            ? dataDirectory.resolve("member").resolve("log")
            : Path.of(log).toAbsolutePath(),
        listen(),
        cluster(name),
        calls(),
        clientTls(),
        peerTls(),
        logging(),
        AuditLevel.valueOf(settings.value(MonitoringFlags.AUDIT_LEVEL).toUpperCase(Locale.ROOT)),
        settings.value(MonitoringFlags.METRICS).equals("extensive"),
        http(),
        settings.value(MonitoringFlags.WARNING_APPLY_DURATION),
        timing(),
        limits(),
        settings.value(StoreFlags.MEMORY_REQUEST_BYTES),
        settings.value(StoreFlags.WARM_UP),
        comparisons(),
        auth(),
        proxy());
  }

  private V2ProxyConfig proxy() {
    return new V2ProxyConfig(
        V2ProxyConfig.Mode.valueOf(settings.value(StoreFlags.PROXY).toUpperCase(Locale.ROOT)),
        !settings.value(ClusteringFlags.DISCOVERY_FALLBACK).equals("exit"),
        Duration.ofMillis(settings.value(StoreFlags.PROXY_FAILURE_WAIT)),
        Duration.ofMillis(settings.value(StoreFlags.PROXY_REFRESH_INTERVAL)),
        Duration.ofMillis(settings.value(StoreFlags.PROXY_DIAL_TIMEOUT)),
        Duration.ofMillis(settings.value(StoreFlags.PROXY_READ_TIMEOUT)));
  }

  private AuthSettings auth() {
    long ttlSeconds = settings.value(SecurityFlags.AUTH_TOKEN_TTL);
    return new AuthSettings(
        TokenSpec.parse(settings.value(SecurityFlags.AUTH_TOKEN)),
        ttlSeconds == 0 ? AuthSettings.DEFAULT.tokenTtl() : Duration.ofSeconds(ttlSeconds),
        Math.toIntExact(settings.value(SecurityFlags.BCRYPT_COST)),
        settings.value(SecurityFlags.CLIENT_CERT_AUTH),
        settings.value(SecurityFlags.CLIENT_CERT_OPTIONAL),
        awaitsAuth(),
        !adminUrls().isEmpty(),
        awaitedAccounts(),
        settings.value(SecurityFlags.BACKUP_PASSWORD_FILE),
        settings.value(SecurityFlags.IMPORT_PASSWORD_FILE));
  }

  private boolean awaitsAuth() {
    boolean awaits = settings.value(SecurityFlags.AWAIT_AUTH);
    if (awaits && adminUrls().isEmpty()) {
      throw configuration(
          "--await-auth needs --listen-admin-urls, or nobody could enable authentication");
    }
    return awaits;
  }

  private String awaitedAccounts() {
    String awaited = settings.value(SecurityFlags.AWAIT_ACCOUNTS);
    if (!awaited.isEmpty() && adminUrls().isEmpty()) {
      throw configuration(
          "--await-accounts needs --listen-admin-urls, or nobody could let clients in");
    }
    return awaited;
  }

  private List<Url> adminUrls() {
    List<Url> urls = bindable(MemberFlags.LISTEN_ADMIN_URLS);
    boolean verifies =
        settings.isSet(SecurityFlags.PEER_CERT_FILE)
            && !settings.value(SecurityFlags.PEER_TRUSTED_CA_FILE).isEmpty();
    if (!urls.isEmpty() && !(verifies && urls.stream().allMatch(Url::secure))) {
      throw configuration(
          "--listen-admin-urls needs https URLs, --peer-cert-file, --peer-key-file and --peer-trusted-ca-file");
    }
    return urls;
  }

  private NodeConfig.Listen listen() {
    List<Url> peers = settings.value(MemberFlags.LISTEN_PEER_URLS);
    var schemesBySocket =
        peers.stream()
            .collect(
                Collectors.groupingBy(
                    url -> url.host() + ":" + url.port(),
                    Collectors.mapping(Url::secure, Collectors.toSet())));
    if (schemesBySocket.values().stream().distinct().count() > 1) {
      throw configuration(
          settings.subject(MemberFlags.LISTEN_PEER_URLS)
              + "="
              + Url.join(peers)
              + " mixes http and https: use one scheme for all addresses, or list every address with both");
    }
    return new NodeConfig.Listen(
        bindable(MemberFlags.LISTEN_PEER_URLS),
        bindable(MemberFlags.LISTEN_CLIENT_URLS),
        bindable(MemberFlags.LISTEN_CLIENT_HTTP_URLS),
        bindable(MonitoringFlags.LISTEN_METRICS_URLS),
        adminUrls(),
        settings.value(MemberFlags.SOCKET_REUSE_PORT));
  }

  /// Returns listen URLs, which must use an IP address or localhost. Another name could later
  /// resolve to a different machine.
  private List<Url> bindable(Flag<List<Url>> flag) {
    List<Url> urls = settings.value(flag);
    for (Url url : urls) {
      if (!url.isUnix() && !url.host().equals("localhost") && !isAddress(url.host())) {
        throw configuration(
            "expected IP in URL for binding ("
                + url
                + ") in "
                + settings.subject(flag)
                + ": use an IP address such as 0.0.0.0, or localhost");
      }
    }
    return urls;
  }

  private static boolean isAddress(String host) {
    try {
      InetAddress.ofLiteral(host);
      return true;
    } catch (IllegalArgumentException _) {
      return false;
    }
  }

  private NodeConfig.Cluster cluster(String name) {
    requireAdvertisedClientUrls();
    List<Url> peerUrls =
        advertised(ClusteringFlags.INITIAL_ADVERTISE_PEER_URLS, MemberFlags.LISTEN_PEER_URLS);
    List<Url> clientUrls =
        advertised(ClusteringFlags.ADVERTISE_CLIENT_URLS, MemberFlags.LISTEN_CLIENT_URLS);
    boolean initialSet = settings.isSet(ClusteringFlags.INITIAL_CLUSTER);
    boolean joining = settings.value(ClusteringFlags.INITIAL_CLUSTER_STATE).equals("existing");
    return new NodeConfig.Cluster(
        peerUrls,
        clientUrls,
        initialSet
            ? settings.value(ClusteringFlags.INITIAL_CLUSTER)
            : String.join(",", peerUrls.stream().map(url -> name + "=" + url).toList()),
        DiscoveryReader.read(settings),
        joining,
        settings.value(ClusteringFlags.INITIAL_CLUSTER_TOKEN),
        settings.value(ClusteringFlags.EXPECT_CLUSTER_ID),
        settings.value(StoreFlags.FORCE_NEW_CLUSTER),
        settings.value(ClusteringFlags.IGNORE_DAMAGE));
  }

  /// As in etcd, a configuration file may leave them out, and so may a process that can be a proxy.
  private void requireAdvertisedClientUrls() {
    if (!settings.isSet(MemberFlags.LISTEN_CLIENT_URLS)
        || settings.isSet(ClusteringFlags.ADVERTISE_CLIENT_URLS)
        || proxy().mode() != V2ProxyConfig.Mode.OFF) {
      return;
    }
    boolean mayBecomeProxy =
        settings.value(ClusteringFlags.DISCOVERY).isPresent() && proxy().fallback();
    if (!mayBecomeProxy && !settings.isInFile(MemberFlags.LISTEN_CLIENT_URLS)) {
      throw configuration(
          "--advertise-client-urls is required when --listen-client-urls is set explicitly");
    }
    settings.warn(
        "advertise-client-urls is not set; the member publishes "
            + Url.join(
                advertised(ClusteringFlags.ADVERTISE_CLIENT_URLS, MemberFlags.LISTEN_CLIENT_URLS)));
  }

  /// Returns the URLs to advertise. If the flag is unset and the member listens on 0.0.0.0, it
  /// advertises the address of its default route, because others cannot reach it as localhost.
  private List<Url> advertised(Flag<List<Url>> flag, Flag<List<Url>> listenFlag) {
    List<Url> urls = settings.value(flag);
    for (Url url : urls) {
      if (url.host().isEmpty()) {
        throw configuration(
            settings.subject(flag)
                + " \""
                + url
                + "\" must be \"host:port\" (unexpected empty host ("
                + url
                + "))");
      }
    }
    Url listen = settings.value(listenFlag).getFirst();
    if (settings.isSet(flag) || !listen.host().equals("0.0.0.0")) {
      return urls;
    }
    String address = localHost.address();
    return address.isEmpty() ? urls : List.of(urls.getFirst().withHostAndPort(address, listen));
  }

  private NodeConfig.Calls calls() {
    return new NodeConfig.Calls(
        (int) Math.min(settings.value(MemberFlags.MAX_CONCURRENT_STREAMS), Integer.MAX_VALUE),
        settings.value(MemberFlags.GRPC_KEEPALIVE_MIN_TIME),
        settings.value(MemberFlags.GRPC_KEEPALIVE_INTERVAL),
        settings.value(MemberFlags.GRPC_KEEPALIVE_TIMEOUT));
  }

  private TlsFiles clientTls() {
    List<Flag<List<Url>>> listeners =
        List.of(
            MemberFlags.LISTEN_CLIENT_URLS,
            MemberFlags.LISTEN_CLIENT_HTTP_URLS,
            MonitoringFlags.LISTEN_METRICS_URLS);
    TlsFiles files =
        new TlsFiles(
            settings.value(SecurityFlags.CERT_FILE),
            settings.value(SecurityFlags.KEY_FILE),
            "",
            "",
            settings.value(SecurityFlags.TRUSTED_CA_FILE),
            settings.value(SecurityFlags.CLIENT_CERT_AUTH)
                || !settings.value(SecurityFlags.TRUSTED_CA_FILE).isEmpty(),
            settings.value(SecurityFlags.CLIENT_CRL_FILE),
            List.of(),
            settings.value(SecurityFlags.CLIENT_CERT_ALLOWED_HOSTNAME),
            settings.value(SecurityFlags.CIPHER_SUITES),
            settings.value(SecurityFlags.TLS_MIN_VERSION),
            settings.value(SecurityFlags.TLS_MAX_VERSION),
            selfSignedYears(SecurityFlags.AUTO_TLS, SecurityFlags.CERT_FILE));
    // Templates often name the files whether or not TLS is on, and etcd does not read them then.
    if (listeners.stream().flatMap(flag -> settings.value(flag).stream()).noneMatch(Url::secure)
        && !(files.certificate().isEmpty() && files.key().isEmpty())) {
      settings.warn(
          "--cert-file and --key-file are ignored: no client URL uses https, so clients are"
              + " served without TLS and without certificates");
      return checked(files.withPair("", ""), "", listeners);
    }
    return checked(files, "", listeners);
  }

  private TlsFiles peerTls() {
    return checked(
        new TlsFiles(
            settings.value(SecurityFlags.PEER_CERT_FILE),
            settings.value(SecurityFlags.PEER_KEY_FILE),
            settings.value(SecurityFlags.PEER_CLIENT_CERT_FILE),
            settings.value(SecurityFlags.PEER_CLIENT_KEY_FILE),
            settings.value(SecurityFlags.PEER_TRUSTED_CA_FILE),
            settings.value(SecurityFlags.PEER_CLIENT_CERT_AUTH)
                || !settings.value(SecurityFlags.PEER_TRUSTED_CA_FILE).isEmpty(),
            settings.value(SecurityFlags.PEER_CRL_FILE),
            settings.value(SecurityFlags.PEER_CERT_ALLOWED_CN),
            settings.value(SecurityFlags.PEER_CERT_ALLOWED_HOSTNAME),
            settings.value(SecurityFlags.CIPHER_SUITES),
            settings.value(SecurityFlags.TLS_MIN_VERSION),
            settings.value(SecurityFlags.TLS_MAX_VERSION),
            selfSignedYears(SecurityFlags.PEER_AUTO_TLS, SecurityFlags.PEER_CERT_FILE)),
        "peer-",
        List.of(MemberFlags.LISTEN_PEER_URLS));
  }

  /// Explicit certificate files take precedence over auto TLS, as in etcd.
  private int selfSignedYears(Flag<Boolean> wanted, Flag<String> certificate) {
    boolean own = settings.value(wanted) && settings.value(certificate).isEmpty();
    return own ? Math.toIntExact(settings.value(SecurityFlags.SELF_SIGNED_CERT_VALIDITY)) : 0;
  }

  private TlsFiles checked(TlsFiles tls, String plane, List<Flag<List<Url>>> listeners) {
    TlsFiles.requireBoth(tls.certificate(), plane + "cert-file", tls.key(), plane + "key-file");
    TlsFiles.requireBoth(
        tls.dialCertificate(),
        plane + "client-cert-file",
        tls.dialKey(),
        plane + "client-key-file");
    for (Flag<List<Url>> flag : listeners) {
      for (Url url : settings.value(flag)) {
        if (url.secure() && !tls.canListen() && !tls.isSelfSigned()) {
          throw configuration(
              settings.subject(flag)
                  + " has "
                  + url
                  + ", which needs --"
                  + plane
                  + "cert-file and --"
                  + plane
                  + "key-file");
        }
      }
    }
    tls.requireConsistent("--cipher-suites");
    return tls;
  }

  private NodeConfig.Logging logging() {
    String level = settings.value(MonitoringFlags.LOG_LEVEL);
    return new NodeConfig.Logging(
        settings.value(LegacyFlags.DEBUG)
            ? NodeConfig.Logging.Level.DEBUG
            : switch (level) {
              case "dpanic", "panic", "fatal" -> NodeConfig.Logging.Level.FATAL;
              case String _ -> NodeConfig.Logging.Level.valueOf(level.toUpperCase(Locale.ROOT));
            },
        settings.value(MonitoringFlags.LOG_FORMAT).equals("console"),
        logOutputs());
  }

  private List<String> logOutputs() {
    List<String> outputs =
        settings.value(MonitoringFlags.LOG_OUTPUTS).stream().filter(not(String::isEmpty)).toList();
    if (outputs.isEmpty()) {
      return MonitoringFlags.LOG_OUTPUTS.defaultValue();
    }
    if (outputs.contains("default") && outputs.size() > 1) {
      throw configuration(
          "multi logoutput for \"default\" is not supported: "
              + settings.subject(MonitoringFlags.LOG_OUTPUTS)
              + "="
              + String.join(",", outputs));
    }
    return outputs;
  }

  private NodeConfig.Http http() {
    return new NodeConfig.Http(
        settings.value(SecurityFlags.HOST_WHITELIST),
        settings.value(SecurityFlags.CORS),
        settings.value(MemberFlags.ENABLE_GRPC_GATEWAY),
        settings.value(MemberFlags.ENABLE_V2));
  }

  private NodeConfig.Timing timing() {
    long heartbeat = settings.value(MemberFlags.HEARTBEAT_INTERVAL);
    long election = settings.value(MemberFlags.ELECTION_TIMEOUT);
    if (heartbeat == 0) {
      throw configuration("--heartbeat-interval must be >0 (set to 0ms)");
    }
    if (election == 0) {
      throw configuration("--election-timeout must be >0 (set to 0ms)");
    }
    if (election < HEARTBEATS_PER_ELECTION * heartbeat) {
      throw configuration(
          "--election-timeout[%dms] should be at least as 5 times as --heartbeat-interval[%dms]"
              .formatted(election, heartbeat));
    }
    if (election > MAX_ELECTION_MILLIS) {
      throw configuration(
          "--election-timeout[%dms] is too long, and should be set less than %dms"
              .formatted(election, MAX_ELECTION_MILLIS));
    }
    return new NodeConfig.Timing(
        (int) heartbeat,
        (int) (election / heartbeat),
        settings.value(MemberFlags.INITIAL_ELECTION_TICK_ADVANCE),
        REQUEST_MILLIS + 2 * election,
        settings.value(StoreFlags.WATCH_PROGRESS_NOTIFY_INTERVAL));
  }

  private NodeConfig.Limits limits() {
    return new NodeConfig.Limits(
        settings.value(MemberFlags.QUOTA_BACKEND_BYTES),
        Math.toIntExact(settings.value(MemberFlags.MAX_REQUEST_BYTES)),
        Math.toIntExact(settings.value(MemberFlags.MAX_TXN_OPS)),
        Math.toIntExact(settings.value(ClusteringFlags.MAX_LEARNERS)),
        settings.value(ClusteringFlags.STRICT_RECONFIG_CHECK),
        Math.toIntExact(settings.value(StoreFlags.SNAPSHOT_CATCHUP_ENTRIES)),
        retention(),
        Math.toIntExact(settings.value(ClusteringFlags.MAX_FEATURE_LEVEL)));
  }

  private NodeConfig.Comparisons comparisons() {
    return new NodeConfig.Comparisons(
        settings.isOn(FeatureGates.INITIAL_CORRUPT_CHECK),
        settings.isOn(FeatureGates.COMPACT_HASH_CHECK),
        settings.value(StoreFlags.CORRUPT_CHECK_TIME));
  }

  /// A bare number means hours, or revisions. 0 keeps everything.
  private Retention retention() {
    String text = settings.value(ClusteringFlags.AUTO_COMPACTION_RETENTION);
    String subject = settings.subject(ClusteringFlags.AUTO_COMPACTION_RETENTION);
    String mode = settings.value(ClusteringFlags.AUTO_COMPACTION_MODE);
    boolean byRevision = mode.equals("revision");
    Function<Duration, Retention> byTime =
        mode.equals("pressure") ? Retention.Pressure::new : Retention.Period::new;
    if (text.matches("([+-]?0+)?")) {
      return new Retention.Everything();
    }
    if (text.matches(byRevision ? "\\+?\\d{1,18}" : "\\+?\\d{1,6}")) {
      long count = Long.parseLong(text);
      return byRevision ? new Retention.Revisions(count) : byTime.apply(Duration.ofHours(count));
    }
    Duration period;
    try {
      period = GoDuration.parse(text.matches("-\\d+") ? text + "h" : text);
    } catch (IllegalArgumentException _) {
      throw configuration(
          "invalid value \"%s\" for %s: expected %s"
              .formatted(
                  text,
                  subject,
                  byRevision
                      ? "a number of revisions"
                      : "a duration such as 500ms, 5s or 1h30m, or a whole number of hours"));
    }
    if (period.isPositive() && !byRevision) {
      return byTime.apply(period);
    }
    // In revision mode etcd keeps as many revisions as the duration has nanoseconds.
    if (!period.isZero()) {
      settings.warn(
          "auto compaction is off: %s is %s, but must be a positive %s"
              .formatted(subject, text, byRevision ? "number of revisions" : "duration"));
    }
    return new Retention.Everything();
  }
}
