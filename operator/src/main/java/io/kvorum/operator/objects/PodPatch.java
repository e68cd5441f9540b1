package io.kvorum.operator.objects;

import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.PodSpec;
import io.kvorum.crds.PodTemplateSpec;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// The `spec` of a `podTemplate`, merged over the operator's Pod as Kubernetes merges a strategic
/// patch.
///
/// @param spec the result; the Pod without the patch if there is a fault
/// @param fault why the patch can't be used
public record PodPatch(PodSpec spec, @Nullable String fault) {

  private static final ObjectMapper JSON =
      new ObjectMapper().setDefaultSetterInfo(JsonSetter.Value.construct(Nulls.SKIP, Nulls.SKIP));
  private static final String DIRECTIVE = "$patch";

  /// The merge key of each list whose items are merged individually.
  private static final Map<String, String> MERGE_KEYS =
      Map.of(
          "containers",
          "name",
          "env",
          "name",
          "volumes",
          "name",
          "imagePullSecrets",
          "name",
          "volumeMounts",
          "mountPath",
          "ports",
          "containerPort",
          "topologySpreadConstraints",
          "topologyKey");

  /// Variables that set a member's identity, data location or cluster, or that could stop the
  /// operator from checking its certificates.
  private static final Pattern RESERVED_VARIABLES =
      Pattern.compile(
          "ETCD_(TLS_MIN_VERSION|WAL_DIR|CONFIG_FILE|FORCE_NEW_CLUSTER|(INITIAL|LISTEN|ADVERTISE|DISCOVERY).*)");

  /// Applies a template. `field` is its name in messages.
  public static PodPatch of(PodSpec own, String field, PodTemplateSpec template) {
    JsonNode patch = template.spec();
    if (patch == null) {
      return new PodPatch(own, null);
    }
    JsonNode before = JSON.valueToTree(own);
    JsonNode after = merged("", before, patch);
    Map<String, JsonNode> was = reserved(before);
    Map<String, JsonNode> is = reserved(after);
    var changed = new TreeSet<>(was.keySet());
    changed.addAll(is.keySet());
    changed.removeIf(name -> Objects.equals(was.get(name), is.get(name)));
    if (!changed.isEmpty()) {
      return new PodPatch(
          own,
          field + ".spec changes fields that the operator manages: " + String.join(", ", changed));
    }
    try {
      return new PodPatch(JSON.treeToValue(after, PodSpec.class), null);
    } catch (JsonProcessingException e) {
      String where = e instanceof JsonMappingException wrong ? path(wrong) : "";
      return new PodPatch(
          own,
          "%s.spec%s has the wrong type; see kubectl explain pod.spec%2$s".formatted(field, where));
    }
  }

  private static String path(JsonMappingException wrong) {
    return wrong.getPath().stream()
        .map(JsonMappingException.Reference::getFieldName)
        .filter(Objects::nonNull)
        .collect(Collectors.joining(".", ".", ""));
  }

  private static JsonNode merged(String field, JsonNode own, JsonNode patch) {
    String key = MERGE_KEYS.get(field);
    if (patch.isArray() && key != null) {
      return mergedItems(field, key, own, patch);
    }
    if (!patch.isObject()) {
      return patch;
    }
    ObjectNode result =
        own instanceof ObjectNode object && !hasDirective(patch, "replace")
            ? object.deepCopy()
            : JSON.createObjectNode();
    for (var entry : patch.properties()) {
      String name = entry.getKey();
      if (entry.getValue().isNull() || hasDirective(entry.getValue(), "delete")) {
        result.remove(name);
      } else if (!name.equals(DIRECTIVE)) {
        result.set(name, merged(name, result.path(name), entry.getValue()));
      }
    }
    return result;
  }

  private static JsonNode mergedItems(String field, String key, JsonNode own, JsonNode patch) {
    var items = new LinkedHashMap<JsonNode, JsonNode>();
    own.forEach(item -> items.put(item.path(key), item));
    var added = new ArrayList<JsonNode>();
    for (JsonNode item : patch) {
      JsonNode ours = items.get(item.path(key));
      if (hasDirective(item, "delete")) {
        items.remove(item.path(key));
      } else if (ours != null) {
        // Replace a volume instead of merging it, because it may have only one source.
        items.put(item.path(key), field.equals("volumes") ? item : merged("", ours, item));
      } else if (!item.isNull()) {
        added.add(item);
      }
    }
    return JSON.createArrayNode().addAll(items.values()).addAll(added);
  }

  private static boolean hasDirective(JsonNode patch, String directive) {
    return patch.path(DIRECTIVE).asText().equals(directive);
  }

  /// The fields that a patch must not change, by display name. The member's container is the first.
  private static Map<String, JsonNode> reserved(JsonNode spec) {
    var reserved = new TreeMap<String, JsonNode>();
    for (String field :
        List.of("hostname", "subdomain", "restartPolicy", "activeDeadlineSeconds")) {
      reserved.put(field, spec.path(field));
    }
    JsonNode store = spec.path("containers").path(0);
    for (String field :
        List.of(
            "name",
            "image",
            "command",
            "args",
            "ports",
            "startupProbe",
            "livenessProbe",
            "readinessProbe")) {
      reserved.put(field + " of container store", store.path(field));
    }
    pick(
        reserved,
        "variable ",
        store.path("env"),
        "name",
        RESERVED_VARIABLES.asMatchPredicate().or(name -> isSetByFlag(store, name)));
    pick(reserved, "volume ", spec.path("volumes"), "name", PodTemplate.VOLUMES::contains);
    pick(
        reserved,
        "mount ",
        store.path("volumeMounts"),
        "mountPath",
        path -> path.startsWith(PodTemplate.DATA_MOUNT) || path.startsWith(PodTemplate.TLS_MOUNT));
    return reserved;
  }

  /// A member fails to start if an option is set by both a flag and an environment variable.
  private static boolean isSetByFlag(JsonNode store, String variable) {
    String flag =
        variable.replaceFirst("^ETCD_", "--").replace('_', '-').toLowerCase(Locale.ROOT) + "=";
    return variable.startsWith("ETCD_")
        && store.path("args").valueStream().anyMatch(given -> given.asText().startsWith(flag));
  }

  private static void pick(
      Map<String, JsonNode> into,
      String what,
      JsonNode items,
      String key,
      Predicate<String> wanted) {
    for (JsonNode item : items) {
      if (wanted.test(item.path(key).asText())) {
        into.put(what + item.path(key).asText(), item);
      }
    }
  }
}
