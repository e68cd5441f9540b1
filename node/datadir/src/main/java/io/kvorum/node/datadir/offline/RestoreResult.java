package io.kvorum.node.datadir.offline;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.node.datadir.DataDirectory;
import io.kvorum.node.net.json.JsonTrees;

/// What a restore has written. The data directory keeps it, for a restore that is repeated.
///
/// @param revision the new cluster's, which includes the bump
/// @param compactRevision negative if nothing is compacted
public record RestoreResult(
    DataDirectory.Identity identity,
    long revision,
    long backupRevision,
    long compactRevision,
    long keys,
    long leases,
    boolean fenced) {

  static RestoreResult parse(String text) {
    ObjectNode json = JsonTrees.parseObject(text);
    return new RestoreResult(
        new DataDirectory.Identity(
            Long.parseUnsignedLong(JsonTrees.text(json, "clusterID"), 16),
            Long.parseUnsignedLong(JsonTrees.text(json, "memberID"), 16)),
        JsonTrees.number(json, "revision"),
        JsonTrees.number(json, "backupRevision"),
        json.has("compactRevision") ? JsonTrees.number(json, "compactRevision") : -1,
        JsonTrees.number(json, "keys"),
        JsonTrees.number(json, "leases"),
        json.has("fenced"));
  }

  ObjectNode json() {
    ObjectNode json = JsonTrees.newObject();
    json.put("clusterID", Long.toHexString(identity.clusterId()));
    json.put("memberID", Long.toHexString(identity.memberId()));
    json.put("revision", revision);
    json.put("backupRevision", backupRevision);
    if (compactRevision >= 0) {
      json.put("compactRevision", compactRevision);
    }
    json.put("keys", keys);
    json.put("leases", leases);
    if (fenced) {
      json.put("fenced", true);
    }
    return json;
  }
}
