package io.kvorum.localkube.api;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.localkube.json.Json;
import io.kvorum.localkube.store.ObjectKey;
import io.kvorum.localkube.store.ObjectStore;
import io.kvorum.localkube.store.VersionedObject;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BinaryOperator;

/// Finds the [KindRules] of a resource, and applies the rules that involve other objects.
final class AdmissionRules {

  private static final String DEFINITIONS = "customresourcedefinitions.apiextensions.k8s.io";

  /// Resources whose updates must include a resourceVersion.
  private static final Set<String> VERSIONED =
      Set.of("leases.coordination.k8s.io", "poddisruptionbudgets.policy");

  private final ObjectStore store;
  private final ResourceCatalogue catalogue;
  private final CrdRules definitions = new CrdRules();
  private final Map<String, KindRules> kinds;

  AdmissionRules(
      ObjectStore store, ResourceCatalogue catalogue, BinaryOperator<String> serviceAddresses) {
    this.store = store;
    this.catalogue = catalogue;
    this.kinds =
        Map.ofEntries(
            Map.entry("pods", new PodRules()),
            Map.entry("deployments.apps", new WorkloadRules()),
            Map.entry("replicasets.apps", new WorkloadRules()),
            Map.entry("jobs.batch", new JobRules()),
            Map.entry("services", new ServiceRules(serviceAddresses)),
            Map.entry("persistentvolumeclaims", new VolumeRules.Claims(store)),
            Map.entry("persistentvolumes", new VolumeRules.Volumes()),
            Map.entry("namespaces", new SimpleRules.Namespaces()),
            Map.entry("secrets", new SimpleRules.Data()),
            Map.entry("configmaps", new SimpleRules.Data()),
            Map.entry("rolebindings.rbac.authorization.k8s.io", new SimpleRules.Bindings()),
            Map.entry("clusterrolebindings.rbac.authorization.k8s.io", new SimpleRules.Bindings()),
            Map.entry("poddisruptionbudgets.policy", new SimpleRules.Budgets()),
            Map.entry("events", new SimpleRules.Events()),
            Map.entry(DEFINITIONS, definitions));
    refresh();
  }

  KindRules of(ResourceType type) {
    return kinds.getOrDefault(type.storage(), KindRules.NONE);
  }

  boolean wantsVersion(ResourceType type) {
    return type.custom() != null || VERSIONED.contains(type.qualified());
  }

  /// Rejects a create in a namespace that is missing or terminating.
  void checkNamespaceAccepts(ResourceType type, String namespace) {
    if (!type.namespaced()) {
      return;
    }
    Optional<VersionedObject> found = store.get(new ObjectKey("namespaces", "", namespace));
    if (found.isEmpty()) {
      throw ApiException.notFound(catalogue.builtin("namespaces"), namespace);
    }
    if (Json.has(found.get().object(), "metadata", "deletionTimestamp")
        && !type.storage().equals("events")) {
      throw ApiException.forbidden(
          type,
          "",
          "unable to create new content in namespace "
              + namespace
              + " because it is being terminated");
    }
  }

  /// Called after each create. A new namespace gets its default service account.
  void created(ResourceType type, ObjectNode object) {
    if (type.qualified().equals("namespaces")) {
      addDefaultAccount(Json.text(object, "metadata", "name"));
    }
    changed(type);
  }

  private void addDefaultAccount(String namespace) {
    ResourceType accounts = catalogue.builtin("serviceaccounts");
    ObjectNode account = Json.object();
    account.put("apiVersion", "v1");
    account.put("kind", "ServiceAccount");
    Json.with(account, "metadata").put("name", "default");
    Metadata.prepareCreate(account, accounts, namespace);
    store.create(new ObjectKey("serviceaccounts", namespace, "default"), account);
  }

  /// Called after each change of an object of this type, and each deletion.
  void changed(ResourceType type) {
    if (type.storage().equals(DEFINITIONS)) {
      refresh();
    }
  }

  void refresh() {
    List<ResourceType> custom =
        store.list(DEFINITIONS, "").items().stream()
            .flatMap(each -> definitions.resources(each.object()).stream())
            .toList();
    catalogue.setCustom(custom);
  }
}
