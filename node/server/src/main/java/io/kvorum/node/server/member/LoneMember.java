package io.kvorum.node.server.member;

import io.kvorum.node.config.StartFailure;
import io.kvorum.node.core.raft.MemberId;
import io.kvorum.node.core.replica.Cluster;
import io.kvorum.node.core.replica.MemberRecord;
import io.kvorum.node.datadir.NamedMember;
import io.kvorum.node.server.config.MemberConfig;
import java.util.List;
import java.util.Optional;

/// Finds a member that has always been alone, but whose `--initial-cluster` describes another
/// cluster of several.
///
/// That happens when a package has started the member with the defaults, before its configuration
/// was written. It would take writes alone, and three such machines would be three stores.
final class LoneMember {

  private LoneMember() {}

  /// Returns why the member must not start, if it must not.
  ///
  /// @param stored the members that its data knows
  /// @param listed the members in `--initial-cluster`
  static Optional<StartFailure> objection(
      MemberConfig.Identity self, Cluster stored, List<NamedMember> listed) {
    MemberRecord own = stored.members().get(new MemberId(self.memberId()));
    // The list of a cluster that has shrunk may be outdated in any way.
    if (own == null || stored.members().size() > 1 || !stored.removed().isEmpty()) {
      return Optional.empty();
    }
    if (listed.size() < 2 || isListed(self, own, listed)) {
      return Optional.empty();
    }
    return Optional.of(
        StartFailure.configuration(
            ("the data directory belongs to a cluster whose only member is this one, at %s, but"
                    + " --initial-cluster describes another cluster of %d members, so this member"
                    + " would take writes alone: to form or join that cluster, move the data"
                    + " directory and any --wal-dir away; to keep the data, list only this member in"
                    + " --initial-cluster, and then use 'member update' and 'member add'")
                .formatted(String.join(",", own.peerUrls()), listed.size())));
  }

  /// An entry has the member's ID if it has the URLs of its first start, which may have changed.
  private static boolean isListed(
      MemberConfig.Identity self, MemberRecord own, List<NamedMember> listed) {
    List<String> addresses = own.peerUrls().stream().map(LoneMember::withoutScheme).toList();
    boolean isNamed = listed.stream().anyMatch(entry -> entry.name().equals(self.name()));
    return listed.stream()
        .filter(entry -> !isNamed || entry.name().equals(self.name()))
        .anyMatch(entry ->
            entry.memberId() == self.memberId()
                || entry.peerUrls().stream()
                    .map(LoneMember::withoutScheme)
                    .anyMatch(addresses::contains));
  }

  /// A member that turns TLS on is still the same member.
  private static String withoutScheme(String url) {
    return url.substring(url.indexOf(':') + 1);
  }
}
