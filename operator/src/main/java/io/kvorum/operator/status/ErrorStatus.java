package io.kvorum.operator.status;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.Condition;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreClusterStatus;
import io.kvorum.operator.pods.ApiRejection;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Objects;

/// The status of a cluster whose reconciliation keeps throwing: the last known status, marked as
/// stale.
public final class ErrorStatus {

  private static final ObjectMapper JSON = new ObjectMapper();
  private static final String REASON = "OperatorFails";

  private ErrorStatus() {}

  public static StoreClusterStatus of(StoreCluster cluster, Exception cause, Instant now) {
    StoreClusterStatus before =
        Objects.requireNonNullElse(cluster.getStatus(), StoreClusterStatus.EMPTY);
    var conditions = new LinkedHashMap<String, Condition>();
    Objects.requireNonNullElse(before.conditions(), List.<Condition>of())
        .forEach(each -> conditions.put(each.getType(), each));
    for (String type : List.of("Ready", "Reconciling", "Stalled")) {
      String status = type.equals("Stalled") ? "True" : "False";
      Condition old = conditions.get(type);
      String since =
          old != null && old.getStatus().equals(status)
              ? old.getLastTransitionTime()
              : now.truncatedTo(ChronoUnit.SECONDS).toString();
      conditions.put(
          type,
          new Condition(
              since, message(cause), cluster.getMetadata().getGeneration(), REASON, status, type));
    }
    ObjectNode status = JSON.valueToTree(before);
    status.put("verdict", "Unknown").remove("mayFail");
    status.set("conditions", JSON.valueToTree(conditions.values()));
    return JSON.convertValue(status, StoreClusterStatus.class);
  }

  private static String message(Exception cause) {
    return "reconciliation keeps failing, so the rest of this status is out of date: "
        + (cause instanceof KubernetesClientException e && e.getStatus() != null
            ? ApiRejection.message(e)
            : cause);
  }
}
