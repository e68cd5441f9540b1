package io.kvorum.plugin;

import static io.kvorum.plugin.PluginClient.name;

import com.fasterxml.jackson.databind.JsonNode;
import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.VolumeMount;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.api.model.apps.StatefulSetSpec;
import io.kvorum.crds.ConditionType;
import io.kvorum.crds.CutOverRisk;
import io.kvorum.crds.Reason;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreClusterStatus;
import io.kvorum.operator.jobs.JobImage;
import io.kvorum.operator.model.Naming;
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
final class RollbackRules {
  private static final DateTimeFormatter DIRECTORY =
      DateTimeFormatter.ofPattern("'rollback-'uuuuMMdd-HHmmss").withZone(ZoneOffset.UTC);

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
  private final RollbackNote note;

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
    note = new RollbackNote(store, name(set));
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
    return IntStream.range(0, claims.size()).mapToObj(this::pod).toList();
  }

  /// If a sync has scaled etcd up, its Pod holds the claim on that node.
  private Pod pod(int ordinal) {
    Pod pod = objects.template(ordinal).orElseThrow();
    objects.pods().stream()
        .filter(each -> name(each).equals(name(pod)) && each.getSpec() != null)
        .forEach(each -> pod.getSpec().setNodeName(each.getSpec().getNodeName()));
    return pod;
  }

  /// Throws a [PluginException] with all rejections, if there are any.
  RollbackPlan plan(Instant now) {
    List<RollbackPods.Member> members = pods.stream().map(this::member).toList();
    Optional<String> noted = note.directory();
    if (noted.isPresent()) {
      if (note.isCurrent()) {
        return resume(noted.get(), members);
      }
      require(
          !note.isReplacing() && !noted.get().equals(members.getFirst().subPath()),
          "etcd may be back already, and have newer data than %s; if it has none, as after another cut-over, remove that cluster's annotation %s"
              .formatted(name(store), RollbackNote.KEY));
    }
    requireStopped();
    String directory = DIRECTORY.format(now);
    Pod leader = leader();
    RollbackPods work =
        work(image(leader.getSpec().getContainers().getFirst().getImage()), members);
    RollbackPlan.Copy copy = copy(directory, name(leader), work);
    require(found.rejections().isEmpty(), String.join(" ", found.rejections()));
    return new RollbackPlan(
        directory, pods.size(), copy, start(directory, note.generation() + 1, work));
  }

  List<String> warnings() {
    return found.warnings();
  }

  private RollbackPlan resume(String directory, List<RollbackPods.Member> members) {
    String subPath = members.getFirst().subPath();
    String stopped =
        "etcd has stopped since it came back from %s; after another cut-over, name the new cluster, or else scale etcd up"
            .formatted(name(store));
    if (note.isFinished() || subPath.equals(directory)) {
      require(!isScaledDown(), stopped);
    } else if (RollbackNote.isMountedDirectory(directory)) {
      // Nothing has kept etcd from starting on its old data.
      requireStopped();
      require(
          !RollbackNote.isMountedDirectory(subPath) || subPath.compareTo(directory) < 0, stopped);
    }
    if (note.isFinished()) {
      return new RollbackPlan(directory, pods.size(), null, null);
    }
    RollbackPods work = work(note.image().orElseGet(() -> image(settings().image())), members);
    return new RollbackPlan(
        directory, pods.size(), null, start(directory, note.generation(), work));
  }

  private RollbackPods work(String image, List<RollbackPods.Member> members) {
    return new RollbackPods(
        new Naming(name(store), objects.namespace()), image, claim, members, asked.etcdutl());
  }

  private static String image(String ofMembers) {
    return JobImage.beside(ofMembers, ofMembers.replaceFirst("@.*", "").replaceFirst(".*:", ""));
  }

  private ClusterSettings settings() {
    return ClusterSettings.of(store, PodPolicy.DEFAULT);
  }

  private RollbackPlan.Start start(String directory, long generation, RollbackPods work) {
    return new RollbackPlan.Start(
        note.beginReplacing(directory, generation),
        work.replace(directory),
        new Patch(
            set, List.of(Patch.requireSameSpec(set), Patch.set("/spec/replicas", pods.size()))),
        note.finish(directory));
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

  private RollbackPlan.Copy copy(String directory, String leader, RollbackPods work) {
    checkParts();
    checkStart();
    checkLimits();
    var handOver =
        new ArrayList<>(new RollbackServices(name(store), objects, pods).patches(asked, found));
    handOver.add(note.stopStore(directory, work.image()));
    return new RollbackPlan.Copy(
        work.rehearsal(leader, directory), work.restore(leader, directory), quotaBytes(), handOver);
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
    for (ClientRules.Limit limit : ClientRules.Limit.of(settings().spec().config())) {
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
    VolumeMount mount =
        container().getVolumeMounts().stream()
            .filter(each -> each.getMountPath().equals(over.getFirst().path("mountPath").asText()))
            .findFirst()
            .orElseThrow();
    require(
        mount.getSubPathExpr() == null,
        "etcd's mount of %s must have no subPathExpr".formatted(claim));
    String url = peerUrl(pod);
    String listeners = settings.partialValue("ETCD_LISTEN_PEER_URLS");
    if (listeners.startsWith("http") && !listeners.contains(url.replaceFirst("//.*", ""))) {
      found.reject("etcd listens for peers with another scheme than it advertises; correct that");
    }
    return new RollbackPods.Member(pod, container(), mount, data, url);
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

  private Container container() {
    return set.getSpec().getTemplate().getSpec().getContainers().stream()
        .filter(each -> each.getName().equals(etcd.containerName()))
        .findFirst()
        .orElseThrow();
  }

  private static void require(boolean condition, String otherwise) {
    if (!condition) {
      throw new PluginException(otherwise);
    }
  }
}
