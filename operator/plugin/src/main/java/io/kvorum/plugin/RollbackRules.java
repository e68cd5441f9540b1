package io.kvorum.plugin;

import static io.kvorum.plugin.PluginClient.name;

import com.fasterxml.jackson.databind.JsonNode;
import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodSpec;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.VolumeMount;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.api.model.apps.StatefulSetSpec;
import io.kvorum.crds.ConditionType;
import io.kvorum.crds.CutOverRisk;
import io.kvorum.crds.Reason;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreClusterStatus;
import io.kvorum.operator.objects.ClusterSettings;
import io.kvorum.operator.objects.MemberArguments;
import io.kvorum.operator.objects.PodPolicy;
import io.kvorum.operator.standby.ClientRules;
import io.kvorum.operator.standby.Findings;
import io.kvorum.operator.standby.SourceObjects;
import io.kvorum.operator.standby.SourceSettings;
import io.kvorum.plugin.RollbackPlan.Patch;
import java.nio.file.Path;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Checks and plans the way back from a StoreCluster to the StatefulSet that it was imported from.
/// It reads etcd's Pods as the preflight check does.
///
/// The edit that stops the StoreCluster also notes the restored directory in [#NOTE], with the
/// generation that the edit makes. A later run starts etcd from there only at that generation:
/// after another edit the cluster may have run again, so the copy may be old.
final class RollbackRules {
  private static final String NOTE = "kvorum.io/rollback";

  /// Later directories sort after earlier ones.
  private static final DateTimeFormatter DIRECTORY =
      DateTimeFormatter.ofPattern("'restored-'uuuuMMdd-HHmmss").withZone(ZoneOffset.UTC);

  private static final String PEER_URL = "ETCD_INITIAL_ADVERTISE_PEER_URLS";

  /// What a person has asked for. The last three stand in for settings that cannot be read.
  ///
  /// @param peerUrl has `POD` for a Pod's name
  record Request(
      String service,
      Set<CutOverRisk> accept,
      String etcdutl,
      @Nullable String dataDir,
      @Nullable String peerUrl,
      @Nullable Long quotaBytes) {}

  private final Request asked;
  private final StoreCluster store;
  private final SourceObjects objects;
  private final StatefulSet set;
  private final String claim;
  private final List<Pod> pods;
  private final SourceSettings etcd;
  private final Findings found;

  /// @param objects must have the StatefulSet
  RollbackRules(Request asked, StoreCluster store, SourceObjects objects) {
    this.asked = asked;
    this.store = store;
    this.objects = objects;
    set = Objects.requireNonNull(objects.statefulSet());
    // With a second claim for its log, etcd would replay the old log on the new data.
    require(
        set.getSpec().getVolumeClaimTemplates().size() == 1,
        "StatefulSet %s must have one claim for each Pod".formatted(name(set)));
    claim = name(set.getSpec().getVolumeClaimTemplates().getFirst());
    pods = pods();
    etcd = objects.settings(pods.getFirst());
    found = new Findings(asked.accept()::contains, "--accept");
  }

  /// One for each claim. A member that is left out would start empty at the next scale, and could
  /// form a second cluster.
  private List<Pod> pods() {
    String prefix = claim + "-" + name(set) + "-";
    List<String> claims =
        objects.claims().stream()
            .map(PluginClient::name)
            .filter(each -> each.matches(Pattern.quote(prefix) + "\\d+"))
            .toList();
    require(
        !claims.isEmpty()
            && IntStream.range(0, claims.size()).allMatch(at -> claims.contains(prefix + at))
            && (set.getSpec().getOrdinals() == null
                || Objects.requireNonNullElse(set.getSpec().getOrdinals().getStart(), 0) == 0),
        "the Pods of StatefulSet %s and its claims %sN must count from 0, without a gap"
            .formatted(name(set), prefix));
    return IntStream.range(0, claims.size())
        .mapToObj(at -> objects.template(at).orElseThrow())
        .toList();
  }

  /// Throws a [PluginException] with all rejections, if there are any.
  RollbackPlan plan(Instant now) {
    String note = store.getMetadata().getAnnotations().getOrDefault(NOTE, "");
    String noted = note.replaceFirst("@.*", "");
    String current = mounts().map(RollbackRules::subPath).findFirst().orElse("");
    if (note.equals(note(noted, store.getMetadata().getGeneration()))) {
      return resume(noted, current);
    }
    require(
        note.isEmpty() || !noted.equals(current),
        "etcd is back already, and may have newer data than %s; after another cut-over, remove that cluster's annotation %s"
            .formatted(name(store), NOTE));
    requireStopped();
    String directory = DIRECTORY.format(now);
    RollbackPlan.Copy copy = copy(directory);
    require(found.rejections().isEmpty(), String.join(" ", found.rejections()));
    return new RollbackPlan(directory, pods.size(), copy, startEtcd(directory));
  }

  List<String> warnings() {
    return found.warnings();
  }

  /// Another StatefulSet has no such directory, and would start empty.
  private String note(String directory, long generation) {
    return "%s@%d/%s".formatted(directory, generation, name(set));
  }

  private RollbackPlan resume(String directory, String current) {
    if (!current.equals(directory) || isScaledDown()) {
      requireStopped();
      require(
          !current.matches("restored-\\d+-\\d+") || current.compareTo(directory) < 0,
          "etcd has stopped since it came back from %s; after another cut-over, name the new cluster, or else scale etcd up"
              .formatted(name(store)));
    }
    return new RollbackPlan(directory, pods.size(), null, startEtcd(directory));
  }

  private boolean isScaledDown() {
    return Objects.equals(set.getSpec().getReplicas(), 0);
  }

  private void requireStopped() {
    require(
        isScaledDown() && objects.pods().stream().noneMatch(this::isOfEtcd),
        "StatefulSet %s must be scaled to 0, and have no Pods".formatted(name(set)));
  }

  private boolean isOfEtcd(Pod pod) {
    return name(pod).matches(Pattern.quote(name(set)) + "-\\d+");
  }

  private RollbackPlan.Copy copy(String directory) {
    Pod leader = leader();
    checkParts();
    checkStart();
    checkLimits();
    List<RollbackPods.Member> members = pods.stream().map(this::member).toList();
    var restores = new RollbackPods(name(store), leader, claim, members, asked.etcdutl());
    var handOver =
        new ArrayList<>(new RollbackServices(name(store), objects, pods).patches(asked, found));
    handOver.add(stopStore(directory));
    return new RollbackPlan.Copy(
        restores.rehearsal(directory), restores.restore(directory), quotaBytes(), handOver);
  }

  private Pod leader() {
    StoreClusterStatus status = store.getStatus();
    require(
        status != null
            && status.standby() == null
            && Stream.ofNullable(status.conditions())
                .flatMap(List::stream)
                .noneMatch(each ->
                    ConditionType.AVAILABLE.text().equals(each.getType())
                        && Reason.STANDBY.text().equals(each.getReason())),
        "the cut-over of %s has not finished".formatted(name(store)));
    require(
        !Boolean.TRUE.equals(store.getSpec().paused()),
        name(store) + " is paused, so it would be fenced and never stop");
    Pod leader =
        objects.pods().stream()
            .filter(pod -> name(pod).equals(store.getStatus().leader()))
            .findFirst()
            .orElseThrow(() ->
                new PluginException(
                    name(store) + " has no leader; if it is scaled to 0, scale it up"));
    require(
        MemberArguments.hasAdminPort(leader),
        name(store) + " has no admin port; it needs the engine Kvorum and peer TLS");
    return leader;
  }

  /// Only etcd itself is known to start from the new directory as it is.
  private void checkParts() {
    var parts = new ArrayList<>(etcd.uncheckedParts());
    if (!set.getMetadata().getOwnerReferences().isEmpty()) {
      parts.add("an owner");
    }
    if (asked.peerUrl() != null) {
      parts.add("--peer-url");
    }
    if (!parts.isEmpty()) {
      found.risk(
          CutOverRisk.UNCHECKED_SOURCE,
          "These parts of etcd are not checked, and may replace the restored data or remove a member (%s); take them out"
              .formatted(Findings.join(parts.stream())));
    }
    Stream.concat(
            Stream.of("ETCD_FORCE_NEW_CLUSTER", "ETCD_DISASTER_RECOVERY").filter(etcd::mayBeOn),
            Stream.of("ETCD_WAL_DIR").filter(etcd.names()::contains))
        .forEach(each ->
            found.reject("etcd might not start from the restored log; remove its setting " + each));
  }

  /// With any of these, etcd would find no quorum after the StoreCluster has stopped.
  private void checkStart() {
    StatefulSetSpec spec = set.getSpec();
    if (Optional.ofNullable(spec.getUpdateStrategy())
        .map(strategy -> strategy.getRollingUpdate())
        .map(update -> update.getPartition())
        .filter(partition -> partition != 0)
        .isPresent()) {
      found.reject(
          "Some Pods would start on the old data; set the partition of the updateStrategy to 0");
    }
    if (pods.size() == 1
        || (container().getReadinessProbe() == null && container().getStartupProbe() == null)) {
      return;
    }
    if (!"Parallel".equals(spec.getPodManagementPolicy())) {
      found.reject(
          "etcd's Pods start one by one, and the first has no quorum; remove its readiness and startup probes until it is back");
    }
    boolean needsService =
        peerUrl(pods.getFirst()).contains(name(pods.getFirst()) + "." + spec.getServiceName());
    if (needsService
        && objects.services().stream()
            .filter(each -> name(each).equals(spec.getServiceName()))
            .map(Service::getSpec)
            .noneMatch(each -> Boolean.TRUE.equals(each.getPublishNotReadyAddresses()))) {
      found.reject(
          "etcd's members must find each other before they are ready; set publishNotReadyAddresses in Service "
              + spec.getServiceName());
    }
  }

  private void checkLimits() {
    for (ClientRules.Limit limit :
        ClientRules.Limit.of(ClusterSettings.of(store, PodPolicy.DEFAULT).spec().config())) {
      OptionalLong theirs = limit.in(etcd);
      if (theirs.isEmpty()) {
        found.warn("etcd's %s is unknown, and should be %d".formatted(limit.flag(), limit.own()));
      } else if (theirs.getAsLong() < limit.own()) {
        found.risk(
            CutOverRisk.CLIENT_IMPACT,
            "etcd's %s is %d, so it would reject requests that work today; raise it to %d"
                .formatted(limit.flag(), theirs.getAsLong(), limit.own()));
      }
    }
  }

  private long quotaBytes() {
    return Long.parseLong(
        setting(
            etcd.quotaBytes().stream().mapToObj(Long::toString).findFirst(),
            Optional.ofNullable(asked.quotaBytes()).map(String::valueOf),
            "--quota-bytes"));
  }

  private RollbackPods.Member member(Pod pod) {
    SourceSettings settings = objects.settings(pod);
    Path data =
        Path.of(
            setting(
                settings.path(SourceSettings.DATA_DIR).map(Path::toString),
                Optional.ofNullable(asked.dataDir())
                    .map(each -> SourceSettings.absolute(each).toString()),
                "--data-dir"));
    List<JsonNode> over = settings.mountsOf(data);
    require(
        over.size() == 1 && over.getFirst().path("name").asText().equals(claim),
        "etcd's data directory %s must be on one mount of the claim %s".formatted(data, claim));
    require(
        mounts().map(RollbackRules::subPath).distinct().count() == 1
            && mounts().allMatch(each -> each.getSubPathExpr() == null),
        "all mounts of %s must have the same subPath, and no subPathExpr".formatted(claim));
    String mount = over.getFirst().path("mountPath").asText();
    checkFiles(settings, SourceSettings.absolute(mount));
    String url = peerUrl(pod);
    String listeners = settings.partialValue("ETCD_LISTEN_PEER_URLS");
    if (listeners.startsWith("http") && !listeners.contains(url.replaceFirst("//.*", ""))) {
      found.reject("etcd listens for peers with another scheme than it advertises; correct that");
    }
    return new RollbackPods.Member(
        pod,
        container(),
        mounts(container())
            .filter(each -> each.getMountPath().equals(mount))
            .findFirst()
            .orElseThrow(),
        data,
        url);
  }

  private void checkFiles(SourceSettings settings, Path mount) {
    for (String name : settings.names()) {
      if (name.matches("ETCD_(.*_FILE|AUTH_TOKEN|LOG_OUTPUTS)")
          && Stream.of(settings.partialValue(name).split("[=,]", -1))
              .filter(each -> each.startsWith("/"))
              .map(SourceSettings::absolute)
              // etcd creates a log, but not its directory.
              .filter(each -> !name.endsWith("OUTPUTS") || !mount.equals(each.getParent()))
              .anyMatch(each -> each.startsWith(mount))) {
        found.reject(
            "The restored directory would hide the file of %s; move it to another volume"
                .formatted(name));
      }
    }
  }

  private String peerUrl(Pod pod) {
    SourceSettings settings = objects.settings(pod);
    boolean hasDefault = settings.unread().isEmpty() && !settings.names().contains(PEER_URL);
    return setting(
        hasDefault ? Optional.of("http://localhost:2380") : settings.value(PEER_URL),
        Optional.ofNullable(asked.peerUrl()).map(url -> url.replace("POD", name(pod))),
        "--peer-url");
  }

  /// An earlier restore may have left a second database on the claim, so a flag overrides nothing.
  private static String setting(Optional<String> read, Optional<String> given, String flag) {
    require(
        read.isEmpty() || given.isEmpty() || read.equals(given),
        "etcd's own setting is %s; leave out %s, or remove that setting if it has no effect"
            .formatted(read.orElse(""), flag));
    return read.or(() -> given)
        .orElseThrow(() ->
            new PluginException("a setting of etcd cannot be read; give its value as " + flag));
  }

  private Patch stopStore(String directory) {
    var edits = new ArrayList<>(List.of(Patch.requireSameSpec(store)));
    if (store.getMetadata().getAnnotations().isEmpty()) {
      edits.add(Patch.set("/metadata/annotations", Map.of()));
    }
    edits.add(
        Patch.set(
            "/metadata/annotations/" + NOTE.replace("/", "~1"),
            note(directory, store.getMetadata().getGeneration() + 1)));
    edits.add(Patch.set("/spec/replicas", 0));
    return new Patch(store, edits);
  }

  /// Every mount of the claim moves, or an init container or a sidecar would see the old data.
  private Patch startEtcd(String directory) {
    var edits = new ArrayList<>(List.of(Patch.requireSameSpec(set)));
    for (String kind : List.of("containers", "initContainers")) {
      List<Container> all =
          kind.equals("containers") ? template().getContainers() : template().getInitContainers();
      for (int container = 0; container < all.size(); container++) {
        List<VolumeMount> mounts = all.get(container).getVolumeMounts();
        for (int at = 0; at < mounts.size(); at++) {
          if (mounts.get(at).getName().equals(claim)) {
            edits.add(
                Patch.set(
                    "/spec/template/spec/%s/%d/volumeMounts/%d/subPath"
                        .formatted(kind, container, at),
                    directory));
          }
        }
      }
    }
    edits.add(Patch.set("/spec/replicas", pods.size()));
    return new Patch(set, edits);
  }

  private PodSpec template() {
    return set.getSpec().getTemplate().getSpec();
  }

  private Container container() {
    return template().getContainers().stream()
        .filter(each -> each.getName().equals(etcd.containerName()))
        .findFirst()
        .orElseThrow();
  }

  private Stream<VolumeMount> mounts() {
    return Stream.concat(
            template().getContainers().stream(), template().getInitContainers().stream())
        .flatMap(this::mounts);
  }

  private Stream<VolumeMount> mounts(Container container) {
    return container.getVolumeMounts().stream().filter(each -> each.getName().equals(claim));
  }

  private static String subPath(VolumeMount mount) {
    return Objects.requireNonNullElse(mount.getSubPath(), "");
  }

  private static void require(boolean condition, String otherwise) {
    if (!condition) {
      throw new PluginException(otherwise);
    }
  }
}
