package io.kvorum.operator.standby;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.EnvVar;
import io.fabric8.kubernetes.api.model.HasMetadata;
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

  /// The Pod that the StatefulSet would create.
  Optional<Pod> template() {
    return Optional.ofNullable(statefulSet)
        .map(set ->
            new PodBuilder()
                .withNewMetadataLike(set.getSpec().getTemplate().getMetadata())
                .withName(name(set) + "-0")
                .endMetadata()
                .withSpec(set.getSpec().getTemplate().getSpec())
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
    return host.equals(service.getSpec().getClusterIP()) || host.matches(domain(name(service)));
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

  /// The index of the port that clients use.
  static int clientPort(Service service) {
    List<ServicePort> ports = service.getSpec().getPorts();
    return IntStream.range(0, ports.size())
        .filter(at ->
            ports.get(at).getPort() == Naming.CLIENT_PORT
                || String.valueOf(ports.get(at).getName()).contains("client"))
        .findFirst()
        .orElse(0);
  }

  static boolean isRedirected(Service service, ClusterSettings settings) {
    return service
        .getSpec()
        .getSelector()
        .equals(ClusterObjects.clientService(settings).getSpec().getSelector());
  }

  /// A container's command, variables and ConfigMaps.
  String text(Pod pod, Container container) {
    return Stream.of(
            container.getCommand().stream(),
            container.getArgs().stream(),
            container.getEnv().stream().map(each -> each.getName() + "=" + value(each)),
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

  static Stream<String> configMapsOf(PodSpec pod, Container container) {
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
                    each.getConfigMap() != null
                        && container.getVolumeMounts().stream()
                            .anyMatch(mount -> mount.getName().equals(each.getName())))
                .map(each -> each.getConfigMap().getName()))
        .flatMap(names -> names);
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
