package io.kvorum.operator.model;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Finds out whether the cluster's Pods run more than one store, as after old volumes were put back
/// beside newer ones. No member list then speaks for all of them.
public final class MixedStores {

  /// How long an adopted volume may take to show which store it holds, before the owner is asked.
  private static final Duration START_LIMIT = Duration.ofMinutes(5);

  private MixedStores() {}

  /// Why no store is chosen yet: an adopted volume may start a newer one than the first to answer.
  static Optional<String> undecided(Naming naming, ObservedState observed) {
    return awaited(naming, observed)
        .findFirst()
        .map(member -> member.name() + " is still starting, and its volume may have newer data");
  }

  /// Names the awaited volumes that should have started by now.
  public static Optional<String> overdue(Situation s) {
    List<String> names =
        awaited(s.naming(), s.observed())
            .filter(member -> s.observed().now().isAfter(member.createdAt().plus(START_LIMIT)))
            .map(ObservedMember::name)
            .toList();
    return names.isEmpty()
        ? Optional.empty()
        : Optional.of(
            "the Pods %s do not serve, and may have newer data than the store that answers"
                .formatted(names));
  }

  /// Whether no store is chosen yet, and no Pod is in the client Service.
  public static boolean keepsClientsOut(Situation s) {
    return s.isNeverSeen() && hasHadNoClients(s);
  }

  /// Whether the cluster has adopted its data, and no Pod has been in the client Service yet.
  public static boolean hasHadNoClients(Situation s) {
    return s.clusterRecord().bootstrapped()
        && s.clusterRecord().clusterId() == null
        && s.observed().leftovers().pods().isEmpty()
        && s.observed().members().stream()
            .noneMatch(
                m -> m.pod() instanceof PodState.Present pod && pod.role() == PodState.Role.VOTER);
  }

  /// The adopted members that may yet start a newer store: those numbered above all listed ones.
  private static Stream<ObservedMember> awaited(Naming naming, ObservedState observed) {
    if (observed.clusterRecord().clusterId() != null
        || !(observed.membership() instanceof ReadResult.Known<List<MemberListEntry>>(var list))) {
      return Stream.empty();
    }
    int newest =
        list.stream().mapToInt(e -> naming.serialOfPeerUrl(e.peerUrl()).orElse(0)).max().orElse(0);
    return observed.members().stream()
        .filter(member -> member.serial() > newest && mayStart(member))
        .filter(member -> !observed.leftovers().redundant().contains(member.name()));
  }

  private static boolean mayStart(ObservedMember member) {
    return member.volume() instanceof ReadResult.Known<VolumeState>(VolumeState.Present volume)
        && volume.found()
        && !DataSafety.hasLostData(member)
        && !exitsAsRemoved(member);
  }

  /// Whether the member has exited with 0, as a removed one does, without its Pod being stopped.
  private static boolean exitsAsRemoved(ObservedMember member) {
    return member.pod() instanceof PodState.Present pod
        && pod.exitCode().orElse(1) == 0
        && !pod.terminating()
        && pod.phase() != PodState.Phase.FINISHED;
  }

  /// The claims of no member that may hold writes which the store lacks.
  public static List<String> keptVolumes(Situation s) {
    ObservedState.Leftovers leftovers = s.observed().leftovers();
    if (!s.listKnown() || s.origin().recovery() != null) {
      return List.of();
    }
    return leftovers.volumes().keySet().stream()
        .filter(name -> !leftovers.redundant().contains(name))
        .filter(name ->
            s.listedMembers().stream()
                .noneMatch(listed -> s.naming().isPeerUrlOf(name, listed.entry().peerUrl())))
        .toList();
  }

  /// Names the stores, if there are several. Their cluster IDs differ while none is recorded, or
  /// one has a leader that the other does not list.
  public static Optional<String> describe(ObservedState observed) {
    var answers = new TreeMap<String, MemberHealth.Up>();
    for (ObservedMember member : observed.members()) {
      if (member.health() instanceof MemberHealth.Up up) {
        answers.put(member.name(), up);
      }
    }
    for (ObservedState.Stray pod : observed.leftovers().pods()) {
      if (pod.health() instanceof MemberHealth.Up up) {
        answers.put(pod.name(), up);
      }
    }
    return disagreement(answers, "cluster ID", MemberHealth.Up::clusterId)
        .or(() ->
            disagreement(answers, "leader", MemberHealth.Up::leaderId)
                .filter(
                    _ -> answers.values().stream().anyMatch(up -> leadsUnlisted(observed, up))));
  }

  private static boolean leadsUnlisted(ObservedState observed, MemberHealth.Up up) {
    return up.leaderId().equals(up.memberId())
        && observed.membership() instanceof ReadResult.Known<List<MemberListEntry>>(var list)
        && list.stream().noneMatch(entry -> entry.id().equals(up.memberId()));
  }

  private static Optional<String> disagreement(
      Map<String, MemberHealth.Up> answers, String what, Function<MemberHealth.Up, String> value) {
    var groups = new TreeMap<String, List<String>>();
    answers.forEach(
        (name, up) -> groups.computeIfAbsent(value.apply(up), _ -> new ArrayList<>()).add(name));
    groups.remove("");
    return groups.size() < 2
        ? Optional.empty()
        : Optional.of(
            groups.entrySet().stream()
                .map(group -> "%s with %s %s".formatted(group.getValue(), what, group.getKey()))
                .collect(Collectors.joining(" and ", "the Pods run different stores: ", "")));
  }
}
