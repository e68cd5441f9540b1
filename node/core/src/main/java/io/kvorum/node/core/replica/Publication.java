package io.kvorum.node.core.replica;

import io.kvorum.node.core.raft.MemberId;

/// Publishes this member's name, client URLs and versions to the cluster. The member is ready for
/// clients once that is done and it knows the cluster version. A restarted member whose record is
/// current does a linearizable read instead, which proves that it can reach a quorum.
final class Publication {
  private final MemberId self;
  private final MemberRecord.Attributes attributes;
  private State state = State.DUE;

  private enum State {
    DUE,
    UNDER_WAY,
    STANDS,
    DONE
  }

  /// What to do now.
  enum Step {
    NOTHING,
    PROPOSE,
    READ
  }

  Publication(MemberId self, MemberRecord.Attributes attributes) {
    this.self = self;
    this.attributes = attributes;
  }

  MemberRecord.Attributes attributes() {
    return attributes;
  }

  /// Called at every tick while a leader is known.
  Step next(Cluster cluster) {
    if (state != State.DUE || cluster.maybeMember(self).isEmpty()) {
      return Step.NOTHING;
    }
    state = State.UNDER_WAY;
    return isRecorded(cluster) ? Step.READ : Step.PROPOSE;
  }

  /// Handles a step's answer. A step that failed is retried.
  void ended(Answer answer, Cluster cluster) {
    if (state == State.UNDER_WAY) {
      boolean stands = isRecorded(cluster) && !(answer instanceof Answer.Rejected);
      state = stands ? State.STANDS : State.DUE;
    }
  }

  private boolean isRecorded(Cluster cluster) {
    return cluster
        .maybeMember(self)
        .filter(record -> record.attributes().equals(attributes))
        .isPresent();
  }

  boolean isDone() {
    return state == State.DONE;
  }

  /// Returns true once, when the member becomes ready.
  boolean becomesReady(Cluster cluster) {
    boolean ready = state == State.STANDS && !cluster.version().isEmpty();
    if (ready) {
      state = State.DONE;
    }
    return ready;
  }
}
