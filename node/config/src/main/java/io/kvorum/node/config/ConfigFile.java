package io.kvorum.node.config;

import static java.util.Map.entry;

import java.io.IOException;
import java.io.Reader;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.constructor.SafeConstructor;
import org.yaml.snakeyaml.error.MarkedYAMLException;
import org.yaml.snakeyaml.error.YAMLException;
import org.yaml.snakeyaml.nodes.MappingNode;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.NodeTuple;
import org.yaml.snakeyaml.nodes.ScalarNode;
import org.yaml.snakeyaml.reader.UnicodeReader;

/// A configuration file in etcd's YAML format. Keys are flag names. TLS, discovery and socket
/// options are nested objects. Durations may be integer nanoseconds.
final class ConfigFile {

  private static final int MAX_BYTES = 1 << 20;

  private static final List<String> CLIENT =
      List.of(
          "endpoints", "dial-timeout", "request-timeout", "keepalive-time", "keepalive-timeout");

  private static final List<String> SECURE =
      List.of("cert", "key", "cacert", "insecure-transport", "insecure-skip-tls-verify");

  /// Maps the keys of nested objects to flags. The keys of deeper levels are joined by dots.
  private static final Map<String, Map<String, String>> NESTED =
      Map.of(
          "client-transport-security",
          Map.of(
              "ca-file", "ca-file",
              "cert-file", "cert-file",
              "key-file", "key-file",
              "client-cert-file", "client-cert-file",
              "client-key-file", "client-key-file",
              "client-cert-auth", "client-cert-auth",
              "trusted-ca-file", "trusted-ca-file",
              "auto-tls", "auto-tls",
              "allowed-hostname", "client-cert-allowed-hostname"),
          "peer-transport-security",
          Map.ofEntries(
              entry("ca-file", "peer-ca-file"),
              entry("cert-file", "peer-cert-file"),
              entry("key-file", "peer-key-file"),
              entry("client-cert-file", "peer-client-cert-file"),
              entry("client-key-file", "peer-client-key-file"),
              entry("client-cert-auth", "peer-client-cert-auth"),
              entry("trusted-ca-file", "peer-trusted-ca-file"),
              entry("auto-tls", "peer-auto-tls"),
              entry("allowed-cn", "peer-cert-allowed-cn"),
              entry("allowed-hostname", "peer-cert-allowed-hostname"),
              entry("skip-client-san-verification", "peer-skip-client-san-verification")),
          "discovery-config",
          discoveryKeys(),
          "socket-options",
          Map.of("reuse-port", "socket-reuse-port", "reuse-address", "socket-reuse-address"));

  /// The keys of v3 discovery, either flat under their flag names or nested as in etcd.
  private static Map<String, String> discoveryKeys() {
    var keys = new TreeMap<String, String>();
    keys.put("token", "discovery-token");
    for (String name : CLIENT) {
      keys.put("client." + name, "discovery-" + name);
    }
    for (String name : SECURE) {
      keys.put("client.secure." + name, "discovery-" + name);
    }
    keys.put("client.auth.username", "discovery-user");
    keys.put("client.auth.password", "discovery-password");
    List.copyOf(keys.values()).forEach(flag -> keys.put(flag, flag));
    return keys;
  }

  private final String path;
  private final Consumer<ConfigNotice> notices;
  private final Consumer<String> doubts;
  private final Map<String, FlagValue> given = new LinkedHashMap<>();

  /// The values in the section of the peers. An anchor may bring them into that of the clients.
  private final Set<Node> peerValues = new HashSet<>();

  private ConfigFile(String path, Consumer<ConfigNotice> notices, Consumer<String> doubts) {
    this.path = path;
    this.notices = notices;
    this.doubts = doubts;
  }

  /// Returns the file's values by flag name.
  ///
  /// @param doubts gets a message for each unknown key that may have been meant to guard a port
  static Map<String, FlagValue> read(
      String path, Consumer<ConfigNotice> notices, Consumer<String> doubts) {
    var file = new ConfigFile(path, notices, doubts);
    try {
      file.take(YamlDocument.parse(file.text()));
    } catch (MarkedYAMLException e) {
      int line = e.getProblemMark() == null ? 0 : e.getProblemMark().getLine() + 1;
      throw file.failure("line " + line + ": " + e.getProblem());
    } catch (YAMLException | IllegalArgumentException e) {
      throw file.failure(String.valueOf(e.getMessage()).replace('\n', ' '));
    }
    return file.given;
  }

  private String text() {
    try {
      Path file = Path.of(path);
      if (Files.isRegularFile(file) && Files.size(file) > MAX_BYTES) {
        throw failure("it is larger than " + MAX_BYTES + " bytes");
      }
      // The byte order mark tells UTF-16, which some tools of Windows write.
      try (Reader reader = new UnicodeReader(Files.newInputStream(file))) {
        return reader.readAllAsString();
      }
    } catch (CharacterCodingException _) {
      throw failure("it is not UTF-8; save it in that encoding, also its comments");
    } catch (NoSuchFileException _) {
      throw StartFailure.configuration("no configuration file " + path);
    } catch (IOException e) {
      throw StartFailure.configuration("cannot read the configuration file " + path + ": " + e);
    }
  }

  private void take(YamlDocument document) {
    if (document.hasMore()) {
      warn("only the first document is read; the rest is ignored");
    }
    Node root = document.root();
    if (root == null || YamlDocument.isUnset(root)) {
      return;
    }
    Map<String, Node> entries = YamlDocument.entries(root);
    checkDuplicateKeys(root);
    entries.values().stream().distinct().forEach(this::checkDuplicateKeys);
    if (entries.get("peer-transport-security") instanceof MappingNode peers) {
      peerValues.addAll(YamlDocument.entries(peers).values());
    }
    entries.forEach(this::take);
  }

  /// Warns of duplicate keys; the last one wins, as in etcd. A duplicate security key is an error.
  private void checkDuplicateKeys(Node value) {
    if (!(value instanceof MappingNode object)) {
      return;
    }
    var seen = new HashSet<String>();
    for (NodeTuple pair : object.getValue()) {
      if (pair.getKeyNode() instanceof ScalarNode key && !seen.add(key.getValue())) {
        String what = "key \"" + key.getValue() + "\" is given twice";
        if (SpellingSuggestions.of(key.getValue(), known()).isSecuritySetting()) {
          throw failure(what);
        }
        warn(what + "; the last value is used");
      }
    }
  }

  /// Keys are case-insensitive, as in etcd.
  private void take(String name, Node value) {
    String key = name.toLowerCase(Locale.ROOT);
    Map<String, String> inner = NESTED.get(key);
    if (inner == null) {
      if (value instanceof MappingNode && FlagTable.find(key) != null) {
        throw failure(key + ": expected a value, not a section");
      }
      set(name, key.replace("snapshot-catch-up-", "snapshot-catchup-"), value);
    } else if (value instanceof MappingNode) {
      YamlDocument.entries(value).forEach((part, its) -> takeNested(key, inner, part, its));
    } else if (!YamlDocument.isUnset(value)) {
      throw failure(key + " must be a section with keys: " + String.join(", ", sorted(inner)));
    }
  }

  private void takeNested(String object, Map<String, String> inner, String name, Node value) {
    if (value instanceof MappingNode && !isHelper(name)) {
      YamlDocument.entries(value)
          .forEach((key, part) -> takeNested(object, inner, name + "." + key, part));
      return;
    }
    String flag = inner.get(name.toLowerCase(Locale.ROOT));
    if (flag == null && object.startsWith("client-") && peerValues.contains(value)) {
      warn("key \"" + name + "\" applies only to peers");
    } else if (flag == null) {
      ignore(name + "\" in \"" + object, value, SpellingSuggestions.of(name, inner));
    } else {
      set(object + "." + name, flag, value);
    }
  }

  private void set(String key, String flagName, Node value) {
    Flag<?> flag = FlagTable.find(flagName);
    if (flag == null || flagName.equals("config-file") || flagName.equals("version")) {
      ignore(key, value, SpellingSuggestions.of(key, known()));
      return;
    }
    if (YamlDocument.isUnset(value)) {
      return;
    }
    String text = YamlDocument.text(value);
    Object example = FlagTable.successor(flag).defaultValue();
    if (!(example instanceof String || example instanceof List)) {
      text = plain(text);
    }
    if (example instanceof Duration && text.matches("-?\\d+")) {
      text += "ns";
    }
    given.put(flagName, new FlagValue(text, new FlagValue.Source.File(path)));
  }

  /// Normalizes a YAML boolean or number, such as `yes` or `1e3`, to the syntax of flags.
  private static String plain(String text) {
    if (text.matches("[yYnN]")) {
      return Boolean.toString(text.equalsIgnoreCase("y"));
    }
    try {
      return switch (new Yaml(new SafeConstructor(new LoaderOptions()))
          .load(text.replaceFirst("^0o", "0"))) {
        case Boolean truth -> truth.toString();
        case Double number when number == Math.rint(number) -> Long.toString(number.longValue());
        case Integer number -> number.toString();
        case Long number -> number.toString();
        case null -> text;
        case Object _ -> text;
      };
    } catch (YAMLException _) {
      return text;
    }
  }

  /// Maps each top-level key to its flag. A section maps to its own name.
  private static Map<String, String> known() {
    var known = new TreeMap<String, String>();
    FlagTable.all().forEach(flag -> known.put(flag.name(), flag.name()));
    NESTED.keySet().forEach(object -> known.put(object, object));
    return known;
  }

  /// Whether a key has one of the prefixes that people give to the holders of anchors.
  private static boolean isHelper(String key) {
    return key.matches("([xX]-|[._]).*");
  }

  private void ignore(String key, Node value, SpellingSuggestions misspelling) {
    if (isHelper(key) || (YamlDocument.hasAnchor(value) && !misspelling.isSecuritySetting())) {
      return;
    }
    String what = "unknown key \"" + key + "\"";
    boolean asks =
        !YamlDocument.isUnset(value)
            && !(value instanceof ScalarNode text && !AccessFlags.asks(text.getValue()));
    if (asks && (misspelling.isSecuritySetting() || misspelling.mentionsSecurity())) {
      doubts.accept(
          "configuration file %s: %s looks like a setting of TLS or authentication: correct or remove it%s"
              .formatted(path, what, misspelling.suggestion()));
    } else {
      warn(what + " is ignored" + misspelling.suggestion());
    }
  }

  private void warn(String what) {
    notices.accept(ConfigNotice.warning("configuration file " + path + ": " + what));
  }

  private StartFailure failure(String what) {
    return StartFailure.configuration("configuration file " + path + ": " + what);
  }

  private static List<String> sorted(Map<String, String> keys) {
    return keys.keySet().stream().sorted().toList();
  }
}
