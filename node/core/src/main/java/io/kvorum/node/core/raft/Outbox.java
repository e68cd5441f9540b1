package io.kvorum.node.core.raft;

import java.util.ArrayList;
import java.util.List;

/// The output collected since the last [Ready], to be returned with the next.
final class Outbox {
  private List<Envelope> now = new ArrayList<>();
  private List<Envelope> afterSync = new ArrayList<>();
  private List<ReadState> readStates = new ArrayList<>();
  private List<Long> readsDropped = new ArrayList<>();

  void send(MemberId to, Message message) {
    now.add(new Envelope(to, message));
  }

  /// Sends a message that makes a promise about this member's disk: a vote, accepted entries, or
  /// the end of a candidate's log. Otherwise a candidate could lose its last entries and its own
  /// vote in a crash, campaign again in the same term, and win with votes granted to its longer
  /// log.
  void sendAfterSync(MemberId to, Message message) {
    afterSync.add(new Envelope(to, message));
  }

  void readState(ReadState state) {
    readStates.add(state);
  }

  void dropRead(long contextId) {
    readsDropped.add(contextId);
  }

  boolean hasAfterSync() {
    return !afterSync.isEmpty();
  }

  boolean hasOther() {
    return !now.isEmpty() || !readStates.isEmpty() || !readsDropped.isEmpty();
  }

  List<Envelope> takeNow() {
    List<Envelope> taken = now;
    if (taken.isEmpty()) {
      return List.of();
    }
    now = new ArrayList<>();
    return taken;
  }

  List<Envelope> takeAfterSync() {
    List<Envelope> taken = afterSync;
    if (taken.isEmpty()) {
      return List.of();
    }
    afterSync = new ArrayList<>();
    return taken;
  }

  List<ReadState> takeReadStates() {
    List<ReadState> taken = readStates;
    if (taken.isEmpty()) {
      return List.of();
    }
    readStates = new ArrayList<>();
    return taken;
  }

  List<Long> takeReadsDropped() {
    List<Long> taken = readsDropped;
    if (taken.isEmpty()) {
      return List.of();
    }
    readsDropped = new ArrayList<>();
    return taken;
  }
}
