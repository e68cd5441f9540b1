package io.kvorum.operator.recovery;

import io.kvorum.crds.Finding;
import io.kvorum.crds.Reason;
import io.kvorum.operator.model.ClusterRecord;
import io.kvorum.operator.model.Naming;
import io.kvorum.operator.model.Situation;
import io.kvorum.operator.model.SourceRecord;
import java.time.Duration;
import java.util.Optional;

/// Says that a cluster began empty although its spec has a restore. That is right on the first day,
/// and a mistake after a disaster. Only the owner knows which it is, so it is no warning.
public final class EmptyStart {

  /// How long it is said after clients have written. Then the data is plainly what they expect.
  private static final Duration SHOWN_FOR = Duration.ofDays(1);

  private EmptyStart() {}

  /// What the status says.
  public static Optional<Finding> note(Situation s) {
    boolean isUnwritten = LateRestoreRules.looksUnwritten(s);
    return record(s.clusterRecord())
        .filter(known -> isUnwritten || s.observed().now().isBefore(known.at().plus(SHOWN_FOR)))
        .map(known -> note(s.naming(), known, isUnwritten));
  }

  /// What an Event says once this record is saved.
  static Optional<Finding> news(Situation s, ClusterRecord next) {
    Optional<String> told = record(s.clusterRecord()).map(SourceRecord::id);
    return record(next)
        .filter(known -> !told.equals(Optional.of(known.id())))
        .map(known -> note(s.naming(), known, !known.written()));
  }

  private static Optional<SourceRecord> record(ClusterRecord cluster) {
    return Optional.ofNullable(cluster.origin().source())
        .filter(known ->
            cluster.bootstrapped()
                && known.verdict() == SourceRecord.Verdict.EMPTY
                && !known.id().isEmpty());
  }

  private static Finding note(Naming naming, SourceRecord known, boolean isUnwritten) {
    String restore = naming.kubectl("kvorum restore", naming.cluster());
    if (known.written()) {
      return new Finding(
          Reason.STARTED_EMPTY,
          "the cluster began empty, and clients have written to it, so the edit of spec.bootstrap.restore restores nothing; only if you want a backup in place of their data, run "
              + restore);
    }
    String place = known.detail().replaceFirst("^nothing: (.*) was empty$", "$1");
    return new Finding(
        Reason.STARTED_EMPTY,
        "the cluster began empty, because %s held no backup; if you expected data, correct the destination%s"
            .formatted(
                place.isEmpty() ? "the destination of spec.bootstrap.restore" : place,
                isUnwritten
                    ? ", and the operator restores it as long as no client has written"
                    : " and run " + restore));
  }
}
