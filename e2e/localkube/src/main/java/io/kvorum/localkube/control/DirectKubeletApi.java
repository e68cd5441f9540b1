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
import io.kvorum.localkube.kubelet.KubeletApi;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.BinaryOperator;
import java.util.function.UnaryOperator;

/// The kubelet's client, which calls the API in the same process.
public final class DirectKubeletApi implements KubeletApi {

  private static final WriteOptions OPTIONS = WriteOptions.of("kubelet");

  private final ResourceApi api;
  private final ComponentEvents events;
  private final BinaryOperator<String> credentials;

  /// @param credentials returns a service account's kubeconfig, given its namespace and name
  public DirectKubeletApi(ResourceApi api, BinaryOperator<String> credentials) {
    this.api = api;
    this.events = new ComponentEvents(api, "kubelet");
    this.credentials = credentials;
  }

  @Override
  public List<ObjectNode> list(String resource) {
    return api.all(api.type(resource), "");
  }

  @Override
  public Optional<ObjectNode> get(String resource, String namespace, String name) {
    return api.find(new ObjectRef(api.type(resource), namespace, name, ""));
  }

  @Override
  public void create(String resource, ObjectNode object) {
    ResourceType type = api.type(resource);
    object.put("apiVersion", type.apiVersion()).put("kind", type.kind());
    String namespace = Json.text(object, "metadata", "namespace");
    String name = Json.text(object, "metadata", "name");
    JsonNode status = object.get("status");
    try {
      api.create(type, namespace, object.deepCopy(), OPTIONS);
    } catch (ApiException e) {
      if (e.reason().equals("AlreadyExists")) {
        return;
      }
      throw e;
    }
    if (status != null) {
      update(
          resource,
          namespace,
          name,
          now -> {
            now.set("status", status);
            return now;
          });
    }
  }

  @Override
  public Optional<ObjectNode> update(
      String resource, String namespace, String name, UnaryOperator<ObjectNode> change) {
    try {
      return Optional.of(
          api.rewrite(new ObjectRef(api.type(resource), namespace, name, ""), change, OPTIONS));
    } catch (ApiException e) {
      if (e.code() == 404) {
        return Optional.empty();
      }
      throw e;
    }
  }

  @Override
  public void remove(String resource, String namespace, String name, String uid) {
    try {
      api.delete(new ObjectRef(api.type(resource), namespace, name, ""), DeleteOptions.now(uid));
    } catch (ApiException e) {
      if (e.code() != 404 && e.code() != 409) {
        throw e;
      }
    }
  }

  @Override
  public void event(ObjectNode about, String type, String reason, String message) {
    events.record(about, type, reason, message);
  }

  @Override
  public Path credentials(String namespace, String serviceAccount) {
    return Path.of(credentials.apply(namespace, serviceAccount));
  }

  @Override
  public AutoCloseable watch(List<String> resources, Runnable changed) {
    return new ControlLoop(
        "kubelet",
        api,
        key -> resources.contains(key.resource()),
        () -> {
          changed.run();
          return Controller.NO_HURRY;
        });
  }
}
