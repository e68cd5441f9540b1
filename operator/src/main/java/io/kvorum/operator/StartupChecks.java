package io.kvorum.operator;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.Node;
import io.fabric8.kubernetes.api.model.authorization.v1.ResourceAttributes;
import io.fabric8.kubernetes.api.model.authorization.v1.ResourceAttributesBuilder;
import io.fabric8.kubernetes.api.model.authorization.v1.SelfSubjectAccessReviewBuilder;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.fabric8.kubernetes.api.model.coordination.v1.Lease;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.kvorum.crds.StoreBackup;
import io.kvorum.crds.StoreBackupSchedule;
import io.kvorum.operator.cluster.Informers;
import io.kvorum.operator.kubernetes.ApiRejection;
import java.net.ConnectException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Checks that the Kubernetes API is reachable, and the operator may watch, hold the Lease and
/// write a status. Other missing permissions are reported in a cluster's status.
public final class StartupChecks {

  /// A prerequisite is missing. The one-line message names it and says what to do.
  public static final class Missing extends Exception {
    private static final long serialVersionUID = 1L;

    Missing(String message) {
      super(message);
    }
  }

  private static final Logger LOG = LoggerFactory.getLogger(StartupChecks.class);
  private static final String EVERYWHERE = "";

  private final KubernetesClient client;
  private final OperatorOptions options;
  private final Map<String, List<ResourceAttributes>> skipped = new HashMap<>();

  public StartupChecks(KubernetesClient client, OperatorOptions options) {
    this.client = client;
    this.options = options;
  }

  public void check() throws Missing {
    try {
      checkWatching(
          Stream.concat(
                  Informers.WATCHED.stream(),
                  Stream.of(StoreBackup.class, StoreBackupSchedule.class, Job.class))
              .toList());
      if (options.electLeader()) {
        checkPermissions(options.leaseNamespace(), toLead());
      }
    } catch (KubernetesClientException e) {
      throw new Missing(
          "the Kubernetes API at %s %s; check KUBECONFIG, or the Pod's service account and network"
              .formatted(client.getMasterUrl(), problem(e)));
    }
  }

  /// Checks that the types can be watched, and that the status of the first can be written.
  private void checkWatching(List<Class<? extends HasMetadata>> types) throws Missing {
    for (String namespace : namespaces()) {
      try {
        checkPermissions(namespace, toWatch(types));
      } catch (Missing e) {
        // A deleted namespace takes its Role with it. The others still need their repairs.
        if (namespaces().size() == 1) {
          throw e;
        }
        LOG.warn("a namespace is skipped: {}", e.getMessage());
        options.skip(namespace);
        skipped.put(namespace, toWatch(types));
      }
    }
  }

  /// Whether a restart would watch a namespace that this start has skipped.
  boolean mayWatchMore() {
    try {
      return skipped.entrySet().stream()
          .anyMatch(each ->
              each.getValue().stream()
                  .allMatch(right -> isGranted(right.edit().withNamespace(each.getKey()).build())));
    } catch (KubernetesClientException _) {
      return false;
    }
  }

  private Set<String> namespaces() {
    return options.namespaces().isEmpty() ? Set.of(EVERYWHERE) : options.namespaces();
  }

  private static String problem(KubernetesClientException e) {
    if (e.getCode() > 0) {
      return "returned an error: " + ApiRejection.message(e);
    }
    Throwable cause = e;
    while (cause.getCause() != null && !(cause instanceof ConnectException)) {
      cause = cause.getCause();
    }
    return "is unreachable (" + cause + ")";
  }

  private static List<ResourceAttributes> toWatch(List<Class<? extends HasMetadata>> types) {
    var permissions = new ArrayList<ResourceAttributes>();
    for (Class<?> type : types) {
      permissions.add(right("list", type).build());
      permissions.add(right("watch", type).build());
    }
    permissions.add(right("update", types.getFirst()).withSubresource("status").build());
    return permissions;
  }

  private static List<ResourceAttributes> toLead() {
    return Stream.of("get", "create", "update", "patch")
        .map(verb -> right(verb, Lease.class).withName(LeaderElection.LEASE).build())
        .toList();
  }

  private static ResourceAttributesBuilder right(String verb, Class<?> type) {
    return new ResourceAttributesBuilder()
        .withVerb(verb)
        .withGroup(HasMetadata.getGroup(type))
        .withResource(HasMetadata.getPlural(type));
  }

  private void checkPermissions(String namespace, List<ResourceAttributes> permissions)
      throws Missing {
    String missing =
        permissions.stream()
            .filter(right -> !isGranted(right.edit().withNamespace(namespace).build()))
            .map(StartupChecks::text)
            .collect(Collectors.joining(", "));
    if (!missing.isEmpty()) {
      String rest =
          namespace.equals(EVERYWHERE)
              ? "in all namespaces; bind the chart's ClusterRole to it, or restrict the"
                  + " operator with --namespaces"
              : "in the namespace " + namespace + "; bind the chart's Role to it there";
      throw new Missing("the operator's service account cannot " + missing + " " + rest);
    }
  }

  private static String text(ResourceAttributes right) {
    String part = right.getSubresource() == null ? "" : "/" + right.getSubresource();
    return right.getVerb() + " " + right.getResource() + part;
  }

  /// Whether the operator may watch Nodes. This is optional, and needs a ClusterRole.
  public boolean mayWatchNodes() {
    return Stream.of("list", "watch").allMatch(verb -> isGranted(right(verb, Node.class).build()));
  }

  private boolean isGranted(ResourceAttributes right) {
    var review =
        new SelfSubjectAccessReviewBuilder()
            .withNewSpec()
            .withResourceAttributes(right)
            .endSpec()
            .build();
    return client
        .authorization()
        .v1()
        .selfSubjectAccessReview()
        .create(review)
        .getStatus()
        .getAllowed();
  }
}
