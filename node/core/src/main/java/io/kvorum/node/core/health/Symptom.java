package io.kvorum.node.core.health;

import io.kvorum.node.core.health.HealthState.Step;

/// How a member is worse than its peers, from mild to severe.
public enum Symptom {
  /// It serves, but late. Load or distance may be the cause, so it stays ready.
  SLOW(Step.TRANSFER_LEADERSHIP),
  /// It serves, but syncs the same entries much more slowly than its peers.
  SLOW_DISK(Step.UNREADY),
  /// Its calls fail, for any reason.
  FAILING(Step.DRAIN),
  /// It has stopped writing, because its disk is full.
  NO_ROOM(Step.DRAIN),
  /// It and the majority do not hear each other, in one direction or both.
  PARTITIONED(Step.DRAIN);

  final Step lastStep;

  Symptom(Step lastStep) {
    this.lastStep = lastStep;
  }

  boolean drains() {
    return lastStep == Step.DRAIN;
  }

  /// Whether it is a recorded fact, on which etcd would exit. Waiting would prove nothing, and no
  /// client expects anything more of this member. So it drains at once, and gives out no old data.
  boolean isFatal() {
    return this == NO_ROOM;
  }
}
