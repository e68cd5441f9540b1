package io.kvorum.operator.model;

import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;

/// The members that one member cannot work with, as either side reports it. Different versions
/// alone are no evidence: they meet in every upgrade.
///
/// @param why it names them, with their versions and the cause
public record Incompatibility(String why) {
  /// The exit code of a member whose version cannot work with its data or its cluster.
  static final int EXIT_CODE = 68;

  private static final String UNKNOWN_VERSION = "unknown";

  /// One of the two members of a report.
  private record Side(String id, String name, String version) {}

  private record Report(Side reporter, Side peer, String cause) {}

  public static Optional<Incompatibility> of(Situation s, ObservedMember member) {
    var others = new TreeMap<String, Side>();
    String version = "";
    String cause = "";
    for (Report report : reports(s)) {
      boolean isReporter = report.reporter().name().equals(member.name());
      if (isReporter || report.peer().name().equals(member.name())) {
        Side other = isReporter ? report.peer() : report.reporter();
        others.put(other.name(), other);
        version = (isReporter ? report.reporter() : report.peer()).version();
        cause = cause.isEmpty() ? report.cause() : cause;
      }
    }
    if (others.isEmpty()) {
      return Optional.empty();
    }
    String named =
        others.values().stream()
            .map(other -> "%s (version %s)".formatted(other.name(), other.version()))
            .collect(Collectors.joining(", "));
    return Optional.of(
        new Incompatibility(
            "it (version %s) cannot work with %s: %s".formatted(version, named, cause)));
  }

  private static List<Report> reports(Situation s) {
    return s.observed().members().stream()
        .<Report>mapMulti((member, reports) -> {
          if (member.health() instanceof MemberHealth.Up up) {
            var reporter = new Side(up.memberId(), member.name(), up.version());
            for (MemberHealth.IncompatiblePeer each : up.incompatiblePeers()) {
              side(s, each)
                  .map(peer -> new Report(reporter, peer, withNames(each.cause(), reporter, peer)))
                  .ifPresent(reports);
            }
          }
        })
        .toList();
  }

  /// The peer of a report; empty if it has restarted with another version since. 0.1.0 tells its
  /// version only to the operator.
  private static Optional<Side> side(Situation s, MemberHealth.IncompatiblePeer peer) {
    Optional<ObservedMember> member =
        s.observed().members().stream()
            .filter(each -> peer.id().equals(each.record().memberId()))
            .findFirst();
    String name = member.map(ObservedMember::name).orElse("member " + peer.id());
    String version = member.flatMap(Incompatibility::versionOf).orElse(peer.version());
    return version.equals(peer.version()) || peer.version().equals(UNKNOWN_VERSION)
        ? Optional.of(new Side(peer.id(), name, version))
        : Optional.empty();
  }

  private static String withNames(String cause, Side reporter, Side peer) {
    return cause
        .replace("member " + reporter.id(), reporter.name())
        .replace("member " + peer.id(), peer.name());
  }

  private static Optional<String> versionOf(ObservedMember member) {
    return member.health() instanceof MemberHealth.Up up && !up.version().isEmpty()
        ? Optional.of(up.version())
        : Optional.empty();
  }

  /// Whether the member is reported as incompatible, or has exited for that reason.
  public static boolean affects(Situation s, ObservedMember member) {
    return hasExited(member) || of(s, member).isPresent();
  }

  static boolean hasExited(ObservedMember member) {
    return member.pod() instanceof PodState.Present pod && pod.exitCode().orElse(0) == EXIT_CODE;
  }

  public static String advice(Situation s) {
    return s.observed().members().stream()
            .filter(each ->
                each.health() instanceof MemberHealth.Up up && up.leaderId().equals(up.memberId()))
            .flatMap(leader ->
                versionOf(leader)
                    .map(version ->
                        "set spec.version to %s, which the leader %s runs"
                            .formatted(version, leader.name()))
                    .stream())
            .findFirst()
            .orElse("set spec.version back to the version that worked")
        + ", and read the changelog for the steps between the versions";
  }
}
