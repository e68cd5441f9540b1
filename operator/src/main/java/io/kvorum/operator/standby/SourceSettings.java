package io.kvorum.operator.standby;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// The settings with which etcd runs in a Pod: its variables, its flags, or its configuration file.
/// Each has the name of its variable, such as `ETCD_MAX_TXN_OPS`.
///
/// A value from a Secret counts as unknown, so no caller can print it.
public final class SourceSettings {
  static final String IMAGE = "(.*/)?etcd([:@][^/]*)?";
  private static final String CONFIG_FILE = "ETCD_CONFIG_FILE";
  private static final Pattern REFERENCE = Pattern.compile("\\$\\$|\\$\\(([\\w.-]+)\\)");

  /// The objects of the Pod's namespace. An answer is empty if the object cannot be read.
  public interface Lookup {
    Optional<Map<String, String>> configMap(String name);

    Optional<Set<String>> secretKeys(String name);
  }

  /// One entry of a Secret or ConfigMap.
  public record KeyRef(String name, String key) {}

  private final JsonNode pod;
  private final JsonNode container;
  private final Lookup lookup;
  private final Map<String, String> settings = new TreeMap<>();
  private final Map<String, KeyRef> secrets = new HashMap<>();
  private final Set<String> notes = new LinkedHashSet<>();
  private final Set<String> unreadCredentials = new LinkedHashSet<>();
  private final Set<String> doubts = new LinkedHashSet<>();
  private final StartCommand.Budget budget = new StartCommand.Budget();

  /// @param pod the spec of a Pod, or of a StatefulSet's template
  public SourceSettings(JsonNode pod, Lookup lookup) {
    this.pod = pod;
    this.lookup = lookup;
    container = container(pod);
    container.path("envFrom").forEach(this::readAll);
    container.path("env").forEach(this::readVariable);
    List<String> words =
        Stream.of("command", "args")
            .flatMap(field -> container.path(field).valueStream())
            .map(word -> expand(word.asText()))
            .toList();
    settings.putAll(new StartCommand(settings, this::file, doubts).settings(words));
    notes.addAll(doubts);
    // An empty flag leaves the variable in effect.
    if (settings.containsKey(CONFIG_FILE)) {
      doubts.add("the configuration file");
    }
    settings.values().removeIf(String::isEmpty);
    if (settings.containsKey(CONFIG_FILE)) {
      readConfigFile();
    }
  }

  /// The container that most likely runs etcd. A sidecar may have the same image.
  public static JsonNode container(JsonNode pod) {
    return pod.path("containers")
        .valueStream()
        .min(
            Comparator.comparing((JsonNode each) -> !each.path("name").asText().equals("etcd"))
                .thenComparing(each -> !each.toString().contains("--listen-peer-urls"))
                .thenComparing(each -> !each.path("image").asText().matches(IMAGE))
                .thenComparing(each -> !each.path("name").asText().contains("etcd")))
        .orElse(pod.at("/containers/0"));
  }

  /// What is set, in alphabetical order. [#notes] says where there may be more.
  public List<String> names() {
    return List.copyOf(settings.keySet());
  }

  /// Empty if it is not set, or if its value is unknown. [#names] tells which.
  public Optional<String> value(String name) {
    return Optional.ofNullable(settings.get(name))
        .filter(value -> !value.contains(StartCommand.UNKNOWN));
  }

  /// The value with `?` for each unknown part, such as the Pod's address in a URL.
  public String partialValue(String name) {
    return settings.getOrDefault(name, "").replace(StartCommand.UNKNOWN, "?");
  }

  String containerName() {
    return container.path("name").asText();
  }

  List<String> unknownParts() {
    return SourcePodSpec.unknownParts(pod, this);
  }

  /// Whether the data seems to be on no persistent volume. `false` does not mean that it is safe.
  boolean losesData() {
    Predicate<JsonNode> persists =
        mount -> SourcePodSpec.is("persistentVolumeClaim|hostPath|nfs", pod, mount);
    return container.path("volumeMounts").valueStream().noneMatch(persists)
        || Stream.of("ETCD_DATA_DIR", "ETCD_WAL_DIR")
            .flatMap(name -> directory(name).stream())
            .flatMap(path -> Stream.of(path + "/member/wal", path + "/member/snap"))
            .anyMatch(path -> innermostMount(path).filter(persists).isEmpty());
  }

  private Optional<JsonNode> innermostMount(String path) {
    return container
        .path("volumeMounts")
        .valueStream()
        .filter(mount -> normalized(path).startsWith(mountPath(mount)))
        .max(Comparator.comparingInt(mount -> mountPath(mount).length()));
  }

  /// A setting as an absolute path; empty if its beginning is unknown, or if it has `..`.
  private Optional<String> directory(String name) {
    String path = partialValue(name);
    String base = container.path("workingDir").asText("?").replaceFirst("/*$", "/");
    return Optional.of(path.matches("[^/?].*") ? base + path.replaceFirst("^\\./", "") : path)
        .filter(each -> each.matches("/[^?].*") && !each.contains("/.."));
  }

  /// The kubelet resolves a relative mount from the root.
  private static String normalized(String directory) {
    return ("/" + directory + "/").replaceAll("/(\\.?/)++", "/");
  }

  /// Whether the container runtime decides which mount hides another.
  private boolean hasAmbiguousMounts() {
    List<String> paths =
        container.path("volumeMounts").valueStream().map(SourceSettings::mountPath).toList();
    return Set.copyOf(paths).size() < paths.size()
        || paths.stream().anyMatch(path -> path.contains("/../"));
  }

  private static String mountPath(JsonNode mount) {
    return normalized(mount.path("mountPath").asText());
  }

  /// The Secret that has a setting's value.
  public Optional<KeyRef> secretOfValue(String name) {
    return Optional.ofNullable(secrets.get(name));
  }

  /// The Secret that has the file which a setting names.
  public Optional<KeyRef> secretOfFile(String name) {
    return value(name).flatMap(path -> mounted(path, "secret"));
  }

  /// Whether the Secret can be read, and has this entry.
  public boolean hasSecret(KeyRef entry) {
    return lookup.secretKeys(entry.name()).orElse(Set.of()).contains(entry.key());
  }

  /// What was not read or has no effect. No note has a value.
  public List<String> notes() {
    return Stream.concat(unreadCredentials.stream(), notes.stream()).distinct().toList();
  }

  /// Whether all was read and understood, except perhaps root's credentials.
  boolean isComplete() {
    return notes.isEmpty();
  }

  /// Why etcd may have other directories than the settings say.
  List<String> doubts() {
    return doubts.stream().map(note -> note.replaceAll("^Not \\w+: |; its .*", "")).toList();
  }

  private void readAll(JsonNode source) {
    String prefix = source.path("prefix").asText();
    // These variables can only be root's credentials.
    Set<String> unread = prefix.startsWith("ETCD_ROOT_") ? unreadCredentials : doubts;
    if (source.has("secretRef")) {
      String name = source.at("/secretRef/name").asText();
      lookup
          .secretKeys(name)
          .ifPresentOrElse(
              keys -> keys.forEach(key -> setSecret(prefix + key, new KeyRef(name, key))),
              () -> unread.add("Not read: the variables in the Secret " + name));
    } else {
      String name = source.at("/configMapRef/name").asText();
      lookup
          .configMap(name)
          .filter(
              data -> data.keySet().stream().allMatch(key -> budget.take((prefix + key).length())))
          .ifPresentOrElse(
              data -> data.forEach((key, value) -> set(prefix + key, value)),
              () -> unread.add("Not read: the variables in the ConfigMap " + name));
    }
  }

  private void readVariable(JsonNode variable) {
    String name = variable.path("name").asText();
    JsonNode from = variable.path("valueFrom");
    if (from.has("secretKeyRef")) {
      setSecret(name, keyRef(from.path("secretKeyRef")));
    } else if (from.has("configMapKeyRef")) {
      set(name, entry(keyRef(from.path("configMapKeyRef"))).orElse(StartCommand.UNKNOWN));
    } else {
      set(name, from.isEmpty() ? expand(variable.path("value").asText("")) : StartCommand.UNKNOWN);
    }
  }

  private void set(String name, String value) {
    settings.put(name, value);
    secrets.remove(name);
  }

  private void setSecret(String name, KeyRef secret) {
    settings.put(name, StartCommand.UNKNOWN);
    secrets.put(name, secret);
  }

  private static KeyRef keyRef(JsonNode selector) {
    return new KeyRef(selector.path("name").asText(), selector.path("key").asText());
  }

  /// Replaces `$(NAME)` as the kubelet does. A name that is not set here may be set by an object
  /// that was not read, or be a shell's command.
  private String expand(String text) {
    return REFERENCE
        .matcher(text)
        .replaceAll(found ->
            Matcher.quoteReplacement(
                found.group(1) == null
                    ? "$"
                    : budget.spend(settings.getOrDefault(found.group(1), StartCommand.UNKNOWN))));
  }

  private void readConfigFile() {
    Optional<JsonNode> file = value(CONFIG_FILE).flatMap(this::file).flatMap(SourceSettings::parse);
    settings.remove(CONFIG_FILE);
    // Bitnami's image reads some variables itself.
    List<String> ignored =
        names().stream()
            .filter(
                name -> name.matches("ETCD_(?!ROOT_PASSWORD|DISASTER_RECOVERY|CLUSTER_DOMAIN).*"))
            .toList();
    if (!ignored.isEmpty()) {
      ignored.forEach(settings::remove);
      notes.add("etcd has a configuration file, so it ignores " + String.join(", ", ignored));
    }
    file.ifPresentOrElse(
        fields -> readFields("", fields),
        () -> notes.add("Not read: etcd's configuration file, which has all its settings"));
  }

  private static Optional<JsonNode> parse(String yaml) {
    try {
      return Optional.of(new YAMLMapper().readTree(yaml)).filter(ObjectNode.class::isInstance);
    } catch (JsonProcessingException _) {
      return Optional.empty();
    }
  }

  private void readFields(String prefix, JsonNode fields) {
    for (Map.Entry<String, JsonNode> field : fields.properties()) {
      JsonNode value = field.getValue();
      String text = value.isContainerNode() ? value.toString() : value.asText("");
      if (field.getKey().matches("(client|peer)-transport-security")) {
        readFields(field.getKey().startsWith("peer") ? "peer-" : "", value);
      } else if (field.getKey().contains("_")) {
        notes.add("etcd ignores the fields of its configuration file that have an underscore");
      } else if (!text.isEmpty()) {
        set(StartCommand.variable(prefix + field.getKey()), text);
      }
    }
  }

  private Optional<String> file(String path) {
    return mounted(path, "configMap").flatMap(this::entry);
  }

  private Optional<String> entry(KeyRef entry) {
    return lookup.configMap(entry.name()).map(data -> data.get(entry.key()));
  }

  /// The entry behind a file, if the innermost mount above it is a volume of this type.
  private Optional<KeyRef> mounted(String path, String type) {
    Path file = Path.of(path.replaceAll("[^ -~]", "?")).normalize();
    return innermostMount(file.toString())
        .filter(_ -> file.isAbsolute() && !hasAmbiguousMounts())
        .flatMap(mount -> {
          Path below = Path.of(mountPath(mount)).relativize(file);
          String inVolume = Path.of(mount.path("subPath").asText()).resolve(below).toString();
          return pod.path("volumes")
              .valueStream()
              .filter(volume -> volume.path("name").equals(mount.path("name")) && volume.has(type))
              .flatMap(volume -> entriesAt(inVolume, volume.path(type)))
              .findFirst();
        });
  }

  private static Stream<KeyRef> entriesAt(String path, JsonNode source) {
    String name = source.path("name").asText(source.path("secretName").asText());
    return source.path("items").isEmpty()
        ? Stream.of(new KeyRef(name, path))
        : source
            .path("items")
            .valueStream()
            .filter(item -> item.path("path").asText().equals(path))
            .map(item -> new KeyRef(name, item.path("key").asText()));
  }
}
