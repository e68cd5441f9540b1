package io.kvorum.bench.faults;

import java.util.Locale;

/// The rows of the table. `docs/develop/faults.md` describes each.
public enum Fault {
  PARTITION,
  FULL_PARTITION,
  ONE_WAY_LINK,
  BLOCKED_PEER_PORT,
  LARGE_PACKETS_LOST,
  LOSSY_LINK,
  FAR_AWAY,
  SLOW_SYNCS,
  STALLED_DISK,
  FULL_DISK,
  ALL_SLOW,
  QUORUM_LOST,
  NONE,
  /// Last, so that it runs alone: its victim must get the CPU whenever it may run.
  STARVED_CPU;

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
