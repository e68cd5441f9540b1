package io.kvorum.operator.schedule;

import io.fabric8.kubernetes.api.model.Condition;
import java.util.List;

/// The reason and the message of a condition or an Event.
public record Finding(String reason, String message) {

  /// The reasons that say that the backups in the destination are bad.
  public static final List<String> BAD_CHAIN = List.of("Damaged", "HashMismatch");

  public static Finding of(Condition condition) {
    return new Finding(condition.getReason(), condition.getMessage());
  }
}
