package io.kvorum.node.core.health;

/// Why a member counts as degraded.
///
/// @param ownMillis the delay that this member measured
/// @param peersMillis the worst such delay in the healthy majority; 0 for a partition
public record Evidence(Symptom symptom, long ownMillis, long peersMillis) {

  /// A clause for log lines, statuses and Events.
  public String describe() {
    String compared = ownMillis + " ms, against " + peersMillis + " ms on its peers";
    return switch (symptom) {
      case PARTITIONED -> "it has been cut off for " + ownMillis + " ms, while its peers serve";
      case STARVED_CPU -> "it waits for the CPU for " + compared;
      case SLOW_DISK -> "a sync of its log takes " + compared;
      case STALLED_APPLY -> "applying an entry takes " + compared;
      case LOSSY_LINK -> "its network holds messages up for " + compared;
    };
  }
}
