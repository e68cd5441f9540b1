package io.kvorum.operator.model;

import io.kvorum.crds.ChangeType;
import java.time.Instant;

/// The change in progress. It is saved with optimistic locking before the change is made, so only
/// one of two operators can make it.
public record ChangeRecord(long id, Instant startedAt, String reason, Change plan) {
  public ChangeType type() {
    return plan.type();
  }

  public String target() {
    return plan.member();
  }
}
