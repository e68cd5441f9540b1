package io.kvorum.localkube.api;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.localkube.json.Json;
import io.kvorum.localkube.patch.JsonPatch;
import io.kvorum.localkube.patch.ManagedFields;
import io.kvorum.localkube.patch.ManagedFields.Applied;
import io.kvorum.localkube.patch.ManagedFields.Manager;
import io.kvorum.localkube.patch.MergePatch;
import io.kvorum.localkube.patch.PatchException;
import io.kvorum.localkube.patch.StrategicPatch;
import io.kvorum.localkube.schema.Defaulting;
import io.kvorum.localkube.schema.FieldError;
import io.kvorum.localkube.schema.Pruning;
import io.kvorum.localkube.store.ObjectKey;
import io.kvorum.localkube.store.ObjectStore;
import io.kvorum.localkube.store.VersionedObject;
import io.kvorum.localkube.store.WriteResult;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// Creates, updates and patches objects. Every write, from a client or a controller, takes these
/// steps:
///
/// 1. Decode the body and prune unknown fields.
/// 2. Merge it with the live object, if it is a patch.
/// 3. Restore the fields that this write may not change.
/// 4. Apply defaults, record the field managers, and validate.
/// 5. Store the object, or remove it if it is deleted and has no finalizer left.
///
/// A write that changes nothing stores nothing. After a concurrent change a write starts over, as
/// often as needed. So only a write that names a resource version can conflict.
final class Writes {

  private static final String MODIFIED =
      "the object has been modified; please apply your changes to the latest version and try"
          + " again";

  private final ObjectStore store;
  private final AdmissionRules rules;

  Writes(ObjectStore store, AdmissionRules rules) {
    this.store = store;
    this.rules = rules;
  }

  // ---- create ----

  ObjectNode create(ResourceType type, String namespace, ObjectNode body, WriteOptions options) {
    ObjectNode object = decode(body, type, options);
    if (Json.has(object, "metadata", "resourceVersion")) {
      throw ApiException.badRequest("resourceVersion should not be set on objects to be created");
    }
    checkNamespace(object, namespace);
    return insert(object, type, namespace, options, null)
        .orElseThrow(() -> ApiException.alreadyExists(type, Json.text(object, "metadata", "name")));
  }

  /// Stores a new object, or returns empty if its name is taken. `applied` is the field manager if
  /// this is a server-side apply.
  private Optional<ObjectNode> insert(
      ObjectNode object,
      ResourceType type,
      String namespace,
      WriteOptions options,
      @Nullable Manager applied) {
    KindRules kind = rules.of(type);
    if (type.hasStatus()) {
      object.remove("status");
    }
    Metadata.prepareCreate(object, type, namespace);
    rules.checkNamespaceAccepts(type, namespace);
    Conversion.keep(object, type, type.storedVersion());
    Defaulting.fill(object, type.schema());
    kind.prepareCreate(object);
    Validator.check(object, null, type, kind);
    Quotas.admit(store, type, object);
    if (applied == null) {
      ManagedFields.recordUpdate(null, object, type.schema(), manager(type, "", options));
    }
    String name = Json.text(object, "metadata", "name");
    var key = new ObjectKey(type.storage(), type.namespaced() ? namespace : "", name);
    if (options.dryRun()) {
      return store.get(key).isPresent() ? Optional.empty() : Optional.of(object);
    }
    return switch (store.create(key, object)) {
      case WriteResult.Done done -> {
        rules.created(type, done.stored().object());
        yield Optional.of(done.stored().object());
      }
      case WriteResult.Stale _ -> Optional.empty();
    };
  }

  // ---- update ----

  ObjectNode update(ObjectRef target, ObjectNode body, WriteOptions options) {
    ObjectNode object = decode(body, target.type(), options);
    String name = Json.text(object, "metadata", "name");
    if (!name.equals(target.name())) {
      throw ApiException.badRequest(
          "the name of the object (%s) does not match the name on the URL (%s)"
              .formatted(name, target.name()));
    }
    checkNamespace(object, target.namespace());
    boolean versioned = Json.has(object, "metadata", "resourceVersion");
    if (!versioned && rules.wantsVersion(target.type())) {
      throw ApiException.invalid(
          target.type(),
          target.name(),
          List.of(
              new FieldError(
                  "metadata.resourceVersion",
                  FieldError.Kind.INVALID,
                  "Invalid value: 0x0: must be specified for an update")));
    }
    return retrying(
        target,
        live -> {
          checkPreconditions(object, live, target);
          ObjectNode copy = object.deepCopy();
          return replace(
              target,
              live,
              Conversion.keep(copy, target.type(), target.type().storedVersion()),
              options,
              false);
        });
  }

  /// Updates an object by applying a function to its current state. For controllers.
  ObjectNode modify(ObjectRef target, UnaryOperator<ObjectNode> change, WriteOptions options) {
    return retrying(
        target,
        live -> replace(target, live, change.apply(live.object().deepCopy()), options, false));
  }

  // ---- patch ----

  ObjectNode patch(ObjectRef target, Patch patch, WriteOptions options) {
    if (patch instanceof Patch.Apply apply) {
      return apply(target, apply, options);
    }
    return retrying(
        target,
        live -> {
          ObjectNode shown = Conversion.show(live.object(), target.type());
          ObjectNode body = decode(patched(shown, patch, target), target.type(), options);
          checkPreconditions(body, live, target);
          Conversion.keep(body, target.type(), target.type().storedVersion());
          return replace(target, live, body, options, false);
        });
  }

  private static ObjectNode patched(ObjectNode live, Patch patch, ObjectRef target) {
    try {
      JsonNode result =
          switch (patch) {
            case Patch.JsonOperations operations -> JsonPatch.apply(live, operations.body());
            case Patch.Merge merge -> MergePatch.apply(live, merge.body());
            case Patch.Strategic strategic -> {
              if (target.type().custom() != null) {
                throw ApiException.unsupportedMediaType(
                    "application/strategic-merge-patch+json for a custom resource");
              }
              yield StrategicPatch.apply(live, strategic.body(), target.type().schema());
            }
            case Patch.Apply _ -> throw new IllegalStateException("an apply is merged elsewhere");
          };
      if (result instanceof ObjectNode object) {
        return object;
      }
      throw new PatchException("the patched document is not an object");
    } catch (PatchException e) {
      throw ApiException.badRequest(String.valueOf(e.getMessage()));
    }
  }

  private ObjectNode apply(ObjectRef target, Patch.Apply apply, WriteOptions options) {
    while (true) {
      ObjectNode applied = decode(apply.body().deepCopy(), target.type(), options);
      Json.with(applied, "metadata").put("name", target.name());
      if (target.type().namespaced()) {
        checkNamespace(applied, target.namespace());
        Json.with(applied, "metadata").put("namespace", target.namespace());
      }
      Conversion.keep(applied, target.type(), target.type().storedVersion());
      Optional<VersionedObject> live = store.get(target.key());
      Optional<ObjectNode> done =
          live.isPresent()
              ? applyOn(live.get(), target, applied, apply.force(), options)
              : applyNew(target, applied, apply.force(), options);
      if (done.isPresent()) {
        return done.get();
      }
    }
  }

  private Optional<ObjectNode> applyNew(
      ObjectRef target, ObjectNode applied, boolean force, WriteOptions options) {
    if (!target.subresource().isEmpty()) {
      throw ApiException.notFound(target.type(), target.name());
    }
    if (Json.has(applied, "metadata", "uid")) {
      throw ApiException.conflict(
          target.type(), target.name(), "uid mismatch: the object does not exist");
    }
    Manager manager = manager(target.type(), "", options);
    ObjectNode object = merged(null, target, applied, manager, force);
    return insert(object, target.type(), target.namespace(), options, manager);
  }

  private Optional<ObjectNode> applyOn(
      VersionedObject live,
      ObjectRef target,
      ObjectNode applied,
      boolean force,
      WriteOptions options) {
    checkPreconditions(applied, live, target);
    Manager manager = manager(target.type(), target.subresource(), options);
    ObjectNode object = merged(live.object(), target, applied, manager, force);
    return replace(target, live, object, options, true);
  }

  private static ObjectNode merged(
      @Nullable ObjectNode live,
      ObjectRef target,
      ObjectNode applied,
      Manager manager,
      boolean force) {
    Applied result = ManagedFields.apply(live, applied, target.type().schema(), manager, force);
    return switch (result) {
      case Applied.Merged merged -> merged.object();
      case Applied.Conflicts conflicts -> throw ApiException.applyConflict(conflicts.conflicts());
    };
  }

  // ---- shared steps ----

  /// One attempt to change a live object. Returns empty after a concurrent change.
  private interface Attempt {
    Optional<ObjectNode> on(VersionedObject live);
  }

  private ObjectNode retrying(ObjectRef target, Attempt attempt) {
    while (true) {
      VersionedObject live =
          store
              .get(target.key())
              .orElseThrow(() -> ApiException.notFound(target.type(), target.name()));
      Optional<ObjectNode> done = attempt.on(live);
      if (done.isPresent()) {
        return done.get();
      }
    }
  }

  private Optional<ObjectNode> replace(
      ObjectRef target,
      VersionedObject live,
      ObjectNode object,
      WriteOptions options,
      boolean applied) {
    ResourceType type = target.type();
    KindRules kind = rules.of(type);
    ObjectNode before = live.object();
    ObjectNode after = narrowed(object, before, target);
    Metadata.prepareUpdate(after, before);
    Defaulting.fill(after, type.schema());
    if (target.subresource().isEmpty()) {
      kind.prepareUpdate(after, before);
    }
    count(after, before, type);
    if (!applied) {
      boolean whole = target.subresource().equals(ObjectRef.WHOLE);
      Manager manager = manager(type, whole ? "" : target.subresource(), options);
      ManagedFields.recordUpdate(before, after, type.schema(), manager);
    }
    if (Json.same(before, after)) {
      return Optional.of(before);
    }
    Validator.check(after, before, type, target.subresource().isEmpty() ? kind : KindRules.NONE);
    if (target.subresource().isEmpty()) {
      Quotas.admit(store, type, after);
    }
    if (options.dryRun()) {
      return Optional.of(after);
    }
    boolean last = Deletion.isComplete(after);
    WriteResult outcome =
        last
            ? store.delete(live.key(), live.version())
            : store.replace(live.key(), live.version(), after);
    return switch (outcome) {
      case WriteResult.Done done -> {
        rules.changed(type);
        yield Optional.of(last ? after : done.stored().object());
      }
      case WriteResult.Stale _ -> Optional.empty();
    };
  }

  /// A write to the `status` subresource changes only the status. A write to the object changes
  /// everything else.
  private static ObjectNode narrowed(ObjectNode object, ObjectNode before, ObjectRef target) {
    if (target.subresource().equals(ObjectRef.WHOLE)) {
      return object;
    }
    if (target.subresource().equals("status")) {
      ObjectNode result = before.deepCopy();
      copy(object, result, "status");
      JsonNode owners = object.path("metadata").get("managedFields");
      if (owners != null) {
        Json.with(result, "metadata").set("managedFields", owners);
      }
      return result;
    }
    if (target.type().hasStatus()) {
      copy(before, object, "status");
    }
    return object;
  }

  private static void copy(ObjectNode from, ObjectNode to, String field) {
    JsonNode value = from.get(field);
    if (value == null) {
      to.remove(field);
    } else {
      to.set(field, value.deepCopy());
    }
  }

  /// Increments the generation if anything but metadata and status has changed.
  private static void count(ObjectNode after, ObjectNode before, ResourceType type) {
    if (!type.counted()) {
      return;
    }
    ObjectNode a = after.deepCopy();
    ObjectNode b = before.deepCopy();
    List<String> ignored = type.hasStatus() ? List.of("metadata", "status") : List.of("metadata");
    a.remove(ignored);
    b.remove(ignored);
    if (!Json.same(a, b)) {
      long generation = Json.number(before, 0, "metadata", "generation");
      Json.with(after, "metadata").put("generation", generation + 1);
    }
  }

  /// Checks the body's kind, and prunes its unknown fields: silently, with a warning, or with an
  /// error.
  private static ObjectNode decode(ObjectNode object, ResourceType type, WriteOptions options) {
    String kind = Json.text(object, "kind");
    String version = Json.text(object, "apiVersion");
    if ((!kind.isEmpty() && !kind.equals(type.kind()))
        || (!version.isEmpty() && !version.equals(type.apiVersion()))) {
      throw ApiException.badRequest(
          "the object provided is %s %s, but this request is for %s %s"
              .formatted(version, kind, type.apiVersion(), type.kind()));
    }
    object.put("kind", type.kind());
    object.put("apiVersion", type.apiVersion());
    if (!(object.get("metadata") instanceof ObjectNode)) {
      object.putObject("metadata");
    }
    if (type.custom() == null) {
      Json.dropNulls(object);
    }
    List<String> unknown = Pruning.prune(object, type.schema());
    switch (options.unknownFields()) {
      case IGNORE -> {}
      case WARN -> unknown.forEach(path -> options.warnings().accept(unknownField(path)));
      case STRICT -> {
        if (!unknown.isEmpty()) {
          List<String> all = unknown.stream().map(Writes::unknownField).toList();
          throw ApiException.badRequest(
              "%1$s in version \"%2$s\" cannot be handled as a %1$s: strict decoding error: %3$s"
                  .formatted(type.kind(), type.version(), String.join(", ", all)));
        }
      }
    }
    return object;
  }

  private static String unknownField(String path) {
    return "unknown field \"" + path + "\"";
  }

  private static void checkNamespace(ObjectNode object, String namespace) {
    String stated = Json.text(object, "metadata", "namespace");
    if (!stated.isEmpty() && !stated.equals(namespace)) {
      throw ApiException.badRequest(
          "the namespace of the provided object does not match the namespace sent on the request");
    }
  }

  /// Checks the UID and the resource version, if the body has them.
  private static void checkPreconditions(ObjectNode body, VersionedObject live, ObjectRef target) {
    target.checkPrecondition("UID", Json.text(body, "metadata", "uid"), live.uid());
    String version = Json.text(body, "metadata", "resourceVersion");
    if (!version.isEmpty() && !version.equals(Long.toString(live.version()))) {
      throw ApiException.conflict(target.type(), target.name(), MODIFIED);
    }
  }

  private static Manager manager(ResourceType type, String subresource, WriteOptions options) {
    return new Manager(options.manager(), type.apiVersion(), subresource, Metadata.now());
  }
}
