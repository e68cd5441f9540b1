package io.kvorum.operator.members;

import io.kvorum.crds.Reason;
import io.kvorum.operator.model.ClusterRecord;
import io.kvorum.operator.model.ListedMember;
import io.kvorum.operator.model.MemberHealth;
import io.kvorum.operator.model.MemberHealth.Hash;
import io.kvorum.operator.model.Situation;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.model.StoreAlarm;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/// Ends the alarm CORRUPT. The alarm says that two members differ, but the one that it names may be
/// the sound one. So the operator compares all voters, and removes those that differ from a quorum.
public final class CorruptionRules {
  private static final String DIFFERS = "its data differs from the majority's";

  private CorruptionRules() {}

  public static Optional<Step> next(Situation s) {
    // New members could copy the wrong data meanwhile, and outvote the sound ones.
    if (progress(s).isPresent() && s.healthyVoters() == s.voters().size()) {
      return progress(s).map(Step.Wait::new);
    }
    if (alarms(s).findAny().isEmpty() || !allAreHashed(s) || soundHash(s).isEmpty()) {
      return Optional.empty();
    }
    Optional<ListedMember> wrong = differing(s);
    if (wrong.isEmpty()) {
      return alarms(s)
          .<Step>map(alarm ->
              new Step.Disarm(alarm, "all voters have the same data, so the alarm CORRUPT ends"))
          .findFirst();
    }
    return wrong
        .filter(listed -> mayRemove(s, listed))
        .map(listed -> MembershipRules.remove(s, listed, replacement(s, listed), DIFFERS));
  }

  private static Optional<ClusterRecord.Replacement> replacement(Situation s, ListedMember voter) {
    return Optional.of(
        new ClusterRecord.Replacement(
            voter.name(),
            s.observed().now(),
            DIFFERS,
            ClusterRecord.Replacement.Cause.FAILURE,
            List.of()));
  }

  /// Whether an alarm casts doubt on all members, even learners. A single voter is never compared.
  static boolean doubtsData(Situation s) {
    return alarms(s).findAny().isPresent() && s.voters().size() > 1;
  }

  /// Whether the voter may be removed without deciding whose data wins: the same hash has a quorum
  /// before and after. Until the hashes are known, only a broken voter may leave, and only if the
  /// quorum stays as large or a majority has raised the alarm.
  static boolean mayLose(Situation s, ListedMember voter) {
    int quorum = Situation.quorum(s.voters().size() - 1);
    List<Hash> staying =
        s.voters().stream().filter(each -> !each.equals(voter)).map(CorruptionRules::hash).toList();
    return !doubtsData(s)
        || (healthyAreHashed(s)
            ? soundHash(s)
                .filter(hash -> Collections.frequency(staying, hash) >= quorum)
                .isPresent()
            : isBroken(s, voter)
                && (quorum == Situation.quorum(s.voters().size())
                    || alarms(s).allMatch(StoreAlarm::byMajority)));
  }

  /// Whether a voter that is due for replacement cannot be compared: its data is lost or damaged,
  /// or it crash-loops. The last may have a sound copy, so it counts only if the owner asks.
  private static boolean isBroken(Situation s, ListedMember voter) {
    return ReplacementRules.due(s, voter)
        && (s.diagnose(voter).dataIsLost()
            || s.diagnose(voter).reason() == Reason.DAMAGED
            || (s.isToBeReplaced(voter)
                && s.isCrashLooping(Objects.requireNonNull(voter.member()))));
  }

  /// What keeps the operator from ending the alarm, and what the owner can do.
  public static Optional<String> obstacle(Situation s) {
    boolean hasFailedVoter = s.ownVoters().stream().anyMatch(each -> ReplacementRules.due(s, each));
    if (!(hasFailedVoter ? healthyAreHashed(s) : allAreHashed(s))) {
      return Optional.empty();
    }
    return soundHash(s).isEmpty()
        ? Optional.of(
            "no quorum has the same data; restore a backup into a new cluster, or accept the data with etcdctl alarm disarm")
        : differing(s)
            .filter(listed -> !mayRemove(s, listed))
            .map(listed ->
                "the data of %s differs from the majority's; %srun %s"
                    .formatted(
                        listed.name(),
                        s.voters().stream().anyMatch(s::isToBeReplaced)
                            ? "delete " + s.requester() + ", which waits for the alarm, and "
                            : "",
                        listed.member() == null
                            ? "etcdctl member remove " + listed.entry().id()
                            : s.naming().kubectl("kvorum replace", listed.name())));
  }

  /// Whether any alarm CORRUPT is only the fence of a cut-over.
  public static boolean isFenced(Situation s) {
    return alarms(s).findAny().isEmpty();
  }

  /// What the operator does about the alarm.
  public static String remediation(Situation s) {
    if (isFenced(s)) {
      return "a cut-over has fenced this cluster, so its clients belong at the new one";
    }
    return differing(s)
        .map(listed ->
            "the data of %s differs from the majority's, and the operator is replacing it"
                .formatted(listed.name()))
        .or(() -> progress(s))
        .orElse("the operator ends it when all voters respond and have the same data");
  }

  /// How far the comparison has come, while it runs.
  public static Optional<String> progress(Situation s) {
    List<Hash> hashes = s.voters().stream().map(CorruptionRules::hash).toList();
    int running = Collections.frequency(hashes, new Hash.Running());
    return running == 0
        ? Optional.empty()
        : Optional.of(
            "the operator compares the voters: %d of %d are still hashing their data"
                .formatted(running, hashes.size()));
  }

  private static boolean mayRemove(Situation s, ListedMember listed) {
    return listed.member() != null
        && (s.desired().failurePolicy().replaceAutomatically() || s.isToBeReplaced(listed));
  }

  private static Optional<ListedMember> differing(Situation s) {
    if (!allAreHashed(s)) {
      return Optional.empty();
    }
    return soundHash(s)
        .flatMap(
            sound -> s.voters().stream().filter(listed -> !hash(listed).equals(sound)).findFirst());
  }

  private static Optional<Hash> soundHash(Situation s) {
    List<Hash> hashes = s.voters().stream().map(CorruptionRules::hash).toList();
    return hashes.stream()
        .filter(hash -> Collections.frequency(hashes, hash) >= Situation.quorum(hashes.size()))
        .findFirst();
  }

  private static boolean allAreHashed(Situation s) {
    return healthyAreHashed(s) && s.healthyVoters() == s.voters().size();
  }

  private static boolean healthyAreHashed(Situation s) {
    return s.hasQuorum()
        && progress(s).isEmpty()
        && s.voters().stream()
            .noneMatch(listed -> listed.healthy() && hash(listed) instanceof Hash.Unknown);
  }

  private static Hash hash(ListedMember listed) {
    return listed.healthy() && listed.health() instanceof MemberHealth.Up up
        ? up.dataHash()
        : new Hash.Unknown();
  }

  private static Stream<StoreAlarm> alarms(Situation s) {
    return s.observed().alarms().stream()
        .filter(alarm -> alarm.type() == StoreAlarm.Type.CORRUPT && !alarm.isFence());
  }
}
