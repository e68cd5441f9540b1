package io.kvorum.operator.standby;

import static io.kvorum.operator.standby.SourceObjects.name;

import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Probe;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.kvorum.crds.BootstrapSpec;
import io.kvorum.crds.CutOverRisk;
import io.kvorum.crds.ObjectRef;
import io.kvorum.crds.StoreClusterStatus.StandbyStatus;
import io.kvorum.crds.StoreOperationSpec;
import io.kvorum.node.standby.Phases;
import io.kvorum.operator.model.ObservedStandby;
import io.kvorum.operator.model.Situation;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.objects.ClusterSettings;
import io.kvorum.operator.objects.Labels;
import io.kvorum.operator.objects.MemberArguments;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Finds what a cut-over would break, from the fields of Kubernetes' objects and from etcd's
/// answers. It guesses nothing: a part that it cannot read is named as unchecked.
///
/// It reads the running Pods as well as the StatefulSet's template, because an edit may not have
/// reached them. No message quotes a value or a command, which may hold a password.
final class PreflightRules {
  /// A database above this part of its quota is nearly full.
  private static final double NEARLY_FULL = 0.8;

  /// So is one with less room than this, which is far more than a request needs.
  private static final long MIN_FREE_BYTES = 64 << 20;

  private static final Pattern IGNORES_FENCE =
      Pattern.compile(
          "/?((livez|version|metrics)([/?].*)?"
              + "|(health\\?(.*&)?exclude=CORRUPT|readyz\\?(.*&)?exclude=data_corruption)(&.*)?)");

  private final ClusterSettings settings;
  private final StoreOperationSpec.CutOver asked;
  private final SourceObjects objects;
  private final List<String> hosts;
  private final List<Pod> sourcePods;
  private final List<SourceSettings> members;
  private final Findings found;

  /// What the standby knows.
  ///
  /// @param status null if the cluster takes writes already
  /// @param sourceVoters by the source's member list; 0 until it has answered
  /// @param voterNodes the node of each voter, as `agentNodes` for each running agent
  record Target(
      @Nullable StandbyStatus status,
      int sourceVoters,
      List<String> voterNodes,
      List<String> agentNodes) {}

  PreflightRules(
      ClusterSettings settings, StoreOperationSpec.CutOver asked, SourceObjects objects) {
    this.settings = settings;
    this.asked = asked;
    this.objects = objects;
    hosts = hosts(settings, objects);
    sourcePods = sourcePods(settings, objects);
    members = sourcePods.stream().map(objects::settings).toList();
    found = new Findings(asked::accepts, "cutOver.accept");
  }

  private static List<String> hosts(ClusterSettings settings, SourceObjects objects) {
    BootstrapSpec.Import from = settings.importFrom();
    return (from == null ? Stream.<String>empty() : from.endpoints().stream())
        .map(url -> objects.resolve(url.replaceAll("^\\w+://\\[?|]?:\\d+$", "")))
        .toList();
  }

  /// The StatefulSet's template and Pods, and the Pods that the endpoints lead to.
  static List<Pod> sourcePods(ClusterSettings settings, SourceObjects objects) {
    List<String> hosts = hosts(settings, objects);
    return Stream.of(
            objects.template(0).stream(),
            objects.podsOfStatefulSet().stream(),
            objects.pods().stream()
                .filter(pod ->
                    !Labels.hasClusterLabels(settings, pod)
                        && hosts.stream().anyMatch(host -> objects.leadsTo(host, pod))))
        .flatMap(pods -> pods)
        .distinct()
        .toList();
  }

  /// Runs the check, and says what is left to redirect.
  ///
  /// @param denial why Kubernetes has rejected a dry run of the redirection, if it has
  /// @param trust null without client TLS or a Service
  ObservedStandby.Source check(
      Target target, @Nullable String denial, @Nullable ClientTrust trust) {
    StatefulSet set = objects.statefulSet();
    if (set != null) {
      checkStop(set);
    }
    List<String> damage = found.rejections();
    found.warn(
        "The check cannot see clients, NetworkPolicies, service meshes, routes, GitOps, StoreUsers or other namespaces; try a read from the standby in a client's Pod, and protect it as the source is");
    checkReferences(denial);
    StandbyStatus status = target.status();
    boolean fences = status != null && asked.fence() == StoreOperationSpec.Fence.ALARM;
    if (set != null) {
      checkMembers(set, fences || !isScaledDown(set) ? target.sourceVoters() : 0);
    }
    Optional<Service> service = objects.service(asked.serviceRef());
    service.ifPresent(this::checkService);
    new ClientRules(settings, members, found).check(status, service.orElse(null), trust);
    if (status != null && fences) {
      warnOfOtherClients();
      checkEndpoints();
      checkRestart();
      checkFence(status);
      checkNodes(target);
    } else if (status != null) {
      found.warn(
          "It is not checked whether the source was itself a standby or Draining, or has another successor; shut down every cluster that takes these clients' writes or renews their leases, or you risk split brain");
    }
    List<String> pods = objects.podsOfStatefulSet().stream().map(SourceObjects::name).toList();
    return new ObservedStandby.Source(
        new ObservedStandby.Preflight(found.rejections(), damage, found.warnings()),
        redirect(),
        pods,
        set != null && isScaledDown(set) && pods.isEmpty() && orphans(set).isEmpty());
  }

  /// An edit of its labels takes a Pod out of its StatefulSet and its Services, and it runs on.
  private List<String> orphans(StatefulSet set) {
    return objects.pods().stream()
        .filter(pod -> !pod.hasOwnerReferenceFor(set) && !Labels.hasClusterLabels(settings, pod))
        .map(SourceObjects::name)
        .filter(pod -> pod.matches(Pattern.quote(name(set)) + "-\\d+"))
        .toList();
  }

  private Step.@Nullable RedirectClients redirect() {
    String service =
        objects
            .service(asked.serviceRef())
            .filter(each -> !SourceObjects.isRedirected(each, settings))
            .map(SourceObjects::name)
            .orElse(null);
    String set =
        Optional.ofNullable(objects.statefulSet())
            .filter(each -> !isScaledDown(each))
            .map(SourceObjects::name)
            .orElse(null);
    List<String> pods =
        objects.podsOfStatefulSet().stream()
            .filter(pod ->
                Objects.requireNonNullElse(
                        pod.getMetadata().getDeletionGracePeriodSeconds(), Long.MAX_VALUE)
                    > StandbySteps.SOURCE_GRACE_SECONDS)
            .map(SourceObjects::name)
            .toList();
    return service == null && set == null && pods.isEmpty()
        ? null
        : new Step.RedirectClients(service, pods, set, "the source's clients move to this cluster");
  }

  static boolean isScaledDown(StatefulSet set) {
    return Objects.equals(set.getSpec().getReplicas(), 0);
  }

  /// The source is the way back, so its data must survive the stop of its Pods.
  private void checkStop(StatefulSet set) {
    var policy = set.getSpec().getPersistentVolumeClaimRetentionPolicy();
    if (policy != null && "Delete".equals(policy.getWhenScaled())) {
      found.reject(
          "Scaling StatefulSet %s to 0 would delete its volumes; set its persistentVolumeClaimRetentionPolicy.whenScaled to Retain"
              .formatted(name(set)));
    }
    objects.claims().stream()
        .filter(HasMetadata::isMarkedForDeletion)
        .map(SourceObjects::name)
        .filter(objects::isClaimOfStatefulSet)
        .forEach(claim ->
            found.reject(
                "The claim %s is being deleted, so stopping its Pod would delete the data; leave out statefulSetRef"
                    .formatted(claim)));
    if (members.stream().anyMatch(SourceSettings::losesData)) {
      found.reject(
          "StatefulSet %s has its data on no persistent volume, so stopping it would delete the data; leave out statefulSetRef"
              .formatted(name(set)));
    } else {
      checkParts("leave out statefulSetRef");
    }
  }

  /// The fence stops neither a change of membership nor a script.
  private void checkParts(String remedy) {
    String parts = Findings.join(members.stream().flatMap(each -> each.uncheckedParts().stream()));
    if (!parts.isEmpty()) {
      found.risk(
          CutOverRisk.UNCHECKED_SOURCE,
          "The source's Pods have parts that are not checked (%s), so a stop or restart may delete the data, restore a backup, remove a member or end a program that you need; %s"
              .formatted(parts, remedy));
    }
  }

  private void checkReferences(@Nullable String denial) {
    if (asked.serviceRef() != null || asked.statefulSetRef() != null) {
      settings
          .policy()
          .rejectionOfRedirection()
          .or(() -> Optional.ofNullable(denial))
          .ifPresent(why -> found.reject("The source's objects cannot be changed: " + why));
    }
    if (asked.serviceRef() != null && objects.service(asked.serviceRef()).isEmpty()) {
      found.reject(
          "Service %s does not exist; correct serviceRef".formatted(asked.serviceRef().name()));
    }
    StatefulSet set = objects.statefulSet();
    if (set != null) {
      if (hosts.isEmpty() || !hosts.stream().allMatch(objects::leadsToStatefulSet)) {
        found.reject(
            "StatefulSet %s may not be the source's, because importFrom.endpoints do not lead to its Pods; name them there, or leave out statefulSetRef"
                .formatted(name(set)));
      }
      checkOwner(set);
    } else if (asked.statefulSetRef() != null) {
      found.reject(
          "StatefulSet %s does not exist; correct statefulSetRef"
              .formatted(asked.statefulSetRef().name()));
    }
  }

  private void checkOwner(HasMetadata object) {
    String subject = object.getKind() + " " + name(object);
    if (object.getMetadata().getOwnerReferences().stream()
        .anyMatch(owner -> Boolean.TRUE.equals(owner.getController()))) {
      found.risk(
          CutOverRisk.UNCHECKED_SOURCE,
          subject + " has a controller, which would undo the change; leave it out of the cut-over");
    }
  }

  /// The stop of the StatefulSet releases the leases, so it must have all members. Only the number
  /// of voters shows those in another namespace or Kubernetes.
  private void checkMembers(StatefulSet set, int voters) {
    String effect = ", which would keep their clients and renew leases; leave out statefulSetRef";
    if (voters > Objects.requireNonNullElse(set.getSpec().getReplicas(), 1)) {
      found.reject("The source has voters outside the StatefulSet" + effect);
    }
    if (!orphans(set).isEmpty()) {
      found.reject(
          "Pods have left the StatefulSet (%s)%s"
              .formatted(Findings.join(orphans(set).stream()), effect));
    }
    objects.services().stream()
        .filter(each -> (isRedirected(each) || isUsedByAgents(each)) && selectsSource(each))
        .filter(each ->
            objects.pods().stream()
                .anyMatch(pod ->
                    SourceObjects.selects(each, pod)
                        && mayRun(pod)
                        && !objects.podsOfStatefulSet().contains(pod)))
        .forEach(each ->
            found.reject(
                "Service %s selects Pods outside the StatefulSet%s".formatted(name(each), effect)));
  }

  private static boolean mayRun(Pod pod) {
    return !pod.isMarkedForDeletion()
        && (pod.getStatus() == null
            || !Set.of("Succeeded", "Failed").contains(String.valueOf(pod.getStatus().getPhase())));
  }

  private boolean selectsSource(Service service) {
    return sourcePods.stream().anyMatch(pod -> SourceObjects.selects(service, pod));
  }

  /// Whether the cut-over names this Service.
  private boolean isRedirected(Service service) {
    return new ObjectRef(name(service)).equals(asked.serviceRef());
  }

  private boolean isUsedByAgents(Service service) {
    return hosts.stream().anyMatch(host -> objects.dependsOn(host, service));
  }

  private void checkService(Service service) {
    checkOwner(service);
    if (!SourceObjects.isRedirected(service, settings)
        && !selectsSource(service)
        && !isUsedByAgents(service)) {
      found.risk(
          CutOverRisk.UNCHECKED_SOURCE,
          "Service %s may not be the source's, because importFrom.endpoints do not lead to its Pods; correct the name"
              .formatted(name(service)));
    }
    List<Integer> ports = SourceObjects.clientPorts(service);
    for (int at = 0; at < service.getSpec().getPorts().size(); at++) {
      if (!ports.contains(at)) {
        found.warn(
            "Port %d of Service %s is not redirected, and may stop answering; check who uses it"
                .formatted(service.getSpec().getPorts().get(at).getPort(), name(service)));
      }
    }
    if ("ExternalName".equals(service.getSpec().getType())
        || service.getSpec().getSelector().isEmpty()
        || ports.isEmpty()) {
      found.reject(
          "Service %s cannot be redirected; give it a selector and a port named client (2379 if it is headless), or leave out serviceRef"
              .formatted(name(service)));
    }
    // A load balancer finds the new nodes by itself.
    if ("Local".equals(service.getSpec().getInternalTrafficPolicy())
        || ("Local".equals(service.getSpec().getExternalTrafficPolicy())
            && !"LoadBalancer".equals(service.getSpec().getType()))) {
      found.risk(
          CutOverRisk.CLIENT_IMPACT,
          "Service %s would not answer on nodes without a new member; set its traffic policies to Cluster"
              .formatted(name(service)));
    }
  }

  /// Without a Service to redirect, the owner moves all clients.
  private void warnOfOtherClients() {
    if (asked.statefulSetRef() == null) {
      found.warn(
          "Without statefulSetRef, connected clients stay at the fenced source and cannot write; restart them, or stop the source");
    }
    if (asked.serviceRef() == null) {
      found.warn(
          "Without serviceRef, no client is redirected; point them at " + settings.clientUrl());
      return;
    }
    String others =
        objects.services().stream()
            .filter(each -> selectsSource(each) && !isRedirected(each))
            .map(each -> " or Service " + name(each))
            .collect(Collectors.joining());
    found.warn(
        "Clients that name the source's Pods or nodes%s, or sync their endpoints from its advertised URLs, are not redirected; point them at Service %s"
            .formatted(others, asked.serviceRef().name()));
  }

  /// The agents must reach the source to lift the fence, and to watch it afterwards.
  private void checkEndpoints() {
    boolean turnsUnready = containers().anyMatch(PreflightRules::mayTurnUnready);
    for (Service service : objects.services()) {
      boolean dropsPods =
          turnsUnready && !Boolean.TRUE.equals(service.getSpec().getPublishNotReadyAddresses());
      if ((isRedirected(service) || dropsPods) && isUsedByAgents(service)) {
        found.reject(
            "The agents reach the source through Service %s, which %s; in importFrom.endpoints use another Service with publishNotReadyAddresses"
                .formatted(
                    name(service),
                    isRedirected(service) ? "is redirected" : "may drop fenced Pods as not ready"));
      }
    }
  }

  private Stream<Container> containers() {
    return sourcePods.stream()
        .map(Pod::getSpec)
        .flatMap(
            pod -> Stream.concat(pod.getContainers().stream(), pod.getInitContainers().stream()));
  }

  /// Kvorum's `/readyz` ignores the fence, unlike etcd's.
  private static boolean mayTurnUnready(Container container) {
    Probe probe = container.getReadinessProbe();
    return mayFail(probe)
        && !(MemberArguments.runsKvorum(container)
            && probe.getHttpGet() != null
            && "/readyz".equals(probe.getHttpGet().getPath()));
  }

  /// The fence is in etcd's data, so it survives a restart that keeps the data.
  private void checkRestart() {
    String remedy = "probe /livez or the TCP port";
    if (members.stream().anyMatch(each -> each.mayBeOn("ETCD_DISASTER_RECOVERY"))) {
      found.reject(
          "A member that restarts under the fence may replace its data with an unfenced backup; set the source's ETCD_DISASTER_RECOVERY to no");
    }
    if (containers().noneMatch(each -> mayFail(each.getLivenessProbe()))) {
      checkScripts();
      return;
    }
    found.warn(
        "A liveness probe of the source may fail under a long fence, and restart it; " + remedy);
    // With a StatefulSet, checkStop has found the same.
    if (objects.statefulSet() == null) {
      checkParts(remedy);
      if (members.stream().anyMatch(SourceSettings::losesData)) {
        found.risk(
            CutOverRisk.UNCHECKED_SOURCE,
            "The source has its data on no persistent volume, so its liveness probe may restart it empty and unfenced; "
                + remedy);
      }
    }
  }

  /// A source that is not stopped goes on being probed, and any of its Pods may be replaced.
  private void checkScripts() {
    String scripts =
        Findings.join(members.stream().flatMap(each -> each.uncheckedScripts().stream()));
    if (objects.statefulSet() == null && !scripts.isEmpty()) {
      found.risk(
          CutOverRisk.UNCHECKED_SOURCE,
          "The source runs on with parts that are not checked (%s), which may restore a backup or lift the fence; take them out"
              .formatted(scripts));
    }
  }

  /// Only a probe that is known to ignore the fence counts as safe.
  private static boolean mayFail(@Nullable Probe probe) {
    return probe != null
        && probe.getTcpSocket() == null
        && probe.getGrpc() == null
        && (probe.getHttpGet() == null
            || !IGNORES_FENCE.matcher(String.valueOf(probe.getHttpGet().getPath())).matches());
  }

  private void checkFence(StandbyStatus status) {
    if (status.sourceAlarms() > 0) {
      found.reject(
          "The source has an alarm, so it may be full, corrupt or fenced by another cut-over; see etcdctl alarm list there, and resolve it");
    }
    if (status.sourceAuthEnabled() && status.sourceVersion().startsWith("3.4.")) {
      found.warn(
          "Writes pause for longer: etcd 3.4 does not show that a password has changed, so its whole snapshot is read while it is fenced; allow for that in maxPause");
    }
    if (Phases.hasWeakFence(status.sourceVersion())) {
      checkRoom(Objects.requireNonNullElse(status.sourceDatabaseBytes(), 0L));
    }
    if (status.sourceAuthEnabled() && Phases.hasWeakFence(status.sourceVersion())) {
      found.warn(
          "Before 3.6, a fenced etcd lets any user make itself root; upgrade it, or keep untrusted clients away during the cut-over");
    }
    if (sourcePods.isEmpty()) {
      found.warn(
          "The source's Pods were not found in this namespace; check their probes, hooks and limits yourself");
    }
  }

  /// Before 3.6, NOSPACE replaces the fence. A fenced database does not grow, so room rules that
  /// out.
  private void checkRoom(long databaseBytes) {
    String danger =
        "Before 3.6, a fenced etcd takes deletions again once a request exceeds its quota";
    List<OptionalLong> quotas = members.stream().map(SourceSettings::quotaBytes).toList();
    long quota = quotas.stream().mapToLong(each -> each.orElse(0)).min().orElse(0);
    if (quota == 0 || databaseBytes == 0) {
      found.risk(
          CutOverRisk.WEAK_FENCE,
          "%s, and %s is not known; upgrade it, or see that no member is nearly full"
              .formatted(danger, quota == 0 ? "the source's quota" : "the size of a member"));
    } else if (databaseBytes > NEARLY_FULL * quota || quota - databaseBytes < MIN_FREE_BYTES) {
      found.risk(
          CutOverRisk.WEAK_FENCE,
          "%s, and a member has %d of %d bytes; defragment it, or raise the quota"
              .formatted(danger, databaseBytes, quota));
    }
  }

  /// A cut-over waits for missing voters and agents, and is then checked again. Nobody is asked if
  /// the source does not survive the loss of any node either.
  private void checkNodes(Target target) {
    List<String> voters = target.voterNodes();
    List<String> agents = target.agentNodes();
    if ((voters.size() < settings.desired().replicas() || !dependsOnOneNode(voters))
        && (agents.size() < 2 || Set.copyOf(agents).size() > 1)) {
      return;
    }
    String message =
        "The standby's quorum or both agents depend on one node, whose loss would leave the source fenced; run three members on three nodes, and the agents on two";
    List<String> nodes =
        sourcePods.stream()
            .filter(objects.pods()::contains)
            .flatMap(pod -> Stream.ofNullable(pod.getSpec().getNodeName()))
            .toList();
    int size = target.sourceVoters();
    if (size > 0 && (size < 3 || (nodes.size() == size && dependsOnOneNode(nodes)))) {
      found.warn(message);
    } else {
      found.risk(CutOverRisk.SINGLE_NODE, message);
    }
  }

  private static boolean dependsOnOneNode(List<String> nodes) {
    return nodes.stream()
        .anyMatch(node ->
            nodes.size() - Collections.frequency(nodes, node) < Situation.quorum(nodes.size()));
  }
}
