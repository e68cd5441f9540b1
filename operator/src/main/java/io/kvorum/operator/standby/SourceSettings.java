package io.kvorum.operator.standby;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// The flags and variables that a Pod's spec gives etcd. Each has the name of its variable, such as
/// `ETCD_MAX_TXN_OPS`. No script or file is read; [#unread] names those.
///
/// A value from a Secret counts as unknown, so no caller can print it.
public final class SourceSettings {
  public static final String DATA_DIR = "ETCD_DATA_DIR";

  private static final long DEFAULT_QUOTA_BYTES = 2L << 30;

  /// Stands for an unknown part of a value. No argument or variable can have this character.
  private static final String UNKNOWN = "\0";

  /// Bounds the text that variables expand to, so that no Pod can exhaust the operator's memory.
  private static final int MAX_CHARACTERS = 1 << 18;

  private static final String IMAGE = "(.*/)?etcd([:@][^/]*)?";
  private static final String BIN = "((/usr(/local)?|/opt/bitnami/etcd)?/bin/)?";
  private static final Pattern REFERENCE = Pattern.compile("\\$\\$|\\$\\(([\\w.-]+)\\)");
  private static final Pattern FLAG = Pattern.compile("(?s)--?([a-z][a-z0-9-]*)(?:=(.*))?");

  /// The word after such a flag is not its value.
  private static final String BOOLEAN =
      ".*_(AUTO_TLS|CERT_AUTH|ENABLE_(V2|PPROF|GRPC_GATEWAY)|CORRUPT_CHECK|PRE_VOTE|DEBUG)";

  /// The commands that are known to be harmless. Each may be the whole script of a shell.
  private static final String SLEEP = "(/bin/)?sleep \\d+";

  private static final String CHOWN = "(/bin/)?chown (-R )?[\\w:]+ [\\w/.-]+";
  private static final String HEALTH_CHECK =
      "/opt/bitnami/scripts/etcd/healthcheck\\.sh|(ETCDCTL_API=3 )?%1$setcdctl%2$s endpoint (health|status)%2$s"
          .formatted(BIN, "( --[\\w=:/.,\\[\\]-]++)*+");

  /// The objects of the Pod's namespace. An answer is empty if the object cannot be read.
  public interface Lookup {
    Optional<Map<String, String>> configMap(String name);

    Optional<Set<String>> secretKeys(String name);
  }

  /// One entry of a Secret.
  public record KeyRef(String name, String key) {}

  private final JsonNode pod;
  private final JsonNode container;
  private final Lookup lookup;
  private final Map<String, String> settings = new TreeMap<>();
  private final Map<String, KeyRef> secrets = new HashMap<>();
  private final Set<String> unread = new LinkedHashSet<>();
  private long charactersLeft = MAX_CHARACTERS;

  /// @param pod a Pod, or a StatefulSet's template
  public SourceSettings(JsonNode pod, Lookup lookup) {
    this.pod = pod;
    this.lookup = lookup;
    container = container(pod.path("spec"));
    container.path("envFrom").forEach(this::readAll);
    container.path("env").forEach(this::readVariable);
    readCommand(words(container).map(this::expand).toList());
    settings.values().removeIf(String::isEmpty);
    // With a file, etcd ignores all else. Bitnami's image writes one from ETCD_CFG_*.
    if (names().stream().anyMatch(name -> name.matches("ETCD_(CONFIG_FILE|CFG_.*)"))) {
      unread.add("the configuration file");
      settings
          .keySet()
          .removeIf(
              name -> name.matches("ETCD_(?!ROOT_PASSWORD|DISASTER_RECOVERY|CLUSTER_DOMAIN).*"));
    }
  }

  /// The container of a Pod's spec that most likely runs etcd. A sidecar may have the same image.
  public static JsonNode container(JsonNode spec) {
    return spec.path("containers")
        .valueStream()
        .min(
            Comparator.comparing((JsonNode each) -> !each.path("name").asText().equals("etcd"))
                .thenComparing(each -> !each.toString().contains("--listen-peer-urls"))
                .thenComparing(each -> !each.path("image").asText().matches(IMAGE))
                .thenComparing(each -> !each.path("name").asText().contains("etcd")))
        .orElse(spec.at("/containers/0"));
  }

  public String containerName() {
    return container.path("name").asText();
  }

  /// What is set, in alphabetical order.
  public List<String> names() {
    return List.copyOf(settings.keySet());
  }

  /// Empty if it is not set, or if its value is unknown. [#names] tells which.
  public Optional<String> value(String name) {
    return Optional.ofNullable(settings.get(name)).filter(value -> !value.contains(UNKNOWN));
  }

  /// The value with `?` for each unknown part, such as the Pod's address in a URL.
  public String partialValue(String name) {
    return settings.getOrDefault(name, "").replace(UNKNOWN, "?");
  }

  /// Whether a switch is on, or has an unknown value.
  public boolean mayBeOn(String name) {
    return partialValue(name).matches("(?i)[yt1?].*");
  }

  /// A limit of etcd; empty if it is unknown. 0 stands for the default, and less for no limit.
  public OptionalLong limit(String name, long byDefault) {
    String text = partialValue(name);
    if (text.isEmpty() ? !unread.isEmpty() : !text.matches("0?|-?[1-9]\\d*")) {
      return OptionalLong.empty();
    }
    long value = text.isEmpty() ? 0 : (long) Double.parseDouble(text);
    return OptionalLong.of(value == 0 ? byDefault : value < 0 ? Long.MAX_VALUE : value);
  }

  /// Empty if anything that was not read may set it.
  public OptionalLong quotaBytes() {
    return unread.isEmpty()
        ? limit("ETCD_QUOTA_BACKEND_BYTES", DEFAULT_QUOTA_BYTES)
        : OptionalLong.empty();
  }

  /// What may hold further settings. No entry has a value.
  public List<String> unread() {
    return List.copyOf(unread);
  }

  /// What runs in the Pod besides etcd, or keeps its data in an unknown place. An image that is
  /// named etcd is trusted, with its own entrypoint.
  public List<String> uncheckedParts() {
    var parts = new ArrayList<>(unread);
    Stream.concat(
            pod.at("/spec/containers").valueStream().filter(each -> !each.equals(container)),
            pod.at("/spec/initContainers")
                .valueStream()
                .filter(each -> each.path("restartPolicy").asText().equals("Always")))
        .forEach(each -> parts.add("the container " + each.path("name").asText()));
    if (!container.path("image").asText().matches(IMAGE)) {
      parts.add("an image that is not named etcd");
    }
    if (hasHook("preStop")) {
      parts.add("a preStop hook");
    }
    parts.addAll(uncheckedScripts());
    if (directories().anyMatch(Optional::isEmpty)) {
      parts.add("the data directory");
    }
    return parts;
  }

  /// Those of the [#uncheckedParts] that Kubernetes runs when the Pod starts, or to probe it. An
  /// init container counts if it can write etcd's data.
  List<String> uncheckedScripts() {
    var scripts = new ArrayList<String>();
    pod.at("/spec/initContainers")
        .valueStream()
        .filter(each -> mayWriteData(each) && !runsOnly(each, CHOWN))
        .forEach(each -> scripts.add("the container " + each.path("name").asText()));
    if (hasHook("postStart")) {
      scripts.add("a postStart hook");
    }
    for (String kind : List.of("startup", "liveness", "readiness")) {
      JsonNode exec = container.at("/" + kind + "Probe/exec");
      if (!exec.isEmpty() && !runsOnly(exec, HEALTH_CHECK)) {
        scripts.add("the command of a " + kind + " probe");
      }
    }
    return scripts;
  }

  /// The data may be on any of etcd's volumes if its directory is unknown.
  private boolean mayWriteData(JsonNode other) {
    List<JsonNode> volumes =
        directories()
            .flatMap(
                directory -> directory.map(at -> mountsOf(at).stream()).orElseGet(this::mounts))
            .map(mount -> mount.path("name"))
            .toList();
    return other
        .path("volumeMounts")
        .valueStream()
        .anyMatch(
            mount -> volumes.contains(mount.path("name")) && !mount.path("readOnly").asBoolean());
  }

  /// A hook that only sleeps does not count.
  private boolean hasHook(String name) {
    JsonNode hook = container.at("/lifecycle/" + name);
    return !hook.isEmpty() && !hook.has("sleep") && !runsOnly(hook.path("exec"), SLEEP);
  }

  /// Whether a container or an `exec` has this command and no other. Arguments alone would go to an
  /// unknown entrypoint.
  private static boolean runsOnly(JsonNode runner, String command) {
    return !runner.path("command").isEmpty()
        && String.join(" ", words(runner).toList())
            .strip()
            .matches("((/bin/)?(ba)?sh -e?c )?(" + command + ")");
  }

  private static Stream<String> words(JsonNode runner) {
    return Stream.of("command", "args")
        .flatMap(field -> runner.path(field).valueStream())
        .map(JsonNode::asText);
  }

  /// Whether a new Pod is known to lack some of the data.
  boolean losesData() {
    return mounts().noneMatch(this::persists)
        || directories()
            .flatMap(Optional::stream)
            .anyMatch(directory ->
                mountsOf(directory).isEmpty()
                    || !mountsOf(directory).stream().allMatch(this::persists));
  }

  private Stream<Optional<Path>> directories() {
    return Stream.of(DATA_DIR, "ETCD_WAL_DIR")
        .filter(name -> name.equals(DATA_DIR) || settings.containsKey(name))
        .map(this::path);
  }

  /// A setting as an absolute path; empty if it is unknown.
  public Optional<Path> path(String name) {
    String base = container.path("workingDir").asText("");
    return value(name)
        .map(text -> text.startsWith("/") || base.isEmpty() ? text : base + "/" + text)
        .filter(text -> text.startsWith("/"))
        .map(SourceSettings::absolute);
  }

  /// The innermost mounts above a path, then those below it. Empty if none is above it.
  public List<JsonNode> mountsOf(Path path) {
    return mounts()
        .map(SourceSettings::mountPath)
        .filter(path::startsWith)
        .max(Comparator.comparingInt(Path::getNameCount))
        .map(innermost ->
            Stream.concat(
                    mounts().filter(each -> mountPath(each).equals(innermost)),
                    mounts().filter(each -> mountPath(each).startsWith(path)))
                .distinct()
                .toList())
        .orElse(List.of());
  }

  private Stream<JsonNode> mounts() {
    return container.path("volumeMounts").valueStream();
  }

  private static Path mountPath(JsonNode mount) {
    return absolute(mount.path("mountPath").asText());
  }

  /// The kubelet resolves a relative mount from the root.
  public static Path absolute(String path) {
    return Path.of("/", path.replaceAll("[^ -~]", "?")).normalize();
  }

  /// A mount without a volume is a claim of the StatefulSet.
  private boolean persists(JsonNode mount) {
    return volume(mount)
        .map(each -> Stream.of("persistentVolumeClaim", "hostPath", "nfs").anyMatch(each::has))
        .orElse(true);
  }

  private Optional<JsonNode> volume(JsonNode mount) {
    return pod.at("/spec/volumes")
        .valueStream()
        .filter(each -> each.path("name").equals(mount.path("name")))
        .findFirst();
  }

  /// The Secret that has a setting's value.
  public Optional<KeyRef> secretOfValue(String name) {
    return Optional.ofNullable(secrets.get(name));
  }

  /// The Secret that has the file which a setting names.
  public Optional<KeyRef> secretOfFile(String name) {
    return path(name)
        .flatMap(file -> mountsOf(file).stream().findFirst().flatMap(at -> secretAt(at, file)));
  }

  private Optional<KeyRef> secretAt(JsonNode mount, Path file) {
    JsonNode secret = volume(mount).orElse(mount).path("secret");
    String inVolume =
        absolute(mount.path("subPath").asText())
            .resolve(mountPath(mount).relativize(file))
            .toString()
            .substring(1);
    Stream<String> keys =
        secret.path("items").isEmpty()
            ? Stream.of(inVolume)
            : secret
                .path("items")
                .valueStream()
                .filter(item -> item.path("path").asText().equals(inVolume))
                .map(item -> item.path("key").asText());
    return secret.isEmpty()
        ? Optional.empty()
        : keys.findFirst().map(key -> new KeyRef(secret.path("secretName").asText(), key));
  }

  /// Whether the Secret can be read, and has this entry.
  public boolean hasSecret(KeyRef entry) {
    return lookup.secretKeys(entry.name()).orElse(Set.of()).contains(entry.key());
  }

  private void readAll(JsonNode source) {
    String prefix = source.path("prefix").asText();
    String secret = source.at("/secretRef/name").asText();
    String configMap = source.at("/configMapRef/name").asText();
    Optional<Set<String>> keys = secret.isEmpty() ? Optional.empty() : lookup.secretKeys(secret);
    Optional<Map<String, String>> data =
        configMap.isEmpty() ? Optional.empty() : lookup.configMap(configMap);
    if (keys.isPresent()) {
      keys.get().forEach(key -> setSecret(prefix + key, new KeyRef(secret, key)));
    } else if (data.isPresent()
        && data.get().keySet().stream().allMatch(key -> fits(prefix + key))) {
      data.get().forEach((key, value) -> set(prefix + key, value));
    } else if (!prefix.startsWith("ETCD_ROOT_")) {
      // With that prefix, they can only be root's credentials.
      unread.add(
          "the variables in the "
              + (secret.isEmpty() ? "ConfigMap " + configMap : "Secret " + secret));
    }
  }

  private void readVariable(JsonNode variable) {
    String name = variable.path("name").asText();
    JsonNode from = variable.path("valueFrom");
    String field = from.at("/fieldRef/fieldPath").asText();
    if (from.has("secretKeyRef")) {
      setSecret(name, keyRef(from.path("secretKeyRef")));
    } else if (from.has("configMapKeyRef")) {
      KeyRef entry = keyRef(from.path("configMapKeyRef"));
      set(name, lookup.configMap(entry.name()).map(data -> data.get(entry.key())).orElse(UNKNOWN));
    } else if (field.matches("metadata\\.name(space)?")) {
      set(name, pod.at("/" + field.replace('.', '/')).asText(UNKNOWN));
    } else {
      set(name, from.isEmpty() ? expand(variable.path("value").asText("")) : UNKNOWN);
    }
  }

  /// Another program may pass its flags on to etcd, so those are read too.
  private void readCommand(List<String> words) {
    if (words.isEmpty()
        || (container.path("command").isEmpty() && words.getFirst().startsWith("-"))) {
      readFlags(words);
    } else if (words.getFirst().matches(BIN + "etcd")) {
      readFlags(words.subList(1, words.size()));
    } else {
      unread.add("a command that is not etcd");
      readFlags(words.stream().dropWhile(word -> !word.startsWith("--")).toList());
    }
  }

  private void readFlags(List<String> words) {
    for (int at = 0; at < words.size(); at++) {
      Matcher flag = FLAG.matcher(words.get(at));
      if (!flag.matches()) {
        unread.add("an argument that is not a flag");
        continue;
      }
      String name = variable(flag.group(1));
      if (flag.group(2) != null) {
        set(name, flag.group(2));
      } else if (name.matches(BOOLEAN)
          || at + 1 == words.size()
          || words.get(at + 1).startsWith("--")) {
        set(name, "true");
      } else {
        set(name, words.get(++at));
      }
    }
  }

  public static String variable(String flag) {
    return "ETCD_" + flag.toUpperCase(Locale.ROOT).replace('-', '_');
  }

  private void set(String name, String value) {
    settings.put(name, value);
    secrets.remove(name);
  }

  private void setSecret(String name, KeyRef secret) {
    settings.put(name, UNKNOWN);
    secrets.put(name, secret);
  }

  private static KeyRef keyRef(JsonNode selector) {
    return new KeyRef(selector.path("name").asText(), selector.path("key").asText());
  }

  /// Replaces `$(NAME)` as the kubelet does. A name that is not set here may be set by an object
  /// that was not read.
  private String expand(String text) {
    return REFERENCE
        .matcher(text)
        .replaceAll(found -> {
          String value =
              found.group(1) == null ? "$" : settings.getOrDefault(found.group(1), UNKNOWN);
          return Matcher.quoteReplacement(fits(value) ? value : UNKNOWN);
        });
  }

  private boolean fits(String text) {
    charactersLeft -= text.length();
    return charactersLeft >= 0;
  }
}
