package io.kvorum.operator.recovery;

import io.kvorum.crds.Api;
import io.kvorum.crds.Finding;
import io.kvorum.crds.OperationType;
import io.kvorum.crds.Reason;
import io.kvorum.crds.RestoredData;
import io.kvorum.crds.StorageSpec;
import io.kvorum.operator.model.BootstrapSource;
import io.kvorum.operator.model.ClusterRecord;
import io.kvorum.operator.model.DataSafety;
import io.kvorum.operator.model.Naming;
import io.kvorum.operator.model.ObservedMember;
import io.kvorum.operator.model.Obstacle;
import io.kvorum.operator.model.RecoveryRecord;
import io.kvorum.operator.model.RecoveryRecord.Stage;
import io.kvorum.operator.model.RestoreJobState;
import io.kvorum.operator.model.RestoreRecord.Failure;
import io.kvorum.operator.model.Situation;
import io.kvorum.operator.model.SourceRecord;
import io.kvorum.operator.model.SourceRecord.Attempt;
import io.kvorum.operator.model.SourceRecord.Verdict;
import io.kvorum.operator.model.Step;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Follows `spec.bootstrap.restore` in a cluster that exists, if that loses nothing: no client has
/// written to it yet. It also does so if the owner gives up outdated volumes; see
/// [ComparisonRules].
///
/// A late restore is a restore in place that no StoreOperation has requested, so [RecoveryRules]
/// does the work. A client may write until the old members have stopped. So a Job then reads the
/// volumes of a quorum, one of which has each acknowledged write, and any write undoes the restore.
public final class LateRestoreRules {

  /// It takes the place of a StoreOperation's UID, followed by the settings. So an edit cancels the
  /// restore, and so does an operator that does not know late restores.
  private static final String REQUEST = "bootstrap:";

  /// The advice to do without the restore. The chart adds one to values that lack it.
  static final String REMOVE = "remove spec.bootstrap.restore (in Helm's values, set it to false)";

  /// Each attempt creates a volume. These take half an hour.
  private static final int MAX_ATTEMPTS = 8;

  private LateRestoreRules() {}

  public static Stream<Step> next(Situation s) {
    if (!s.hasQuorum() || s.clusterRecord().clusterId() == null || s.hibernates()) {
      return Stream.empty();
    }
    SourceRecord known = s.origin().source();
    BootstrapSource source = source(s);
    if (known == null) {
      return looksUnwritten(s) ? Stream.of(recordPresentSource(s)) : Stream.empty();
    }
    if (source == null) {
      return Stream.empty();
    }
    if (isDue(s, known, source)) {
      return mayBegin(s, known.failureOf(source))
          ? Stream.of(begin(s, known, source))
          : Stream.empty();
    }
    return known.verdict() == Verdict.EMPTY && !known.id().equals(source.id())
        ? Stream.of(
            save(
                s,
                SourceRecord.of(source.id(), Verdict.EMPTY, "", known.at()).withWrites(),
                "clients have written, so spec.bootstrap.restore restores nothing"))
        : Stream.empty();
  }

  /// `spec.bootstrap.restore`; null without one.
  static @Nullable BootstrapSource source(Situation s) {
    BootstrapSource source = s.desired().restore();
    return source == null || source.kind() == BootstrapSource.Kind.IMPORT ? null : source;
  }

  /// Only a later edit restores a cluster of which nothing is recorded, so that no upgrade of the
  /// operator does.
  private static Step recordPresentSource(Situation s) {
    BootstrapSource source = source(s);
    Optional<RestoredData> empty = s.origin().latestData();
    return save(
        s,
        SourceRecord.of(
            source == null ? "" : source.id(),
            empty.isPresent() || source == null ? Verdict.EMPTY : Verdict.UNUSED,
            empty.map(RestoredData::source).orElse(""),
            s.observed().now()),
        "recording that no client has written yet");
  }

  /// Whether the store has the revision of an empty one, to which a Job may have added bumps. Only
  /// the volumes give the proof, because leases and users do not raise the revision.
  static boolean looksUnwritten(Situation s) {
    long added = s.observed().recovery().highestRevision() - 1;
    BootstrapSource source = source(s);
    SourceRecord known = s.origin().source();
    return (added % Api.DEFAULT_BUMP == 0 || (source != null && added == source.bumpRevision()))
        && (known == null || !known.written())
        && s.origin().latestData().filter(data -> !data.isEmpty()).isEmpty()
        && s.origin().importStage() == null
        && !s.origin().fenced();
  }

  static boolean isDue(Situation s, SourceRecord known, BootstrapSource source) {
    return known.verdict() == Verdict.OUTDATED
        ? known.id().equals(source.id()) && ignoresVolumes(s)
        : !known.id().equals(source.id()) && looksUnwritten(s);
  }

  private static boolean ignoresVolumes(Situation s) {
    return s.desired().existingVolumes() == StorageSpec.ExistingVolumes.IGNORE;
  }

  private static boolean mayBegin(Situation s, @Nullable Failure failure) {
    return !personRestores(s)
        && s.job() instanceof RestoreJobState.Absent
        && (failure == null || (!isFinal(failure) && failure.isDueForRetry(s.observed().now())));
  }

  private static boolean isFinal(Failure failure) {
    return Obstacle.isPermanent(failure.reason()) || failure.count() >= MAX_ATTEMPTS;
  }

  private static boolean personRestores(Situation s) {
    return s.observed().requests().stream()
        .anyMatch(request ->
            request.type() == OperationType.RESTORE
                || request.type() == OperationType.RECOVER_QUORUM);
  }

  private static Step begin(Situation s, SourceRecord known, BootstrapSource source) {
    Step.UpdateClusterState begun =
        RecoveryRules.beginInPlace(
            s,
            REQUEST + source.settings(),
            known.verdict() == Verdict.OUTDATED
                ? "spec.storage.existingVolumes is Ignore"
                : "no client has written, and spec.bootstrap.restore has not been tried yet");
    var attempt = new Attempt(source.settings(), known.failureOf(source), List.of());
    return new Step.UpdateClusterState(
        begun.clusterRecord().withSource(known.with(attempt)), begun.reason());
  }

  /// Whether the spec has asked for this restore, and no StoreOperation.
  public static boolean isLate(RecoveryRecord recovery) {
    return recovery.requestUid().startsWith(REQUEST);
  }

  /// Whether the spec still asks for this late restore. It gives way to a StoreOperation.
  static boolean isRequested(Situation s, RecoveryRecord recovery) {
    BootstrapSource source = source(s);
    SourceRecord known = s.origin().source();
    return source != null
        && known != null
        && known.attempt() != null
        && recovery.requestUid().equals(REQUEST + source.settings())
        && (known.verdict() != Verdict.OUTDATED || ignoresVolumes(s))
        && s.desired().replicas() > 0
        && !personRestores(s);
  }

  /// The step that a requested late restore needs before it goes on, or that undoes it.
  static Optional<Step> check(Situation s, RecoveryRecord recovery) {
    SourceRecord known = Objects.requireNonNull(s.origin().source());
    boolean needsProof = known.verdict() != Verdict.OUTDATED;
    if (needsProof && s.observed().recovery().highestRevision() > recovery.highestRevision()) {
      return Optional.of(written(s, recovery, known));
    }
    if (recovery.stage() == Stage.COPYING) {
      return switch (s.job()) {
        case RestoreJobState.Succeeded done when done.data().isEmpty() ->
            Optional.of(nothingToRestore(s, recovery, done.data(), needsProof));
        case RestoreJobState.Failed job -> Optional.of(failed(s, recovery, job));
        default -> Optional.empty();
      };
    }
    return needsProof && recovery.stage() == Stage.STARTING
        ? prove(s, recovery, known)
        : Optional.empty();
  }

  private static Step nothingToRestore(
      Situation s, RecoveryRecord recovery, RestoredData data, boolean isEmpty) {
    return undo(
        s,
        recovery,
        SourceRecord.of(
            Objects.requireNonNull(source(s)).id(),
            isEmpty ? Verdict.EMPTY : Verdict.UNUSED,
            data.source(),
            s.observed().now()),
        "the destination holds no backup, so the cluster stays as it is");
  }

  /// The next step towards the proof that no client has written; empty once it is recorded.
  private static Optional<Step> prove(Situation s, RecoveryRecord recovery, SourceRecord known) {
    Attempt attempt = Objects.requireNonNull(known.attempt());
    List<ObservedMember> voters =
        s.observed().members().stream().filter(m -> m.record().phase().votes()).toList();
    int needed = Situation.quorum(Math.max(voters.size(), s.clusterRecord().lastSeen().voters()));
    if (attempt.passed().size() >= needed) {
      return Optional.empty();
    }
    // The last leader has applied every write. A follower of etcd may have one only in its log.
    List<String> unread =
        voters.stream()
            .filter(m -> DataSafety.hasData(m) && !attempt.passed().contains(m.name()))
            .sorted(
                Comparator.comparing((ObservedMember m) -> m.record().outage() != null)
                    .thenComparing(m -> !m.name().equals(recovery.survivor())))
            .map(ObservedMember::name)
            .toList();
    return Optional.of(
        switch (s.job()) {
          case RestoreJobState.Absent() when unread.isEmpty() ->
              failed(
                  s,
                  recovery,
                  new RestoreJobState.Failed(
                      "",
                      Reason.RECOVERY_BLOCKED,
                      "too few volumes are left to show that no client has written"));
          case RestoreJobState.Absent() ->
              new Step.CheckUnwritten(
                  recovery.member(),
                  unread.getFirst(),
                  recovery.formerClusterId(),
                  recovery.highestRevision(),
                  "checking that no client has written to " + unread.getFirst());
          case RestoreJobState.Unknown(String why) -> new Step.Wait(why);
          case RestoreJobState.Unsettled(String why) -> new Step.Wait(why);
          case RestoreJobState.Active _ ->
              new Step.Wait(
                  "Job %s checks that no client has written"
                      .formatted(Naming.restoreJob(recovery.member())));
          // The result names its volume, so that no Job counts twice.
          case RestoreJobState.Succeeded done when unread.contains(done.data().source()) ->
              save(
                  s,
                  known.with(attempt.withPassed(done.data().source())),
                  "no client has written to " + done.data().source());
          case RestoreJobState.Succeeded _ ->
              s.deleteJob(recovery.member(), "its result is recorded");
          case RestoreJobState.Failed job ->
              job.reason() == Reason.DATA_DIR_NOT_EMPTY
                  ? written(s, recovery, known)
                  : failed(s, recovery, job);
        });
  }

  private static Step written(Situation s, RecoveryRecord recovery, SourceRecord known) {
    return undo(s, recovery, known.withWrites(), "a client has written, so nothing is restored");
  }

  /// Undoes the restore, and counts the attempt.
  static Step failed(Situation s, RecoveryRecord recovery, RestoreJobState.Failed job) {
    SourceRecord known = s.origin().source();
    return undo(
        s,
        recovery,
        known == null || known.attempt() == null
            ? known
            : known.with(known.attempt().failed(job, s.observed().now())),
        "the restore is given up: " + job.message());
  }

  private static Step undo(
      Situation s, RecoveryRecord recovery, @Nullable SourceRecord next, String reason) {
    return new Step.UpdateClusterState(
        s.clusterRecord()
            .withSource(next)
            .recovering(recovery.undone(new Finding(Reason.CANCELLED, reason))),
        reason);
  }

  /// The record at the point of no return of any restore in place or recovery. One that a person
  /// has requested answers the question which data is wanted.
  static ClusterRecord switched(Situation s, RecoveryRecord recovery) {
    SourceRecord known = s.origin().source();
    BootstrapSource source = source(s);
    String id = source == null ? "" : source.id();
    if (isLate(recovery)) {
      return s.clusterRecord()
          .withSource(SourceRecord.of(id, Verdict.RESTORED, "", s.observed().now()));
    }
    return known == null || known.verdict() == Verdict.RESTORED
        ? s.clusterRecord()
        : s.clusterRecord().withSource(SourceRecord.of(id, Verdict.UNUSED, "", s.observed().now()));
  }

  /// Whether `spec.bootstrap.restore` may yet replace the data.
  private static boolean isUndecided(Situation s) {
    SourceRecord known = s.origin().source();
    BootstrapSource source = source(s);
    return known != null
        && (known.keepsClientsOut() || (source != null && isDue(s, known, source)));
  }

  /// Whether the data has come from `spec.bootstrap.restore` as it is now, or may yet do so.
  public static boolean follows(Situation s) {
    SourceRecord known = s.origin().source();
    BootstrapSource source = source(s);
    return isUndecided(s)
        || (known != null
            && source != null
            && known.verdict() == Verdict.RESTORED
            && known.id().equals(source.id()));
  }

  /// The wait until that is decided, so that the cluster does not count as ready before.
  public static Optional<Step> await(Situation s) {
    return isUndecided(s) && !s.hibernates()
        ? Optional.of(new Step.Wait("checking whether spec.bootstrap.restore has newer data"))
        : Optional.empty();
  }

  /// Why a late restore that is due does not run.
  public static Optional<Obstacle> stall(Situation s) {
    SourceRecord known = s.origin().source();
    BootstrapSource source = source(s);
    if (known == null || source == null || !isDue(s, known, source)) {
      return Optional.empty();
    }
    return Optional.ofNullable(known.failureOf(source))
        .map(failure ->
            new Obstacle(
                new Finding(
                    Reason.RESTORE_FAILED,
                    "the cluster is unchanged, because the restore from spec.bootstrap.restore failed with %s: %s; %s"
                        .formatted(
                            failure.reason().text(),
                            failure.message(),
                            isFinal(failure)
                                ? "the operator tries again when you edit spec.bootstrap.restore; to keep the cluster as it is, "
                                    + REMOVE
                                : "the operator tries again later, or at once if you edit spec.bootstrap.restore")),
                isFinal(failure)));
  }

  static Step save(Situation s, SourceRecord next, String reason) {
    return new Step.UpdateClusterState(s.clusterRecord().withSource(next), reason);
  }
}
