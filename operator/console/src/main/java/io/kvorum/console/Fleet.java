package io.kvorum.console;

import com.fasterxml.jackson.databind.JsonNode;
import io.kvorum.node.client.cluster.ClientConfig;
import java.net.URI;
import java.util.List;

/// The clusters that a console shows. The page gets the JSON of the returned objects.
public interface Fleet {
  /// How to reach a store.
  ///
  /// @param metrics the URL of each member's metrics
  record Address(ClientConfig client, List<URI> metrics) {}

  Address address(String cluster);

  /// Whether the clusters have an operator, and so the calls below have answers.
  default boolean isOperated() {
    return false;
  }

  /// The name by which Kubernetes knows the caller, for the audit log.
  default String caller() {
    return "";
  }

  default Object clusters() {
    throw new Rejection(Rejection.Kind.NO_OPERATOR, "");
  }

  default Object describe(String cluster) {
    throw new Rejection(Rejection.Kind.NO_OPERATOR, "");
  }

  /// What the operator would do about an action. Nothing is changed.
  default Object plan(String cluster, JsonNode action) {
    throw new Rejection(Rejection.Kind.NO_OPERATOR, "");
  }

  default Object perform(String cluster, JsonNode action) {
    throw new Rejection(Rejection.Kind.NO_OPERATOR, "");
  }
}
