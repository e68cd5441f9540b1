package io.kvorum.operator.model;

import io.kvorum.crds.Reason;
import io.kvorum.crds.RestoredData;
import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/// The progress of `spec.bootstrap.restore`. Once it exists, the cluster never starts empty.
///
/// @param member the first member, whose volume is filled
/// @param settings the hash of the settings that its Job is made from
/// @param failure the latest failure; null if there was none, or a later Job has succeeded
/// @param data what was restored; null until a Job has succeeded
public record RestoreRecord(
    String member, String settings, @Nullable Failure failure, @Nullable RestoredData data) {

  /// The latest of `count` Jobs that failed in a row.
  public record Failure(String jobUid, Reason reason, String message, int count, Instant at) {

    private static final Duration FIRST_DELAY = Duration.ofSeconds(15);

    /// The delay doubles with each failure, up to 16 minutes.
    private static final int MOST_DOUBLINGS = 6;

    static Failure after(@Nullable Failure last, RestoreJobState.Failed job, Instant now) {
      int count = last == null ? 1 : last.count() + 1;
      return new Failure(job.uid(), job.reason(), job.message(), count, now);
    }

    /// Whether the volume holds something other than this restore.
    public boolean foundOtherData() {
      return reason == Reason.DATA_DIR_NOT_EMPTY;
    }

    /// The clock may have been set back.
    public boolean isDueForRetry(Instant now) {
      Duration delay = FIRST_DELAY.multipliedBy(1L << Math.clamp(count - 1L, 0, MOST_DOUBLINGS));
      return Duration.between(at, now).abs().compareTo(delay) >= 0;
    }
  }

  public RestoreRecord failed(RestoreJobState.Failed job, Instant now) {
    return new RestoreRecord(member, settings, Failure.after(failure, job, now), null);
  }

  public RestoreRecord succeeded(RestoredData restored) {
    return new RestoreRecord(member, settings, null, restored);
  }
}
