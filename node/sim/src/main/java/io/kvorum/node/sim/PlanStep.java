package io.kvorum.node.sim;

import java.util.EnumSet;
import java.util.List;

/// One action at a given tick: a client request, an operator's change or a fault. Shrinking a
/// failure omits steps from the plan.
///
/// Members are addressed by number, modulo the member count at that time. Durations are in
/// hundredths of a tick.
///
/// @param number the step's number in the original plan; shrinking does not change it
record PlanStep(int number, int tick, Act act) {

  /// The step's action.
  sealed interface Act {}

  // Clients.

  record Put(int member, int key) implements Act {}

  record Get(int member, int key) implements Act {}

  /// Writes if the key still has the value that this client's last answer showed.
  record CompareAndSet(int member, int key) implements Act {}

  /// A command on keys that are not checked for linearizability: leases, compaction, deletions.
  record Background(int member, Kind kind, int number) implements Act {
    /// The kinds in every plan. [ArchiveSteps] adds the others to some.
    static final List<Kind> OF_CLIENTS = List.copyOf(EnumSet.range(Kind.GRANT, Kind.COMPACT));

    enum Kind {
      GRANT,
      PUT_WITH_LEASE,
      CHECKPOINT,
      REVOKE,
      DELETE,
      COMPACT,
      SAMPLE_TIME,
      PLACE_HOLD,
      RELEASE_HOLD
    }
  }

  /// Proposes bytes that are not a valid command.
  @SuppressWarnings("ArrayRecordComponent") // Never compared.
  record MalformedEntry(int member, byte[] bytes) implements Act {}

  /// A client requests a lease whose lifetime is checked. The lease gets the step's number.
  record GrantLease(int member, int seconds) implements Act {}

  /// A client renews one of the leases.
  record RenewLease(int which) implements Act {}

  /// A watcher switches to another member.
  record MoveWatcher(int watcher, int member) implements Act {}

  // Operators.

  record AddMember(int member, boolean learner) implements Act {}

  record PromoteLearner(int member) implements Act {}

  record RemoveMember(int member, int leaving) implements Act {}

  record Transfer(int target) implements Act {}

  /// SIGTERM, followed by a restart.
  record Stop(int member, int downFor) implements Act {}

  // Faults.

  record Kill(int member, int downFor) implements Act {}

  record PowerLoss(int member, int downFor) implements Act {}

  /// The power fails after this many more disk operations, during the next one.
  record PowerLossDuring(int member, int operations, int downFor) implements Act {}

  /// A disk operation fails after this many have succeeded.
  record DiskFailure(int member, int operations, int downFor) implements Act {}

  record DiskFull(int member, int duration) implements Act {}

  record DiskStall(int member, int duration) implements Act {}

  record Pause(int member, int duration) implements Act {}

  /// The process stops cleanly, and one bit of its log flips before the restart.
  record BitFlip(int member, int where, int downFor) implements Act {}

  /// Separates the members whose bit is set from the others.
  record Partition(int side, boolean oneWay, int duration) implements Act {}

  /// A connection breaks and comes back.
  record Flap(int one, int other, int duration) implements Act {}

  /// The store flushes to disk.
  record Flush(int member) implements Act {}
}
