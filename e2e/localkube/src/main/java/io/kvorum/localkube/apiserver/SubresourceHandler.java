package io.kvorum.localkube.apiserver;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.localkube.api.ApiException;
import io.kvorum.localkube.api.DeleteOptions;
import io.kvorum.localkube.api.Disruptions;
import io.kvorum.localkube.api.ObjectRef;
import io.kvorum.localkube.api.ResourceApi;
import io.kvorum.localkube.auth.BearerTokens;
import io.kvorum.localkube.json.Json;
import io.kvorum.localkube.patch.JsonPatch;
import io.kvorum.localkube.patch.MergePatch;
import java.io.IOException;
import java.time.Instant;

/// Serves the subresources: status, scale, log, token, eviction, binding and finalize.
final class SubresourceHandler {

  /// A token's lifetime is at least Kubernetes' minimum, and at most a year.
  private static final long MIN_TOKEN_SECONDS = 600;

  private static final long MAX_TOKEN_SECONDS = 31_536_000;

  private final ResourceApi api;
  private final BearerTokens tokens;
  private final PodLogs logs;
  private final ResourceHandler objects;

  SubresourceHandler(ResourceApi api, BearerTokens tokens, PodLogs logs, ResourceHandler objects) {
    this.api = api;
    this.tokens = tokens;
    this.logs = logs;
    this.objects = objects;
  }

  void handle(ResourceRequest call) throws IOException, InterruptedException {
    if (!call.type().subresources().contains(call.subresource()) || call.name().isEmpty()) {
      throw ApiException.noSuchPath();
    }
    switch (call.subresource()) {
      case "status" -> call.respond(200, status(call));
      case "scale" -> call.respond(200, scale(call));
      case "log" -> LogHandler.serve(call, api, logs);
      case "token" -> call.respond(201, token(call));
      case "eviction" -> call.respond(201, evict(call));
      case "binding" -> call.respond(201, bind(call));
      case "finalize" -> call.respond(200, finalizers(call));
      case "exec", "attach", "portforward" ->
          throw ApiException.notImplemented(
              call.subresource()
                  + " is not supported by the local Kubernetes: a Pod is a local process, so"
                  + " connect to its Pod IP");
      default -> throw ApiException.noSuchPath();
    }
  }

  private ObjectNode status(ResourceRequest call) {
    ObjectRef target = call.target("status");
    return switch (call.verb()) {
      case "get" -> api.get(target);
      case "update" -> api.update(target, call.body(), call.writeOptions());
      case "patch" -> objects.patch(call, target);
      default -> throw ApiException.methodNotAllowed();
    };
  }

  private ObjectNode scale(ResourceRequest call) {
    ObjectRef target = call.target("scale");
    return switch (call.verb()) {
      case "get" -> api.scale(target);
      case "update" -> api.updateScale(target, call.body(), call.writeOptions());
      case "patch" -> {
        ObjectNode scale = api.scale(target);
        var patched =
            call.request().header("content-type").contains("json-patch")
                ? JsonPatch.apply(scale, call.parsed())
                : MergePatch.apply(scale, call.body());
        yield api.updateScale(target, ResourceRequest.object(patched), call.writeOptions());
      }
      default -> throw ApiException.methodNotAllowed();
    };
  }

  private ObjectNode token(ResourceRequest call) {
    ObjectNode request = call.body();
    ObjectNode account = api.get(call.target(""));
    long asked = Json.number(request, 3600, "spec", "expirationSeconds");
    long seconds = Math.clamp(asked, MIN_TOKEN_SECONDS, MAX_TOKEN_SECONDS);
    String uid = Json.text(account, "metadata", "uid");
    request.put("kind", "TokenRequest").put("apiVersion", "authentication.k8s.io/v1");
    ObjectNode metadata = Json.with(request, "metadata");
    metadata.put("name", call.name()).put("namespace", call.namespace());
    ObjectNode status = request.putObject("status");
    status.put("token", tokens.serviceAccount(call.namespace(), call.name(), uid, seconds));
    status.put(
        "expirationTimestamp",
        Instant.ofEpochSecond(Instant.now().getEpochSecond() + seconds).toString());
    return request;
  }

  /// Deletes a Pod if the disruption budgets permit it.
  private ObjectNode evict(ResourceRequest call) {
    ObjectNode body = call.body();
    ObjectNode pod = api.get(call.target(""));
    new Disruptions(api).checkEviction(pod);
    api.modify(
        call.target("status"),
        now -> Disruptions.mark(now, "EvictionByEvictionAPI", "Eviction API: evicting"),
        call.writeOptions());
    api.delete(
        call.target(""), DeleteOptions.of(Json.at(body, "deleteOptions"), "", "", call.dryRun()));
    return ApiException.status(201, "Success", "", "", null);
  }

  private ObjectNode bind(ResourceRequest call) {
    String node = Json.text(call.body(), "target", "name");
    api.modify(
        call.target("binding"),
        pod -> {
          if (!Json.text(pod, "spec", "nodeName").isEmpty()) {
            throw ApiException.conflict(call.type(), call.name(), "pod is already assigned");
          }
          Json.with(pod, "spec").put("nodeName", node);
          return pod;
        },
        call.writeOptions());
    return ApiException.status(201, "Success", "", "", null);
  }

  /// Sets a namespace's `spec.finalizers`. No other request can change them.
  private ObjectNode finalizers(ResourceRequest call) {
    ObjectNode body = call.body();
    return api.modify(
        call.target("finalize"),
        namespace -> {
          Json.with(namespace, "spec")
              .set("finalizers", Json.strings(Json.texts(body, "spec", "finalizers")));
          return namespace;
        },
        call.writeOptions());
  }
}
