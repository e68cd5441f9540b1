package io.kvorum.node.cli.format;

import com.google.protobuf.Message;
import io.kvorum.node.proto.etcd.HashKVResponse;
import io.kvorum.node.proto.etcd.LeaseTimeToLiveResponse;
import io.kvorum.node.proto.etcd.MemberListResponse;
import io.kvorum.node.proto.etcd.StatusResponse;
import java.util.List;

/// The result of a command, which an [OutputFormat] prints.
public sealed interface Printout {

  /// A result that is one gRPC response.
  sealed interface Response extends Printout {
    Message response();
  }

  /// A result that `--write-out=table` can print.
  sealed interface Tabular extends Printout {}

  /// A response of the KV or Watch service.
  record KeyValues(Message response, boolean valuesOnly) implements Response {
    public KeyValues(Message response) {
      this(response, false);
    }
  }

  /// A response, and the lines that the simple format prints for it.
  record Text(Message response, List<String> lines) implements Response {}

  record LeaseTimeToLive(LeaseTimeToLiveResponse response, boolean withKeys) implements Response {}

  record MemberList(MemberListResponse response) implements Response, Tabular {}

  /// The health of one endpoint. `error` is empty if it is healthy.
  record Health(String endpoint, boolean healthy, long tookNanos, String error) {}

  record EndpointHealth(List<Health> healths) implements Tabular {}

  record Status(String endpoint, StatusResponse response) {}

  record EndpointStatus(List<Status> statuses) implements Tabular {}

  record Hash(String endpoint, HashKVResponse response) {}

  record EndpointHash(List<Hash> hashes) implements Tabular {}

  /// A summary of a snapshot file.
  ///
  /// @param hash the CRC32C of all its buckets
  /// @param keys the number of keys that exist at its revision
  /// @param version its storage version; empty before etcd 3.6
  record DatabaseStatus(long hash, long revision, long keys, long bytes, String version)
      implements Tabular {}

  /// The HashKV of a snapshot file.
  record BackupHash(long hash, long revision, long compactRevision) implements Tabular {}
}
