package io.kvorum.operator.status;

import io.fabric8.kubernetes.api.model.Condition;
import io.kvorum.crds.MemberStatus;
import io.kvorum.crds.StoreClusterStatus;
import io.kvorum.operator.observe.Sight;
import io.kvorum.operator.observe.StatusText;
import io.kvorum.operator.plan.Copies;
import io.kvorum.operator.plan.Decision;
import io.kvorum.operator.plan.Desired;
import io.kvorum.operator.plan.Health;
import io.kvorum.operator.plan.Latches;
import io.kvorum.operator.plan.Listed;
import io.kvorum.operator.plan.Member;
import io.kvorum.operator.plan.MemberRecord;
import io.kvorum.operator.plan.Observed;
import io.kvorum.operator.plan.PodState;
import io.kvorum.operator.plan.Reading;
import io.kvorum.operator.plan.Scheme;
import io.kvorum.operator.plan.Stall;
import io.kvorum.operator.plan.Step;
import io.kvorum.operator.plan.VolumeState;
import io.kvorum.operator.plan.Window;
import io.kvorum.operator.pods.Labels;
import io.kvorum.operator.pods.PodTemplate;
import io.kvorum.operator.pods.Settings;
import io.kvorum.operator.tls.Encryption;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The facts that every part of the status is derived from: voters, quorum, alarms and reachability.
final class ClusterHealth {

  private final Settings settings;
  private final Sight sight;
  private final Observed observed;
  private final StepResult result;
  private final Latches latches;
  private final @Nullable StoreClusterStatus previous;
  private final List<Listed> list;
  private final boolean listKnown;
  private final int wellVoters;

  ClusterHealth(Settings settings, Sight sight, StepResult result, @Nullable StoreClusterStatus previous) {
    this.settings = settings;
    this.sight = sight;
    this.observed = sight.observed();
    this.result = result;
    this.latches = result.step() instanceof Step.SaveLatches save ? save.latches() : observed.latches();
    this.previous = previous;
    this.list = observed.membership() instanceof Reading.Known<List<Listed>>(var known) ? known : List.of();
    this.listKnown = observed.membership() instanceof Reading.Known<List<Listed>>;
    this.wellVoters = (int) (observed.members().stream().filter(this::isWellVoter).count() + list.stream().filter(this::isWellForeigner).count());
  }

  Settings settings() { return settings; }

  Sight sight() { return sight; }

  StepResult result() { return result; }

  /// What the operator is doing or waiting for.
  String doing() { return result.text(); }

  /// The cluster's record as it is after this step.
  Latches latches() { return latches; }

  boolean listKnown() { return listKnown; }

  int wellVoters() { return wellVoters; }

  int voters() {
    return (int) list.stream().filter(l -> !l.learner()).count();
  }

  /// Without those that somebody else added.
  long ownVoters() {
    return list.stream().filter(l -> !l.learner() && memberOf(l) != null).count();
  }

  boolean quorumWell() {
    return listKnown && voters() > 0 && wellVoters >= voters() / 2 + 1;
  }

  /// One that was removed a moment ago still answers as a voter.
  boolean isWellVoter(Member member) {
    return member.health() instanceof Health.Up up
        && !up.learner()
        && !up.leaderId().isEmpty()
        && (!listKnown
            || list.stream()
                .anyMatch(
                    entry -> entry.id().equals(up.memberId()) && member.equals(memberOf(entry))));
  }

  private boolean isWellForeigner(Listed entry) {
    return memberOf(entry) == null
        && !entry.learner()
        && entry.health() instanceof Health.Up up
        && !up.leaderId().isEmpty();
  }

  private @Nullable Member memberOf(Listed entry) {
    return observed.members().stream()
        .filter(m ->
            entry.id().equals(m.record().memberId())
                || settings.naming().isPeerUrlOf(m.name(), entry.peerUrl()))
        .findFirst()
        .orElse(null);
  }

  /// Whether the store may well serve, and only the operator does not see it: Kubernetes finds a
  /// quorum of the members ready.
  boolean isOutOfReach() {
    long ready = observed.members().stream().filter(Member::isReady).count();
    return !listKnown && latches.bootstrapped() && ready > observed.members().size() / 2;
  }

  String whyOutOfReach() {
    return whyUnreachable().isEmpty() ? whyUnknown() : whyUnreachable();
  }

  String whyUnknown() {
    return observed.membership() instanceof Reading.Unknown<List<Listed>>(var why) ? why : "";
  }

  /// Why a member that Kubernetes finds ready does not answer the operator; empty if all do.
  String whyUnreachable() {
    return observed.members().stream()
        .filter(member -> member.isReady() && member.health() instanceof Health.Silent)
        .findFirst()
        .map(member ->
            "Pod %s is ready, but the operator cannot reach it: %s"
                .formatted(member.name(), ((Health.Silent) member.health()).why()))
        .orElse("");
  }

  boolean wasWhole() {
    Condition before = before("Available");
    return before != null
        && !"Forming".equals(before.getReason())
        && !"Hibernated".equals(before.getReason());
  }

  boolean isAsleep() {
    return settings.replicas() == 0 && result.step() instanceof Step.Done;
  }

  List<String> alarms() {
    var alarms = new TreeSet<String>();
    for (Sight.Details details : sight.details().values()) {
      details.errors().stream()
          .filter(error -> error.contains("alarm:"))
          .forEach(error -> alarms.add(error.trim()));
    }
    return List.copyOf(alarms);
  }

  /// The members whose Pods are of an earlier template, or still take plaintext from peers.
  List<String> behind() {
    return observed.members().stream()
        .filter(member -> member.pod() instanceof PodState.Present)
        .filter(member -> !hasTemplate(member, settings.desired().peerScheme()))
        .map(Member::name)
        .toList();
  }

  boolean hasTemplate(Member member, Scheme peerScheme) {
    return member.pod() instanceof PodState.Present pod
        && pod.template().equals(settings.desired().templates().of(peerScheme));
  }

  Sight.Details details(Member member) {
    return sight.details().getOrDefault(member.name(), Sight.Details.NONE);
  }

  @Nullable Condition before(String type) {
    return previous == null || previous.conditions() == null
        ? null
        : previous.conditions().stream()
            .filter(c -> type.equals(c.getType()))
            .findFirst()
            .orElse(null);
  }
}
