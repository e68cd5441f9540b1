package io.kvorum.localkube.api;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.localkube.json.Json;
import io.kvorum.localkube.json.PodJson;
import io.kvorum.localkube.store.ObjectStore;
import io.kvorum.localkube.store.VersionedObject;
import io.kvorum.localkube.store.WriteResult;
import java.time.Instant;
import java.time.temporal.ChronoUnit;

/// Deletes an object, or sets its deletionTimestamp if it has finalizers or a grace period.
final class Deletion {

  private final ObjectStore store;
  private final AdmissionRules rules;

  Deletion(ObjectStore store, AdmissionRules rules) {
    this.store = store;
    this.rules = rules;
  }

  /// The result of a delete.
  ///
  /// @param object the object's last or current state
  /// @param gone whether the object has been removed
  record Result(ObjectNode object, boolean gone) {}

  Result delete(ObjectRef target, DeleteOptions options) {
    while (true) {
      VersionedObject live =
          store
              .get(target.key())
              .orElseThrow(() -> ApiException.notFound(target.type(), target.name()));
      target.checkPrecondition("UID", options.uid(), live.uid());
      target.checkPrecondition(
          "ResourceVersion", options.resourceVersion(), Long.toString(live.version()));
      ObjectNode marked = marked(live.object().deepCopy(), target, options);
      boolean gone = isComplete(marked);
      if (options.dryRun() || (!gone && Json.same(marked, live.object()))) {
        return new Result(marked, false);
      }
      WriteResult outcome =
          gone
              ? store.delete(live.key(), live.version())
              : store.replace(live.key(), live.version(), marked);
      if (outcome instanceof WriteResult.Done done) {
        rules.changed(target.type());
        return new Result(done.stored().object(), gone);
      }
    }
  }

  /// Whether a deleted object has no finalizer and no grace period left, and can be removed.
  static boolean isComplete(ObjectNode object) {
    boolean namespace = Json.text(object, "kind").equals("Namespace");
    return Json.has(object, "metadata", "deletionTimestamp")
        && Json.texts(object, "metadata", "finalizers").isEmpty()
        && (!namespace || Json.texts(object, "spec", "finalizers").isEmpty())
        && Json.number(object, 0, "metadata", "deletionGracePeriodSeconds") == 0;
  }

  /// Marks the object for deletion.
  private static ObjectNode marked(ObjectNode object, ObjectRef target, DeleteOptions options) {
    ObjectNode metadata = Json.with(object, "metadata");
    long grace = grace(object, target, options);
    boolean again = metadata.has("deletionTimestamp");
    if (!again || grace < Json.number(metadata, 0, "deletionGracePeriodSeconds")) {
      Instant end = Instant.now().truncatedTo(ChronoUnit.SECONDS).plusSeconds(grace);
      metadata.put("deletionTimestamp", end.toString());
      metadata.put("deletionGracePeriodSeconds", grace);
      if (!again && metadata.has("generation")) {
        metadata.put("generation", Json.number(metadata, 0, "generation") + 1);
      }
    }
    if (target.type().qualified().equals("namespaces")) {
      Json.with(object, "status").put("phase", "Terminating");
    }
    finalizers(metadata, target, options);
    return object;
  }

  /// Only Pods that may be running have a grace period.
  private static long grace(ObjectNode object, ObjectRef target, DeleteOptions options) {
    boolean running =
        target.type().qualified().equals("pods")
            && !Json.text(object, "spec", "nodeName").isEmpty()
            && !PodJson.isOver(object);
    if (!running) {
      return 0;
    }
    Long asked = options.graceSeconds();
    return asked != null
        ? Math.max(0, asked)
        : Json.number(object, 30, "spec", "terminationGracePeriodSeconds");
  }

  private static void finalizers(ObjectNode metadata, ObjectRef target, DeleteOptions options) {
    switch (options.propagation()) {
      case BACKGROUND -> {}
      case FOREGROUND -> Metadata.addFinalizer(metadata, "foregroundDeletion");
      case ORPHAN -> Metadata.addFinalizer(metadata, "orphan");
    }
    if (target.type().qualified().equals("customresourcedefinitions.apiextensions.k8s.io")) {
      Metadata.addFinalizer(metadata, "customresourcecleanup.apiextensions.k8s.io");
    }
  }
}
