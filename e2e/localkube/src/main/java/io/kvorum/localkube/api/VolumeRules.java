package io.kvorum.localkube.api;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.localkube.json.Json;
import io.kvorum.localkube.schema.FieldError;
import io.kvorum.localkube.schema.Quantity;
import io.kvorum.localkube.store.ObjectKey;
import io.kvorum.localkube.store.ObjectStore;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Defaults and validates PersistentVolumeClaims and PersistentVolumes.
final class VolumeRules {

  private static final String IMMUTABLE =
      "spec is immutable after creation except resources.requests and volumeAttributesClassName"
          + " for bound claims";

  private VolumeRules() {}

  /// A claim gets the default StorageClass and a protection finalizer. Its size can only grow.
  static final class Claims implements KindRules {

    private final ObjectStore store;

    Claims(ObjectStore store) {
      this.store = store;
    }

    @Override
    public void prepareCreate(ObjectNode claim) {
      ObjectNode spec = Json.with(claim, "spec");
      if (!spec.has("storageClassName")) {
        defaultClass().ifPresent(name -> spec.put("storageClassName", name));
      }
      Metadata.addFinalizer(Json.with(claim, "metadata"), "kubernetes.io/pvc-protection");
      claim.putObject("status").put("phase", "Pending");
    }

    private Optional<String> defaultClass() {
      return store.list("storageclasses.storage.k8s.io", "").items().stream()
          .filter(each ->
              Json.text(
                      each.object(),
                      "metadata",
                      "annotations",
                      "storageclass.kubernetes.io/is-default-class")
                  .equals("true"))
          .map(each -> each.key().name())
          .findFirst();
    }

    @Override
    public List<FieldError> check(ObjectNode claim) {
      return checkSpec(claim, "spec");
    }

    /// Validates the spec of a claim or of a claim template.
    static List<FieldError> checkSpec(JsonNode claim, String path) {
      var errors = new ArrayList<FieldError>();
      if (Json.items(claim, "spec", "accessModes").isEmpty()) {
        errors.add(
            FieldError.required(path + ".accessModes", "at least 1 access mode is required"));
      }
      if (size(claim).isEmpty()) {
        errors.add(FieldError.required(path + ".resources[storage]", ""));
      }
      return errors;
    }

    @Override
    public List<FieldError> checkUpdate(ObjectNode claim, ObjectNode before) {
      Optional<Quantity> now = size(claim);
      Optional<Quantity> then = size(before);
      if (now.isPresent() && then.isPresent()) {
        int change = now.get().compareTo(then.get());
        if (change < 0) {
          return List.of(
              FieldError.forbidden(
                  "spec.resources.requests.storage", "field can not be less than status.capacity"));
        }
        if (change > 0 && !expandable(claim)) {
          return List.of(
              FieldError.forbidden(
                  "spec.resources.requests.storage",
                  "only dynamically provisioned pvc can be resized and the storageclass that"
                      + " provisions the pvc must support resize"));
        }
      }
      return Json.same(frozen(claim), frozen(before))
          ? List.of()
          : List.of(FieldError.forbidden("spec", IMMUTABLE));
    }

    private boolean expandable(ObjectNode claim) {
      String name = Json.text(claim, "spec", "storageClassName");
      return store
          .get(new ObjectKey("storageclasses.storage.k8s.io", "", name))
          .filter(found -> Json.flag(found.object(), "allowVolumeExpansion"))
          .isPresent();
    }

    /// The immutable part of a claim's spec: everything except its volume name and size.
    private static ObjectNode frozen(ObjectNode claim) {
      ObjectNode spec = Json.with(claim.deepCopy(), "spec");
      spec.remove(List.of("resources", "volumeName"));
      return spec;
    }

    private static Optional<Quantity> size(JsonNode claim) {
      return Quantity.parse(Json.text(claim, "spec", "resources", "requests", "storage"));
    }
  }

  /// A PersistentVolume is Available until it is bound to a claim.
  static final class Volumes implements KindRules {

    @Override
    public void prepareCreate(ObjectNode volume) {
      Metadata.addFinalizer(Json.with(volume, "metadata"), "kubernetes.io/pv-protection");
      volume.putObject("status").put("phase", "Available");
    }
  }
}
