package io.kvorum.localkube.api;

import com.fasterxml.jackson.databind.JsonNode;
import io.kvorum.localkube.cel.CelRules;
import io.kvorum.localkube.schema.Schema;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// One version of one resource, as listed in discovery.
///
/// @param group the API group, "" for the core group
/// @param subresources such as `status`, `scale` and `log`
/// @param verbs the supported verbs
/// @param selectable the fields that field selectors may use, besides name and namespace
/// @param custom the CRD's settings; null for a built-in resource
public record ResourceType(
    String group,
    String version,
    Names names,
    boolean namespaced,
    Schema schema,
    Set<String> subresources,
    Set<String> verbs,
    List<String> selectable,
    @Nullable Custom custom) {

  /// The names of a resource.
  public record Names(
      String kind,
      String plural,
      String singular,
      List<String> shortNames,
      List<String> categories) {}

  /// The printer columns, scale paths and storage version of a custom resource.
  ///
  /// @param storage the version in which objects are stored
  /// @param rules its CEL rules, compiled on first use; empty if it has none
  public record Custom(
      List<JsonNode> printerColumns,
      @Nullable JsonNode scale,
      String storage,
      Supplier<Optional<CelRules>> rules) {}

  static final Set<String> ALL_VERBS =
      Set.of("create", "delete", "deletecollection", "get", "list", "patch", "update", "watch");

  private static final Set<String> COUNTED =
      Set.of(
          "deployments.apps",
          "replicasets.apps",
          "jobs.batch",
          "poddisruptionbudgets.policy",
          "networkpolicies.networking.k8s.io",
          "customresourcedefinitions.apiextensions.k8s.io");

  public String kind() {
    return names.kind();
  }

  public String plural() {
    return names.plural();
  }

  /// `apps/v1`, or `v1`.
  public String apiVersion() {
    return group.isEmpty() ? version : group + "/" + version;
  }

  /// `deployments.apps`, or `pods`: how messages and the store name the resource.
  public String qualified() {
    return group.isEmpty() ? names.plural() : names.plural() + "." + group;
  }

  /// The resource name in the store. Both Event APIs share the same objects.
  public String storage() {
    return qualified().equals("events.events.k8s.io") ? "events" : qualified();
  }

  /// Whether a change to the spec increments `metadata.generation`.
  public boolean counted() {
    return custom != null || COUNTED.contains(qualified());
  }

  /// The apiVersion in which objects are stored.
  String storedVersion() {
    if (custom != null) {
      return group + "/" + custom.storage();
    }
    if (group.equals("events.k8s.io")) {
      return "v1";
    }
    return group.isEmpty() ? "v1" : group + "/v1";
  }

  public boolean hasStatus() {
    return subresources.contains("status");
  }

  public String listKind() {
    return names.kind() + "List";
  }
}
