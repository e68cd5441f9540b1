package io.kvorum.localkube.table;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.localkube.json.Json;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/// The columns of `kubectl get jobs`.
final class JobColumns {

  private JobColumns() {}

  static List<Column> all() {
    return List.of(
        Column.NAME,
        Column.of("Status", JobColumns::status),
        Column.of("Completions", JobColumns::completions),
        Column.of("Duration", JobColumns::duration),
        Column.AGE,
        Columns.containers("Containers", "name"),
        Columns.containers("Images", "image"),
        Columns.selector());
  }

  private static String status(ObjectNode job) {
    List<String> conditions =
        Json.has(job, "metadata", "deletionTimestamp")
            ? List.of("Complete", "Failed")
            : List.of("Complete", "Failed", "Suspended", "FailureTarget", "SuccessCriteriaMet");
    return conditions.stream()
        .filter(type -> Json.condition(job, type))
        .findFirst()
        .orElse(Json.has(job, "metadata", "deletionTimestamp") ? "Terminating" : "Running");
  }

  private static String completions(ObjectNode job) {
    long parallelism = Json.number(job, 1, "spec", "parallelism");
    boolean open = !Json.has(job, "spec", "completions") && parallelism > 1;
    return Json.number(job, 0, "status", "succeeded")
        + "/"
        + Json.number(job, 1, "spec", "completions")
        + (open ? " of " + parallelism : "");
  }

  private static String duration(ObjectNode job) {
    String start = Json.text(job, "status", "startTime");
    String end = Json.text(job, "status", "completionTime");
    if (start.isEmpty()) {
      return "";
    }
    return end.isEmpty()
        ? Ages.since(start)
        : Ages.text(Duration.between(Instant.parse(start), Instant.parse(end)));
  }
}
