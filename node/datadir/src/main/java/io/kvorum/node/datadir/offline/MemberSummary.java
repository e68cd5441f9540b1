package io.kvorum.node.datadir.offline;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.node.datadir.DataDirectory;
import io.kvorum.node.net.json.JsonTrees;
import java.time.Instant;
import java.util.Optional;
import java.util.OptionalLong;

/// What a member's data directory holds once its whole log is applied.
///
/// @param name empty if the member has not published it
/// @param corrupt whether an alarm says that its keys differ from the other members'
public record MemberSummary(
    DataDirectory.Identity identity,
    Optional<String> name,
    boolean standby,
    boolean removed,
    boolean corrupt,
    Positions log,
    Contents contents) {

  /// The member's term, and how far its log reaches.
  ///
  /// @param appliedIndex the last entry in the state on disk
  public record Positions(
      long term, long lastTerm, long lastIndex, long commitIndex, long appliedIndex) {}

  /// The state after the log's last entry.
  ///
  /// @param compactRevision negative if nothing is compacted
  /// @param time the state has every write that was acknowledged before it
  /// @param hash HashKV at the revision, if it was asked for
  public record Contents(
      long revision,
      long compactRevision,
      Optional<Instant> time,
      long keys,
      long sizeBytes,
      OptionalLong hash) {}

  /// The result of `ctl inspect`, which the operator reads.
  public ObjectNode json() {
    ObjectNode json = JsonTrees.newObject();
    json.put("clusterID", Long.toHexString(identity.clusterId()));
    json.put("memberID", Long.toHexString(identity.memberId()));
    name.ifPresent(text -> json.put("name", text));
    if (standby) {
      json.put("standby", true);
    }
    if (removed) {
      json.put("removed", true);
    }
    if (corrupt) {
      json.put("corrupt", true);
    }
    json.put("term", log.term());
    json.put("lastTerm", log.lastTerm());
    json.put("lastIndex", log.lastIndex());
    json.put("commitIndex", log.commitIndex());
    json.put("appliedIndex", log.appliedIndex());
    json.put("revision", contents.revision());
    if (contents.compactRevision() >= 0) {
      json.put("compactRevision", contents.compactRevision());
    }
    contents.time().ifPresent(time -> json.put("time", time.toString()));
    json.put("keys", contents.keys());
    json.put("sizeBytes", contents.sizeBytes());
    contents.hash().ifPresent(hash -> json.put("hash", hash));
    return json;
  }
}
