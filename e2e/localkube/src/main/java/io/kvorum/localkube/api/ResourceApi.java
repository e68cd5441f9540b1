package io.kvorum.localkube.api;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.localkube.json.Json;
import io.kvorum.localkube.store.ObjectKey;
import io.kvorum.localkube.store.ObjectStore;
import io.kvorum.localkube.store.StoreWatch;
import io.kvorum.localkube.store.VersionedObject;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.function.BinaryOperator;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/// The operations of the Kubernetes API, without HTTP. The API server and the built-in controllers
/// both use it.
public final class ResourceApi {

  private final ObjectStore store;
  private final ResourceCatalogue catalogue = new ResourceCatalogue();
  private final AdmissionRules rules;
  private final Writes writes;
  private final Deletion deletion;

  /// @param serviceAddresses returns a Service's cluster IP, given its namespace and name
  public ResourceApi(ObjectStore store, BinaryOperator<String> serviceAddresses) {
    this.store = store;
    this.rules = new AdmissionRules(store, catalogue, serviceAddresses);
    this.writes = new Writes(store, rules);
    this.deletion = new Deletion(store, rules);
  }

  public ResourceCatalogue catalogue() {
    return catalogue;
  }

  public ResourceType type(String qualified) {
    return catalogue.builtin(qualified);
  }

  // ---- read ----

  public ObjectNode get(ObjectRef target) {
    return find(target).orElseThrow(() -> ApiException.notFound(target.type(), target.name()));
  }

  public Optional<ObjectNode> find(ObjectRef target) {
    return store.get(target.key()).map(found -> Conversion.show(found.object(), target.type()));
  }

  /// All objects of a type in a namespace, or in all namespaces for "". For controllers.
  public List<ObjectNode> all(ResourceType type, String namespace) {
    return store.list(type.storage(), namespace).items().stream()
        .map(VersionedObject::object)
        .toList();
  }

  /// Serves a list request.
  ///
  /// @param limit the page size, or 0 for no limit
  /// @param token the continue token, or ""
  /// @param exact the resource version to list at, or 0 for the latest
  public Page list(
      ResourceType type, String namespace, Selector selector, int limit, String token, long exact) {
    Continuation from = Continuation.parse(token);
    long version = from.version() != 0 ? from.version() : exact;
    ObjectStore.Listing listing =
        version == 0
            ? store.list(type.storage(), namespace)
            : store
                .listAt(type.storage(), namespace, version)
                .orElseThrow(() ->
                    ApiException.expired(
                        "The provided continue parameter or version is too old to display a"
                            + " consistent list result."));
    List<VersionedObject> rest =
        listing.items().stream()
            .filter(each -> from.isBefore(each.key()))
            .filter(each -> selector.selects(Conversion.show(each.object(), type)))
            .toList();
    boolean cut = limit > 0 && rest.size() > limit;
    List<VersionedObject> page = cut ? rest.subList(0, limit) : rest;
    String next = cut ? Continuation.behind(page.getLast().key(), listing.version()) : "";
    return new Page(
        listing.version(),
        page.stream().map(each -> Conversion.show(each.object(), type)).toList(),
        next,
        rest.size() - page.size());
  }

  /// The content of a continue token.
  private record Continuation(long version, String namespace, String name) {

    static Continuation parse(String token) {
      if (token.isEmpty()) {
        return new Continuation(0, "", "");
      }
      try {
        JsonNode parsed = Json.parse(Base64.getUrlDecoder().decode(token));
        return new Continuation(
            Json.number(parsed, 0, "v"), Json.text(parsed, "ns"), Json.text(parsed, "n"));
      } catch (IOException | IllegalArgumentException e) {
        throw ApiException.badRequest("continue key is not valid: " + e.getMessage());
      }
    }

    static String behind(ObjectKey key, long version) {
      ObjectNode token = Json.object();
      token.put("v", version);
      token.put("ns", key.namespace());
      token.put("n", key.name());
      return Base64.getUrlEncoder()
          .withoutPadding()
          .encodeToString(token.toString().getBytes(StandardCharsets.UTF_8));
    }

    boolean isBefore(ObjectKey key) {
      int order = namespace.compareTo(key.namespace());
      return order < 0 || (order == 0 && name.compareTo(key.name()) < 0);
    }
  }

  /// Watches from a resource version. Version 0 first sends the existing objects.
  public ObjectWatch watch(ResourceType type, String namespace, Selector selector, long after) {
    Predicate<ObjectKey> filter =
        key ->
            key.resource().equals(type.storage())
                && (namespace.isEmpty() || key.namespace().equals(namespace));
    long from = after;
    List<VersionedObject> present = List.of();
    if (after == 0) {
      ObjectStore.Listing listing = store.list(type.storage(), namespace);
      present =
          listing.items().stream()
              .filter(each -> selector.selects(Conversion.show(each.object(), type)))
              .toList();
      from = Math.max(1, listing.version());
    }
    StoreWatch watch =
        store
            .watch(filter, from)
            .orElseThrow(() -> ApiException.expired("too old resource version: " + after));
    return new ObjectWatch(watch, type, selector, present, from);
  }

  /// All changes from now on, for controllers.
  public StoreWatch changes(Predicate<ObjectKey> filter) {
    return store.watch(filter, 0).orElseThrow();
  }

  public long version() {
    return store.version();
  }

  // ---- write ----

  public ObjectNode create(
      ResourceType type, String namespace, ObjectNode body, WriteOptions options) {
    return Conversion.show(writes.create(type, namespace, body, options), type);
  }

  public ObjectNode update(ObjectRef target, ObjectNode body, WriteOptions options) {
    return Conversion.show(writes.update(target, body, options), target.type());
  }

  public ObjectNode patch(ObjectRef target, Patch patch, WriteOptions options) {
    return Conversion.show(writes.patch(target, patch, options), target.type());
  }

  /// Updates an object by applying a function to its current state. For controllers.
  public ObjectNode modify(
      ObjectRef target, UnaryOperator<ObjectNode> change, WriteOptions options) {
    return writes.modify(target, change, options);
  }

  /// Like `modify`, but also writes the status, and skips the [KindRules].
  public ObjectNode rewrite(
      ObjectRef target, UnaryOperator<ObjectNode> change, WriteOptions options) {
    var whole = new ObjectRef(target.type(), target.namespace(), target.name(), ObjectRef.WHOLE);
    return writes.modify(whole, change, options);
  }

  public ObjectNode scale(ObjectRef target) {
    return Scales.of(get(target), target.type());
  }

  /// Sets the replicas that a Scale object asks for.
  public ObjectNode updateScale(ObjectRef target, ObjectNode scale, WriteOptions options) {
    String version = Json.text(scale, "metadata", "resourceVersion");
    ObjectNode changed =
        writes.modify(
            target,
            object -> {
              if (!version.isEmpty()
                  && !version.equals(Json.text(object, "metadata", "resourceVersion"))) {
                throw ApiException.conflict(
                    target.type(), target.name(), "the object has been modified");
              }
              Scales.set(object, scale, target.type());
              return object;
            },
            options);
    return Scales.of(changed, target.type());
  }

  /// Deletes an object. Returns the object while it is terminating, or a Status once it is gone.
  public ObjectNode delete(ObjectRef target, DeleteOptions options) {
    Deletion.Result result = deletion.delete(target, options);
    ResourceType type = target.type();
    if (!result.gone() || type.qualified().equals("pods")) {
      return Conversion.show(result.object(), type);
    }
    ObjectNode details = ApiException.details(type, target.name());
    details.put("uid", Json.text(result.object(), "metadata", "uid"));
    ObjectNode status = ApiException.status(200, "Success", "", "", details);
    status.remove("code");
    return status;
  }
}
