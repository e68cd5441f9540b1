package io.kvorum.operator.standby;

import io.kvorum.node.proto.standby.StandbyRecord.Problem;
import io.kvorum.node.standby.CoordinatorRules.Seen;
import io.kvorum.node.standby.Phases;
import io.kvorum.operator.model.DataOrigin.ImportStage;
import io.kvorum.operator.model.ObservedMember;
import io.kvorum.operator.model.ObservedStandby.Agent;
import io.kvorum.operator.model.RecoveryRecord;
import io.kvorum.operator.model.Situation;
import io.kvorum.operator.model.Step;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Keeps two agents running, from before the first snapshot until the record is OPEN.
///
/// A missing agent is created in any phase, because only an agent can lift a fence. One that may be
/// running is deleted only while the record shows that no cut-over needs it.
final class AgentPodRules {
  /// The follower and its witness.
  static final int AGENTS = 2;

  /// Bounds the Pods that pile up while none may be deleted.
  private static final int MAX_PODS = 8;

  /// A Pod that fails at once is replaced no more often than this.
  private static final Duration MIN_LIFETIME = Duration.ofSeconds(10);

  /// An agent watches the source this soon after its container has started.
  private static final Duration STARTUP = Duration.ofSeconds(4);

  /// The snapshot waits no longer for an agent's container. The source can also replay its history.
  private static final Duration START_LIMIT = Duration.ofSeconds(30);

  /// A restart makes an agent read its Secrets again.
  private static final Duration RESTART_INTERVAL = Duration.ofMinutes(2);

  private AgentPodRules() {}

  static Stream<Step> next(Situation s) {
    Stream<Step> deletions =
        s.standby().agents().stream()
            .filter(agent -> agent.state() == Agent.State.FINISHED || mayDelete(s))
            .flatMap(agent ->
                reasonToDelete(s, agent)
                    .<Step>map(why ->
                        new Step.DeleteAgent(
                            agent.name(), "agent %s %s".formatted(agent.name(), why)))
                    .stream());
    return Stream.concat(deletions, create(s));
  }

  static Stream<Step> create(Situation s) {
    return s.standby().imports()
            && areWanted(s)
            && !members(s).isEmpty()
            && usable(s).size() < AGENTS
            && s.standby().agents().size() < MAX_PODS
        ? Stream.of(new Step.CreateAgent(addresses(s), "an import needs two agents"))
        : Stream.empty();
  }

  private static boolean mayDelete(Situation s) {
    return s.standby()
        .record()
        .map(record -> !CutOverRules.isUnderWay(record))
        .orElse(!s.clusterRecord().bootstrapped());
  }

  private static Optional<String> reasonToDelete(Situation s, Agent agent) {
    if (!areWanted(s)) {
      return Optional.of("is no longer needed");
    }
    if (!s.standby().imports()) {
      // Nothing could replace it, and it still releases leases.
      boolean isDraining = s.importStage() == ImportStage.DRAINING;
      return isDraining ? Optional.empty() : Optional.of("has no source in the spec");
    }
    if (hasFailed(s, agent)) {
      return Optional.of("has ended or lost its node");
    }
    if (!usable(s).contains(agent)) {
      return Optional.of("is outdated or surplus");
    }
    // The agents of a reimport may not know the old members, and only they have the changes since
    // its snapshot.
    Seen seen = reimport(s).isPresent() ? null : s.standby().seen();
    return Optional.of("is silent, or the source rejects it")
        .filter(_ ->
            seen != null
                && (seen.isSilent()
                    || seen.state().getRecord().getProblem() == Problem.SOURCE_REJECTED)
                && agent.runs()
                && isOlder(s, agent, RESTART_INTERVAL));
  }

  private static boolean areWanted(Situation s) {
    if (s.desired().replicas() == 0) {
      return s.standby().record().filter(Phases::mayBeFenced).isPresent();
    }
    return !s.clusterRecord().bootstrapped()
        || reimport(s).isPresent()
        || (s.importStage() != ImportStage.OPEN
            && (s.standby().seen() != null || s.origin().importStage() != null));
  }

  /// The agents that run or will run, and can reach every member.
  static List<Agent> usable(Situation s) {
    return s.standby().agents().stream()
        .filter(agent -> !agent.outdated() && !hasFailed(s, agent) && knowsMembers(s, agent))
        .limit(AGENTS)
        .toList();
  }

  /// Whether the agent has all members' addresses, including those that a reimport will add.
  private static boolean knowsMembers(Situation s, Agent agent) {
    int needed = reimport(s).isPresent() ? Math.max(1, s.desired().replicas()) : members(s).size();
    return agent.members().containsAll(addresses(s).subList(0, needed));
  }

  private static boolean hasFailed(Situation s, Agent agent) {
    return (agent.state() == Agent.State.FINISHED || agent.state() == Agent.State.NODE_LOST)
        && isOlder(s, agent, MIN_LIFETIME);
  }

  /// The members that agents connect to. A reimport omits the old ones, which could end an agent.
  private static List<String> members(Situation s) {
    return reimport(s)
        .map(recovery -> List.of(recovery.member()))
        .orElseGet(() -> s.observed().members().stream().map(ObservedMember::name).toList());
  }

  /// The current members' names and the next ones. With those, an agent outlives the growth of a
  /// new cluster, and a reimport or a replacement of each member.
  private static List<String> addresses(Situation s) {
    int spare = Math.max(1, 2 * s.desired().replicas() - members(s).size());
    return Stream.concat(
            members(s).stream(),
            IntStream.range(s.nextSerial(), s.nextSerial() + spare).mapToObj(s.naming()::member))
        .toList();
  }

  private static Optional<RecoveryRecord> reimport(Situation s) {
    return Optional.ofNullable(s.origin().recovery())
        .filter(recovery -> s.standby().isReimport(recovery.requestUid()));
  }

  /// Whether the snapshot should wait, so that the agents see every revision after it.
  static boolean areStarting(Situation s) {
    List<Agent> agents = usable(s);
    return agents.stream().noneMatch(agent -> agent.obstacle() != null)
        && agents.stream()
            .anyMatch(agent -> !isOlder(s, agent, agent.runs() ? STARTUP : START_LIMIT))
        && agents.stream().noneMatch(agent -> agent.runs() && isOlder(s, agent, START_LIMIT));
  }

  /// Why an agent does not run, if waiting will not help.
  static Optional<String> obstacle(Situation s) {
    return usable(s).stream()
        .filter(agent -> !agent.runs() && agent.obstacle() != null)
        .findFirst()
        .map(agent -> "agent %s does not run: %s".formatted(agent.name(), agent.obstacle()));
  }

  /// Whether the agent has been in its state for this long. The clock may have been set back.
  private static boolean isOlder(Situation s, Agent agent, Duration age) {
    return Duration.between(agent.since(), s.observed().now()).abs().compareTo(age) >= 0;
  }
}
