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
    SECRET,
    SECRET_REFERENCE,
    MISSING_CONFIG_MAP;

    boolean isReadable() {
      return compareTo(SECRET) < 0;
    }
  }

  private final ArrayNode env = ChartConversion.YAML.createArrayNode();
  private final Map<String, String> configMap = new HashMap<>();
  private final Map<String, String> other = new HashMap<>();
  private final Set<String> secret = new HashSet<>();
  private final List<String> flags = new ArrayList<>();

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
      case SECRET -> {
        configMap.put(name, "7");
        secret.add(name);
      }
      case SECRET_REFERENCE -> {
        secret.add(own);
        flags.add("--%s=1$(%s)".formatted(flag, own));
      }
    }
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
    return new ChartConversion(ChartValues.ofStatefulSet(set, this), "etcd", "store")
        .manifests("prod");
  }

  String convertRelease() throws IOException {
    ObjectNode values =
        command()
            .put("extraEnvVarsCM", "env")
            .put("extraEnvVarsSecret", "env")
            .set("extraEnvVars", env);
    return new ChartConversion(ChartValues.ofRelease(values, this), "etcd", "store")
        .manifests("prod");
  }

  private ObjectNode command() {
    ObjectNode container = env.objectNode();
    flags.forEach(container.putArray("args")::add);
    return container;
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
