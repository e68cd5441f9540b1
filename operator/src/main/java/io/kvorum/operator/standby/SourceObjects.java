package io.kvorum.operator.standby;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.EnvVar;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodBuilder;
import io.fabric8.kubernetes.api.model.PodSpec;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.ServicePort;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.kvorum.crds.ObjectRef;
import io.kvorum.operator.model.Naming;
import io.kvorum.operator.objects.ClusterObjects;
import io.kvorum.operator.objects.ClusterSettings;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The objects in the cluster's namespace that tell about the source and its clients.
///
/// @param statefulSet the one that the cut-over names; null if there is none
/// @param configMaps the data of those that the Pods use, by name
record SourceObjects(
    String namespace,
    @Nullable StatefulSet statefulSet,
    List<PersistentVolumeClaim> claims,
    List<Service> services,
    List<Pod> pods,
    Map<String, Map<String, String>> configMaps)
    implements SourceSettings.Lookup {
  private static final ObjectMapper JSON = new ObjectMapper();

  Optional<Service> service(@Nullable ObjectRef reference) {
    return services.stream()
        .filter(each -> reference != null && name(each).equals(reference.name()))
        .findFirst();
  }

  List<Pod> podsOfStatefulSet() {
    return pods.stream()
        .filter(pod -> statefulSet != null && pod.hasOwnerReferenceFor(statefulSet))
        .toList();
  }

  boolean isClaimOfStatefulSet(String claim) {
    return podsOfStatefulSet().stream()
        .flatMap(pod -> pod.getSpec().getVolumes().stream())
        .map(volume -> volume.getPersistentVolumeClaim())
        .anyMatch(source -> source != null && claim.equals(source.getClaimName()));
  }

  /// The Pod that the StatefulSet would create, without the volumes of its claims.
  Optional<Pod> template() {
    return Optional.ofNullable(statefulSet)
        .map(set ->
            new PodBuilder()
                .withNewMetadataLike(set.getSpec().getTemplate().getMetadata())
                .withName(name(set) + "-0")
                .endMetadata()
                .withNewSpecLike(set.getSpec().getTemplate().getSpec())
                .removeMatchingFromVolumes(volume ->
                    set.getSpec().getVolumeClaimTemplates().stream()
                        .anyMatch(claim -> name(claim).equals(volume.getName())))
                .endSpec()
                .build());
  }

  boolean leadsToStatefulSet(String host) {
    return statefulSet != null
        && (host.matches(
                Pattern.quote(name(statefulSet))
                    + "-\\d+\\."
                    + domain(String.valueOf(statefulSet.getSpec().getServiceName())))
            || Stream.concat(template().stream(), podsOfStatefulSet().stream())
                .anyMatch(pod -> leadsTo(host, pod)));
  }

  boolean leadsTo(String host, Pod pod) {
    return (pod.getStatus() != null && host.equals(pod.getStatus().getPodIP()))
        || services.stream()
            .anyMatch(service ->
                selects(service, pod)
                    && (isAddressOf(host, service)
                        || host.matches(Pattern.quote(name(pod)) + "\\." + domain(name(service)))));
  }

  /// Whether the host is the Service, or a Pod's name below it.
  boolean dependsOn(String host, Service service) {
    return isAddressOf(host, service) || host.matches("[^.]+\\." + domain(name(service)));
  }

  private boolean isAddressOf(String host, Service service) {
    return host.equals(service.getSpec().getClusterIP())
        || service.getSpec().getClusterIPs().contains(host)
        || service.getSpec().getExternalIPs().contains(host)
        || Stream.ofNullable(service.getStatus())
            .flatMap(status -> Stream.ofNullable(status.getLoadBalancer()))
            .flatMap(balancer -> balancer.getIngress().stream())
            .anyMatch(each -> host.equals(each.getIp()) || host.equals(each.getHostname()))
        || host.matches(domain(name(service)));
  }

  /// The host behind a Service of the type ExternalName, or else the host itself.
  String resolve(String host) {
    return services.stream()
        .filter(each -> each.getSpec().getExternalName() != null && isAddressOf(host, each))
        .map(each -> each.getSpec().getExternalName())
        .findFirst()
        .orElse(host);
  }

  static boolean listensOnNode(Pod pod) {
    return Boolean.TRUE.equals(pod.getSpec().getHostNetwork())
        || pod.getSpec().getContainers().stream()
            .flatMap(each -> each.getPorts().stream())
            .anyMatch(port -> port.getHostPort() != null);
  }

  private String domain(String service) {
    return Pattern.quote(service) + "(\\." + Pattern.quote(namespace) + "(\\.svc(\\..*)?)?)?";
  }

  boolean isDirect(String host, @Nullable ObjectRef redirected) {
    return service(redirected).filter(service -> isAddressOf(host, service)).isEmpty();
  }

  static boolean selects(Service service, Pod pod) {
    Map<String, String> selector = service.getSpec().getSelector();
    return !selector.isEmpty()
        && pod.getMetadata().getLabels().entrySet().containsAll(selector.entrySet());
  }

  /// The indexes of the ports that clients use. A headless Service cannot map one to another.
  static List<Integer> clientPorts(Service service) {
    List<ServicePort> ports = service.getSpec().getPorts();
    return IntStream.range(0, ports.size())
        .filter(at ->
            !"None".equals(service.getSpec().getClusterIP())
                || ports.get(at).getPort() == Naming.CLIENT_PORT)
        .filter(at ->
            ports.size() == 1
                || ports.get(at).getPort() == Naming.CLIENT_PORT
                || String.valueOf(ports.get(at).getName()).contains("client")
                || Optional.ofNullable(ports.get(at).getTargetPort())
                    .filter(target -> String.valueOf(target.getValue()).matches("2379|.*client.*"))
                    .isPresent())
        .boxed()
        .toList();
  }

  static boolean isRedirected(Service service, ClusterSettings settings) {
    return service
        .getSpec()
        .getSelector()
        .equals(ClusterObjects.clientService(settings).getSpec().getSelector());
  }

  /// A container's command, variables and ConfigMaps.
  String text(Pod pod, Container container) {
    var budget = new StartCommand.Budget();
    return Stream.of(
            container.getCommand().stream(),
            container.getArgs().stream(),
            container.getEnv().stream()
                .map(each -> each.getName() + "=" + budget.spend(value(each))),
            configMapsOf(pod.getSpec(), container)
                .flatMap(name -> configMaps.getOrDefault(name, Map.of()).entrySet().stream())
                .map(each -> each.getKey() + "=" + each.getValue()))
        .flatMap(lines -> lines)
        .collect(Collectors.joining("\n"));
  }

  private String value(EnvVar variable) {
    return Optional.ofNullable(variable.getValueFrom())
        .map(from -> from.getConfigMapKeyRef())
        .map(key -> configMaps.getOrDefault(key.getName(), Map.of()).get(key.getKey()))
        .orElseGet(() -> Objects.toString(variable.getValue(), ""));
  }

  static Stream<String> configMapsOf(Stream<Pod> pods) {
    return pods.map(Pod::getSpec)
        .flatMap(pod ->
            Stream.concat(pod.getContainers().stream(), pod.getInitContainers().stream())
                .flatMap(each -> configMapsOf(pod, each)))
        .distinct();
  }

  private static Stream<String> configMapsOf(PodSpec pod, Container container) {
    return Stream.of(
            container.getEnvFrom().stream()
                .filter(each -> each.getConfigMapRef() != null)
                .map(each -> each.getConfigMapRef().getName()),
            container.getEnv().stream()
                .filter(each ->
                    each.getValueFrom() != null && each.getValueFrom().getConfigMapKeyRef() != null)
                .map(each -> each.getValueFrom().getConfigMapKeyRef().getName()),
            pod.getVolumes().stream()
                .filter(each ->
                    container.getVolumeMounts().stream()
                        .anyMatch(mount -> mount.getName().equals(each.getName())))
                .flatMap(each -> JSON.valueToTree(each).findValues("configMap").stream())
                .map(each -> each.path("name").asText()))
        .flatMap(names -> names)
        .filter(name -> name != null && !name.isEmpty())
        .distinct();
  }

  SourceSettings settings(Pod pod) {
    return new SourceSettings(JSON.valueToTree(pod.getSpec()), this);
  }

  @Override
  public Optional<Map<String, String>> configMap(String name) {
    return Optional.ofNullable(configMaps.get(name));
  }

  @Override
  public Optional<Set<String>> secretKeys(String name) {
    return Optional.empty();
  }

  static String name(HasMetadata object) {
    return object.getMetadata().getName();
  }
}
