package io.kvorum.plugin;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.dsl.FieldValidateable.Validation;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.fabric8.kubernetes.client.dsl.base.ResourceDefinitionContext;
import io.kvorum.crds.StoreCluster;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// A StoreCluster as read from a file. Unknown fields are kept, so that the API server can reject
/// them.
record Manifest(ObjectNode object) {

  static final String LAST_APPLIED = "kubectl.kubernetes.io/last-applied-configuration";

  private static final YAMLMapper YAML = new YAMLMapper();

  /// Reads the StoreClusters in a YAML file. `-` means standard input.
  static List<Manifest> read(String file) {
    try {
      List<Manifest> found =
          YAML
              .readerFor(JsonNode.class)
              .<JsonNode>readValues(YamlInput.text(file))
              .readAll()
              .stream()
              .filter(each -> each != null && each.path("kind").asText().equals("StoreCluster"))
              .map(each -> new Manifest((ObjectNode) each))
              .toList();
      if (found.isEmpty()) {
        throw new PluginException(file + " contains no StoreCluster");
      }
      if (found.stream().anyMatch(each -> each.name().isEmpty())) {
        throw new PluginException(file + " contains a StoreCluster without metadata.name");
      }
      return found;
    } catch (IOException e) {
      throw new PluginException("cannot read %s: %s".formatted(file, e.getMessage()), e);
    }
  }

  String name() {
    return object.at("/metadata/name").asText();
  }

  Optional<String> namespace() {
    return Optional.of(object.at("/metadata/namespace").asText()).filter(name -> !name.isEmpty());
  }

  /// The cluster as it would be if this file were applied as its predecessor was: the API server
  /// validates it and fills in defaults, and stores nothing.
  StoreCluster dryRun(KubernetesClient client, String namespace, @Nullable StoreCluster live) {
    var json = client.getKubernetesSerialization();
    if (live == null) {
      GenericKubernetesResource made =
          client
              .genericKubernetesResources(
                  ResourceDefinitionContext.fromResourceType(StoreCluster.class))
              .inNamespace(namespace)
              .resource(json.convertValue(object, GenericKubernetesResource.class))
              .dryRun(true)
              .fieldValidation(Validation.STRICT)
              .create();
      return json.convertValue(made, StoreCluster.class);
    }
    var context =
        new PatchContext.Builder().withDryRun(List.of("All")).withFieldValidation("Strict");
    String last = live.getMetadata().getAnnotations().get(LAST_APPLIED);
    List<String> managers = last == null ? applyingManagers(client, live) : List.of();
    if (managers.size() == 1) {
      // Under that manager's name, the API server removes the fields that the file has dropped.
      context
          .withPatchType(PatchType.SERVER_SIDE_APPLY)
          .withFieldManager(managers.getFirst())
          .withForce(true);
      // A file from `kubectl get` has a resourceVersion, which each write of the status outdates.
      ObjectNode applied = object.deepCopy();
      applied.withObjectProperty("metadata").retain("name", "namespace", "labels", "annotations");
      return client.resource(live).patch(context.build(), applied.toString());
    }
    // `kubectl apply` removes only the fields that it applied earlier.
    JsonNode before = json.unmarshal(last == null ? "{}" : last, JsonNode.class);
    ObjectNode patch = object.deepCopy().without(List.of("metadata", "status"));
    removeDropped(patch.withObjectProperty("spec"), before.path("spec"));
    return client
        .resource(live)
        .patch(context.withPatchType(PatchType.JSON_MERGE).build(), patch.toString());
  }

  /// The field managers that have set a part of the spec by a server-side apply, as Helm 4 does.
  /// The client drops `managedFields` from typed objects, so this reads the cluster as text.
  private static List<String> applyingManagers(KubernetesClient client, StoreCluster live) {
    String text =
        client.raw(
            "/apis/%s/namespaces/%s/%s/%s"
                .formatted(
                    live.getApiVersion(),
                    live.getMetadata().getNamespace(),
                    live.getPlural(),
                    live.getMetadata().getName()));
    return client
        .getKubernetesSerialization()
        .unmarshal(text == null ? "{}" : text, JsonNode.class)
        .at("/metadata/managedFields")
        .valueStream()
        .filter(entry -> entry.path("operation").asText().equals("Apply"))
        .filter(entry -> entry.path("fieldsV1").has("f:spec"))
        .map(entry -> entry.path("manager").asText())
        .toList();
  }

  /// Sets fields to null in the merge patch if they were applied before and are now absent.
  private static void removeDropped(ObjectNode patch, JsonNode before) {
    before
        .properties()
        .forEach(field -> {
          if (!patch.has(field.getKey())) {
            patch.putNull(field.getKey());
          } else if (patch.get(field.getKey()) instanceof ObjectNode inner) {
            removeDropped(inner, field.getValue());
          }
        });
  }
}
