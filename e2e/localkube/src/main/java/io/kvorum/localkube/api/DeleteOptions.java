package io.kvorum.localkube.api;

import com.fasterxml.jackson.databind.JsonNode;
import io.kvorum.localkube.json.Json;
import org.jspecify.annotations.Nullable;

/// The options of a delete request.
///
/// @param graceSeconds the grace period; null uses the object's own
/// @param propagation what happens to the object's dependents
/// @param uid a precondition on the UID, or ""
/// @param resourceVersion a precondition on the resource version, or ""
/// @param dryRun respond as usual, but delete nothing
public record DeleteOptions(
    @Nullable Long graceSeconds,
    Propagation propagation,
    String uid,
    String resourceVersion,
    boolean dryRun) {

  /// What happens to the dependents of a deleted object.
  public enum Propagation {
    BACKGROUND,
    FOREGROUND,
    ORPHAN
  }

  /// Deletes the object with this UID, without a grace period.
  public static DeleteOptions now(String uid) {
    return new DeleteOptions(0L, Propagation.BACKGROUND, uid, "", false);
  }

  /// Reads a DeleteOptions object (or null) of a request.
  public static DeleteOptions of(
      @Nullable JsonNode body, String graceSeconds, String propagation, boolean dryRun) {
    JsonNode grace = Json.at(body, "gracePeriodSeconds");
    Long seconds = grace == null ? null : Long.valueOf(grace.asLong());
    if (seconds == null && graceSeconds.matches("\\d{1,9}")) {
      seconds = Long.valueOf(graceSeconds);
    }
    String policy = Json.text(body, "propagationPolicy");
    if (policy.isEmpty()) {
      policy = Json.flag(body, "orphanDependents") ? "Orphan" : propagation;
    }
    return new DeleteOptions(
        seconds,
        propagation(policy),
        Json.text(body, "preconditions", "uid"),
        Json.text(body, "preconditions", "resourceVersion"),
        dryRun || Json.texts(body, "dryRun").contains("All"));
  }

  private static Propagation propagation(String text) {
    return switch (text) {
      case "", "Background" -> Propagation.BACKGROUND;
      case "Foreground" -> Propagation.FOREGROUND;
      case "Orphan" -> Propagation.ORPHAN;
      default ->
          throw ApiException.badRequest(
              "propagationPolicy \""
                  + text
                  + "\": supported values are Background, Foreground, Orphan");
    };
  }
}
