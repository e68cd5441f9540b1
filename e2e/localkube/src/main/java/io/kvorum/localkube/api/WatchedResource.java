package io.kvorum.localkube.api;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.localkube.json.Json;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// A copy of all objects of one core resource, which a watch keeps current. The objects are shared:
/// do not change them.
public final class WatchedResource implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(WatchedResource.class);

  private static final Duration RETRY = Duration.ofSeconds(1);
  private static final int MAX_CONFLICTS = 10;

  private final ApiClient api;
  private final String resource;
  private final Runnable changed;
  private final Thread watcher;

  /// By namespace and name.
  private final Map<String, ObjectNode> objects = new TreeMap<>();

  /// Lists the objects, and then calls `changed` after each change.
  public WatchedResource(ApiClient api, String resource, Runnable changed) {
    this.api = api;
    this.resource = resource;
    this.changed = changed;
    String version = reload();
    this.watcher = Thread.ofVirtual().name("watch-" + resource).start(() -> follow(version));
  }

  public synchronized List<ObjectNode> all() {
    return List.copyOf(objects.values());
  }

  public synchronized Optional<ObjectNode> get(String namespace, String name) {
    return Optional.ofNullable(objects.get(ApiClient.path(resource, namespace, name)));
  }

  /// Applies `change` to a copy of the object and writes its status, if that differs. Does nothing
  /// if the object is gone, or if another one has taken its name.
  public void updateStatus(ObjectNode object, Consumer<ObjectNode> change) {
    String path = path(object);
    Optional<ObjectNode> current = get(Json.namespace(object), Json.name(object));
    for (int conflicts = 0; ; conflicts++) {
      if (current.isEmpty() || !Json.uid(current.get()).equals(Json.uid(object))) {
        return;
      }
      ObjectNode next = current.get().deepCopy();
      change.accept(next);
      try {
        if (!Json.same(next, current.get())) {
          api.replace(path + "/status", next).ifPresent(this::written);
        }
        return;
      } catch (ApiException e) {
        if (!e.isConflict() || conflicts == MAX_CONFLICTS) {
          throw e;
        }
        current = api.get(path);
      }
    }
  }

  /// The API path of one of the objects.
  public String path(JsonNode object) {
    return ApiClient.path(resource, Json.namespace(object), Json.name(object));
  }

  private void follow(String listedVersion) {
    Optional<String> version = Optional.of(listedVersion);
    while (!Thread.currentThread().isInterrupted()) {
      try {
        api.watch(ApiClient.path(resource, ""), version.orElseGet(this::reload), this::record);
      } catch (ApiException | UncheckedIOException e) {
        pauseAfter(e);
      }
      version = Optional.empty();
    }
  }

  private void pauseAfter(RuntimeException failure) {
    try {
      Thread.sleep(RETRY);
      LOG.atLevel(ApiException.levelOf(failure))
          .log("cannot watch {}, will retry: {}", resource, failure.getMessage());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /// Returns the resource version of the list.
  private String reload() {
    ObjectNode list = api.get(ApiClient.path(resource, "")).orElseThrow();
    synchronized (this) {
      objects.clear();
      Json.items(list, "items").forEach(each -> objects.put(path(each), (ObjectNode) each));
    }
    changed.run();
    return Json.text(list, "metadata", "resourceVersion");
  }

  /// The server ends the watch after an event of the type `ERROR`.
  private synchronized void record(JsonNode event) {
    var object = (ObjectNode) event.path("object");
    switch (Json.text(event, "type")) {
      case "ADDED", "MODIFIED" -> objects.merge(path(object), object, WatchedResource::newer);
      case "DELETED" -> objects.remove(path(object));
      default -> {}
    }
    changed.run();
  }

  /// Readers see their own writes at once. The watch may be ahead of a write or behind it.
  private synchronized void written(ObjectNode object) {
    objects.computeIfPresent(path(object), (_, known) -> newer(known, object));
  }

  private static ObjectNode newer(ObjectNode one, ObjectNode other) {
    return version(one) > version(other) ? one : other;
  }

  /// A resource version is a revision of the store.
  private static long version(ObjectNode object) {
    return Long.parseLong(Json.text(object, "metadata", "resourceVersion"));
  }

  @Override
  public void close() {
    watcher.interrupt();
  }
}
