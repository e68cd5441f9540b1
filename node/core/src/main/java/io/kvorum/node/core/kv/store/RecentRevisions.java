package io.kvorum.node.core.kv.store;

import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicLongArray;

/// The revisions that the last entries have led to. Members that are busy are never at the same
/// index, and this lets them compare their revisions at one.
///
/// One thread writes, and any may read. A slot has the low halves of an index and of its revision,
/// so one load shows whether it was overwritten.
public final class RecentRevisions {

  /// At full load these last for a tenth of a second, which is several round trips.
  private static final int SLOTS = 8_192;

  private final AtomicLongArray slots = new AtomicLongArray(SLOTS);

  public void add(long index, long revision) {
    slots.setOpaque(slot(index), index << Integer.SIZE | Integer.toUnsignedLong((int) revision));
  }

  /// The revision at an index, unless it is forgotten or not part of the state.
  public OptionalLong at(long index, AppliedState state) {
    if (index >= state.appliedIndex()) {
      return index == state.appliedIndex()
          ? OptionalLong.of(state.revision())
          : OptionalLong.empty();
    }
    long found = slots.getOpaque(slot(index));
    return found != 0 && (int) (found >>> Integer.SIZE) == (int) index
        ? OptionalLong.of(
            state.revision() - Integer.toUnsignedLong((int) (state.revision() - found)))
        : OptionalLong.empty();
  }

  private static int slot(long index) {
    return (int) (index & (SLOTS - 1));
  }
}
