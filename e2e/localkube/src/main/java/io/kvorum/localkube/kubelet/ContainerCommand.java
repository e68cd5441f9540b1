package io.kvorum.localkube.kubelet;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.localkube.json.Json;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// The arguments and environment of a container's process, derived from the Pod's spec. Variables
/// are expanded, mount paths are replaced by local directories, and `0.0.0.0` is replaced by the
/// Pod's address.
record ContainerCommand(List<String> arguments, Map<String, String> environment) {

  private static final Pattern VARIABLE = Pattern.compile("\\$\\$|\\$\\(([A-Za-z_][\\w.-]*)\\)");
  private static final Pattern ANY_ADDRESS = Pattern.compile("(?<![\\w.])0\\.0\\.0\\.0(?![\\w.])");

  /// A required value is missing. The message goes into the container's waiting state.
  static final class Missing extends RuntimeException {
    private static final long serialVersionUID = 1L;

    Missing(String what) {
      super(what);
    }
  }

  /// What is known about a Pod when its containers start.
  ///
  /// @param mounts the container's mount paths and their local directories
  record Place(ObjectNode pod, String address, Map<String, Path> mounts, KubeletApi cluster) {}

  static ContainerCommand of(JsonNode container, ImageCatalogue.Image image, Place place) {
    Map<String, String> environment = environment(container, place);
    List<String> command = expanded(container, "command", environment, place);
    List<String> arguments = new ArrayList<>(image.resolve(command));
    arguments.addAll(expanded(container, "args", environment, place));
    environment.replaceAll((_, value) -> localised(value, place));
    return new ContainerCommand(List.copyOf(arguments), environment);
  }

  /// Another command in the container that this one has started.
  ContainerCommand exec(List<String> command, ImageCatalogue.Image image, Place place) {
    var variables = new LinkedHashMap<>(environment);
    // The default endpoint of ctl and etcdctl is on 127.0.0.1, which is the Pod only on a real
    // node. They reject the variable together with the flag.
    if (command.getFirst().matches("(.*/)?(etcd)?ctl")
        && command.stream().noneMatch(word -> word.startsWith("--endpoints"))) {
      variables.putIfAbsent("ETCDCTL_ENDPOINTS", place.address() + ":2379");
    }
    List<String> words = command.stream().map(word -> localised(word, place)).toList();
    return new ContainerCommand(image.resolve(words), variables);
  }

  private static List<String> expanded(
      JsonNode container, String field, Map<String, String> environment, Place place) {
    return Json.texts(container, field).stream()
        .map(text -> localised(expand(text, environment), place))
        .toList();
  }

  private static Map<String, String> environment(JsonNode container, Place place) {
    var environment = new LinkedHashMap<String, String>();
    for (JsonNode source : Json.items(container, "envFrom")) {
      fromAll(source, place, environment);
    }
    for (JsonNode variable : Json.items(container, "env")) {
      String name = Json.text(variable, "name");
      if (Json.has(variable, "valueFrom")) {
        String value = from(Json.at(variable, "valueFrom"), container, place);
        if (value != null) {
          environment.put(name, value);
        }
      } else {
        environment.put(name, expand(Json.text(variable, "value"), environment));
      }
    }
    return environment;
  }

  private static void fromAll(JsonNode source, Place place, Map<String, String> environment) {
    String prefix = Json.text(source, "prefix");
    for (String kind : List.of("configMap", "secret")) {
      if (Json.has(source, kind + "Ref")) {
        String name = Json.text(source, kind + "Ref", "name");
        boolean optional = Json.flag(source, kind + "Ref", "optional");
        ConfigEntries.all(place, kind + "s", name, optional)
            .forEach((key, value) -> environment.put(prefix + key, ConfigEntries.text(value)));
      }
    }
  }

  private static @Nullable String from(@Nullable JsonNode source, JsonNode container, Place place) {
    if (Json.has(source, "fieldRef")) {
      return field(Json.text(source, "fieldRef", "fieldPath"), place);
    }
    if (Json.text(source, "resourceFieldRef", "resource").equals("requests.memory")) {
      return memoryRequest(container);
    }
    for (String kind : List.of("configMap", "secret")) {
      JsonNode reference = Json.at(source, kind + "KeyRef");
      if (reference != null) {
        boolean optional = Json.flag(reference, "optional");
        String key = Json.text(reference, "key");
        byte[] value =
            ConfigEntries.all(place, kind + "s", Json.text(reference, "name"), optional).get(key);
        if (value == null && !optional) {
          throw new Missing(
              "couldn't find key %s in %s %s/%s"
                  .formatted(
                      key,
                      kind.equals("secret") ? "Secret" : "ConfigMap",
                      Json.namespace(place.pod()),
                      Json.text(reference, "name")));
        }
        return value == null ? null : ConfigEntries.text(value);
      }
    }
    throw new Missing("environment from " + source + " is not supported here");
  }

  /// The request in bytes. The API server has defaulted it to the limit.
  private static String memoryRequest(JsonNode container) {
    return Long.toString(Quantity.parse(container.at("/resources/requests/memory").asText("0")));
  }

  private static String field(String path, Place place) {
    ObjectNode pod = place.pod();
    Matcher keyed = Pattern.compile("metadata\\.(labels|annotations)\\['(.*)'\\]").matcher(path);
    if (keyed.matches()) {
      return Json.text(pod, "metadata", keyed.group(1), keyed.group(2));
    }
    return switch (path) {
      case "metadata.name", "metadata.namespace", "metadata.uid" ->
          Json.text(pod, "metadata", path.substring("metadata.".length()));
      case "spec.nodeName", "spec.serviceAccountName" ->
          Json.text(pod, "spec", path.substring("spec.".length()));
      case "status.podIP", "status.podIPs" -> place.address();
      case "status.hostIP" -> "127.0.0.1";
      default -> throw new Missing("field path " + path + " is not supported here");
    };
  }

  /// Expands `$(NAME)` if the variable is defined, as Kubernetes does. `$$` is one `$`.
  static String expand(String text, Map<String, String> environment) {
    return VARIABLE
        .matcher(text)
        .replaceAll(found -> {
          String name = found.group(1);
          String value = name == null ? "$" : environment.get(name);
          return Matcher.quoteReplacement(value == null ? found.group() : value);
        });
  }

  private static String localised(String text, Place place) {
    String result = ANY_ADDRESS.matcher(text).replaceAll(place.address());
    return place.mounts().isEmpty() ? result : mounted(result, place.mounts());
  }

  /// Replaces all mount paths in one pass, longest first. A second pass could match inside a
  /// replacement, for example if `/tmp` is a mount path.
  private static String mounted(String text, Map<String, Path> mounts) {
    String anyMount =
        mounts.keySet().stream()
            .sorted(Comparator.comparingInt(String::length).reversed())
            .map(Pattern::quote)
            .collect(Collectors.joining("|"));
    return Pattern.compile("(?:(?<![\\w./-])|(?<=file://))(" + anyMount + ")(?=$|[/:,;\\s\"'])")
        .matcher(text)
        .replaceAll(found -> Matcher.quoteReplacement(String.valueOf(mounts.get(found.group(1)))));
  }
}
