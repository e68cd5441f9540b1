package io.kvorum.operator.model;

import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// How the cluster's data stands to `spec.bootstrap.restore`.
///
/// @param id the [BootstrapSource#id] that the verdict is about; empty if the spec had none
/// @param detail what the Job said, for the verdicts `EMPTY` and `OUTDATED`
/// @param at when the verdict was reached
/// @param written whether clients are known to have written to a store that began empty
/// @param attempt the work on a new verdict; null if there is none
public record SourceRecord(
    String id,
    Verdict verdict,
    String detail,
    Instant at,
    boolean written,
    @Nullable Attempt attempt) {

  /// What became of the source.
  public enum Verdict {
    /// The data came from there.
    RESTORED,
    /// The cluster began empty.
    EMPTY,
    /// The cluster has other data, and keeps it.
    UNUSED,
    /// The cluster has adopted volumes, which may be older than the backups.
    UNCOMPARED,
    /// The adopted volumes lack what the source has, so a person must choose.
    OUTDATED
  }

  /// It is recorded before its first Job is created.
  ///
  /// @param settings the [BootstrapSource#settings] of its Jobs
  /// @param passed what has passed its check: the members to whose volumes no client has written,
  ///   or the cluster, if no backup is newer
  public record Attempt(
      String settings, RestoreRecord.@Nullable Failure failure, List<String> passed) {

    /// A stored record lacks what is empty.
    public Attempt {
      passed = Objects.requireNonNullElse(passed, List.of());
    }

    public Attempt withPassed(String name) {
      return new Attempt(
          settings, failure, Stream.concat(passed.stream(), Stream.of(name)).toList());
    }

    public Attempt failed(RestoreJobState.Failed job, Instant now) {
      return new Attempt(settings, RestoreRecord.Failure.after(failure, job, now), List.of());
    }
  }

  public static SourceRecord of(String id, Verdict verdict, String detail, Instant now) {
    return new SourceRecord(id, verdict, detail, now, false, null);
  }

  /// Whether no client may see the data yet.
  public boolean keepsClientsOut() {
    return verdict == Verdict.UNCOMPARED || verdict == Verdict.OUTDATED;
  }

  public SourceRecord with(@Nullable Attempt next) {
    return new SourceRecord(id, verdict, detail, at, written, next);
  }

  public SourceRecord withWrites() {
    return new SourceRecord(id, verdict, detail, at, true, null);
  }

  /// The latest failure of a Job with these settings.
  public RestoreRecord.@Nullable Failure failureOf(BootstrapSource source) {
    return attempt != null && attempt.settings().equals(source.settings())
        ? attempt.failure()
        : null;
  }
}
