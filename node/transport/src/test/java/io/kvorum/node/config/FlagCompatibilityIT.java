package io.kvorum.node.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.config.SettingVariants.Channel;
import io.kvorum.node.config.SettingVariants.Variant;
import io.kvorum.node.net.time.GoDuration;
import io.kvorum.node.transport.tls.NodeTls;
import io.kvorum.testkit.Effort;
import io.kvorum.testkit.Program;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.unix.DomainSocketAddress;
import io.netty.channel.unix.Socket;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.yaml.snakeyaml.Yaml;

/// Gives the same flags, variables and files to a real etcd and to the member's configuration
/// reader. If etcd starts, the member must accept them too, and read the values that etcd logs.
///
/// A normal run tries a sample. `-Dvariants=all` tries every variant.
@Tag("store")
final class FlagCompatibilityIT {

  private static final int SAMPLE = Effort.choose(150, 400);
  private static final Duration BOUND = Duration.ofMinutes(2);

  /// The differences that docs/use/compatibility.md lists under "Flags".
  private static final Pattern INTENDED =
      Pattern.compile(
          String.join(
              "|",
              "peer URLs cannot be unix sockets",
              "mixes http and https",
              "URL must have only a scheme, a host and a port",
              "URL port must be a number",
              "invalid value \"\" for --initial-advertise-peer-urls"));

  private static final Map<String, String> WORKING =
      Map.of(
          "name", "m",
          "logger", "zap",
          "heartbeat-interval", "2",
          "election-timeout", "100",
          "listen-peer-urls", "http://127.0.0.1:0",
          "listen-client-urls", "http://127.0.0.1:0",
          "advertise-client-urls", "http://localhost:7");

  @TempDir private Path directory;

  private record Input(List<String> arguments, Map<String, String> environment) {}

  @Test
  void settingsThatEtcdStartsWith_haveTheSameEffect() throws IOException {
    Program.needs("etcd");
    Epoll.ensureAvailability();
    var variants = new ArrayList<>(SettingVariants.of(flagsOfEtcd()));
    assertThat(variants).hasSizeGreaterThan(1_000);
    if (!"all".equals(System.getProperty("variants"))) {
      Collections.shuffle(variants, new SplittableRandom(1));
      variants.subList(SAMPLE, variants.size()).clear();
    }
    var differences = new ArrayList<String>();
    for (Variant variant : variants) {
      differences.addAll(differences(variant));
    }
    assertThat(differences).isEmpty();
  }

  private static Set<String> flagsOfEtcd() {
    Program.Result help = Program.command("etcd", "--help").run(BOUND);
    return Pattern.compile("(?m)^ +--([a-z0-9-]+)")
        .matcher(help.output() + help.errors())
        .results()
        .map(match -> match.group(1))
        .filter(name -> !name.equals("config-file") && !name.equals("version"))
        .collect(Collectors.toSet());
  }

  private List<String> differences(Variant variant) throws IOException {
    Path home = Files.createTempDirectory(directory, "");
    try {
      return differences(variant, home);
    } finally {
      // etcd allocates 128 MB for its log at each start.
      try (Stream<Path> files = Files.walk(home)) {
        for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
          Files.delete(file);
        }
      }
    }
  }

  private static List<String> differences(Variant variant, Path home) throws IOException {
    Input input = input(variant, home);
    Optional<String> log = startEtcd(input, home);
    if (log.isEmpty()) {
      return List.of();
    }
    try {
      Map<?, ?> logged = loggedSettings(log.get());
      return effects(read(input)).entrySet().stream()
          .filter(effect -> logged.containsKey(effect.getKey()))
          .filter(effect -> !effect.getValue().equals(comparable(logged.get(effect.getKey()))))
          .map(effect -> variant + ": " + effect + ", but etcd has " + logged.get(effect.getKey()))
          .toList();
    } catch (StartFailure rejection) {
      String line = variant + ": " + rejection.getMessage();
      return INTENDED.matcher(line).find() ? List.of() : List.of(line);
    }
  }

  private static Input input(Variant variant, Path home) throws IOException {
    var settings = new LinkedHashMap<>(WORKING);
    settings.putAll(variant.settings());
    settings.values().removeIf(SettingVariants.REMOVED::equals);
    var arguments = new ArrayList<String>();
    var environment = new LinkedHashMap<String, String>();
    if (variant.channel() == Channel.FLAGS) {
      settings.forEach((name, value) -> arguments.add("--" + name + "=" + value));
    } else if (variant.channel() == Channel.VARIABLES) {
      settings.forEach((name, value) ->
          environment.put("ETCD_" + name.toUpperCase(Locale.ROOT).replace('-', '_'), value));
    } else {
      arguments.add("--config-file=" + Files.writeString(home.resolve("a.yaml"), yaml(settings)));
    }
    return new Input(arguments, environment);
  }

  /// The settings of TLS have a section for clients and one for peers.
  private static String yaml(Map<String, String> settings) {
    var text = new StringBuilder();
    var clients = new StringBuilder("client-transport-security:\n");
    var peers = new StringBuilder("peer-transport-security:\n");
    settings.forEach((name, value) -> {
      String key = name.replaceFirst("^peer-", "");
      if (key.matches("(cert|key|trusted-ca)-file|client-cert-auth|auto-tls")) {
        (key.equals(name) ? clients : peers).append("  " + key + ": " + value + "\n");
      } else {
        text.append(name + ": " + value + "\n");
      }
    });
    return text.append(clients).append(peers).toString();
  }

  /// Returns etcd's log if it reports readiness, and nothing if it fails.
  private static Optional<String> startEtcd(Input input, Path home) throws IOException {
    String place = home.resolve("notify").toString();
    Program.Launch launch =
        Program.command("etcd")
            .with(input.arguments().toArray(String[]::new))
            .environment("NOTIFY_SOCKET", place)
            .in(home);
    for (Map.Entry<String, String> variable : input.environment().entrySet()) {
      launch = launch.environment(variable.getKey(), variable.getValue());
    }
    Socket systemd = Socket.newSocketDomainDgram();
    systemd.bind(new DomainSocketAddress(place));
    ByteBuffer message = ByteBuffer.allocateDirect(100);
    var ready = new AtomicBoolean();
    try (Program etcd = launch.start()) {
      etcd.awaitWhileAlive(
          "readiness or an exit",
          BOUND,
          () -> {
            if (systemd.recvFromDomainSocket(message, 0, message.capacity()) != null) {
              ready.set(true);
            }
            // With a tiny request limit, etcd tries to publish itself forever.
            return ready.get() || !etcd.isAlive() || etcd.errors().contains("request is too large");
          });
      etcd.kill();
      return ready.get() ? Optional.of(etcd.errors() + etcd.output()) : Optional.empty();
    } finally {
      systemd.close();
    }
  }

  private static Map<?, ?> loggedSettings(String log) {
    return log.lines()
        .filter(line -> line.startsWith("{") && line.contains("starting an etcd server"))
        .findFirst()
        .<Map<?, ?>>map(line -> new Yaml().load(line))
        .orElse(Map.of());
  }

  /// Reads the settings, and the files of TLS that they name.
  private static NodeConfig read(Input input) {
    var run =
        (NodeConfigReader.Request.Run)
            NodeConfigReader.read(input.arguments(), input.environment(), () -> "");
    NodeConfig config = run.config();
    // A self-signed certificate would be written into the working directory.
    if (!config.clientTls().isSelfSigned() && !config.peerTls().isSelfSigned()) {
      var _ = NodeTls.load(config);
    }
    return config;
  }

  /// The member's settings, under the names in etcd's log.
  private static Map<String, String> effects(NodeConfig config) {
    NodeConfig.Timing timing = config.timing();
    var effects = new LinkedHashMap<String, Object>();
    effects.put("name", config.name());
    effects.put("heartbeat-interval", Duration.ofMillis(timing.tickMillis()));
    effects.put(
        "election-timeout", Duration.ofMillis((long) timing.tickMillis() * timing.electionTicks()));
    effects.put("initial-election-tick-advance", timing.hastensFirstElection());
    effects.put("force-new-cluster", config.cluster().alone());
    effects.put("initial-cluster-token", config.cluster().token());
    effects.put("initial-advertise-peer-urls", config.cluster().advertisePeerUrls());
    effects.put("advertise-client-urls", config.cluster().advertiseClientUrls());
    effects.put("listen-peer-urls", config.listen().peerUrls());
    effects.put("listen-client-urls", config.listen().clientUrls());
    effects.put("listen-metrics-urls", config.listen().metricsUrls());
    effects.put("initial-corrupt-check", config.comparisons().beforeServing());
    if (config.limits().quotaBytes() != 0) {
      effects.put("quota-backend-bytes", config.limits().quotaBytes());
    }
    if (config.limits().retention() instanceof Retention.Period(Duration period)) {
      effects.put("auto-compaction-retention", period);
    }
    return effects.entrySet().stream()
        .collect(Collectors.toMap(Map.Entry::getKey, effect -> comparable(effect.getValue())));
  }

  /// Ignores the order and the repetition of URLs, and the notation of durations.
  private static String comparable(@Nullable Object value) {
    if (value instanceof List<?> urls) {
      var texts = new TreeSet<String>();
      urls.forEach(url -> texts.add(url.toString().toLowerCase(Locale.ROOT)));
      return texts.toString();
    }
    String text = String.valueOf(value);
    return text.matches("\\d[\\d.hm]*m?s") ? GoDuration.parse(text).toString() : text;
  }
}
