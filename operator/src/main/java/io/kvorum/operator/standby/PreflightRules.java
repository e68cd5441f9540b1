package io.kvorum.operator.standby;

import static io.kvorum.operator.standby.SourceObjects.name;

import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.Lifecycle;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Probe;
import io.fabric8.kubernetes.api.model.Service;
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
import io.kvorum.operator.model.Naming;
import io.kvorum.operator.model.ObservedStandby;
import io.kvorum.operator.model.Plane;
import io.kvorum.operator.model.Scheme;
import io.kvorum.operator.model.Situation;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.objects.ClusterSettings;
import io.kvorum.operator.objects.Labels;
import io.kvorum.operator.objects.MemberArguments;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Finds what a cut-over would break. It reads the running Pods as well as the StatefulSet's
/// template, because an edit may not have reached them. No message quotes a value or a command,
/// which may hold a password.
final class PreflightRules {
  private static final long DEFAULT_REQUEST_BYTES = 1_572_864;
  private static final long DEFAULT_TXN_OPS = 128;

  /// A status names no more clients than this.
  private static final int MAX_CLIENTS = 5;

  /// A list is cut here, so that its message fits into an Event.
  private static final int MAX_LIST_LENGTH = 750;

  private static final Pattern IGNORES_FENCE =
      Pattern.compile(
          "/?((livez|version|metrics)([/?].*)?"
              + "|(health\\?(.*&)?exclude=CORRUPT|readyz\\?(.*&)?exclude=data_corruption)(&.*)?)");
  private static final Pattern SLEEP =
      Pattern.compile("(((/usr)?/bin/)?(a|ba|da)?sh -e?c )?((/usr)?/bin/)?sleep [\\d.]+s?\\s*");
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
  /// @param sourceVoters by the source's member list; 0 until it has answered
  /// @param voterNodes the node of each voter, as `agentNodes` for each running agent
  record Target(
      StoreClusterStatus.@Nullable StandbyStatus status,
      int sourceVoters,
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
        endpoints.stream()
            .map(url -> url.replaceAll("^\\w+://\\[?|]?:\\d+$", ""))
            .map(objects::resolve)
            .toList();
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
  /// @param trust null without client TLS or a Service
  ObservedStandby.Source check(
      Target target, @Nullable String denial, @Nullable ClientTrust trust) {
    StatefulSet set = objects.statefulSet();
    if (set != null) {
      checkVolumes(set);
      sourcePods.forEach(this::checkHooks);
    }
    list(
        set == null
            ? "These containers of the source are not checked; see whether they run or use etcd"
            : "These containers stop with the source's Pods; move those that you still need",
        sourcePods.stream().flatMap(this::sidecars).map(Container::getName));
    List<String> damage = List.copyOf(rejections);
    checkReferences(denial);
    checkSize(target);
    reportUnread();
    checkFlags();
    objects.service(asked.serviceRef()).ifPresent(service -> checkService(service, trust));
    checkLimit(
        "max-request-bytes",
        "maxRequestBytes",
        settings.spec().config().maxRequestBytes(),
        DEFAULT_REQUEST_BYTES);
    checkLimit("max-txn-ops", "maxTxnOps", settings.spec().config().maxTxnOps(), DEFAULT_TXN_OPS);
    StoreClusterStatus.StandbyStatus status = target.status();
    if (status != null) {
      checkAuthentication(status.sourceAuthEnabled());
      checkCommonNames(status.sourceAuthEnabled());
      checkTenants(Objects.requireNonNullElse(status.sourceTenants(), List.of()));
    }
    if (status != null && asked.fence() == StoreOperationSpec.Fence.ALARM) {
      checkClients();
      checkEndpoints();
      checkLiveness();
      checkSource(status);
      checkNodes(target);
    } else if (status != null) {
      warnings.add(
          "It is not checked whether the source was itself a standby or Draining, or has another successor; shut down every cluster that takes these clients' writes or renews their leases, or you risk split brain.");
    }
    List<String> pods = objects.podsOfStatefulSet().stream().map(SourceObjects::name).toList();
    boolean hasAllMembers = !asked.accepts(CutOverRisk.UNVERIFIED_SOURCE);
    return new ObservedStandby.Source(
        new ObservedStandby.Preflight(List.copyOf(rejections), damage, List.copyOf(warnings)),
        redirect(),
        pods,
        set != null
            && hasAllMembers
            && isScaledDown(set)
            && pods.isEmpty()
            && orphans(set).isEmpty());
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

  /// Every other rule finds nothing in what was not read.
  private void reportUnread() {
    warnings.add(
        "The check cannot see NetworkPolicies, service meshes, routes, GitOps, Secrets, images, stopped clients or other namespaces; try a read from the standby in a client's Pod, and protect it as the source is. StoreUsers are not checked; one with the name of a copied user may replace its password and roles.");
    list(
        "The check may have missed settings, hooks or clients; look for them yourself",
        Stream.concat(
            sourcePods.stream().flatMap(pod -> objects.settings(pod).notes().stream()),
            SourceObjects.configMapsOf(Stream.concat(sourcePods.stream(), objects.pods().stream()))
                .filter(each -> objects.configMap(each).isEmpty())
                .map(each -> "Not read: the ConfigMap " + each)));
    list(
        "These settings of the source are not checked; compare them with this cluster's spec",
        sourcePods.stream().map(objects::settings).flatMap(UncheckedParts::ofSettings));
    list(
        "These parts of the source's Pods are not checked; see whether clients depend on them",
        sourcePods.stream().flatMap(UncheckedParts::ofPod));
    list(
        "These parts of the Service are not checked; see whether they suit the new members",
        objects.service(asked.serviceRef()).stream().flatMap(UncheckedParts::ofService));
  }

  private void list(String message, Stream<String> items) {
    String text = join(items);
    if (!text.isEmpty()) {
      warnings.add("%s (%s).".formatted(message, text));
    }
  }

  private static String join(Stream<String> items) {
    List<String> all = items.distinct().toList();
    String text = String.join(", ", all);
    return text.length() > MAX_LIST_LENGTH
        ? "%s... (%d in all)".formatted(text.substring(0, MAX_LIST_LENGTH), all.size())
        : text;
  }

  private static Stream<Container> running(Pod pod) {
    return Stream.concat(
        pod.getSpec().getContainers().stream(),
        pod.getSpec().getInitContainers().stream()
            .filter(each -> "Always".equals(each.getRestartPolicy())));
  }

  private Stream<Container> sidecars(Pod pod) {
    String etcd = objects.settings(pod).containerName();
    return running(pod).filter(each -> !each.getName().equals(etcd));
  }

  private void checkVolumes(StatefulSet set) {
    var policy = set.getSpec().getPersistentVolumeClaimRetentionPolicy();
    if (policy != null && "Delete".equals(policy.getWhenScaled())) {
      rejections.add(
          "Scaling StatefulSet %s to 0 would delete its volumes; set its persistentVolumeClaimRetentionPolicy.whenScaled to Retain."
              .formatted(name(set)));
    }
    objects.claims().stream()
        .filter(HasMetadata::isMarkedForDeletion)
        .map(SourceObjects::name)
        .filter(objects::isClaimOfStatefulSet)
        .forEach(claim ->
            rejections.add(
                "The claim %s is being deleted, so stopping its Pod would delete the data; leave out statefulSetRef."
                    .formatted(claim)));
    List<SourceSettings> members = sourcePods.stream().map(objects::settings).toList();
    String unknown = join(members.stream().flatMap(each -> each.unknownParts().stream()));
    if (members.stream().anyMatch(SourceSettings::losesData)) {
      rejections.add(
          "StatefulSet %s has its data on no persistent volume, so stopping it would delete the data; leave out statefulSetRef."
              .formatted(name(set)));
    } else if (!unknown.isEmpty()) {
      risk(
          CutOverRisk.UNSUPPORTED_POD_SPEC,
          "The source's Pods have parts that the check does not understand (%s), so stopping them may delete the data or remove a member; leave out statefulSetRef"
              .formatted(unknown));
    }
  }

  /// The fence does not stop a change of membership.
  private void checkHooks(Pod pod) {
    running(pod)
        .filter(each -> hasStopHook(each) || REMOVAL.matcher(objects.text(pod, each)).find())
        .forEach(each ->
            risk(
                CutOverRisk.MEMBER_REMOVAL,
                "The source's container %s has a preStop hook, a trap or a member remove, so it may remove its member when it stops; take that out of all its Pods"
                    .formatted(each.getName())));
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
          .rejectionOfOverrides(List.of("serviceRef and statefulSetRef"))
          .or(() -> Optional.ofNullable(denial))
          .ifPresent(why -> rejections.add("The source's objects cannot be changed: " + why + "."));
    }
    if (asked.serviceRef() != null && objects.service(asked.serviceRef()).isEmpty()) {
      rejections.add(
          "Service %s does not exist; correct serviceRef.".formatted(asked.serviceRef().name()));
    }
    StatefulSet set = objects.statefulSet();
    if (set != null) {
      if (hosts.isEmpty() || !hosts.stream().allMatch(objects::leadsToStatefulSet)) {
        rejections.add(
            "StatefulSet %s may not be the source's, because importFrom.endpoints do not lead to its Pods; name them there, or leave out statefulSetRef."
                .formatted(name(set)));
      }
      checkOwner(set);
      for (String pod : orphans(set)) {
        risk(
            CutOverRisk.UNVERIFIED_SOURCE,
            "Pod %s has left its StatefulSet, so it would keep its clients and renew leases; restore its labels"
                .formatted(pod));
      }
      objects.services().forEach(this::checkMembers);
    } else if (asked.statefulSetRef() != null) {
      rejections.add(
          "StatefulSet %s does not exist; correct statefulSetRef."
              .formatted(asked.statefulSetRef().name()));
    }
  }

  private void checkOwner(HasMetadata object) {
    String subject = object.getKind() + " " + name(object);
    if (object.getMetadata().getOwnerReferences().stream()
        .anyMatch(owner -> Boolean.TRUE.equals(owner.getController()))) {
      risk(
          CutOverRisk.CONTROLLED_OBJECT,
          subject + " has a controller, which would undo the change; leave it out of the cut-over");
    }
  }

  private void checkService(Service service, @Nullable ClientTrust trust) {
    checkOwner(service);
    if (!SourceObjects.isRedirected(service, settings)) {
      checkSelector(service);
    }
    List<Integer> ports = SourceObjects.clientPorts(service);
    for (int at = 0; at < service.getSpec().getPorts().size(); at++) {
      if (!ports.contains(at)) {
        warnings.add(
            "Port %d of Service %s is not redirected, and may stop answering; check who uses it."
                .formatted(service.getSpec().getPorts().get(at).getPort(), name(service)));
      }
    }
    if ("ExternalName".equals(service.getSpec().getType())
        || service.getSpec().getSelector().isEmpty()
        || ports.isEmpty()) {
      rejections.add(
          "Service %s cannot be redirected; give it a selector and a port named client (2379 if it is headless), or leave out serviceRef."
              .formatted(name(service)));
    }
    // A load balancer finds the new nodes by itself.
    if ("Local".equals(service.getSpec().getInternalTrafficPolicy())
        || ("Local".equals(service.getSpec().getExternalTrafficPolicy())
            && !"LoadBalancer".equals(service.getSpec().getType()))) {
      risk(
          CutOverRisk.DIRECT_CLIENTS,
          "Service %s would not answer on nodes without a new member; set its traffic policies to Cluster"
              .formatted(name(service)));
    }
    Scheme scheme = settings.scheme(Plane.CLIENT);
    if (hasSetting(
        "ETCD_LISTEN_CLIENT_URLS",
        "(?!" + scheme.text() + ":)https?://(?!127\\.|localhost:|\\[::1]).*")) {
      risk(
          CutOverRisk.CLIENT_ENCRYPTION,
          "The source has a listener that does not serve %s, whose clients cannot connect to this cluster; use one scheme on both sides"
              .formatted(scheme.text()));
    }
    if (endpoints.stream().anyMatch(url -> Scheme.of(url) != scheme)) {
      risk(
          CutOverRisk.CLIENT_ENCRYPTION,
          "This cluster serves %s and the source does not, so redirected clients cannot connect; change spec.tls.client"
              .formatted(scheme.text()));
    } else if (scheme == Scheme.HTTPS) {
      checkClientAuth();
      if (trust != null) {
        checkCertificates(service, trust);
      }
    }
  }

  private void checkSelector(Service service) {
    if (!selectsSource(service)
        && hosts.stream().noneMatch(host -> objects.dependsOn(host, service))) {
      risk(
          CutOverRisk.UNVERIFIED_SOURCE,
          "Service %s may not be the source's, because importFrom.endpoints do not lead to its Pods; correct the name"
              .formatted(name(service)));
    }
  }

  /// The stop of the StatefulSet releases the leases, so it must have all members.
  private void checkMembers(Service service) {
    boolean isOfSource =
        new ObjectRef(name(service)).equals(asked.serviceRef())
            || hosts.stream().anyMatch(host -> objects.dependsOn(host, service));
    if (isOfSource
        && selectsSource(service)
        && objects.pods().stream()
            .anyMatch(pod ->
                SourceObjects.selects(service, pod)
                    && mayRun(pod)
                    && !objects.podsOfStatefulSet().contains(pod))) {
      risk(
          CutOverRisk.UNVERIFIED_SOURCE,
          "Service %s also selects Pods outside the StatefulSet, which would keep their clients and renew leases; leave out statefulSetRef"
              .formatted(name(service)));
    }
  }

  /// No Service shows the members in another namespace or Kubernetes.
  private void checkSize(Target target) {
    StatefulSet set = objects.statefulSet();
    boolean mustRun = target.status() != null && asked.fence() == StoreOperationSpec.Fence.ALARM;
    if (set != null
        && (mustRun || !isScaledDown(set))
        && target.sourceVoters() > Objects.requireNonNullElse(set.getSpec().getReplicas(), 1)) {
      risk(
          CutOverRisk.UNVERIFIED_SOURCE,
          "The source has more voters than the StatefulSet has replicas, and the others would keep their clients and renew leases; leave out statefulSetRef");
    }
  }

  private void checkCertificates(Service service, ClientTrust trust) {
    if (!trust.clientsTrustMembers()) {
      risk(
          CutOverRisk.CLIENT_ENCRYPTION,
          "The members' certificate cannot be verified with importFrom.caSecretRef, so redirected clients would reject it; give spec.tls.client a certificate of their CA and a short caOverlap");
    }
    Stream<String> addresses =
        objects.pods().stream()
            .filter(this::mayBeClient)
            .flatMap(this::namedHosts)
            .filter(host -> !objects.isDirect(host, asked.serviceRef()));
    String missing =
        join(
            Stream.concat(
                    Naming.serviceHosts(
                        name(service), objects.namespace(), settings.policy().clusterDomain())
                        .stream(),
                    addresses)
                .filter(host -> !trust.covers(host)));
    if (!missing.isEmpty()) {
      risk(
          CutOverRisk.CLIENT_ENCRYPTION,
          "The members' certificate lacks names of Service %s (%s); add them to %s"
              .formatted(
                  name(service),
                  missing,
                  settings.tls(Plane.CLIENT).secretRef() == null
                      ? "spec.tls.client.extraDNSNames or extraIPAddresses"
                      : "the certificate in spec.tls.client.secretRef"));
    }
    BootstrapSpec.Import from = settings.importFrom();
    if (settings.requiresClientCertificates()
        && from != null
        && from.certSecretRef() != null
        && !trust.membersTrustClients()) {
      risk(
          CutOverRisk.CLIENT_ENCRYPTION,
          "The members do not trust the certificate in importFrom.certSecretRef, so they would reject redirected clients; put its CA into the ca.crt of spec.tls.client.secretRef");
    }
    if (settings.asksForCertificates(Plane.CLIENT)
        && trust.membersTrustClients()
        && trust.membersTrustOthers()) {
      risk(
          CutOverRisk.AUTHENTICATION,
          "The members also admit clients of a CA that has not issued importFrom.certSecretRef, and the source may not; use one CA for members and clients");
    }
  }

  private void checkClientAuth() {
    BootstrapSpec.Import from = settings.importFrom();
    if (settings.requiresClientCertificates() && from != null && from.certSecretRef() == null) {
      risk(
          CutOverRisk.CLIENT_ENCRYPTION,
          "This cluster requires client certificates and the source does not; change spec.tls.client.clientAuth");
    } else if (!settings.requiresClientCertificates()
        && from != null
        && from.certSecretRef() != null) {
      risk(
          CutOverRisk.CLIENT_ENCRYPTION,
          "The source takes client certificates, and this cluster would admit clients without one; change spec.tls.client.clientAuth");
    }
  }

  private boolean hasSetting(String name, String regex) {
    return sourcePods.stream()
        .flatMap(pod -> Stream.of(objects.settings(pod).partialValue(name).split(",", -1)))
        .anyMatch(value -> value.matches(regex));
  }

  private void checkFlags() {
    if (hasSetting("ETCD_ENABLE_V2", "(?i)[t1?].*")) {
      risk(
          CutOverRisk.DIRECT_CLIENTS,
          "The source may serve API v2, whose keys are not copied; move its clients to v3, and remove enable-v2");
    }
    if (sourcePods.stream()
        .flatMap(pod -> objects.settings(pod).names().stream())
        .anyMatch(
            name -> name.matches("ETCD_(CLIENT_)?(CRL_FILE|(CERT_)?ALLOWED_(HOSTNAME|CN))"))) {
      risk(
          CutOverRisk.CLIENT_ENCRYPTION,
          "The source has a list of revoked or allowed client certificates, which is not copied, so this cluster may admit more clients; replace the list with a new CA");
    }
  }

  private void checkLimit(String flag, String field, @Nullable Number own, long byDefault) {
    String variable = StartCommand.variable(flag);
    List<String> values =
        sourcePods.stream()
            .map(objects::settings)
            .flatMap(etcd -> Stream.of(etcd.partialValue(variable), etcd.isComplete() ? "" : "?"))
            .toList();
    if (values.stream().anyMatch(value -> !value.matches("\\d*"))) {
      warnings.add(
          "The source's %s is unknown; compare it with spec.config.%s.".formatted(flag, field));
    }
    long source =
        values.stream()
            .filter(value -> value.matches("\\d+"))
            .mapToLong(value -> (long) Double.parseDouble(value))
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
        && !(BuiltInUser.ROOT.username().equals(from.username())
            && Objects.equals(auth.rootPasswordSecretRef(), from.passwordSecretRef()))) {
      risk(
          CutOverRisk.AUTHENTICATION,
          "spec.auth.rootPasswordSecretRef may change root's password under its clients; remove it, or import as root with the same Secret");
    }
  }

  /// With only `trusted-ca-file`, etcd requires a certificate, but takes no user from it.
  private void checkCommonNames(boolean hasAuthentication) {
    if (hasAuthentication
        && settings.asksForCertificates(Plane.CLIENT)
        && endpoints.stream().anyMatch(url -> Scheme.of(url) == Scheme.HTTPS)
        && hasSetting("ETCD_CLIENT_CERT_AUTH", "(?i)(?![t1]).*")) {
      risk(
          CutOverRisk.AUTHENTICATION,
          "This cluster takes a client certificate's common name as its user, without a password, and the source may not; check who can get such a certificate and set the source's client-cert-auth");
    }
  }

  /// A snapshot has a tenant's users, but not its limits.
  private void checkTenants(List<String> tenants) {
    var missing = new LinkedHashSet<>(tenants);
    Optional.ofNullable(settings.spec().auth()).map(AuthSpec::tenants).stream()
        .flatMap(List::stream)
        .forEach(each -> missing.remove(each.namespace() + ":" + each.prefix()));
    if (!missing.isEmpty()) {
      risk(
          CutOverRisk.AUTHENTICATION,
          "The source's tenant %s would have no quota, and could end the leases of others; copy the source's spec.auth.tenants"
              .formatted(missing.getFirst()));
    }
  }

  /// Without a Service to redirect, the owner moves all clients.
  private void checkClients() {
    if (asked.statefulSetRef() == null) {
      warnings.add(
          "Without statefulSetRef, connected clients stay at the fenced source and cannot write; restart them, or stop the source.");
    }
    if (settings.encrypts(Plane.CLIENT)) {
      warnings.add(
          "Clients must trust this cluster's CA, and its certificate must have the name that they use; try a read from the standby.");
    }
    if (asked.serviceRef() == null) {
      warnings.add(
          "Without serviceRef, no client is redirected; point them at %s."
              .formatted(settings.clientUrl()));
      return;
    }
    String remedy = "; point them at Service " + asked.serviceRef().name();
    if (sourcePods.stream().anyMatch(SourceObjects::listensOnNode)) {
      risk(
          CutOverRisk.DIRECT_CLIENTS,
          "The source has hostNetwork or a hostPort, and clients that name its nodes are not redirected"
              + remedy);
    }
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
        && mayRun(pod)
        && sourcePods.stream()
            .allMatch(member ->
                Collections.disjoint(
                    member.getMetadata().getOwnerReferences(),
                    pod.getMetadata().getOwnerReferences()));
  }

  private static boolean mayRun(Pod pod) {
    return !pod.isMarkedForDeletion()
        && (pod.getStatus() == null
            || !Set.of("Succeeded", "Failed").contains(String.valueOf(pod.getStatus().getPhase())));
  }

  private Stream<String> namedHosts(Pod client) {
    return Stream.concat(
            client.getSpec().getContainers().stream(),
            client.getSpec().getInitContainers().stream())
        .flatMap(each -> HOST.matcher(objects.text(client, each)).results())
        // A variable may follow, as in etcd-0.peers.$(NAMESPACE).
        .map(found -> found.group().replaceFirst("\\.$", ""))
        .distinct();
  }

  private Optional<String> directHost(Pod client) {
    return namedHosts(client)
        .map(objects::resolve)
        .filter(host ->
            objects.isDirect(host, asked.serviceRef())
                && (objects.leadsToStatefulSet(host)
                    || objects.services().stream()
                        .filter(each ->
                            host.matches("[^.]+-\\d+\\..*") && objects.dependsOn(host, each))
                        .anyMatch(this::selectsSource)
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
              && sourcePods.stream()
                  .flatMap(PreflightRules::running)
                  .anyMatch(PreflightRules::mayTurnUnready);
      if ((isRedirected || dropsPods)
          && hosts.stream().anyMatch(host -> objects.dependsOn(host, service))) {
        risk(
            CutOverRisk.UNSTABLE_ENDPOINTS,
            "The agents reach the source through Service %s, which %s; in importFrom.endpoints use another Service with publishNotReadyAddresses"
                .formatted(
                    name(service),
                    isRedirected ? "is redirected" : "may drop fenced Pods as not ready"));
      }
    }
  }

  /// Kvorum's `/readyz` ignores the fence, unlike etcd's.
  private static boolean mayTurnUnready(Container container) {
    Probe probe = container.getReadinessProbe();
    return mayFail(probe)
        && !(MemberArguments.runsKvorum(container)
            && probe.getHttpGet() != null
            && "/readyz".equals(probe.getHttpGet().getPath()));
  }

  /// A restart by the kubelet runs the hooks too.
  private void checkLiveness() {
    long fenceSeconds = GoDuration.parse(asked.maxPause()).plus(Phases.MARGIN).toSeconds();
    for (Pod pod : sourcePods) {
      for (Container each : running(pod).filter(one -> mayFail(one.getLivenessProbe())).toList()) {
        Probe probe = each.getLivenessProbe();
        long seconds =
            (Objects.requireNonNullElse(probe.getFailureThreshold(), 3) - 1L)
                * Objects.requireNonNullElse(probe.getPeriodSeconds(), 10);
        String message =
            "The liveness probe of the source's container %s may fail under the fence, and restart it after %d s; probe /livez or the TCP port"
                .formatted(each.getName(), seconds);
        boolean isEtcd = sidecars(pod).noneMatch(each::equals);
        String unknown = join(objects.settings(pod).unknownParts().stream());
        // With a StatefulSet, checkVolumes has checked the shape.
        if (isEtcd && objects.statefulSet() == null && !unknown.isEmpty()) {
          risk(
              CutOverRisk.UNSUPPORTED_POD_SPEC,
              "The source's Pods have parts that the check does not understand (%s), so the liveness probe may restart etcd empty and unfenced; probe /livez if the data survives a new Pod"
                  .formatted(unknown));
        }
        if (seconds < fenceSeconds && isEtcd) {
          risk(CutOverRisk.LIVENESS_PROBE, message);
        } else {
          warnings.add(message + ".");
        }
      }
      if (running(pod).anyMatch(each -> mayFail(each.getLivenessProbe()))) {
        checkHooks(pod);
      }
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

  private void checkSource(StoreClusterStatus.StandbyStatus status) {
    if (hasSetting("ETCD_DISASTER_RECOVERY", "(?i)[yt1?].*")) {
      rejections.add(
          "A member that restarts under the fence may replace its data with an unfenced backup; set the source's ETCD_DISASTER_RECOVERY to no.");
    }
    if (status.sourceAlarms() > 0) {
      rejections.add(
          "The source has an alarm, so it may be full, corrupt or fenced by another cut-over; see etcdctl alarm list there, and resolve it.");
    }
    if (status.sourceAuthEnabled() && status.sourceVersion().startsWith("3.4.")) {
      warnings.add(
          "etcd 3.4 does not show that a password has changed, so its snapshot is read behind the fence; allow for that in maxPause.");
    }
    if (Phases.hasWeakFence(status.sourceVersion())) {
      risk(
          CutOverRisk.WEAK_FENCE,
          "Before 3.6, a fenced etcd takes deletions again once a request exceeds its quota, so no member may be nearly full; upgrade it");
    }
    if (status.sourceAuthEnabled() && Phases.hasWeakFence(status.sourceVersion())) {
      warnings.add(
          "Before 3.6, a fenced etcd lets any user make itself root; upgrade it, or keep untrusted clients away during the cut-over.");
    }
    if (sourcePods.isEmpty()) {
      warnings.add(
          "The source's Pods were not found in this namespace; check their probes, hooks and limits yourself.");
    }
  }

  /// A cut-over waits for missing voters and agents, and is then checked again.
  private void checkNodes(Target target) {
    List<String> nodes = target.voterNodes();
    if (nodes.size() >= settings.desired().replicas()
        && nodes.stream()
            .anyMatch(node ->
                nodes.size() - Collections.frequency(nodes, node)
                    < Situation.quorum(nodes.size()))) {
      risk(
          CutOverRisk.SINGLE_NODE,
          "The standby's quorum depends on one node, whose loss would leave the source fenced; run three members on three nodes");
    }
    if (target.agentNodes().size() > 1 && Set.copyOf(target.agentNodes()).size() == 1) {
      risk(
          CutOverRisk.SINGLE_NODE,
          "The agents do not run on two nodes, so the loss of one would prolong the fence; add a node, and delete one agent's Pod");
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
