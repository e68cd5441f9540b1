package io.kvorum.operator.standby;

import static io.kvorum.operator.standby.SourceObjects.name;

import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.Lifecycle;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Probe;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.VolumeMount;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.kvorum.crds.AuthSpec;
import io.kvorum.crds.BootstrapSpec;
import io.kvorum.crds.CutOverRisk;
import io.kvorum.crds.ObjectRef;
import io.kvorum.crds.StoreClusterStatus;
import io.kvorum.crds.StoreOperationSpec;
import io.kvorum.node.net.time.GoDuration;
import io.kvorum.node.standby.Phases;
import io.kvorum.operator.model.BuiltInUser;
import io.kvorum.operator.model.ObservedStandby;
import io.kvorum.operator.model.Plane;
import io.kvorum.operator.model.Scheme;
import io.kvorum.operator.model.Situation;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.objects.ClusterSettings;
import io.kvorum.operator.objects.Labels;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Finds what a cut-over would break. It reads the running Pods as well as the StatefulSet's
/// template, because an edit may not have reached them. No message quotes a variable or a command,
/// which may hold a password.
final class PreflightRules {
  private static final long DEFAULT_REQUEST_BYTES = 1_572_864;
  private static final long DEFAULT_TXN_OPS = 128;

  /// A status names no more clients than this.
  private static final int MAX_CLIENTS = 5;

  private static final Pattern SLEEP =
      Pattern.compile("(\\S*sh -e?c )?(\\S*/)?sleep [\\d.]+s?\\s*");
  private static final Pattern REMOVAL = Pattern.compile("\\btrap\\s|\\bmember[\\s/]+remove\\b");

  /// A bare word counts as a host only with a port, or as the value of a variable for addresses.
  private static final Pattern HOST =
      Pattern.compile(
          "(?<![\\w.-])(?:[\\w-]++\\.[\\w.-]++|[\\w-]++(?=:\\d)|(?<=://|HOST=|HOSTS=|ENDPOINTS=)[\\w-]++)");

  private final ClusterSettings settings;
  private final StoreOperationSpec.CutOver asked;
  private final SourceObjects objects;
  private final List<String> endpoints;
  private final List<String> hosts;
  private final List<Pod> sourcePods;
  private final Set<String> rejections = new LinkedHashSet<>();
  private final Set<String> warnings = new LinkedHashSet<>();

  /// What the standby knows.
  ///
  /// @param status null if the cluster takes writes already
  /// @param voterNodes the node of each voter, as `agentNodes` for each running agent
  record Target(
      StoreClusterStatus.@Nullable StandbyStatus status,
      List<String> voterNodes,
      List<String> agentNodes) {}

  PreflightRules(
      ClusterSettings settings, StoreOperationSpec.CutOver asked, SourceObjects objects) {
    this.settings = settings;
    this.asked = asked;
    this.objects = objects;
    BootstrapSpec.Import from = settings.importFrom();
    endpoints = from == null ? List.of() : from.endpoints();
    List<String> named =
        endpoints.stream().map(url -> url.replaceAll("^\\w+://\\[?|]?:\\d+$", "")).toList();
    hosts = named;
    sourcePods =
        Stream.of(
                objects.template().stream(),
                objects.podsOfStatefulSet().stream(),
                objects.pods().stream()
                    .filter(pod ->
                        !Labels.hasClusterLabels(settings, pod)
                            && named.stream().anyMatch(host -> objects.leadsTo(host, pod))))
            .flatMap(pods -> pods)
            .distinct()
            .toList();
  }

  /// Runs the check, and says what is left to redirect.
  ///
  /// @param denial why Kubernetes has rejected a dry run of the redirection, if it has
  ObservedStandby.Source check(Target target, @Nullable String denial) {
    StatefulSet set = objects.statefulSet();
    if (set != null) {
      checkVolumes(set);
      checkHooks();
    }
    List<String> damage = List.copyOf(rejections);
    checkReferences(denial);
    objects.service(asked.serviceRef()).ifPresent(this::checkService);
    checkLimit(
        "max-request-bytes",
        "maxRequestBytes",
        settings.spec().config().maxRequestBytes(),
        DEFAULT_REQUEST_BYTES);
    checkLimit("max-txn-ops", "maxTxnOps", settings.spec().config().maxTxnOps(), DEFAULT_TXN_OPS);
    StoreClusterStatus.StandbyStatus status = target.status();
    if (status != null) {
      checkAuthentication(status.sourceAuthEnabled());
    }
    if (status != null && asked.fence() == StoreOperationSpec.Fence.ALARM) {
      checkClients();
      checkEndpoints();
      checkLiveness();
      checkSource(status);
      checkNodes(target);
    }
    List<String> pods = objects.podsOfStatefulSet().stream().map(SourceObjects::name).toList();
    // The evidence of the first check may have gone with the Pods.
    boolean isSource = isStatefulSetOfSource() || !asked.accepts(CutOverRisk.UNVERIFIED_SOURCE);
    return new ObservedStandby.Source(
        new ObservedStandby.Preflight(List.copyOf(rejections), damage, List.copyOf(warnings)),
        redirect(),
        pods,
        set != null && isSource && isScaledDown(set) && pods.isEmpty());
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

  private static boolean isScaledDown(StatefulSet set) {
    return Objects.equals(set.getSpec().getReplicas(), 0);
  }

  private boolean isStatefulSetOfSource() {
    return !hosts.isEmpty() && hosts.stream().allMatch(objects::leadsToStatefulSet);
  }

  private void checkVolumes(StatefulSet set) {
    var policy = set.getSpec().getPersistentVolumeClaimRetentionPolicy();
    if (policy != null && "Delete".equals(policy.getWhenScaled())) {
      rejections.add(
          "Scaling StatefulSet %s to 0 would delete its volumes; set its persistentVolumeClaimRetentionPolicy.whenScaled to Retain."
              .formatted(name(set)));
    }
    if (!sourcePods.stream().allMatch(pod -> keepsData(set, pod))) {
      rejections.add(
          "StatefulSet %s has its data on no persistent volume, so stopping it would delete the data; leave out statefulSetRef."
              .formatted(name(set)));
    }
  }

  private boolean keepsData(StatefulSet set, Pod pod) {
    SourceSettings etcd = objects.settings(pod);
    List<VolumeMount> mounts =
        pod.getSpec().getContainers().stream()
            .filter(each -> each.getName().equals(etcd.containerName()))
            .flatMap(each -> each.getVolumeMounts().stream())
            .toList();
    if (etcd.directory("ETCD_DATA_DIR").isEmpty()) {
      warnings.add(
          "The source's data directory is unknown; make sure that it is on a persistent volume.");
    }
    return mounts.stream().anyMatch(mount -> isPersistent(set, pod, mount))
        && Stream.of("ETCD_DATA_DIR", "ETCD_WAL_DIR")
            .flatMap(variable -> etcd.directory(variable).stream())
            .allMatch(path ->
                mounts.stream()
                    .filter(mount ->
                        (path + "/").startsWith(mount.getMountPath().replaceFirst("/*$", "/")))
                    .max(Comparator.comparingInt(mount -> mount.getMountPath().length()))
                    .filter(mount -> isPersistent(set, pod, mount))
                    .isPresent());
  }

  private static boolean isPersistent(StatefulSet set, Pod pod, VolumeMount mount) {
    return !Boolean.TRUE.equals(mount.getReadOnly())
        && (set.getSpec().getVolumeClaimTemplates().stream()
                .anyMatch(claim -> name(claim).equals(mount.getName()))
            || pod.getSpec().getVolumes().stream()
                .anyMatch(each ->
                    each.getName().equals(mount.getName())
                        && (each.getPersistentVolumeClaim() != null
                            || each.getHostPath() != null
                            || each.getNfs() != null)));
  }

  /// The fence does not stop a change of membership.
  private void checkHooks() {
    for (Pod pod : sourcePods) {
      Stream.concat(
              pod.getSpec().getContainers().stream(),
              pod.getSpec().getInitContainers().stream()
                  .filter(each -> "Always".equals(each.getRestartPolicy())))
          .filter(each -> hasStopHook(each) || REMOVAL.matcher(objects.text(pod, each)).find())
          .forEach(each ->
              risk(
                  CutOverRisk.MEMBER_REMOVAL,
                  "The source's container %s has a preStop hook, a trap or a member remove, so it may remove its member when it stops; take that out of all its Pods"
                      .formatted(each.getName())));
    }
  }

  private static boolean hasStopHook(Container container) {
    return Optional.ofNullable(container.getLifecycle())
        .map(Lifecycle::getPreStop)
        .filter(hook ->
            hook.getSleep() == null
                && (hook.getExec() == null
                    || !SLEEP.matcher(String.join(" ", hook.getExec().getCommand())).matches()))
        .isPresent();
  }

  private void checkReferences(@Nullable String denial) {
    if (asked.serviceRef() != null || asked.statefulSetRef() != null) {
      settings
          .policy()
          .refusalOfOverrides(List.of("serviceRef and statefulSetRef"))
          .or(() -> Optional.ofNullable(denial))
          .ifPresent(why -> rejections.add("The source's objects cannot be changed: " + why + "."));
    }
    if (asked.serviceRef() != null && objects.service(asked.serviceRef()).isEmpty()) {
      rejections.add(
          "Service %s does not exist; correct serviceRef.".formatted(asked.serviceRef().name()));
    }
    StatefulSet set = objects.statefulSet();
    if (set != null) {
      checkOwner(set, isStatefulSetOfSource());
    } else if (asked.statefulSetRef() != null) {
      rejections.add(
          "StatefulSet %s does not exist; correct statefulSetRef."
              .formatted(asked.statefulSetRef().name()));
    }
  }

  private void checkOwner(HasMetadata object, boolean isOfSource) {
    String subject = object.getKind() + " " + name(object);
    if (!isOfSource) {
      risk(
          CutOverRisk.UNVERIFIED_SOURCE,
          subject
              + " may not be the source's, because importFrom.endpoints do not lead to its Pods; correct the name");
    }
    if (object.getMetadata().getOwnerReferences().stream()
        .anyMatch(owner -> Boolean.TRUE.equals(owner.getController()))) {
      risk(
          CutOverRisk.CONTROLLED_OBJECT,
          subject + " has a controller, which would undo the change; leave it out of the cut-over");
    }
  }

  private void checkService(Service service) {
    checkOwner(
        service,
        SourceObjects.isRedirected(service, settings)
            || selectsSource(service)
            || hosts.stream().anyMatch(host -> objects.dependsOn(host, service)));
    if ("ExternalName".equals(service.getSpec().getType())
        || service.getSpec().getSelector().isEmpty()
        || service.getSpec().getPorts().isEmpty()) {
      rejections.add(
          "Service %s selects no Pods or has no port, so it cannot be redirected; leave out serviceRef."
              .formatted(name(service)));
    }
    Scheme scheme = settings.scheme(Plane.CLIENT);
    if (endpoints.stream().anyMatch(url -> Scheme.of(url) != scheme)) {
      risk(
          CutOverRisk.CLIENT_ENCRYPTION,
          "This cluster serves %s and the source does not, so redirected clients cannot connect; change spec.tls.client"
              .formatted(scheme.text()));
    } else if (scheme == Scheme.HTTPS) {
      checkCertificates(service);
    }
  }

  private void checkCertificates(Service service) {
    if (settings.tls(Plane.CLIENT).secretRef() == null
        && Stream.concat(
                settings.dnsNames(Plane.CLIENT).stream(),
                settings.ipAddresses(Plane.CLIENT).stream())
            .allMatch(
                host -> objects.isDirect(host.replace("*", name(service)), asked.serviceRef()))) {
      risk(
          CutOverRisk.CLIENT_ENCRYPTION,
          "The members' certificate lacks the name of Service %s; add it to spec.tls.client.extraDNSNames"
              .formatted(name(service)));
    }
    BootstrapSpec.Import from = settings.importFrom();
    if (settings.requiresClientCertificates() && from != null && from.certSecretRef() == null) {
      risk(
          CutOverRisk.CLIENT_ENCRYPTION,
          "This cluster requires client certificates and the source does not; change spec.tls.client.clientAuth");
    }
    warnings.add(
        "Clients must trust this cluster's CA, and its certificate must have the name that they use; try a read from the standby.");
  }

  private void checkLimit(String flag, String field, @Nullable Number own, long byDefault) {
    List<String> values =
        sourcePods.stream()
            .map(pod -> objects.settings(pod).partialValue(StartCommand.variable(flag)))
            .toList();
    if (values.stream().anyMatch(value -> !value.matches("\\d*"))) {
      warnings.add(
          "The source's %s is unknown; compare it with spec.config.%s.".formatted(flag, field));
    }
    long source =
        values.stream()
            .filter(value -> value.matches("\\d{1,18}"))
            .mapToLong(Long::parseLong)
            .max()
            .orElse(byDefault);
    if (source > (own == null ? byDefault : own.longValue())) {
      risk(
          CutOverRisk.SMALLER_LIMITS,
          "The source's %s is %d, so this cluster would reject requests that work today; raise spec.config.%s"
              .formatted(flag, source, field));
    }
  }

  private void checkAuthentication(boolean isEnabled) {
    AuthSpec auth = settings.spec().auth();
    BootstrapSpec.Import from = settings.importFrom();
    if (auth == null) {
      return;
    }
    if (settings.wantsAuth() != isEnabled) {
      risk(
          CutOverRisk.AUTHENTICATION,
          isEnabled
              ? "The source has authentication, and spec.auth would disable it; remove spec.auth"
              : "The source has no authentication, so spec.auth would lock its clients out; remove spec.auth until they have credentials");
    } else if (isEnabled && auth.rootPasswordSecretRef() == null) {
      warnings.add(
          "The user root keeps the source's password; Secret %s is written once you set spec.auth.rootPasswordSecretRef."
              .formatted(settings.naming().secretOf(BuiltInUser.ROOT)));
    } else if (isEnabled
        && from != null
        && !Objects.equals(auth.rootPasswordSecretRef(), from.passwordSecretRef())) {
      risk(
          CutOverRisk.AUTHENTICATION,
          "spec.auth.rootPasswordSecretRef may change root's password under its clients; name the Secret of importFrom there");
    }
  }

  /// Without a Service to redirect, the owner moves all clients.
  private void checkClients() {
    if (asked.statefulSetRef() == null) {
      warnings.add(
          "Without statefulSetRef, connected clients stay at the fenced source and cannot write; restart them, or stop the source.");
    }
    if (asked.serviceRef() == null) {
      warnings.add(
          "Without serviceRef, no client is redirected; point them at %s."
              .formatted(settings.clientUrl()));
      return;
    }
    String remedy = "; point them at Service " + asked.serviceRef().name();
    List<String> clients =
        objects.pods().stream()
            .filter(this::mayBeClient)
            .flatMap(pod -> directHost(pod).map(host -> name(pod) + " (" + host + ")").stream())
            .limit(MAX_CLIENTS)
            .toList();
    if (!clients.isEmpty()) {
      risk(
          CutOverRisk.DIRECT_CLIENTS,
          "These Pods name the source by an address that is not redirected, and could never write again: "
              + String.join(", ", clients)
              + remedy);
    }
    String others =
        objects.services().stream()
            .filter(each ->
                selectsSource(each) && !new ObjectRef(name(each)).equals(asked.serviceRef()))
            .map(each -> " or Service " + name(each))
            .collect(Collectors.joining());
    warnings.add(
        "Clients that name the source's Pods%s, or sync their endpoints from its advertised URLs, are not redirected%s."
            .formatted(others, remedy));
  }

  /// The endpoints may name only some members. The others have the same owner.
  private boolean mayBeClient(Pod pod) {
    return !pod.getMetadata().getLabels().containsKey(Labels.JOB_OF)
        && !sourcePods.contains(pod)
        && !pod.isMarkedForDeletion()
        && (pod.getStatus() == null
            || !Set.of("Succeeded", "Failed").contains(String.valueOf(pod.getStatus().getPhase())))
        && sourcePods.stream()
            .allMatch(member ->
                Collections.disjoint(
                    member.getMetadata().getOwnerReferences(),
                    pod.getMetadata().getOwnerReferences()));
  }

  private Optional<String> directHost(Pod client) {
    return client.getSpec().getContainers().stream()
        .flatMap(each -> HOST.matcher(objects.text(client, each)).results())
        .map(found -> found.group())
        .distinct()
        .filter(host ->
            objects.isDirect(host, asked.serviceRef())
                && (objects.leadsToStatefulSet(host)
                    || sourcePods.stream().anyMatch(pod -> objects.leadsTo(host, pod))))
        .findFirst();
  }

  private boolean selectsSource(Service service) {
    return sourcePods.stream().anyMatch(pod -> SourceObjects.selects(service, pod));
  }

  private void checkEndpoints() {
    for (Service service : objects.services()) {
      boolean isRedirected = new ObjectRef(name(service)).equals(asked.serviceRef());
      boolean dropsPods =
          !Boolean.TRUE.equals(service.getSpec().getPublishNotReadyAddresses())
              && failingProbes(Container::getReadinessProbe).findAny().isPresent();
      if ((isRedirected || dropsPods)
          && hosts.stream().anyMatch(host -> objects.dependsOn(host, service))) {
        risk(
            CutOverRisk.UNSTABLE_ENDPOINTS,
            "The agents reach the source through Service %s, which %s; in importFrom.endpoints use another Service with publishNotReadyAddresses"
                .formatted(
                    name(service),
                    isRedirected ? "is redirected" : "drops fenced Pods as not ready"));
      }
    }
  }

  /// A restart by the kubelet runs the hooks too.
  private void checkLiveness() {
    long fenceSeconds = GoDuration.parse(asked.maxPause()).plus(Phases.MARGIN).toSeconds();
    failingProbes(Container::getLivenessProbe)
        .mapToLong(probe ->
            (Objects.requireNonNullElse(probe.getFailureThreshold(), 3) - 1L)
                * Objects.requireNonNullElse(probe.getPeriodSeconds(), 10))
        .min()
        .ifPresent(seconds -> {
          String message =
              "The source's liveness probe fails under the fence, and may restart it after %d s; probe /livez or the TCP port"
                  .formatted(seconds);
          if (seconds < fenceSeconds) {
            risk(CutOverRisk.LIVENESS_PROBE, message);
          } else {
            warnings.add(message + ".");
          }
          checkHooks();
        });
  }

  private Stream<Probe> failingProbes(Function<Container, @Nullable Probe> kind) {
    return sourcePods.stream()
        .flatMap(pod -> pod.getSpec().getContainers().stream())
        .flatMap(each -> Stream.ofNullable(kind.apply(each)))
        .filter(PreflightRules::failsUnderFence);
  }

  private static boolean failsUnderFence(Probe probe) {
    if (probe.getExec() != null) {
      return probe.getExec().getCommand().stream()
          .anyMatch(word -> word.matches("(?s).*(health|readyz|etcdctl|probes).*"));
    }
    return probe.getHttpGet() != null
        && String.valueOf(probe.getHttpGet().getPath())
            .matches("/(health|readyz)(\\?(?!.*exclude=(CORRUPT|data_corruption)).*)?");
  }

  private void checkSource(StoreClusterStatus.StandbyStatus status) {
    if (status.sourceAlarms() > 0) {
      rejections.add(
          "The source has an alarm, so it may be full, corrupt or fenced by another cut-over; see etcdctl alarm list there, and resolve it.");
    }
    if (status.sourceAuthEnabled() && status.sourceVersion().startsWith("3.4.")) {
      warnings.add(
          "etcd 3.4 does not show that a password has changed; change none during the cut-over.");
    }
    if (sourcePods.isEmpty()) {
      warnings.add(
          "The source's Pods were not found in this namespace; check their probes, hooks and limits yourself.");
    }
  }

  private void checkNodes(Target target) {
    List<String> nodes = target.voterNodes();
    if (nodes.stream()
        .anyMatch(node ->
            nodes.size() - Collections.frequency(nodes, node) < Situation.quorum(nodes.size()))) {
      warnings.add(
          "The standby's quorum depends on one node, whose loss would leave the source fenced; run three members on three nodes.");
    }
    if (Set.copyOf(target.agentNodes()).size() < AgentPodRules.AGENTS) {
      warnings.add(
          "The agents do not run on two nodes, so the loss of one would prolong the fence; add a node, and delete one agent's Pod.");
    }
  }

  private void risk(CutOverRisk risk, String message) {
    if (asked.accepts(risk)) {
      warnings.add("%s (%s is accepted).".formatted(message, risk.text()));
    } else {
      rejections.add("%s, or add %s to cutOver.accept.".formatted(message, risk.text()));
    }
  }
}
