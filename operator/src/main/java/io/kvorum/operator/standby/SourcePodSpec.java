package io.kvorum.operator.standby;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/// The one shape of Pod that is known to stop without damage. Its only container starts etcd
/// directly, and one plain mount of a claim has all the data. [PreflightRules] checks `preStop`.
final class SourcePodSpec {
  private static final String PLAIN_PATH = "(/\\.?\\w[\\w.-]*+)++/?";
  private static final String PROGRAMS =
      "/((s?bin|usr|lib\\w*|proc|etc/ld\\.[^/]*)/.*|etc/|opt/(bitnami/(?!etcd/(certs|secrets)/).*)?)";
  private static final String REDIRECTING =
      "ETCD_(WAL_DIR|CONF.*|CFG_.*|.*DIR_FILE)|PATH|(LD|BASH)_.*";
  private static final String HEALTH_CHECK =
      "|/opt/bitnami/scripts/etcd/healthcheck\\.sh"
          + "|(/usr/local/bin/)?etcdctl( --\\S++)*+ endpoint health( --\\S++)*+";

  private SourcePodSpec() {}

  /// Names each part of a Pod's spec that has another shape.
  static List<String> unknownParts(JsonNode pod, SourceSettings settings) {
    JsonNode etcd = SourceSettings.container(pod);
    var parts = new ArrayList<>(settings.doubts());
    UncheckedParts.ofSpec(pod).filter(name -> !name.equals("startupProbe")).forEach(parts::add);
    settings.names().stream().filter(name -> name.matches(REDIRECTING)).forEach(parts::add);
    pod.path("containers")
        .valueStream()
        .filter(each -> !each.equals(etcd))
        .forEach(each -> parts.add("container " + each.path("name").asText()));
    if (!etcd.path("image").asText().matches(SourceSettings.IMAGE)) {
      parts.add("an image that is not named etcd");
    }
    for (String probe : List.of("startupProbe", "livenessProbe", "readinessProbe")) {
      var words = etcd.path(probe).at("/exec/command").valueStream().map(JsonNode::asText);
      if (!words.collect(Collectors.joining(" ")).matches(HEALTH_CHECK)) {
        parts.add("the command of " + probe);
      }
    }
    // The kubelet mounts a file there.
    if (!etcd.path("terminationMessagePath").asText().matches("|/dev/termination-log")) {
      parts.add("terminationMessagePath");
    }
    String data = place(settings.partialValue("ETCD_DATA_DIR"));
    int claims = 0;
    for (JsonNode mount : etcd.path("volumeMounts")) {
      String path = place(mount.path("mountPath").asText());
      if (data.startsWith(path) && isPlainClaim(pod, mount)) {
        claims++;
      } else if (data.startsWith(path) || path.startsWith(data)) {
        parts.add("mount " + mount.path("name").asText());
      }
      boolean isScratch = path.equals("/opt/bitnami/etcd/conf/") && is("emptyDir", pod, mount);
      if (!path.matches(PLAIN_PATH) || (path.matches(PROGRAMS) && !isScratch)) {
        parts.add("mount " + mount.path("name").asText());
      }
    }
    if (claims != 1 || !data.matches(PLAIN_PATH)) {
      parts.add("the data directory");
    }
    return parts;
  }

  /// Many images link `/var/run` to `/run`.
  private static String place(String path) {
    return path.isEmpty() ? "?" : path.replaceFirst("/?$", "/").replaceFirst("^/var/run/", "/run/");
  }

  private static boolean isPlainClaim(JsonNode pod, JsonNode mount) {
    return is("persistentVolumeClaim", pod, mount)
        && UncheckedParts.fields(mount, "name|mountPath|subPath").findAny().isEmpty();
  }

  /// A mount without a volume is a claim of the StatefulSet.
  static boolean is(String types, JsonNode pod, JsonNode mount) {
    return pod.path("volumes")
        .valueStream()
        .filter(volume -> volume.path("name").equals(mount.path("name")))
        .flatMap(volume -> UncheckedParts.fields(volume, "name"))
        .findFirst()
        .orElse("persistentVolumeClaim")
        .matches(types);
  }
}
