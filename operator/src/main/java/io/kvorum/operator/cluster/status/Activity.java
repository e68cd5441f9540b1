package io.kvorum.operator.cluster.status;

import io.kvorum.operator.members.RolloutRules;
import io.kvorum.operator.model.ChangeRecord;
import io.kvorum.operator.model.ListedMember;
import io.kvorum.operator.model.Situation;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.recovery.RestoreRules;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Says which change is under way and how far it is, such as "adding members: 3 of 5 have joined;
/// waiting for demo-4 to start and copy the data".
///
/// The words come from the change, and not from the step of this pass. Most steps are bookkeeping
/// that means nothing to a user, and each new message costs a write of the status.
final class Activity {

  /// The store rejects a membership change for some seconds after the last one, and a promotion
  /// until the learner has caught up. So a failed attempt is no news while a change is this young.
  private static final Duration EXPECTED_REJECTIONS = Duration.ofMinutes(1);

  private final ClusterHealth cluster;
  private final Situation s;

  Activity(ClusterHealth cluster) {
    this.cluster = cluster;
    this.s = cluster.situation();
  }

  /// What the operator is doing or waiting for.
  String text() {
    ChangeRecord change = cluster.clusterRecord().change();
    if (change == null) {
      return join(Stream.concat(Stream.of(withoutChange()), details()));
    }
    return goal(change) + progress(change).map(": "::concat).orElse("");
  }

  /// The same for a reader who is shown the change itself too.
  String stage(ChangeRecord change) {
    return progress(change).orElseGet(() -> goal(change));
  }

  private String withoutChange() {
    Step step = cluster.result().step();
    if (rests() || step.action().hasEvent()) {
      return step.text();
    }
    return cluster.clusterRecord().bootstrapped()
        ? "bringing the cluster in line with its spec"
        : creation();
  }

  private String goal(ChangeRecord change) {
    return switch (change.type()) {
      case BOOTSTRAP_CLUSTER -> creation();
      case ADOPT_VOLUMES -> "starting the cluster from its existing volumes";
      case RECOVER_QUORUM -> "recovering the cluster from a lost quorum";
      case RESTORE_CLUSTER -> "restoring the cluster in place";
      case ADD_MEMBER, REPLACE_MEMBER -> replacement(change).orElse("adding members");
      case REMOVE_MEMBER ->
          "removing member %s%s"
              .formatted(
                  change.target(),
                  change.plan().replaces().isEmpty() ? "" : ", which is being replaced");
      case UPDATE_MEMBER -> "restarting the members for the new settings";
    };
  }

  private String creation() {
    return RestoreRules.applies(s)
        ? "creating the cluster from spec.bootstrap"
        : "creating the cluster";
  }

  /// Empty if the new member takes the place of no other.
  private static Optional<String> replacement(ChangeRecord change) {
    return change
        .plan()
        .replaces()
        .map(old ->
            "replacing %s with %s because %s"
                .formatted(old.member(), change.target(), old.reason()));
  }

  private Optional<String> progress(ChangeRecord change) {
    Stream<String> wait = rests() ? Stream.of(cluster.result().step().reason()) : Stream.empty();
    return Optional.of(join(Stream.of(count(change).stream(), wait, details()).flatMap(all -> all)))
        .filter(text -> !text.isEmpty());
  }

  private Optional<String> count(ChangeRecord change) {
    int voters = s.ownVoters().size();
    if (voters == 0) {
      return Optional.empty();
    }
    return switch (change.type()) {
      case ADD_MEMBER, REPLACE_MEMBER ->
          Optional.of("%d of %d have joined".formatted(voters, s.size()))
              .filter(_ -> voters <= s.size() && replacement(change).isEmpty());
      case UPDATE_MEMBER -> Optional.of("%d of %d done".formatted(restarted(), voters));
      case BOOTSTRAP_CLUSTER, ADOPT_VOLUMES, RECOVER_QUORUM, RESTORE_CLUSTER, REMOVE_MEMBER ->
          Optional.empty();
    };
  }

  /// A member counts once it is ready again, because only then the next one restarts.
  private long restarted() {
    List<ListedMember> behind = RolloutRules.behind(s);
    return s.ownVoters().stream().filter(each -> each.ready() && !behind.contains(each)).count();
  }

  /// The snapshots under way, rounded to save writes of the status, and an attempt that has failed.
  private Stream<String> details() {
    Stream<String> snapshots =
        s.observed().members().stream()
            .flatMap(member ->
                s
                    .catchUp(member)
                    .map(snapshot ->
                        "%s is catching up from a snapshot: %d%%"
                            .formatted(member.name(), snapshot.percent() / 5 * 5))
                    .stream());
    return Stream.concat(
        snapshots,
        cluster
            .result()
            .failure()
            .filter(_ -> !s.operationIsYoungerThan(EXPECTED_REJECTIONS))
            .stream());
  }

  /// Whether the planner has no step. Its reason is then written for users.
  private boolean rests() {
    Step step = cluster.result().step();
    return step instanceof Step.Wait || step instanceof Step.Done;
  }

  private static String join(Stream<String> parts) {
    return parts.collect(Collectors.joining("; "));
  }
}
