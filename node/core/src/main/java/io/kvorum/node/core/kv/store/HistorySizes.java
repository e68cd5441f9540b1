package io.kvorum.node.core.kv.store;

/// The sums of all that was ever written. They depend only on the log, so all members agree.
///
/// @param obsolete the versions that were replaced or deleted since, and the tombstones
/// @param compacted the part of those that the compact revision hides, whether it's removed or not
public record HistorySizes(Tally added, Tally obsolete, Tally compacted) {
  public static final HistorySizes NONE = new HistorySizes(Tally.NONE, Tally.NONE, Tally.NONE);

  public Tally retained() {
    return added.minus(compacted);
  }
}
