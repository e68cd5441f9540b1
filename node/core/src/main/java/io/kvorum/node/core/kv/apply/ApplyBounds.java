package io.kvorum.node.core.kv.apply;

import io.kvorum.node.core.invariant.Invariant;
import io.kvorum.node.core.kv.store.Rows;

/// Memory limits for applying a batch. A single delete may change more than fits in the heap. The
/// limits decide when changes are written and what is reported, never what a read finds.
///
/// @param writeBytes the approximate size of one write to the store; a command that changes more is
///   written in parts
/// @param eventBytes the limit for a batch's events; beyond it, watchers read them from history
/// @param answerBytes the limit for those responses of a batch that have no [ResponseBudgets]; a
///   response beyond it is omitted
/// @param inlineBytes the largest value that is copied into LIVE, where a range reads it faster
/// @param cacheBytes the capacity of [RecentVersions]
public record ApplyBounds(
    int writeBytes, long eventBytes, long answerBytes, int inlineBytes, int cacheBytes) {
  public ApplyBounds(int writeBytes, long eventBytes, long answerBytes) {
    this(writeBytes, eventBytes, answerBytes, Rows.INLINE_BYTES, 0);
  }

  public ApplyBounds {
    Invariant.check(
        writeBytes > 0 && eventBytes >= 0 && answerBytes >= 0, "bounds of applying", writeBytes);
  }

  /// Returns bounds of which each fits in this much of the heap.
  public static ApplyBounds within(long bytes, int cacheBytes) {
    return new ApplyBounds(
        (int) Math.min(16 << 20, bytes),
        Math.min(32 << 20, bytes),
        bytes,
        Rows.INLINE_BYTES,
        cacheBytes);
  }

  /// Whether a portion of a large deletion is complete. The values of its keys are not read.
  boolean isPortion(int keys, long keyBytes) {
    return keys >= Math.clamp(writeBytes >> 14, 1, 1_000) || keyBytes > writeBytes / 16;
  }

  /// A longer trail moves out of LIVE.
  int trailBytes() {
    return inlineBytes / 5;
  }
}
