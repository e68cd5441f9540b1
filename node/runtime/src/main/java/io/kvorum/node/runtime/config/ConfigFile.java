package io.kvorum.node.runtime.config;

import static java.util.Map.entry;

import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.yaml.snakeyaml.DumperOptions;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.constructor.SafeConstructor;
import org.yaml.snakeyaml.error.MarkedYAMLException;
import org.yaml.snakeyaml.error.YAMLException;
import org.yaml.snakeyaml.nodes.MappingNode;
import org.yaml.snakeyaml.nodes.NodeTuple;
import org.yaml.snakeyaml.nodes.ScalarNode;
import org.yaml.snakeyaml.nodes.Tag;
import org.yaml.snakeyaml.representer.Representer;
import org.yaml.snakeyaml.resolver.Resolver;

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
  private final Map<String, FlagValue> given = new LinkedHashMap<>();

  private ConfigFile(String path, Consumer<ConfigNotice> notices) {
    this.path = path;
    this.notices = notices;
  }

  /// Returns the file's values by flag name.
  static Map<String, FlagValue> read(String path, Consumer<ConfigNotice> notices) {
    var file = new ConfigFile(path, notices);
    Object root = file.parse(file.text());
    if (root instanceof Map<?, ?> keys) {
      keys.forEach((key, value) -> file.take(String.valueOf(key), value));
    } else if (root != null && !isUnset(root)) {
      throw file.failure("expected keys and values");
    }
    return file.given;
  }

  private String text() {
    try {
      Path file = Path.of(path);
      if (Files.isRegularFile(file) && Files.size(file) > MAX_BYTES) {
        throw failure("it is larger than " + MAX_BYTES + " bytes");
      }
      return Files.readString(file);
    } catch (NoSuchFileException _) {
      throw StartFailure.configuration("no configuration file " + path);
    } catch (IOException e) {
      throw StartFailure.configuration("cannot read the configuration file " + path + ": " + e);
    }
  }

  private @Nullable Object parse(String text) {
    var options = new LoaderOptions();
    // Keep scalars as text: the name 0123 is not octal, and the token "no" is not false.
    var texts =
        new Resolver() {
          @Override
          protected void addImplicitResolvers() {
            addImplicitResolver(Tag.MERGE, MERGE, "<");
          }
        };
    var yaml =
        new Yaml(
            new SafeConstructor(options),
            new Representer(new DumperOptions()),
            new DumperOptions(),
            options,
            texts);
    try {
      if (yaml.compose(new StringReader(text)) instanceof MappingNode root) {
        checkDuplicateKeys(root);
        for (NodeTuple pair : root.getValue()) {
          if (pair.getValueNode() instanceof MappingNode object) {
            checkDuplicateKeys(object);
          }
        }
      }
      return yaml.load(text);
    } catch (MarkedYAMLException e) {
      int line = e.getProblemMark() == null ? 0 : e.getProblemMark().getLine() + 1;
      throw failure("line " + line + ": " + e.getProblem());
    } catch (YAMLException e) {
      throw failure(String.valueOf(e.getMessage()).replace('\n', ' '));
    }
  }

  /// Warns of duplicate keys; the last one wins, as in etcd. A duplicate security key is an error.
  private void checkDuplicateKeys(MappingNode object) {
    var seen = new HashSet<String>();
    for (NodeTuple pair : object.getValue()) {
      if (pair.getKeyNode() instanceof ScalarNode key && !seen.add(key.getValue())) {
        String what = "key \"" + key.getValue() + "\" is given twice";
        if (SpellingSuggestions.of(key.getValue(), known()).isSecuritySetting()) {
          throw failure(what);
        }
        notices.accept(
            ConfigNotice.warning(
                "configuration file " + path + ": " + what + "; the last value is used"));
      }
    }
  }

  /// Keys are case-insensitive, as in etcd.
  private void take(String name, @Nullable Object value) {
    String key = name.toLowerCase(Locale.ROOT);
    Map<String, String> inner = NESTED.get(key);
    if (inner == null) {
      if (value instanceof Map && FlagTable.find(key) != null) {
        throw failure(key + ": expected a value, not a section");
      }
      set(name, key.replace("snapshot-catch-up-", "snapshot-catchup-"), value);
    } else if (value instanceof Map<?, ?> object) {
      object.forEach((part, its) -> takeNested(key, inner, String.valueOf(part), its));
    } else if (!isUnset(value)) {
      throw failure(key + " must be a section with keys: " + String.join(", ", sorted(inner)));
    }
  }

  private void takeNested(
      String object, Map<String, String> inner, String name, @Nullable Object value) {
    if (value instanceof Map<?, ?> deeper) {
      deeper.forEach((key, part) -> takeNested(object, inner, name + "." + key, part));
      return;
    }
    String flag = inner.get(name.toLowerCase(Locale.ROOT));
    if (flag == null) {
      ignore(name + "\" in \"" + object, SpellingSuggestions.of(name, inner));
    } else {
      set(object + "." + name, flag, value);
    }
  }

  private void set(String key, String flagName, @Nullable Object value) {
    Flag<?> flag = FlagTable.find(flagName);
    if (flag == null || flagName.equals("config-file") || flagName.equals("version")) {
      ignore(key, SpellingSuggestions.of(key, known()));
      return;
    }
    if (isUnset(value)) {
      return;
    }
    String text =
        value instanceof List<?> list
            ? String.join(",", list.stream().map(String::valueOf).toList())
            : String.valueOf(value);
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
      return switch (new Yaml(new SafeConstructor(new LoaderOptions())).load(text)) {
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

  private void ignore(String key, SpellingSuggestions misspelling) {
    String what = "unknown key \"" + key + "\"";
    if (misspelling.isSecuritySetting()) {
      throw failure(what + misspelling.suggestion());
    }
    if (misspelling.mentionsSecurity()) {
      throw failure(
          what
              + " looks like a setting of TLS or authentication: correct or remove it"
              + misspelling.suggestion());
    }
    notices.accept(
        ConfigNotice.warning(
            "configuration file " + path + ": " + what + " is ignored" + misspelling.suggestion()));
  }

  private StartFailure failure(String what) {
    return StartFailure.configuration("configuration file " + path + ": " + what);
  }

  private static boolean isUnset(@Nullable Object value) {
    return value == null || (value instanceof String text && text.matches("|~|null|Null|NULL"));
  }

  private static List<String> sorted(Map<String, String> keys) {
    return keys.keySet().stream().sorted().toList();
  }
}
