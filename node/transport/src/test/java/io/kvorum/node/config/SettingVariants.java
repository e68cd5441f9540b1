package io.kvorum.node.config;

import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/// Generates usual and unusual values for etcd's flags. Each value is given as a flag, as an
/// environment variable and as a key of the configuration file.
final class SettingVariants {

  /// Where the settings are given.
  enum Channel {
    FLAGS,
    VARIABLES,
    FILE
  }

  /// Settings by flag name, to be added to those of a member that works.
  record Variant(Channel channel, Map<String, String> settings) {}

  /// The value of a setting that the variant leaves out.
  static final String REMOVED = "(removed)";

  private static final List<String> SWITCHES = List.of("true", "False", "1", "y", "off", "");

  private static final List<String> NUMBERS =
      List.of("0", "-1", "0x14", "024", "2_0", "+20", "2e1", "5000000000", "18446744073709551615");

  private static final List<String> DURATIONS =
      List.of("0", "-1s", "1.5h", "1h0m0s", "900000µs", "900000μs", "7", "1d", "");

  private static final List<String> LISTEN_URLS =
      List.of(
          "http://localhost:0",
          "HTTP://127.0.0.1:0",
          "http://127.0.0.1:0,http://127.0.0.1:0",
          "http://127.0.0.1:0, http://127.0.0.2:0",
          "http://127.0.0.1:0,",
          "http://127.0.0.1:0/",
          "http://127.0.0.1:",
          "https://127.0.0.1:0",
          "unix://socket:0",
          "127.0.0.1:0");

  private static final List<String> ADVERTISED_URLS =
      List.of(
          "",
          "http://localhost:7,http://127.0.0.1:7",
          "http://localhost:7,http://localhost:7",
          "http://[::1]:7",
          "https://localhost:7",
          "http://user:secret@localhost:7",
          "http://localhost:7?a",
          "http://localhost",
          "http://0.0.0.0:7");

  private static final List<String> FILES = List.of("", "missing.pem");

  private static final Map<String, List<String>> TEXTS =
      Map.ofEntries(
          Map.entry("name", List.of("", "a b", "etcd_1.example", "007", "a=b")),
          Map.entry("data-dir", List.of("", "a/b/", "./a b", "~")),
          Map.entry("wal-dir", List.of("", "wal")),
          Map.entry("initial-cluster", List.of("", "m=http://localhost:2380,")),
          Map.entry("initial-cluster-state", List.of("", "new", "NEW")),
          Map.entry("initial-cluster-token", List.of("", "a b", "0x10", "Null")),
          Map.entry("discovery-fallback", List.of("", "exit", "none")),
          Map.entry("auto-compaction-mode", List.of("", "revision", "Periodic")),
          Map.entry("auto-compaction-retention", List.of("", "1", "010", "+1", "-1", "90m", "1d")),
          Map.entry("cors", List.of("", "*", "http://a.example,https://b.example:8443")),
          Map.entry("host-whitelist", List.of("", "*", "b,a")),
          Map.entry("cipher-suites", List.of("", "TLS_RSA_WITH_RC4_128_SHA", "NONE")),
          Map.entry("auth-token", List.of("", "simple,ttl=5m", "Simple", "jwt")),
          Map.entry("metrics", List.of("", "extensive", "Extensive", "true")),
          Map.entry("logger", List.of("", "capnslog")),
          Map.entry("log-level", List.of("", "INFO", "warn", "warning")),
          Map.entry("log-outputs", List.of("", "stdout", "stderr,stderr", "stderr,", "a.log")),
          Map.entry("backend-bbolt-freelist-type", List.of("", "array", "map")));

  /// Settings that only matter together. A name without a value removes that setting.
  private static final List<String> COMBINATIONS =
      List.of(
          "advertise-client-urls",
          "auto-compaction-mode=revision auto-compaction-retention=5m",
          "auto-compaction-mode=revision auto-compaction-retention=1000",
          "cert-file=missing.pem key-file=missing.pem",
          "peer-cert-file=missing.pem peer-key-file=missing.pem",
          "auto-tls=true listen-client-urls=https://127.0.0.1:0",
          "peer-auto-tls=true listen-peer-urls=http://127.0.0.1:0,https://127.0.0.2:0");

  /// Kubernetes sets the first ones for a Service named `etcd` or `etcd-peer`. Images and
  /// deployment scripts set the others.
  private static final List<String> FOREIGN_NAMES =
      List.of(
          ("port service-host service-port port-2379-tcp peer-port client-port peer-service-host"
                  + " host hosts user group home url endpoints image ver log-file pid-file env-file"
                  + " conf-file log-dir bin-dir opts args ip peers nodes root-password snapshot v"
                  + " force config")
              .split(" ", -1));

  private SettingVariants() {}

  /// All variants for the flags with these names.
  static List<Variant> of(Set<String> flags) {
    var settings = new ArrayList<Map<String, String>>();
    for (Flag<?> flag : FlagTable.all()) {
      if (flags.contains(flag.name())) {
        values(flag).forEach(value -> settings.add(Map.of(flag.name(), value)));
      }
    }
    FOREIGN_NAMES.forEach(name -> settings.add(Map.of(name, "text")));
    COMBINATIONS.forEach(combination -> settings.add(split(combination)));
    return settings.stream()
        .flatMap(one -> Stream.of(Channel.values()).map(channel -> new Variant(channel, one)))
        .toList();
  }

  private static List<String> values(Flag<?> flag) {
    String name = flag.name();
    if (TEXTS.containsKey(name)) {
      return TEXTS.get(name);
    }
    if (name.endsWith("-urls")) {
      return name.startsWith("listen-") ? LISTEN_URLS : ADVERTISED_URLS;
    }
    return switch (FlagTable.successor(flag).defaultValue()) {
      case Boolean _ -> SWITCHES;
      case Long _ -> NUMBERS;
      case Duration _ -> DURATIONS;
      case Object _ -> name.endsWith("-file") ? FILES : List.of("");
    };
  }

  private static Map<String, String> split(String combination) {
    var settings = new LinkedHashMap<String, String>();
    for (String setting : combination.split(" ", -1)) {
      String[] parts = setting.split("=", 2);
      settings.put(parts[0], parts.length == 2 ? parts[1] : REMOVED);
    }
    return settings;
  }
}
