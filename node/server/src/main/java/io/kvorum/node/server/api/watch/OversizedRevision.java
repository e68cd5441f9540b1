package io.kvorum.node.server.api.watch;

import io.kvorum.node.transport.limits.Permit;
import io.kvorum.node.transport.limits.ReadBudget;
import java.util.ArrayList;
import java.util.List;

/// One watcher's progress through a revision that is read in parts, see [OversizedDelivery].
final class OversizedRevision {
  /// The memory of a collected event beyond its bytes. It also covers their longer form as JSON.
  private static final int EVENT_BYTES = 160;

  private final long revision;

  /// The memory of the collected events.
  Permit memory;

  private int nextSub;
  private List<EncodedEvent> collected = new ArrayList<>();

  /// The client has some fragments and waits for the last.
  private boolean sentFragments;

  OversizedRevision(long revision, Permit memory) {
    this.revision = revision;
    this.memory = memory;
  }

  long revision() {
    return revision;
  }

  /// The sub-revision at which the next part starts.
  int nextSub() {
    return nextSub;
  }

  void advanceTo(int sub) {
    nextSub = sub;
  }

  boolean hasMemory() {
    return memory.needed() > 0 || memory.isUnused();
  }

  boolean hasSentFragments() {
    return sentFragments;
  }

  void setSentFragments() {
    sentFragments = true;
  }

  ReadBudget budget() {
    return new ReadBudget(memory);
  }

  /// Returns false if the memory does not suffice.
  boolean maybeCollect(List<SharedEvent> part, boolean previousWanted) {
    ReadBudget budget = budget();
    for (SharedEvent shared : part) {
      EncodedEvent event = shared.encoded(previousWanted);
      if (!budget.tryAcquire(EVENT_BYTES + event.size())) {
        return false;
      }
      collected.add(event);
    }
    return true;
  }

  /// Returns what was collected, and starts over.
  List<EncodedEvent> takeCollected() {
    List<EncodedEvent> all = collected;
    collected = new ArrayList<>();
    nextSub = 0;
    return all;
  }
}
