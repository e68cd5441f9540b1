package io.kvorum.plugin;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.operator.standby.SourceSettings;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/// An installation of etcd that gets each setting in one of many ways.
final class GeneratedSource implements SourceSettings.Lookup {
  /// The ways from `SECRET` on hide the value.
  enum Way {
    VARIABLE,
    ENV_FROM,
    OVERRIDE,
    VALUE_FROM,
    REFERENCE,
    FLAG,
    TWO_WORDS,
    EXPORT,
    SHELL_VARIABLE,
    SHELL_DEFAULT,
    SHELL_FLAGS,
    SECRET,
    SECRET_REFERENCE,
    MISSING_CONFIG_MAP,
    SUBSTITUTION,
    CONDITION;

    boolean isReadable() {
      return compareTo(SECRET) < 0;
    }
  }

  private final ArrayNode env = ChartConversion.YAML.createArrayNode();
  private final Map<String, String> configMap = new HashMap<>();
  private final Map<String, String> other = new HashMap<>();
  private final Set<String> secret = new HashSet<>();
  private final List<String> flags = new ArrayList<>();
  private final List<String> script = new ArrayList<>();

  static String variable(String flag) {
    return "ETCD_" + flag.toUpperCase(Locale.ROOT).replace('-', '_');
  }

  void add(String flag, String value, Way way) {
    String name = variable(flag);
    String own = "V" + flags.size();
    switch (way) {
      case VARIABLE -> env(name).put("value", value);
      case ENV_FROM -> configMap.put(name, value);
      case OVERRIDE -> {
        configMap.put(name, "7");
        secret.add(name);
        env(name).put("value", value);
      }
      case VALUE_FROM, MISSING_CONFIG_MAP -> {
        other.put(flag, value);
        env(name)
            .withObject("/valueFrom/configMapKeyRef")
            .put("name", way.isReadable() ? "other" : "missing")
            .put("key", flag);
      }
      case REFERENCE -> {
        configMap.put(own, value);
        env(own + "B").put("value", "$(" + own + ")");
        flags.add("--%s=$(%sB)".formatted(flag, own));
      }
      case FLAG -> flags.add("--" + flag + "=" + value);
      case TWO_WORDS -> flags.addAll(List.of("-" + flag, value));
      case EXPORT -> script.addFirst("export %s='%s' # not --%s=7".formatted(name, value, flag));
      case SHELL_VARIABLE -> {
        script.addFirst(own + "=" + value);
        flags.add("--%s=\"${%s}\"".formatted(flag, own));
      }
      case SHELL_DEFAULT -> script.addFirst("export %s=${UNSET:-%s}".formatted(name, value));
      case SHELL_FLAGS -> {
        script.addFirst("%s=\"--%s %s\"".formatted(own, flag, value));
        flags.add("$" + own);
      }
      case SECRET -> {
        configMap.put(name, "7");
        secret.add(name);
      }
      case SECRET_REFERENCE -> {
        secret.add(own);
        flags.add("--%s=1$(%s)".formatted(flag, own));
      }
      case SUBSTITUTION -> script.addFirst("export %s=$(expr %s | cat)".formatted(name, value));
      case CONDITION -> {
        script.add("if [ -e /x ]; then %s='--%s=%s'; fi".formatted(own, flag, value));
        flags.add("$" + own);
      }
    }
  }

  void addToFile(String flag, String value) {
    other.merge("etcd.yaml", flag + ": " + value + "\n", String::concat);
    configMap.put("ETCD_CONFIG_FILE", "/mounted/etcd.yaml");
  }

  private ObjectNode env(String name) {
    return env.addObject().put("name", name);
  }

  String convertStatefulSet() throws IOException {
    ObjectNode set = env.objectNode();
    ObjectNode pod = set.withObject("/spec/template/spec");
    ObjectNode etcd = command().put("name", "etcd").set("env", env);
    pod.putArray("containers").add(etcd);
    etcd.withArray("envFrom").addObject().putObject("configMapRef").put("name", "env");
    etcd.withArray("envFrom").addObject().putObject("secretRef").put("name", "env");
    mount(pod.putArray("volumes"), etcd.putArray("volumeMounts"));
    return new ChartConversion(ChartValues.ofStatefulSet(set, this), "etcd", "store")
        .manifests("prod");
  }

  String convertRelease() throws IOException {
    ObjectNode values =
        command()
            .put("extraEnvVarsCM", "env")
            .put("extraEnvVarsSecret", "env")
            .put("configuration", other.get("etcd.yaml"))
            .set("extraEnvVars", env);
    return new ChartConversion(ChartValues.ofRelease(values, this), "etcd", "store")
        .manifests("prod");
  }

  private ObjectNode command() {
    ObjectNode container = env.objectNode();
    ArrayNode args = container.putArray("args");
    if (script.isEmpty()) {
      flags.forEach(args::add);
    } else {
      container.putArray("command").add("/bin/sh").add("-ec");
      args.add(String.join("\n", script) + "\nexec etcd " + String.join(" \\\n  ", flags));
    }
    return container;
  }

  private static void mount(ArrayNode volumes, ArrayNode mounts) {
    volumes.addObject().put("name", "files").putObject("configMap").put("name", "other");
    mounts.addObject().put("name", "files").put("mountPath", "/mounted");
  }

  @Override
  public Optional<Map<String, String>> configMap(String name) {
    return Optional.ofNullable(Map.of("env", configMap, "other", other).get(name));
  }

  @Override
  public Optional<Set<String>> secretKeys(String name) {
    return Optional.ofNullable(Map.of("env", secret, "with-ca", Set.of("ca.crt")).get(name));
  }
}
