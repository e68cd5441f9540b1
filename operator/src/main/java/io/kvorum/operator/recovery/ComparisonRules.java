package io.kvorum.operator.recovery;

import static io.kvorum.operator.recovery.LateRestoreRules.save;

import io.kvorum.crds.Finding;
import io.kvorum.crds.Reason;
import io.kvorum.operator.model.BootstrapSource;
import io.kvorum.operator.model.MixedStores;
import io.kvorum.operator.model.Naming;
import io.kvorum.operator.model.Obstacle;
import io.kvorum.operator.model.RestoreJobState;
import io.kvorum.operator.model.RestoreRecord.Failure;
import io.kvorum.operator.model.Situation;
import io.kvorum.operator.model.SourceRecord;
import io.kvorum.operator.model.SourceRecord.Attempt;
import io.kvorum.operator.model.SourceRecord.Verdict;
import io.kvorum.operator.model.Step;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Compares adopted volumes with the backups of `spec.bootstrap.restore`, before the client Service
/// selects their members. Snapshots of the storage, or claims that were left over, may be older.
///
/// The members start first, because only a quorum knows its revision. If the backups are newer, the
/// owner chooses. If no client has ever written, [LateRestoreRules] restores without a question.
public final class ComparisonRules {

  private static final String CHOICES =
      "to restore that, set spec.storage.existingVolumes to Ignore until the cluster is ready, which keeps the volumes, or %s to use the volumes' data"
          .formatted(LateRestoreRules.REMOVE);

  private ComparisonRules() {}

  /// Records that adopted volumes need a comparison. It comes before the cluster ID is recorded,
  /// which would let the clients in.
  public static Stream<Step> begin(Situation s) {
    BootstrapSource source = LateRestoreRules.source(s);
    if (source == null
        || s.origin().source() != null
        || s.origin().latestData().isPresent()
        || !MixedStores.hasHadNoClients(s)) {
      return Stream.empty();
    }
    return Stream.of(
        source.kind() == BootstrapSource.Kind.POINT && cameFrom(s, source)
            ? conclude(s, Verdict.RESTORED, "", "the volumes were restored from spec.bootstrap")
            : reopen(s));
  }

  /// Whether a cluster that was restored from this source has made the existing volumes.
  public static boolean cameFrom(Situation s, BootstrapSource source) {
    return s.observed().leftovers().earlier().sources().contains(source.id());
  }

  public static Stream<Step> next(Situation s) {
    SourceRecord known = s.origin().source();
    return known == null || !known.keepsClientsOut() ? Stream.empty() : next(s, known).stream();
  }

  private static Optional<Step> next(Situation s, SourceRecord known) {
    BootstrapSource source = LateRestoreRules.source(s);
    if (known.verdict() == Verdict.OUTDATED) {
      return source != null && source.id().equals(known.id())
          ? Optional.empty()
          : Optional.of(reopen(s));
    }
    if (source == null) {
      return withoutJob(s, conclude(s, Verdict.UNUSED, "", "the spec has no restore any more"));
    }
    if (!s.hasQuorum() || s.clusterRecord().clusterId() == null) {
      return Optional.empty();
    }
    if (LateRestoreRules.isDue(s, known, source)) {
      return withoutJob(s, null);
    }
    if (source.kind() == BootstrapSource.Kind.POINT) {
      String why = "they were not restored from the point that spec.bootstrap.restore names";
      return withoutJob(s, conclude(s, Verdict.OUTDATED, why, "the volumes have other data"));
    }
    Attempt attempt = known.attempt();
    if (attempt == null || !attempt.settings().equals(source.settings())) {
      var first = new Attempt(source.settings(), null, List.of());
      return withoutJob(s, save(s, known.with(first), "comparing the volumes with the backups"));
    }
    return runJob(s, known, attempt, source);
  }

  /// A verdict is recorded only once its Job is gone, because nothing observes that Job afterwards.
  /// Until then the attempt keeps the Job's result.
  private static Optional<Step> runJob(
      Situation s, SourceRecord known, Attempt attempt, BootstrapSource source) {
    Failure failure = attempt.failure();
    if (failure != null && failure.reason() == Reason.OUT_OF_RANGE) {
      return withoutJob(
          s, conclude(s, Verdict.OUTDATED, failure.message(), "the backups are newer"));
    }
    if (!attempt.passed().isEmpty()) {
      return withoutJob(s, conclude(s, Verdict.UNUSED, "", "the volumes are up to date"));
    }
    String cluster = s.naming().cluster();
    return Optional.ofNullable(
        switch (s.job()) {
          case RestoreJobState.Absent() ->
              new Step.CompareWithBackups(
                  Objects.requireNonNull(s.clusterRecord().clusterId()),
                  s.observed().recovery().highestRevision(),
                  cameFrom(s, source),
                  "checking that no backup is newer than the adopted volumes");
          case RestoreJobState.Succeeded _ ->
              save(s, known.with(attempt.withPassed(cluster)), "no backup is newer");
          case RestoreJobState.Failed job
              when failure == null || !failure.jobUid().equals(job.uid()) ->
              save(
                  s,
                  known.with(attempt.failed(job, s.observed().now())),
                  "the comparison ended with " + job.reason().text());
          case RestoreJobState.Failed _
              when failure != null && failure.isDueForRetry(s.observed().now()) ->
              s.deleteJob(cluster, "the comparison is retried");
          default -> null;
        });
  }

  /// Returns `next` once the Job is gone.
  private static Optional<Step> withoutJob(Situation s, @Nullable Step next) {
    return s.job() instanceof RestoreJobState.Present
        ? Optional.of(s.deleteJob(s.naming().cluster(), "the comparison has ended"))
        : Optional.ofNullable(next).filter(_ -> s.job() instanceof RestoreJobState.Absent);
  }

  private static Step reopen(Situation s) {
    return save(
        s,
        SourceRecord.of("", Verdict.UNCOMPARED, "", s.observed().now()),
        "clients wait until the volumes are compared with spec.bootstrap.restore");
  }

  private static Step conclude(Situation s, Verdict verdict, String detail, String reason) {
    BootstrapSource source = LateRestoreRules.source(s);
    return save(
        s,
        SourceRecord.of(source == null ? "" : source.id(), verdict, detail, s.observed().now()),
        reason);
  }

  /// Why the clients are kept out, unless that ends by itself.
  public static Optional<Obstacle> stall(Situation s) {
    SourceRecord known = s.origin().source();
    BootstrapSource source = LateRestoreRules.source(s);
    if (known == null
        || source == null
        || !known.keepsClientsOut()
        || LateRestoreRules.isDue(s, known, source)) {
      return Optional.empty();
    }
    if (known.verdict() == Verdict.OUTDATED) {
      return Optional.of(
              Obstacle.of(
                  new Finding(
                      Reason.VOLUMES_EXIST,
                      "clients are kept away from the adopted volumes, because %s; %s"
                          .formatted(known.detail(), CHOICES))))
          .filter(_ -> known.id().equals(source.id()));
    }
    if (s.job() instanceof RestoreJobState.Active job && job.obstacle() != null) {
      return Optional.of(cannotCompare(s, Reason.JOB_CANNOT_START, job.obstacle()));
    }
    return Optional.ofNullable(known.failureOf(source))
        .filter(failure -> failure.reason() != Reason.OUT_OF_RANGE)
        .map(failure -> cannotCompare(s, Reason.RESTORE_FAILED, failure.message()));
  }

  private static Obstacle cannotCompare(Situation s, Reason reason, String why) {
    return Obstacle.of(
        new Finding(
            reason,
            "Job %s cannot tell whether a backup is newer than the adopted volumes: %s; fix that, or %s to use the volumes unchecked"
                .formatted(Naming.restoreJob(s.naming().cluster()), why, LateRestoreRules.REMOVE)));
  }
}
