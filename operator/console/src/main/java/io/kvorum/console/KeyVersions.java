package io.kvorum.console;

import com.google.protobuf.ByteString;
import io.kvorum.node.client.ErrorType;
import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.client.keys.TxnBatch;
import io.kvorum.node.proto.etcd.KVGrpc;
import io.kvorum.node.proto.etcd.PutRequest;
import io.kvorum.node.proto.etcd.RangeRequest;
import io.kvorum.node.proto.etcd.RangeResponse;
import io.kvorum.node.proto.etcd.RequestOp;
import io.kvorum.node.proto.etcd.TxnRequest;
import io.kvorum.node.proto.etcd.TxnResponse;
import io.kvorum.node.proto.mvcc.KeyValue;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// One key: its value at any revision, its versions, and a guarded save.
record KeyVersions(VisibleKeys keys, ConsoleCall call) {
  private static final int MAX_VERSIONS = 50;

  /// A version of a key. All numbers are 0 if the key does not exist.
  ///
  /// @param value null if it is hidden, or was not asked for
  /// @param lease in hexadecimal; empty if there is none
  /// @param readAt a revision at which this version can be read, as its own may be compacted
  record Version(
      @Nullable ByteString value,
      int size,
      long created,
      long modified,
      long version,
      String lease,
      long readAt) {}

  /// @param compacted whether older versions have been compacted
  record Versions(List<Version> versions, boolean compacted) {}

  Version read(Pattern hidden) throws ClientFailure, IOException {
    boolean isSecret = hidden.matcher(call.bytes("key").toStringUtf8()).find();
    Version found =
        at(call.number("revision"), !call.isSet("bare") && (!isSecret || call.isSet("reveal")));
    if (isSecret && found.value() != null) {
      call.audit(
          "reveal", keys.user(), Map.of("key", call.bytes("key"), "revision", found.modified()));
    }
    return found;
  }

  private Version at(long revision, boolean withValue) throws ClientFailure, IOException {
    RangeResponse response =
        keys.range(
            RangeRequest.newBuilder()
                .setKey(call.bytes("key"))
                .setRevision(revision)
                .setKeysOnly(!withValue));
    KeyValue pair =
        response.getKvsCount() == 0 ? KeyValue.getDefaultInstance() : response.getKvs(0);
    return new Version(
        withValue ? pair.getValue() : null,
        pair.getValue().size(),
        pair.getCreateRevision(),
        pair.getModRevision(),
        pair.getVersion(),
        pair.getLease() == 0 ? "" : Long.toHexString(pair.getLease()),
        revision > 0 ? revision : response.getHeader().getRevision());
  }

  /// The versions up to a revision, newest first, back to the key's creation.
  Versions versions() throws ClientFailure, IOException {
    var versions = new ArrayList<Version>();
    try {
      Version found = at(call.number("revision"), false);
      while (found.version() > 0
          && versions.add(found)
          && found.version() > 1
          && versions.size() < MAX_VERSIONS) {
        found = at(found.modified() - 1, false);
      }
    } catch (ClientFailure e) {
      if (e.type() != ErrorType.COMPACTED) {
        throw e;
      }
      return new Versions(versions, true);
    }
    return new Versions(versions, false);
  }

  /// Writes the value, or without one deletes the key, if its last change is still the one that was
  /// `seen`. The lease stays.
  Map<String, Object> save() throws ClientFailure, IOException {
    ByteString key = call.bytes("key");
    long seen = call.number("seen");
    boolean deletes = !call.body().has("value");
    RequestOp change =
        deletes
            ? TxnBatch.delete(key)
            : RequestOp.newBuilder()
                .setRequestPut(
                    PutRequest.newBuilder()
                        .setKey(key)
                        .setValue(call.bytes("value"))
                        .setIgnoreLease(seen > 0))
                .build();
    TxnResponse response =
        keys.client()
            .write(
                KVGrpc.getTxnMethod(),
                TxnRequest.newBuilder()
                    .addCompare(TxnBatch.unchanged(key, seen))
                    .addSuccess(change)
                    .build());
    long revision = response.getHeader().getRevision();
    if (response.getSucceeded()) {
      call.audit(deletes ? "delete" : "put", keys.user(), Map.of("key", key, "revision", revision));
    }
    return Map.of("saved", response.getSucceeded(), "revision", revision);
  }
}
