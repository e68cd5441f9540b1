package io.kvorum.localkube.api;

import io.kvorum.localkube.json.Json;
import io.kvorum.localkube.schema.BuiltinTypes;
import io.kvorum.localkube.schema.Schema;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/// The built-in Kubernetes resources that this server supports.
final class BuiltinResources {

  /// One row per resource, in discovery order: apiVersion, kind, plural, scope, and lists of short
  /// names, categories, subresources, selectable fields and verbs. An indented line continues the
  /// row. `policy/v1beta1` is for kubectl 1.20.
  private static final String TABLE =
      """
      v1 Namespace namespaces cluster short=ns sub=status,finalize
      v1 Node nodes cluster short=no sub=status fields=spec.unschedulable
      v1 PersistentVolume persistentvolumes cluster short=pv sub=status
      v1 Pod pods namespaced short=po categories=all
        sub=status,log,eviction,binding,exec,attach,portforward,ephemeralcontainers
        fields=spec.nodeName,spec.restartPolicy,spec.schedulerName,spec.serviceAccountName
        fields=spec.hostNetwork,status.phase,status.podIP,status.nominatedNodeName
      v1 Service services namespaced short=svc categories=all sub=status
        fields=spec.clusterIP,spec.type
      v1 PersistentVolumeClaim persistentvolumeclaims namespaced short=pvc sub=status
      v1 ResourceQuota resourcequotas namespaced short=quota sub=status
      v1 ConfigMap configmaps namespaced short=cm
      v1 Secret secrets namespaced fields=type
      v1 ServiceAccount serviceaccounts namespaced short=sa sub=token
      v1 Endpoints endpoints namespaced short=ep
      v1 Event events namespaced short=ev
        fields=involvedObject.kind,involvedObject.namespace,involvedObject.name,involvedObject.uid
        fields=involvedObject.apiVersion,involvedObject.resourceVersion,involvedObject.fieldPath
        fields=reason,reportingComponent,source,type
      apps/v1 Deployment deployments namespaced short=deploy categories=all sub=status,scale
      apps/v1 ReplicaSet replicasets namespaced short=rs categories=all sub=status,scale
      batch/v1 Job jobs namespaced categories=all sub=status
      policy/v1 PodDisruptionBudget poddisruptionbudgets namespaced short=pdb sub=status
      policy/v1beta1 PodDisruptionBudget poddisruptionbudgets namespaced short=pdb sub=status
      coordination.k8s.io/v1 Lease leases namespaced
      discovery.k8s.io/v1 EndpointSlice endpointslices namespaced
      events.k8s.io/v1 Event events namespaced short=ev
      rbac.authorization.k8s.io/v1 ClusterRole clusterroles cluster
      rbac.authorization.k8s.io/v1 ClusterRoleBinding clusterrolebindings cluster
      rbac.authorization.k8s.io/v1 Role roles namespaced
      rbac.authorization.k8s.io/v1 RoleBinding rolebindings namespaced
      authorization.k8s.io/v1 SelfSubjectAccessReview selfsubjectaccessreviews cluster verbs=create
      authorization.k8s.io/v1 SelfSubjectRulesReview selfsubjectrulesreviews cluster verbs=create
      authorization.k8s.io/v1 SubjectAccessReview subjectaccessreviews cluster verbs=create
      authentication.k8s.io/v1 TokenReview tokenreviews cluster verbs=create
      authentication.k8s.io/v1 SelfSubjectReview selfsubjectreviews cluster verbs=create
      storage.k8s.io/v1 StorageClass storageclasses cluster short=sc
      scheduling.k8s.io/v1 PriorityClass priorityclasses cluster short=pc
      networking.k8s.io/v1 NetworkPolicy networkpolicies namespaced short=netpol
      apiextensions.k8s.io/v1 CustomResourceDefinition customresourcedefinitions cluster
        short=crd,crds categories=api-extensions sub=status
      """;

  private BuiltinResources() {}

  static List<ResourceType> all() {
    return TABLE.replace("\n  ", " ").lines().map(BuiltinResources::parse).toList();
  }

  private static ResourceType parse(String row) {
    List<String> words = List.of(row.split(" ", -1));
    Map<String, List<String>> lists = new HashMap<>();
    for (String word : words.subList(4, words.size())) {
      String[] pair = word.split("=", 2);
      lists.merge(
          pair[0],
          List.of(pair[1].split(",", -1)),
          (first, more) -> Stream.concat(first.stream(), more.stream()).toList());
    }
    String apiVersion = words.get(0);
    int slash = apiVersion.indexOf('/');
    String group = slash < 0 ? "" : apiVersion.substring(0, slash);
    String kind = words.get(1);
    return new ResourceType(
        group,
        apiVersion.substring(slash + 1),
        new ResourceType.Names(
            kind,
            words.get(2),
            Json.lower(kind),
            lists.getOrDefault("short", List.of()),
            lists.getOrDefault("categories", List.of())),
        words.get(3).equals("namespaced"),
        schema(group, kind),
        Set.copyOf(lists.getOrDefault("sub", List.of())),
        Set.copyOf(lists.getOrDefault("verbs", List.copyOf(ResourceType.ALL_VERBS))),
        lists.getOrDefault("fields", List.of()),
        null);
  }

  private static Schema schema(String group, String kind) {
    if (!kind.equals("CustomResourceDefinition")) {
      return BuiltinTypes.type(
          (group.isEmpty() ? "core" : group.split("\\.", 2)[0]) + ".v1." + kind);
    }
    // The spec of a CRD is left open here. CrdRules validates it.
    return Schema.ANYTHING
        .withField("apiVersion", BuiltinTypes.text())
        .withField("kind", BuiltinTypes.text())
        .withField("metadata", BuiltinTypes.type("meta.v1.ObjectMeta"))
        .withField("spec", Schema.ANYTHING)
        .withField("status", Schema.ANYTHING);
  }
}
