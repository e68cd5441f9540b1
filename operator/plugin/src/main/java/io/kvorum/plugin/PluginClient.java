package io.kvorum.plugin;

import com.google.common.base.Throwables;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.NamedContext;
import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.dsl.Loggable;
import io.fabric8.kubernetes.client.dsl.TimeTailPrettyLoggable;
import io.kvorum.crds.MetadataSpec;
import io.kvorum.crds.ObjectRef;
import io.kvorum.crds.StoreBackup;
import io.kvorum.crds.StoreBackupSchedule;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreOperation;
import io.kvorum.operator.kubernetes.ApiRejection;
import io.kvorum.operator.kubernetes.CrdGaps;
import io.kvorum.operator.kubernetes.KubernetesClients;
import io.kvorum.operator.kubernetes.OperatorVersion;
import io.kvorum.operator.objects.Labels;
import io.kvorum.operator.objects.PodTemplate;
import java.net.HttpURLConnection;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;

/// The plugin's access to the Kubernetes API, configured by kubectl's flags and the kubeconfig.
final class PluginClient implements AutoCloseable {

  /// Both timeouts include the first TLS handshake, which takes half a second of CPU time.
  private static final int TIMEOUT_MILLIS = 30_000;

  @Option(
      names = {"-n", "--namespace"},
      paramLabel = "NAME",
      scope = ScopeType.INHERIT,
      description = "Namespace to use. Default: the namespace of the current context.")
  @Nullable String namespace;

  @Option(
      names = "--context",
      paramLabel = "NAME",
      scope = ScopeType.INHERIT,
      description = "Name of the kubeconfig context to use. Default: the current context.")
  @Nullable String context;

  @Option(
      names = "--kubeconfig",
      paramLabel = "FILE",
      scope = ScopeType.INHERIT,
      description = "Path to the kubeconfig file. Default: $KUBECONFIG, or ~/.kube/config.")
  @Nullable Path kubeconfig;

  private @Nullable KubernetesClient client;

  KubernetesClient client() {
    if (client == null) {
      Config config = config();
      // Fail fast: the user is waiting and can run the command again.
      config.setRequestRetryBackoffLimit(0);
      config.setConnectionTimeout(TIMEOUT_MILLIS);
      config.setRequestTimeout(TIMEOUT_MILLIS);
      config.setUserAgent("kubectl-kvorum/" + OperatorVersion.get());
      client = KubernetesClients.of(config);
    }
    return client;
  }

  private Config config() {
    Config config = kubeconfig == null ? Config.autoConfigure(context) : read(kubeconfig);
    NamedContext chosen = config.getCurrentContext();
    // The library would fall back to the current context, which may be a different cluster.
    if (context != null && (chosen == null || !context.equals(chosen.getName()))) {
      throw new PluginException(
          "the kubeconfig has no context %s; kubectl config get-contexts lists them"
              .formatted(context));
    }
    if (chosen == null && System.getenv("KUBERNETES_SERVICE_HOST") == null) {
      throw new PluginException(
          "no kubeconfig with a current context; set KUBECONFIG or use --kubeconfig");
    }
    return config;
  }

  private Config read(Path file) {
    if (!Files.isReadable(file)) {
      throw new PluginException("cannot read the kubeconfig " + file);
    }
    return Config.fromKubeconfig(context, file.toAbsolutePath().toFile());
  }

  String namespace() {
    return namespace != null
        ? namespace
        : Objects.requireNonNullElse(client().getNamespace(), "default");
  }

  /// The clusters with this name, or all clusters if `name` is null. Throws if there are none.
  List<StoreCluster> clusters(@Nullable String name, boolean allNamespaces) {
    var all = client().resources(StoreCluster.class);
    StoreCluster named =
        name == null || allNamespaces ? null : all.inNamespace(namespace()).withName(name).get();
    if (named != null) {
      return List.of(named);
    }
    List<StoreCluster> there =
        (allNamespaces ? all.inAnyNamespace() : all.inNamespace(namespace())).list().getItems();
    List<StoreCluster> found =
        there.stream().filter(each -> name == null || name(each).equals(name)).toList();
    if (found.isEmpty()) {
      throw new PluginException(
          "there is no StoreCluster %sin %s%s"
              .formatted(
                  name == null ? "" : name + " ",
                  allNamespaces ? "any namespace" : "namespace " + namespace(),
                  there.isEmpty() ? "" : "; found: " + names(there)));
    }
    return found;
  }

  /// The cluster with this name, or the namespace's only cluster if `name` is null.
  StoreCluster cluster(@Nullable String name) {
    List<StoreCluster> found = clusters(name, false);
    if (found.size() > 1) {
      throw new PluginException(
          "namespace %s has several StoreClusters; specify one of %s (as an argument, or for ctl with --cluster)"
              .formatted(namespace(), names(found)));
    }
    return found.getFirst();
  }

  /// The objects of a type that have the cluster's label, sorted by name.
  <T extends HasMetadata> List<T> objects(Class<T> type, StoreCluster cluster) {
    return client()
        .resources(type)
        .inNamespace(cluster.getMetadata().getNamespace())
        .withLabel(Labels.CLUSTER, name(cluster))
        .list()
        .getItems()
        .stream()
        .sorted(Comparator.comparing(PluginClient::name))
        .toList();
  }

  /// The last lines of a member's current or previous container; all of them for -1.
  Loggable log(Pod pod, boolean previous, int lines) {
    var container =
        client()
            .pods()
            .inNamespace(pod.getMetadata().getNamespace())
            .withName(name(pod))
            .inContainer(PodTemplate.CONTAINER);
    TimeTailPrettyLoggable run = previous ? container.terminated() : container;
    // By default the library waits for the Pod to be ready, but an unready Pod's log matters most.
    return (lines < 0 ? run : run.tailingLines(lines)).withReadyWaitTimeout(0);
  }

  List<StoreOperation> operations(StoreCluster cluster) {
    return referring(StoreOperation.class, cluster, each -> each.getSpec().clusterRef());
  }

  List<StoreOperation> visibleOperations(StoreCluster cluster) {
    return ifVisible(() -> operations(cluster)).orElse(List.of());
  }

  List<StoreBackupSchedule> schedules(StoreCluster cluster) {
    return referring(StoreBackupSchedule.class, cluster, each -> each.getSpec().clusterRef());
  }

  List<StoreBackup> backups(StoreCluster cluster) {
    return referring(StoreBackup.class, cluster, each -> each.getSpec().clusterRef());
  }

  List<StoreBackup> visibleBackups(StoreCluster cluster) {
    return ifVisible(() -> backups(cluster)).orElse(List.of());
  }

  /// The objects, or empty if the caller may not read them or their CRD is not installed.
  static <T> Optional<List<T>> ifVisible(Supplier<List<T>> objects) {
    try {
      return Optional.of(objects.get());
    } catch (KubernetesClientException e) {
      if (e.getCode() == HttpURLConnection.HTTP_FORBIDDEN
          || e.getCode() == HttpURLConnection.HTTP_NOT_FOUND) {
        return Optional.empty();
      }
      throw e;
    }
  }

  private <T extends HasMetadata> List<T> referring(
      Class<T> type, StoreCluster cluster, Function<T, ObjectRef> reference) {
    var wanted = new ObjectRef(name(cluster));
    return client()
        .resources(type)
        .inNamespace(cluster.getMetadata().getNamespace())
        .list()
        .getItems()
        .stream()
        .filter(each -> wanted.equals(reference.apply(each)))
        .toList();
  }

  /// The metadata of an object that a command creates for a cluster.
  static ObjectMeta metadata(StoreCluster cluster, String verb) {
    return Labels.inherit(
        new ObjectMetaBuilder()
            .withGenerateName(name(cluster) + "-" + verb + "-")
            .withNamespace(cluster.getMetadata().getNamespace())
            .build(),
        MetadataSpec.NONE.and(cluster.getSpec().inheritedMetadata()));
  }

  static String name(HasMetadata object) {
    return object.getMetadata().getName();
  }

  private static String names(List<StoreCluster> clusters) {
    return clusters.stream().map(PluginClient::name).distinct().collect(Collectors.joining(", "));
  }

  /// Turns a failure into a message that says what went wrong and what to do.
  String explain(Exception failure) {
    if (failure instanceof PluginException) {
      return String.valueOf(failure.getMessage());
    }
    Throwable root = Throwables.getRootCause(failure);
    String cause = Objects.requireNonNullElse(root.getMessage(), root.getClass().getSimpleName());
    if (client == null) {
      return "cannot use the kubeconfig: " + cause;
    }
    if (!(failure instanceof KubernetesClientException answer)) {
      return failure.getClass().getSimpleName() + ": " + cause;
    }
    String server = "the Kubernetes API at " + client.getMasterUrl();
    return switch (answer.getCode()) {
      case -1, 0 ->
          "cannot reach %s: %s"
              .formatted(server, Objects.requireNonNullElse(root.getMessage(), "no connection"));
      case HttpURLConnection.HTTP_UNAUTHORIZED ->
          server + " rejected your credentials; log in again, and check with kubectl get pods";
      case HttpURLConnection.HTTP_NOT_FOUND ->
          answer.getStatus() == null
                  || answer.getStatus().getDetails() == null
                  || answer.getStatus().getDetails().getName() == null
              ? "%s is missing the CRD %s; install the operator, or %s"
                  .formatted(server, answer.getFullResourceName(), CrdGaps.ADVICE)
              : ApiRejection.message(answer);
      default -> ApiRejection.message(answer);
    };
  }

  @Override
  public void close() {
    if (client != null) {
      client.close();
    }
  }
}
