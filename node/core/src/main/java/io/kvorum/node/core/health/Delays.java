package io.kvorum.node.core.health;

/// A member's delay for each symptom, in milliseconds.
public record Delays(long cutOff, long cpu, long disk, long apply, long link) {

  long of(Symptom symptom) {
    return switch (symptom) {
      case PARTITIONED -> cutOff;
      case STARVED_CPU -> cpu;
      case SLOW_DISK -> disk;
      case STALLED_APPLY -> apply;
      case LOSSY_LINK -> link;
    };
  }

  long worstSlowdown() {
    return Math.max(Math.max(cpu, disk), Math.max(apply, link));
  }
}
