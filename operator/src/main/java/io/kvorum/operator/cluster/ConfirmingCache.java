package io.kvorum.operator.cluster;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.Node;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.CustomResource;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.kvorum.crds.StoreMember;
import io.kvorum.crds.StoreOperation;
import io.kvorum.operator.kubernetes.Pages;
import io.kvorum.operator.kubernetes.Trimming;
import io.kvorum.operator.model.Naming;
import io.kvorum.operator.objects.Labels;
import io.kvorum.operator.objects.ObjectCache;
import java.net.HttpURLConnection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The informers' caches as one cluster reads them. While they are bypassed, the API server
/// answers. It also answers for a large object of the cluster, which is cached as an
/// [outline][Trimming].
final class ConfirmingCache implements ObjectCache {
  private final KubernetesClient client;
  private final ObjectCache informers;
  private final Naming naming;
  private boolean bypassed;

  /// What the running [#snapshot] has read, by the arguments of the read.
  private @Nullable Map<List<?>, Object> known;

  ConfirmingCache(KubernetesClient client, ObjectCache informers, Naming naming) {
    this.client = client;
    this.informers = informers;
    this.naming = naming;
  }

  <T> T bypassed(Supplier<T> reads) {
    bypassed = true;
    try {
      return reads.get();
    } finally {
      bypassed = false;
    }
  }

  /// Makes each read only once, and repeats its answer. So all parts of an observation rest on the
  /// same objects, and a bypass lists each kind once.
  <T> T snapshot(Supplier<T> reads) {
    known = new HashMap<>();
    try {
      return reads.get();
    } finally {
      known = null;
    }
  }

  @SuppressWarnings("unchecked") // The arguments of a read decide the type of its answer.
  private <T> T once(List<?> arguments, Supplier<T> read) {
    Map<List<?>, Object> answers = known;
    if (answers == null) {
      return read.get();
    }
    Object answer = answers.get(arguments);
    if (answer == null) {
      answer = read.get();
      answers.put(arguments, answer);
    }
    return (T) answer;
  }

  @Override
  public <T extends HasMetadata> List<T> list(Class<T> type, Naming cluster) {
    return once(List.of(type, cluster), () -> listNow(type, cluster));
  }

  private <T extends HasMetadata> List<T> listNow(Class<T> type, Naming cluster) {
    List<T> trimmed =
        bypassed
            ? candidates(type, cluster)
                .filter(object -> Informers.isOf(cluster, object))
                .map(Trimming::trim)
                .toList()
            : informers.list(type, cluster);
    if (type == StoreOperation.class || trimmed.stream().noneMatch(Trimming::isOutline)) {
      return trimmed;
    }
    // Anybody can give any number of objects the cluster's label, but only members have records.
    Set<String> members =
        (type == StoreMember.class ? trimmed : list(StoreMember.class, cluster))
            .stream().map(member -> member.getMetadata().getName()).collect(Collectors.toSet());
    return trimmed.stream()
        .flatMap(object ->
            Trimming.isOutline(object) && members.contains(object.getMetadata().getName())
                ? read(type, cluster.namespace(), object.getMetadata().getName()).stream()
                : Stream.of(object))
        .toList();
  }

  /// A namespace may have hundreds of clusters, and a StoreMember may have lost its labels.
  private <T extends HasMetadata> Stream<T> candidates(Class<T> type, Naming cluster) {
    var all = client.resources(type).inNamespace(cluster.namespace());
    if (!CustomResource.class.isAssignableFrom(type)) {
      return Pages.list(all.withLabel(Labels.CLUSTER, cluster.cluster()));
    }
    try {
      return Pages.list(
          type == StoreMember.class
              ? all.withField("spec.clusterRef.name", cluster.cluster())
              : all);
    } catch (KubernetesClientException e) {
      // Kubernetes before 1.31 cannot select by this field.
      if (e.getCode() == HttpURLConnection.HTTP_BAD_REQUEST) {
        return Pages.list(all);
      }
      throw e;
    }
  }

  @Override
  public <T extends HasMetadata> Optional<T> get(Class<T> type, String namespace, String name) {
    return once(List.of(type, namespace, name), () -> getNow(type, namespace, name));
  }

  private <T extends HasMetadata> Optional<T> getNow(Class<T> type, String namespace, String name) {
    if (bypassed) {
      return read(type, namespace, name);
    }
    Optional<T> cached = informers.get(type, namespace, name);
    return cached.filter(Trimming::isOutline).isPresent() ? read(type, namespace, name) : cached;
  }

  private <T extends HasMetadata> Optional<T> read(Class<T> type, String namespace, String name) {
    return Optional.ofNullable(client.resources(type).inNamespace(namespace).withName(name).get());
  }

  /// There may be thousands, so only the missing nodes of the cluster's Pods are read.
  @Override
  public List<Node> nodes() {
    List<Node> cached = informers.nodes();
    if (!bypassed || cached.isEmpty()) {
      return cached;
    }
    Stream<Node> missing =
        list(Pod.class, naming).stream()
            .flatMap(pod -> Stream.ofNullable(pod.getSpec().getNodeName()))
            .distinct()
            .filter(name ->
                cached.stream().noneMatch(node -> name.equals(node.getMetadata().getName())))
            .flatMap(
                name -> client.nodes().withField("metadata.name", name).list().getItems().stream());
    return Stream.concat(cached.stream(), missing).toList();
  }
}
