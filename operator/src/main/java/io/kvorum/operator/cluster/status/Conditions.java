package io.kvorum.operator.cluster.status;

import io.fabric8.kubernetes.api.model.Condition;
import io.kvorum.crds.ChangeType;
import io.kvorum.crds.ConditionType;
import io.kvorum.crds.Finding;
import io.kvorum.crds.Health;
import io.kvorum.crds.Reason;
import io.kvorum.crds.StoreClusterStatus;
import io.kvorum.operator.certificates.TlsRotationRules;
import io.kvorum.operator.kubernetes.ConditionList;
import io.kvorum.operator.members.RolloutRules;
import io.kvorum.operator.model.ChangeRecord;
import io.kvorum.operator.model.DataOrigin;
import io.kvorum.operator.model.MixedStores;
import io.kvorum.operator.model.ObservedMember;
import io.kvorum.operator.model.ObservedState;
import io.kvorum.operator.model.Obstacle;
import io.kvorum.operator.model.RecoveryRecord;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.objects.ClusterSettings;
import io.kvorum.operator.recovery.EmptyStart;
import io.kvorum.operator.standby.StandbyHealthRules;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The conditions of a StoreCluster, and the word that sums them up. `docs/run/conditions.md`
/// explains them to users.
final class Conditions {
  private static final DateTimeFormatter WINDOW_TIME =
      DateTimeFormatter.ofPattern("EEEE, uuuu-MM-dd 'at' HH:mm VV", Locale.ENGLISH);

  private final ClusterHealth cluster;
  private final ClusterSettings settings;
  private final ObservedState observed;
  private final @Nullable Long generation;
  private final StallDetector stalls;
  private final ConditionList list;

  /// The obstacle to report, which is a `stall` too once a person must act.
  private final @Nullable Finding obstacle;

  private final @Nullable Finding stall;
  private final @Nullable Finding memberProblem;
  private final @Nullable Finding notReady;

  Conditions(ClusterHealth cluster, @Nullable Long generation) {
    var members = new MemberProblems(cluster);
    this.cluster = cluster;
    this.settings = cluster.settings();
    this.observed = cluster.observed();
    this.generation = generation;
    this.stalls = new StallDetector(cluster, members);
    this.list = new ConditionList(cluster.previous().conditions(), generation, observed.now());
    List<Obstacle> problems = stalls.problems();
    List<Obstacle> all = Stream.concat(problems.stream(), stalls.delays().stream()).toList();
    StoreClusterStatus previous = cluster.previous();
    if (Objects.equals(previous.observedGeneration(), generation)
        && stalls.isBetweenAttempts(all)) {
      this.stall = list.stalledWait().orElse(null);
    } else {
      this.stall = list.stalls(all) ? all.getFirst().finding() : null;
    }
    this.obstacle = problems.isEmpty() ? stall : problems.getFirst().finding();
    this.memberProblem = members.problems().findFirst().orElse(null);
    this.notReady = notReady().orElse(null);
  }

  List<Condition> list() {
    // The store serves its applications, but its owner may be locked out. Lists show only Ready.
    Finding notable =
        notReady != null || cluster.isHibernated()
            ? notReady
            : cluster
                .result()
                .accountWarning(Reason.UNDECLARED_AUTH)
                .or(() -> EmptyStart.note(cluster.situation()))
                .orElse(null);
    list.add(
        ConditionType.READY,
        notReady == null,
        notable != null
            ? notable
            : cluster.isHibernated()
                ? hibernated()
                : asExpected(
                    "%d of %d members are healthy"
                        .formatted(cluster.healthyVoters(), cluster.voters())));
    addReconciling();
    list.add(
        ConditionType.STALLED,
        stall != null,
        stall != null ? stall : asExpected("no action is required"));
    addAvailable();
    Finding degraded =
        memberProblem == null && !cluster.hasQuorum() && settings.replicas() > 0
            ? stall
            : memberProblem;
    list.add(
        ConditionType.DEGRADED,
        degraded != null,
        degraded != null ? degraded : asExpected("no member has a problem"));
    addSpread();
    new SpaceProblems(cluster).addCondition(list);
    addCertificatesReady();
    addDataLossPossible();
    return list.list();
  }

  Health health() {
    if (cluster.isHibernated()) {
      return Health.HIBERNATED;
    }
    if (!cluster.hasQuorum() && cluster.wasFullyFormed()) {
      return cluster.isOutOfReach() ? Health.UNKNOWN : Health.UNAVAILABLE;
    }
    if (stall != null) {
      return Health.STALLED;
    }
    if ((memberProblem != null && !awaitsNewMember()) || cluster.alarm().isPresent()) {
      return Health.DEGRADED;
    }
    if (notReady != null) {
      return Health.PROGRESSING;
    }
    return new SpreadCondition(cluster.situation()).dependsOnOneNode()
        ? Health.DEGRADED
        : Health.HEALTHY;
  }

  /// Whether the cluster starts or grows, and has lost no voter that it had.
  private boolean awaitsNewMember() {
    return obstacle != null
        && (!cluster.wasFullyFormed()
            || (cluster.healthyVoters() == cluster.voters()
                && cluster
                    .situation()
                    .change()
                    .filter(change -> change.type() == ChangeType.ADD_MEMBER)
                    .isPresent()));
  }

  /// Why the cluster does not match its spec. With no replicas it does once all members have
  /// stopped.
  private Optional<Finding> notReady() {
    if (settings.replicas() == 0) {
      return Optional.ofNullable(obstacle)
          .or(() -> cluster.isHibernated() ? Optional.empty() : progressing());
    }
    if (cluster.isOutOfReach()) {
      return Optional.of(
          new Finding(Reason.UNREACHABLE, firstProblem().orElse(cluster.whyOutOfReach())));
    }
    if (obstacle != null && !cluster.clusterRecord().bootstrapped()) {
      return Optional.of(obstacle);
    }
    if (!cluster.hasQuorum()) {
      return Optional.of(
          new Finding(
              cluster.clusterRecord().bootstrapped() ? Reason.NO_QUORUM : Reason.FORMING,
              firstProblem().orElse(cluster.activity())));
    }
    boolean settled =
        cluster.healthyVoters() == cluster.voters()
            && cluster.ownVoters() == settings.replicas()
            && cluster.clusterRecord().change() == null;
    return Optional.ofNullable(obstacle)
        .or(() -> closedMembers().filter(_ -> settings.spec().paused()))
        .or(stalls::writesRejected)
        .or(cluster::alarm)
        .or(() -> settled ? pendingRollout() : progressing())
        .or(() ->
            TlsRotationRules.progress(observed.certificates())
                .map(what -> new Finding(Reason.PROGRESSING, what)))
        .or(cluster::unfinished)
        .or(this::unreadyPod)
        .or(() -> stalls.expandingVolume(0))
        .or(() -> hasMetThisSpec() ? Optional.empty() : progressing());
  }

  /// An edit is carried out only when the planner has nothing left to do. Later bookkeeping does
  /// not end the readiness again.
  private boolean hasMetThisSpec() {
    List<Condition> before = cluster.previous().conditions();
    return cluster.result().step() instanceof Step.Done
        || (ConditionList.holds(before, ConditionType.READY)
            && Objects.equals(cluster.previous().observedGeneration(), generation));
  }

  private Optional<Finding> progressing() {
    return Optional.of(new Finding(Reason.PROGRESSING, firstProblem().orElse(cluster.activity())));
  }

  private Optional<String> firstProblem() {
    return Optional.ofNullable(obstacle != null ? obstacle : memberProblem).map(Finding::message);
  }

  private Optional<Finding> pendingRollout() {
    List<String> behind = RolloutRules.outdatedMembers(cluster.situation());
    if (behind.isEmpty()) {
      return Optional.empty();
    }
    String pods = "Pods " + String.join(", ", behind);
    return Optional.of(
        cluster
            .awaitedWindow()
            .map(opens -> awaitingWindow(pods, opens))
            .orElseGet(() ->
                new Finding(
                    Reason.PROGRESSING,
                    pods + " still have the old settings; " + cluster.activity())));
  }

  private Finding awaitingWindow(String pods, ZonedDateTime opens) {
    return new Finding(
        Reason.AWAITING_MAINTENANCE_WINDOW,
        "the new settings take effect on %s, because %s are waiting for a maintenance window; to restart them now, run %s"
            .formatted(
                WINDOW_TIME.format(opens),
                pods,
                settings.naming().kubectl("kvorum rollout", settings.naming().cluster())));
  }

  /// The members that reject clients until their users are compared. The pass that opens them has
  /// seen them closed, but has nothing left to apply. A standby has the users of its source.
  private Optional<Finding> closedMembers() {
    boolean isPaused = settings.spec().paused();
    List<String> names =
        observed.members().stream()
            .filter(ObservedMember::isClosed)
            .map(ObservedMember::name)
            .toList();
    if (names.isEmpty()
        || (!isPaused && cluster.result().auth() == null)
        || cluster.situation().importStage() == DataOrigin.ImportStage.STANDBY) {
      return Optional.empty();
    }
    String what =
        "clients are rejected by %s until the operator has checked that no revoked credentials would work"
            .formatted(String.join(", ", names));
    return Optional.of(
        isPaused
            ? new Finding(Reason.PAUSED, what + "; set spec.paused to false, so that it can check")
            : new Finding(Reason.PROGRESSING, what));
  }

  private Optional<Finding> unreadyPod() {
    return observed.members().stream()
        .filter(member -> cluster.isHealthyVoter(member) && !member.isReady())
        .findFirst()
        .map(member ->
            new Finding(Reason.POD_NOT_READY, "Pod %s is not ready".formatted(member.name())));
  }

  /// True while the operator is changing the cluster and needs no intervention.
  private void addReconciling() {
    ChangeRecord change = cluster.clusterRecord().change();
    if (settings.spec().paused()) {
      list.add(
          ConditionType.RECONCILING,
          false,
          new Finding(Reason.PAUSED, "no member is changed or repaired while spec.paused is true"));
    } else if (notReady == null || stall != null) {
      list.add(
          ConditionType.RECONCILING,
          false,
          stall != null ? stall : asExpected("no change is in progress"));
    } else if (obstacle != null) {
      list.add(
          ConditionType.RECONCILING, true, new Finding(Reason.PROGRESSING, obstacle.message()));
    } else if (change == null) {
      list.add(
          ConditionType.RECONCILING,
          true,
          cluster.result().step() instanceof Step.Done
              ? notReady
              : new Finding(Reason.PROGRESSING, cluster.activity()));
    } else {
      list.add(
          ConditionType.RECONCILING,
          true,
          new Finding(
              change.type() == ChangeType.BOOTSTRAP_CLUSTER ? Reason.FORMING : Reason.PROGRESSING,
              cluster.activity()));
    }
  }

  /// True while a quorum responds, once the cluster has been fully formed for the first time.
  private void addAvailable() {
    if (settings.replicas() == 0) {
      list.add(ConditionType.AVAILABLE, false, hibernated());
    } else if (cluster.isOutOfReach()) {
      list.add(
          ConditionType.AVAILABLE, null, new Finding(Reason.UNREACHABLE, cluster.whyOutOfReach()));
    } else if (!cluster.hasQuorum()) {
      list.add(
          ConditionType.AVAILABLE,
          false,
          cluster.wasFullyFormed()
              ? new Finding(Reason.NO_QUORUM, QuorumMessages.lostQuorum(cluster))
              : new Finding(Reason.FORMING, cluster.activity()));
    } else if (!cluster.wasFullyFormed() && cluster.healthyVoters() < settings.replicas()) {
      list.add(
          ConditionType.AVAILABLE,
          false,
          new Finding(
              Reason.FORMING,
              "%d of %d members have joined as voters"
                  .formatted(cluster.healthyVoters(), settings.replicas())));
    } else if (MixedStores.keepsClientsOut(cluster.situation())) {
      list.add(
          ConditionType.AVAILABLE,
          false,
          new Finding(
              Reason.AMBIGUOUS_CLUSTER,
              "clients cannot connect yet: the adopted volumes may come from different stores, so no Pod is in the client Service until the operator has checked them"));
    } else if (cluster.clusterRecord().origin().keepsClientsOut()) {
      list.add(
          ConditionType.AVAILABLE,
          false,
          new Finding(
              Reason.FORMING,
              "clients cannot connect yet: spec.bootstrap.restore may have newer data than the adopted volumes"));
    } else if (StandbyHealthRules.rejectsReads(cluster.situation())) {
      list.add(
          ConditionType.AVAILABLE,
          false,
          new Finding(
              Reason.STANDBY,
              "the standby rejects all clients until its cut-over: it was started with spec.auth, and its source has no authentication"));
    } else {
      Optional<Finding> rejection =
          closedMembers()
              .filter(_ -> observed.members().stream().noneMatch(ObservedMember::admitsClients))
              .or(stalls::writesRejected);
      list.add(
          ConditionType.AVAILABLE,
          rejection.isEmpty(),
          rejection.orElse(
              cluster.situation().importStage() == DataOrigin.ImportStage.STANDBY
                  ? new Finding(
                      Reason.STANDBY,
                      "the cluster is serving reads; it takes no writes until its cut-over")
                  : new Finding(
                      Reason.QUORUM_AVAILABLE, "the cluster is serving reads and writes")));
    }
  }

  private void addSpread() {
    Optional<Finding> problem = new SpreadCondition(cluster.situation()).problem();
    list.add(
        ConditionType.SPREAD,
        cluster.listKnown() ? Boolean.valueOf(problem.isEmpty()) : null,
        cluster.listKnown()
            ? problem.orElse(asExpected("no two voters share a node"))
            : new Finding(Reason.NO_QUORUM, "the voters are unknown"));
  }

  private void addCertificatesReady() {
    Optional<Finding> problem =
        TlsRotationRules.fault(observed)
            .map(fault -> new Finding(Reason.INVALID_CERTIFICATES, fault))
            .or(() ->
                TlsRotationRules.progress(observed.certificates())
                    .map(what -> new Finding(Reason.PROGRESSING, what)))
            .or(() -> Warnings.sharedAuthority(cluster));
    list.add(
        ConditionType.CERTIFICATES_READY,
        problem.isEmpty(),
        problem
            .or(() ->
                TlsRotationRules.overlap(observed.certificates())
                    .map(what -> new Finding(Reason.AWAITING_APPLICATIONS, what)))
            .or(() ->
                observed
                    .certificates()
                    .firstExpiry()
                    .map(end -> asExpected("the earliest certificate expires at " + end)))
            .orElse(asExpected("TLS is disabled")));
  }

  private void addDataLossPossible() {
    RecoveryRecord recovery = cluster.clusterRecord().origin().committedRecovery();
    // After the loss of the record, only the status knows.
    Optional<Finding> reported =
        ConditionList.ifTrue(cluster.previous().conditions(), ConditionType.DATA_LOSS_POSSIBLE)
            .filter(_ ->
                !Objects.equals(
                    settings.spec().dataLossAcknowledgedFor(), cluster.previous().clusterID()));
    if (recovery == null && reported.isPresent()) {
      list.add(ConditionType.DATA_LOSS_POSSIBLE, true, reported.get());
    } else if (recovery == null) {
      list.add(
          ConditionType.DATA_LOSS_POSSIBLE,
          false,
          asExpected("the operator knows of no recovery from a lost quorum"));
    } else if (recovery.stage() == RecoveryRecord.Stage.ACKNOWLEDGED || recovery.inPlace()) {
      list.add(ConditionType.DATA_LOSS_POSSIBLE, false, asExpected(recovery.loss()));
    } else {
      list.add(
          ConditionType.DATA_LOSS_POSSIBLE,
          true,
          new Finding(Reason.RECOVERED, QuorumMessages.dataLoss(cluster, recovery)));
    }
  }

  private static Finding hibernated() {
    return new Finding(Reason.HIBERNATED, "spec.replicas is 0");
  }

  private static Finding asExpected(String message) {
    return new Finding(Reason.AS_EXPECTED, message);
  }
}
