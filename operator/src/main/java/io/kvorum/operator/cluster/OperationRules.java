package io.kvorum.operator.cluster;

import io.kvorum.crds.Finding;
import io.kvorum.crds.OperationType;
import io.kvorum.crds.Reason;
import io.kvorum.operator.members.RolloutRules;
import io.kvorum.operator.model.ListedMember;
import io.kvorum.operator.model.ObservedMember;
import io.kvorum.operator.model.Obstacle;
import io.kvorum.operator.model.OperationRequest;
import io.kvorum.operator.model.OperationRequest.Phase;
import io.kvorum.operator.model.OperationRequest.Progress;
import io.kvorum.operator.model.Situation;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.model.StoreMemberRecord;
import io.kvorum.operator.recovery.RecoveryRequests;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Starts, rejects and completes StoreOperations, one at a time.
///
/// A running operation adds one goal to the spec: the member with this ID is the leader, or is
/// removed. The planner works towards it with its usual rules, and the operation succeeds when the
/// goal is observed. No list of steps is stored, so the operator may crash and the operation may be
/// deleted at any point. Only a recovery has stages; see [RecoveryRequests].
///
/// A rollout adds no goal, and does not queue. It stands in for a maintenance window until the
/// members have one generation of the spec; see [Situation#mayRollOut].
final class OperationRules {

  /// The timeout of a leadership transfer.
  private static final Duration MOVE_LIMIT = Duration.ofMinutes(1);

  /// A rollout that is stuck must not restart members days later, when nobody expects it.
  private static final Duration ROLLOUT_LIMIT = Duration.ofHours(4);

  private OperationRules() {}

  /// The status updates that the StoreOperations need.
  static Stream<Step> answer(Situation s) {
    return s.observed().requests().stream()
        .flatMap(request -> {
          Progress next = progress(s, request);
          return next.equals(request.progress())
              ? Stream.empty()
              : Stream.of(new Step.UpdateOperationStatus(request, next));
        });
  }

  private static Progress progress(Situation s, OperationRequest request) {
    if (request.type() == OperationType.ROLLOUT
        && request.clusterGeneration() != s.observed().generation()) {
      return failed(
          request,
          Reason.SUPERSEDED,
          "the remaining restarts wait for a maintenance window, because the StoreCluster was edited: it has generation %d, and this rollout is for %d; to roll out the current spec, run %s"
              .formatted(
                  s.observed().generation(),
                  request.clusterGeneration(),
                  s.naming().kubectl("kvorum rollout", s.naming().cluster())));
    }
    if (s.desired().replicas() == 0) {
      return RecoveryRequests.completed(s, request)
          .orElseGet(() ->
              failed(request, Reason.HIBERNATED, "the cluster is hibernated: spec.replicas is 0"));
    }
    if (s.desired().paused()) {
      return request.runs()
          ? request
              .progress()
              .to(Phase.RUNNING, Reason.PAUSED, "the operation resumes when spec.paused is false")
          : failed(
              request, Reason.PAUSED, "the cluster is paused; set its spec.paused to false first");
    }
    return RecoveryRequests.superseded(s, request)
        .orElseGet(() ->
            switch (request.type()) {
              case MOVE_LEADER -> request.runs() ? followMove(s, request) : queue(s, request);
              case REPLACE_MEMBER ->
                  request.runs() ? followReplacement(s, request) : queue(s, request);
              case RECOVER_QUORUM, RESTORE -> RecoveryRequests.progress(s, request);
              case ROLLOUT -> followRollout(s, request);
              case CUT_OVER -> throw new IllegalStateException("a cut-over is not in this queue");
            });
  }

  private static Progress queue(Situation s, OperationRequest request) {
    OperationRequest first = s.request().orElseThrow();
    return request.equals(first)
        ? admit(s, request)
        : request
            .progress()
            .to(
                request.progress().phase(),
                Reason.QUEUED,
                "waiting for StoreOperation %s to finish".formatted(first.name()));
  }

  private static Progress admit(Situation s, OperationRequest request) {
    if (!s.clusterRecord().bootstrapped()) {
      return waitOrFail(s, request, Reason.FORMING, "the cluster is not bootstrapped yet");
    }
    if (!s.listKnown() || !s.hasQuorum()) {
      return waitOrFail(s, request, Reason.NO_QUORUM, "the cluster has no quorum");
    }
    if (request.member().isEmpty()) {
      return s.leader()
          .flatMap(s::successorOf)
          .map(listed -> running(request, listed.name(), listed.entry().id()))
          .orElseGet(() ->
              failed(
                  request,
                  Reason.MEMBER_NOT_FOUND,
                  "there is no other healthy voter to transfer leadership to; scale up, or repair one"));
    }
    return s.listedMembers().stream()
        .filter(listed -> listed.member() != null && listed.name().equals(request.member()))
        .findFirst()
        .map(listed -> admit(s, request, listed))
        .or(() -> resumed(s, request))
        .orElseGet(() ->
            failed(
                request,
                Reason.MEMBER_NOT_FOUND,
                "the cluster has no member %s; its voters are %s"
                    .formatted(request.member(), names(s.ownVoters()))));
  }

  /// A replacement that lost its status after its member had left. It only waits for the rest, so
  /// an author who claims this falsely gains nothing.
  private static Optional<Progress> resumed(Situation s, OperationRequest request) {
    if (!request.progress().member().equals(request.member())) {
      return Optional.empty();
    }
    String id =
        Optional.ofNullable(s.member(request.member()))
            .map(member -> member.record().memberId())
            .orElse("");
    return Optional.of(running(request, request.member(), id));
  }

  private static Progress admit(Situation s, OperationRequest request, ListedMember listed) {
    if (listed.entry().learner()) {
      return failed(
          request,
          Reason.MEMBER_UNHEALTHY,
          listed.name() + " is still a learner; try again when it is a voter");
    }
    if (s.isSuspended(listed.member())) {
      return failed(request, Reason.SUSPENDED, listed.name() + " is suspended; resume it first");
    }
    List<ListedMember> unhealthy = s.voters().stream().filter(voter -> !voter.healthy()).toList();
    if (request.type() == OperationType.MOVE_LEADER && !listed.healthy()) {
      return waitOrFail(
          s,
          request,
          Reason.MEMBER_UNHEALTHY,
          listed.name() + " is unhealthy and cannot become the leader");
    }
    if (request.type() == OperationType.REPLACE_MEMBER
        && listed.healthy()
        && !unhealthy.isEmpty()) {
      return waitOrFail(
          s, request, Reason.MEMBER_UNHEALTHY, healthyAndNot(listed.name(), unhealthy.getFirst()));
    }
    return running(request, listed.name(), listed.entry().id());
  }

  private static Progress running(OperationRequest request, String member, String id) {
    String message =
        request.type() == OperationType.MOVE_LEADER
            ? "transferring leadership to " + member
            : "a new member is replacing " + member;
    return new Progress(Phase.RUNNING, Reason.RUNNING, message, member, id);
  }

  private static Progress followMove(Situation s, OperationRequest request) {
    Progress now = request.progress();
    if (s.leader().filter(listed -> listed.entry().id().equals(now.memberId())).isPresent()) {
      return now.to(Phase.SUCCEEDED, Reason.SUCCEEDED, now.member() + " is the leader");
    }
    return isOlderThan(s, request, MOVE_LIMIT)
        ? failed(
            request,
            Reason.TIMED_OUT,
            "%s did not become the leader within %d seconds"
                .formatted(now.member(), MOVE_LIMIT.toSeconds()))
        : running(request, now.member(), now.memberId());
  }

  /// The progress of a running replacement. It succeeds once the old member is cleaned up. It fails
  /// if that member is healthy and another needs repair.
  private static Progress followReplacement(Situation s, OperationRequest request) {
    Progress now = request.progress();
    Optional<ListedMember> down =
        s.voters().stream().filter(voter -> needsRepair(s, request, voter)).findFirst();
    if (down.isPresent() && s.requested(request.type()).filter(ListedMember::healthy).isPresent()) {
      return failed(request, Reason.MEMBER_UNHEALTHY, healthyAndNot(now.member(), down.get()));
    }
    // No successor can join while a voter is down, and the next operation may replace that one.
    boolean givesWay = down.isPresent() && s.queue().size() > 1;
    boolean done =
        s.listKnown()
            && s.listedMembers().stream()
                .noneMatch(listed -> listed.entry().id().equals(now.memberId()))
            && s.observed().members().stream()
                .noneMatch(member -> now.memberId().equals(member.record().memberId()))
            && (s.ownVoters().size() >= s.size() || givesWay);
    return done
        ? now.to(
            Phase.SUCCEEDED,
            Reason.SUCCEEDED,
            "%s was removed; the voters are %s".formatted(now.member(), names(s.ownVoters())))
        : running(request, now.member(), now.memberId());
  }

  /// Whether a voter is down, and is no longer waited for.
  private static boolean needsRepair(Situation s, OperationRequest request, ListedMember voter) {
    ObservedMember member = voter.member();
    StoreMemberRecord.Outage outage = member == null ? null : member.record().outage();
    return !voter.healthy()
        && member != null
        && outage != null
        && (Obstacle.hasLasted(outage.since(), s.observed().now())
            || s.remediation(member).isDue()
            || isReplacedByAnother(s, request, voter));
  }

  private static boolean isReplacedByAnother(
      Situation s, OperationRequest request, ListedMember voter) {
    return s.observed().requests().stream()
        .anyMatch(other ->
            !other.equals(request)
                && other.type() == OperationType.REPLACE_MEMBER
                && other.member().equals(voter.name()));
  }

  private static String healthyAndNot(String healthy, ListedMember other) {
    return ("cannot replace the healthy member %s while %s is unhealthy; fix or replace"
            + " that member first")
        .formatted(healthy, other.name());
  }

  /// The progress of a rollout. It succeeds once all voters serve with the spec's settings.
  private static Progress followRollout(Situation s, OperationRequest request) {
    Progress now = request.progress();
    List<String> outdated = RolloutRules.outdatedMembers(s);
    if (outdated.isEmpty() && !request.runs()) {
      return now.to(
          Phase.SUCCEEDED,
          Reason.SUCCEEDED,
          "there is nothing to roll out, because no member waits for a restart");
    }
    if (outdated.isEmpty()
        && s.change().isEmpty()
        && s.hasQuorum()
        && s.ownVoters().stream().allMatch(s::canServe)) {
      return now.to(Phase.SUCCEEDED, Reason.SUCCEEDED, "all members run with the current spec");
    }
    Finding rejection = s.observed().rejected().pod();
    if (rejection != null && Obstacle.isPermanent(rejection.reason())) {
      return failed(
          request,
          rejection.reason(),
          "the members keep their settings, because no Pod can be made from this spec: "
              + rejection.message());
    }
    if (isOlderThan(s, request, ROLLOUT_LIMIT)) {
      return failed(
          request,
          Reason.TIMED_OUT,
          "the remaining restarts wait for a maintenance window, because the rollout did not finish within %d hours; %s says what held it up"
              .formatted(
                  ROLLOUT_LIMIT.toHours(),
                  s.naming().kubectl("kvorum status", s.naming().cluster())));
    }
    return now.to(
        Phase.RUNNING,
        Reason.RUNNING,
        outdated.isEmpty()
            ? "waiting until all members are ready"
            : "the members restart one at a time; still to restart: "
                + String.join(", ", outdated));
  }

  /// The leadership transfer that the running request asks for.
  static Optional<Step> moveLeader(Situation s) {
    return s.requested(OperationType.MOVE_LEADER)
        .filter(to -> to.healthy() && !s.leads(to))
        .flatMap(to ->
            s.leader()
                .map(from ->
                    new Step.MoveLeader(
                        from.entry().id(),
                        to.entry().id(),
                        s.requester() + " moves the leadership to " + to.name())));
  }

  /// An operation waits as long as any obstacle is waited for, unless it holds up its own remedy.
  private static Progress waitOrFail(
      Situation s, OperationRequest request, Reason reason, String message) {
    boolean holdsUpRepair =
        s.hasQuorum()
            && s.voters().stream()
                .anyMatch(voter -> !voter.healthy() && isReplacedByAnother(s, request, voter));
    return holdsUpRepair || isOlderThan(s, request, Obstacle.LIMIT)
        ? failed(request, reason, message)
        : request.progress().to(Phase.WAITING, reason, message);
  }

  /// Whether the request began longer ago than this, or as far ahead: the clock may be set back.
  private static boolean isOlderThan(Situation s, OperationRequest request, Duration age) {
    return request.startedAt() != null
        && Duration.between(request.startedAt(), s.observed().now()).abs().compareTo(age) > 0;
  }

  private static Progress failed(OperationRequest request, Reason reason, String message) {
    return request.progress().to(Phase.FAILED, reason, message);
  }

  private static String names(List<ListedMember> listedMembers) {
    return listedMembers.stream()
        .map(ListedMember::name)
        .sorted()
        .collect(Collectors.joining(", "));
  }
}
