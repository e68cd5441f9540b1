package io.kvorum.localkube.apiserver;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.localkube.api.ApiException;
import io.kvorum.localkube.api.DeleteOptions;
import io.kvorum.localkube.api.ObjectRef;
import io.kvorum.localkube.api.Page;
import io.kvorum.localkube.api.Patch;
import io.kvorum.localkube.api.ResourceApi;
import io.kvorum.localkube.http.HttpRequest;
import io.kvorum.localkube.json.Json;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/// Serves get, list, watch, create, update, patch and delete.
final class ResourceHandler {

  private final ResourceApi api;

  ResourceHandler(ResourceApi api) {
    this.api = api;
  }

  void handle(ResourceRequest call) throws IOException, InterruptedException {
    String verb = call.verb();
    if (!call.type().verbs().contains(verb)) {
      throw ApiException.methodNotAllowed();
    }
    switch (verb) {
      case "get" -> answer(call, 200, api.get(call.target("")));
      case "list" -> list(call);
      case "watch" -> WatchHandler.serve(call, api);
      case "create" -> create(call);
      case "update" ->
          answer(call, 200, api.update(call.target(""), call.body(), call.writeOptions()));
      case "patch" -> answer(call, 200, patch(call, call.target("")));
      case "delete" -> call.respond(200, api.delete(call.target(""), deletion(call)));
      case "deletecollection" -> deleteAll(call);
      default -> throw ApiException.methodNotAllowed();
    }
  }

  private static void answer(ResourceRequest call, int code, ObjectNode object) throws IOException {
    ResponseFormat media = ResponseFormat.of(call.request());
    call.respond(code, media.show(object, call.type(), call.request(), true));
  }

  private void list(ResourceRequest call) throws IOException {
    HttpRequest request = call.request();

    boolean exact = request.parameter("resourceVersionMatch").equals("Exact");

    String version = request.parameter("resourceVersion");
    Page page =
        api.list(
            call.type(),
            call.namespace(),
            call.selector(),
            request.number("limit", 0),
            request.parameter("continue"),
            exact && version.matches("\\d{1,18}") ? Long.parseLong(version) : 0);
    call.respond(200, ResponseFormat.of(request).show(page, call.type(), request));
  }

  private void create(ResourceRequest call) throws IOException {
    if (!call.name().isEmpty()) {
      throw ApiException.methodNotAllowed();
    }
    answer(call, 201, api.create(call.type(), call.namespace(), call.body(), call.writeOptions()));
  }

  /// Patches the target. The content type selects the patch type.
  ObjectNode patch(ResourceRequest call, ObjectRef target) {
    return api.patch(target, patchOf(call), call.writeOptions());
  }

  private static Patch patchOf(ResourceRequest call) {
    String type = call.request().contentType();
    return switch (type) {
      case "application/json-patch+json" -> new Patch.JsonOperations(call.parsed());
      case "application/merge-patch+json" -> new Patch.Merge(call.body());
      case "application/strategic-merge-patch+json" -> new Patch.Strategic(call.body());
      case "application/apply-patch+yaml", "application/apply-patch+json" -> {
        if (call.request().parameter("fieldManager").isEmpty()) {
          throw ApiException.badRequest("fieldManager is required for apply patch");
        }
        yield new Patch.Apply(call.body(), call.request().flag("force"));
      }
      default -> throw ApiException.unsupportedMediaType(type);
    };
  }

  /// A deleted Job leaves its Pods behind unless the request names a policy, as in Kubernetes.
  private static DeleteOptions deletion(ResourceRequest call) {
    JsonNode body = call.request().body().length == 0 ? null : call.parsed();
    HttpRequest request = call.request();
    String propagation = request.parameter("propagationPolicy");
    boolean stated =
        !propagation.isEmpty()
            || Json.has(body, "propagationPolicy")
            || Json.has(body, "orphanDependents");
    if (!stated && call.type().qualified().equals("jobs.batch")) {
      propagation = "Orphan";
    }
    return DeleteOptions.of(
        body, request.parameter("gracePeriodSeconds"), propagation, call.dryRun());
  }

  private void deleteAll(ResourceRequest call) throws IOException {
    DeleteOptions options = deletion(call);
    List<ObjectNode> all =
        api.list(call.type(), call.namespace(), call.selector(), 0, "", 0).items();
    var items = new ArrayList<ObjectNode>();
    for (ObjectNode each : all) {
      try {
        api.delete(ObjectRef.of(call.type(), each), options);
        items.add(each);
      } catch (ApiException e) {
        if (e.code() != 404) {
          throw e;
        }
      }
    }
    var deleted = new Page(api.version(), items, "", 0);
    call.respond(200, ResponseFormat.WHOLE.show(deleted, call.type(), call.request()));
  }
}
