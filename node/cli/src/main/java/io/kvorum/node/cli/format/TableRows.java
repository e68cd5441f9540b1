package io.kvorum.node.cli.format;

import io.kvorum.node.client.compat.GoText;
import io.kvorum.node.proto.etcd.Member;
import io.kvorum.node.proto.etcd.StatusResponse;
import java.util.ArrayList;
import java.util.List;

/// A tabular result as text cells, for the simple and table formats.
public record TableRows(List<String> header, List<List<String>> rows) {

  public TableRows {
    header = List.copyOf(header);
    rows = List.copyOf(rows);
  }

  /// The lines that the `table` format prints.
  public String asTable() {
    return TableFormat.render(this);
  }

  static TableRows of(Printout.Tabular result) {
    return switch (result) {
      case Printout.MemberList members -> members(members);
      case Printout.EndpointHealth health -> health(health);
      case Printout.EndpointStatus status -> status(status);
      case Printout.EndpointHash hashes -> hashes(hashes);
      case Printout.DatabaseStatus status -> database(status);
      case Printout.BackupHash hash -> backupHash(hash);
    };
  }

  private static TableRows members(Printout.MemberList result) {
    var rows = new ArrayList<List<String>>();
    for (Member member : result.response().getMembersList()) {
      rows.add(
          List.of(
              Long.toHexString(member.getID()),
              member.getName().isEmpty() ? "unstarted" : "started",
              member.getName(),
              String.join(",", member.getPeerURLsList()),
              String.join(",", member.getClientURLsList()),
              Boolean.toString(member.getIsLearner())));
    }
    return new TableRows(
        List.of("ID", "Status", "Name", "Peer Addrs", "Client Addrs", "Is Learner"), rows);
  }

  private static TableRows health(Printout.EndpointHealth result) {
    var rows = new ArrayList<List<String>>();
    for (Printout.Health health : result.healths()) {
      rows.add(
          List.of(
              health.endpoint(),
              Boolean.toString(health.healthy()),
              GoText.duration(health.tookNanos()),
              health.error()));
    }
    return new TableRows(List.of("endpoint", "health", "took", "error"), rows);
  }

  private static TableRows status(Printout.EndpointStatus result) {
    var rows = new ArrayList<List<String>>();
    for (Printout.Status status : result.statuses()) {
      StatusResponse response = status.response();
      rows.add(
          List.of(
              status.endpoint(),
              Long.toHexString(response.getHeader().getMemberId()),
              response.getVersion(),
              response.getStorageVersion(),
              GoText.size(response.getDbSize()),
              GoText.size(response.getDbSizeInUse()),
              (100 - response.getDbSizeInUse() * 100 / Math.max(1, response.getDbSize())) + "%",
              GoText.size(response.getDbSizeQuota()),
              Boolean.toString(response.getLeader() == response.getHeader().getMemberId()),
              Boolean.toString(response.getIsLearner()),
              Long.toUnsignedString(response.getRaftTerm()),
              Long.toUnsignedString(response.getRaftIndex()),
              Long.toUnsignedString(response.getRaftAppliedIndex()),
              String.join(", ", response.getErrorsList()),
              response.getDowngradeInfo().getTargetVersion(),
              Boolean.toString(response.getDowngradeInfo().getEnabled())));
    }
    return new TableRows(
        List.of(
            "endpoint",
            "ID",
            "version",
            "storage version",
            "db size",
            "in use",
            "percentage not in use",
            "quota",
            "is leader",
            "is learner",
            "raft term",
            "raft index",
            "raft applied index",
            "errors",
            "downgrade target version",
            "downgrade enabled"),
        rows);
  }

  private static TableRows hashes(Printout.EndpointHash result) {
    var rows = new ArrayList<List<String>>();
    for (Printout.Hash hash : result.hashes()) {
      rows.add(
          List.of(
              hash.endpoint(),
              Integer.toUnsignedString(hash.response().getHash()),
              Long.toString(hash.response().getHashRevision())));
    }
    return new TableRows(List.of("endpoint", "hash", "hash revision"), rows);
  }

  private static TableRows database(Printout.DatabaseStatus status) {
    return new TableRows(
        List.of("hash", "revision", "total keys", "total size", "version"),
        List.of(
            List.of(
                Long.toHexString(status.hash()),
                Long.toString(status.revision()),
                Long.toString(status.keys()),
                GoText.size(status.bytes()),
                status.version())));
  }

  private static TableRows backupHash(Printout.BackupHash result) {
    return new TableRows(
        List.of("hash", "hash revision", "compact revision"),
        List.of(
            List.of(
                Long.toString(result.hash()),
                Long.toString(result.revision()),
                Long.toString(result.compactRevision()))));
  }
}
