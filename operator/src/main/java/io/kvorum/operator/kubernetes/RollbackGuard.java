package io.kvorum.operator.kubernetes;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;

/// Keeps the operator of 0.1.0 from opening a cluster that is closed although its spec does not say
/// so. That operator would restart the members without TLS.
///
/// It checks no format, and rebuilds a record that it cannot parse. But a recovery without a member
/// makes each of its passes fail before it plans a step. So the stored record of such a cluster has
/// one, and a real recovery is stored beside it.
final class RollbackGuard {
  private static final String RECOVERY = "recovery";
  private static final String REAL_RECOVERY = "realRecovery";
  private static final String NOTE = "note";

  private RollbackGuard() {}

  /// The record as it is stored.
  static ObjectNode add(ObjectNode record) {
    if (record.at("/access/completesSpec").asBoolean()) {
      ObjectNode origin = record.withObjectProperty("origin");
      if (origin.has(RECOVERY)) {
        origin.set(REAL_RECOVERY, origin.get(RECOVERY));
      }
      origin
          .putObject(RECOVERY)
          .put(
              NOTE,
              "This is no recovery. It stops the operator of 0.1.0, which would open this cluster because its spec lacks the settings in access.inForce.");
    }
    return record;
  }

  /// The record as it was given to [#add]. It does not change its argument.
  static JsonNode remove(JsonNode stored) {
    if (!stored.path("origin").path(RECOVERY).has(NOTE)) {
      return stored;
    }
    JsonNode record = stored.deepCopy();
    ObjectNode origin = record.withObjectProperty("origin");
    origin.set(RECOVERY, origin.remove(REAL_RECOVERY));
    return record;
  }
}
