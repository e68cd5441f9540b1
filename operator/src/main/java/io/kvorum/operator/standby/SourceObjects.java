package io.kvorum.operator.standby;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodBuilder;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.ServicePort;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.kvorum.crds.ObjectRef;
import io.kvorum.operator.model.Naming;
import io.kvorum.operator.objects.ClusterObjects;
import io.kvorum.operator.objects.ClusterSettings;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The objects in the cluster's namespace that tell about the source.
///
/// @param statefulSet the one that the cut-over names; null if there is none
/// @param configMaps the data of those that give the source's Pods variables, by name
public record SourceObjects(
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

  /// A Pod that the StatefulSet would create, without the volumes of its claims.
  public Optional<Pod> template(int ordinal) {
    return Optional.ofNullable(statefulSet)
        .map(set ->
            new PodBuilder()
                .withNewMetadataLike(set.getSpec().getTemplate().getMetadata())
                .withName(name(set) + "-" + ordinal)
                .withNamespace(namespace)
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
            || Stream.concat(template(0).stream(), podsOfStatefulSet().stream())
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

  private String domain(String service) {
    return Pattern.quote(service) + "(\\." + Pattern.quote(namespace) + "(\\.svc(\\..*)?)?)?";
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

  /// The ConfigMaps that give these Pods their variables.
  public static Stream<String> configMapsOf(List<Pod> pods) {
    return pods.stream()
        .map(pod -> SourceSettings.container(JSON.valueToTree(pod.getSpec())))
        .flatMap(etcd ->
            Stream.of("configMapRef", "configMapKeyRef")
                .flatMap(field -> etcd.findValues(field).stream()))
        .map(reference -> reference.path("name").asText())
        .filter(name -> !name.isEmpty())
        .distinct();
  }

  public SourceObjects withConfigMaps(Map<String, Map<String, String>> data) {
    return new SourceObjects(namespace, statefulSet, claims, services, pods, data);
  }

  public SourceSettings settings(Pod pod) {
    return new SourceSettings(JSON.valueToTree(pod), this);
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
