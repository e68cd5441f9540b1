package io.kvorum.localkube.control;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.localkube.api.ApiException;
import io.kvorum.localkube.api.DeleteOptions;
import io.kvorum.localkube.api.ObjectRef;
import io.kvorum.localkube.api.ResourceApi;
import io.kvorum.localkube.api.ResourceType;
import io.kvorum.localkube.api.WriteOptions;
import io.kvorum.localkube.json.Json;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;

/// The controllers' API client. It writes whole objects under one field manager, and ignores
/// objects that were deleted in the meantime.
final class ControllerClient {

  private static final WriteOptions OPTIONS = WriteOptions.of("kube-controller-manager");

  private final ResourceApi api;

  ControllerClient(ResourceApi api) {
    this.api = api;
  }

  ResourceApi api() {
    return api;
  }

  List<ObjectNode> all(String resource) {
    return api.all(api.type(resource), "");
  }

  List<ObjectNode> in(String resource, String namespace) {
    return api.all(api.type(resource), namespace);
  }

  Optional<ObjectNode> get(String resource, String namespace, String name) {
    return api.find(new ObjectRef(api.type(resource), namespace, name, ""));
  }

  /// Creates the object. Returns false if it already exists.
  boolean create(String resource, ObjectNode object) {
    ResourceType type = api.type(resource);
    object.put("apiVersion", type.apiVersion()).put("kind", type.kind());
    try {
      api.create(type, Json.text(object, "metadata", "namespace"), object, OPTIONS);
      return true;
    } catch (ApiException e) {
      if (e.reason().equals("AlreadyExists")) {
        return false;
      }
      throw e;
    }
  }

  /// Updates the object, including its status, if it still exists.
  void change(ResourceType type, ObjectNode object, UnaryOperator<ObjectNode> change) {
    String uid = Json.text(object, "metadata", "uid");
    try {
      api.rewrite(
          ObjectRef.of(type, object),
          now -> Json.text(now, "metadata", "uid").equals(uid) ? change.apply(now) : now,
          OPTIONS);
    } catch (ApiException e) {
      if (e.code() != 404) {
        throw e;
      }
    }
  }

  void change(String resource, ObjectNode object, UnaryOperator<ObjectNode> change) {
    change(api.type(resource), object, change);
  }

  /// Sets the status, if it differs.
  void status(String resource, ObjectNode object, ObjectNode status) {
    if (!Json.same(object.get("status"), status)) {
      change(
          resource,
          object,
          now -> {
            now.set("status", status);
            return now;
          });
    }
  }

  void delete(ResourceType type, ObjectNode object, DeleteOptions.Propagation propagation) {
    var options =
        new DeleteOptions(null, propagation, Json.text(object, "metadata", "uid"), "", false);
    delete(type, object, options);
  }

  void delete(ResourceType type, ObjectNode object, DeleteOptions options) {
    try {
      api.delete(ObjectRef.of(type, object), options);
    } catch (ApiException e) {
      if (e.code() != 404 && e.code() != 409) {
        throw e;
      }
    }
  }

  void removeFinalizer(ResourceType type, ObjectNode object, String finalizer) {
    change(
        type,
        object,
        now -> {
          List<String> rest =
              Json.texts(now, "metadata", "finalizers").stream()
                  .filter(each -> !each.equals(finalizer))
                  .toList();
          Json.with(now, "metadata").set("finalizers", Json.strings(rest));
          return now;
        });
  }

  static String name(JsonNode object) {
    return Json.text(object, "metadata", "name");
  }

  static String namespace(JsonNode object) {
    return Json.text(object, "metadata", "namespace");
  }

  static String uid(JsonNode object) {
    return Json.text(object, "metadata", "uid");
  }

  static boolean ending(JsonNode object) {
    return Json.has(object, "metadata", "deletionTimestamp");
  }

  static String now() {
    return Instant.now().truncatedTo(ChronoUnit.SECONDS).toString();
  }

  /// An owner reference that makes the owner this object's controller.
  static ObjectNode controlledBy(ObjectNode owner) {
    ObjectNode reference = Json.object();
    reference.put("apiVersion", Json.text(owner, "apiVersion"));
    reference.put("kind", Json.text(owner, "kind"));
    reference.put("name", name(owner));
    reference.put("uid", uid(owner));
    reference.put("controller", true);
    reference.put("blockOwnerDeletion", true);
    return reference;
  }

  /// A new Pod from the template of a ReplicaSet or a Job.
  static ObjectNode podOf(ObjectNode owner) {
    ObjectNode pod = fromTemplate(owner.path("spec").path("template"), owner);
    Json.with(pod, "metadata").put("generateName", name(owner) + "-");
    return pod;
  }

  /// A new object without a name, which the owner controls.
  static ObjectNode fromTemplate(JsonNode template, ObjectNode owner) {
    ObjectNode object = Json.object();
    ObjectNode metadata = object.putObject("metadata").put("namespace", namespace(owner));
    for (String field : List.of("labels", "annotations")) {
      JsonNode value = Json.at(template, "metadata", field);
      if (value != null) {
        metadata.set(field, value.deepCopy());
      }
    }
    metadata.putArray("ownerReferences").add(controlledBy(owner));
    object.set("spec", template.path("spec").deepCopy());
    return object;
  }

  static boolean isControlledBy(ObjectNode object, ObjectNode owner) {
    return Json.items(object, "metadata", "ownerReferences").stream()
        .anyMatch(
            each -> Json.flag(each, "controller") && Json.text(each, "uid").equals(uid(owner)));
  }

  /// Sets a condition. Its transition time changes only when its status does.
  static void condition(
      ObjectNode status, String type, boolean holds, String reason, String message) {
    String value = holds ? "True" : "False";
    for (JsonNode each : Json.withArray(status, "conditions")) {
      if (Json.text(each, "type").equals(type) && each instanceof ObjectNode known) {
        if (!Json.text(known, "status").equals(value)) {
          known.put("lastTransitionTime", now());
        }
        known.put("status", value).put("reason", reason).put("message", message);
        return;
      }
    }
    Json.withArray(status, "conditions")
        .addObject()
        .put("type", type)
        .put("status", value)
        .put("lastTransitionTime", now())
        .put("reason", reason)
        .put("message", message);
  }
}
