package io.kvorum.node.server.api;

import io.kvorum.node.core.kv.auth.Accounts;
import io.kvorum.node.core.kv.read.PageCounts;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.core.replica.Request;
import io.kvorum.node.proto.etcd.ResponseHeader;
import io.kvorum.node.server.api.audit.AuditLog;
import io.kvorum.node.server.status.MemberCounters;
import io.kvorum.node.transport.limits.ClientMemory;
import io.kvorum.node.transport.limits.Flow;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// What a client's call needs to be read or submitted, and answered. Its methods can be called from
/// any thread and never block.
///
/// Other work takes only what it uses: `Proposer`, `LatestView` or `RaftStatus`.
public interface Backend {
  /// The cluster ID, the member ID, the current term and this revision.
  ResponseHeader header(long revision);

  /// Whether this member leads and has no other member, so that local state is always fresh.
  boolean readsAlone();

  /// Retains a view of the state after the last batch. The caller closes it.
  ReadView retainView();

  /// The revision as of the last batch.
  long revision();

  /// The users and roles as of the last batch, and whether auth is enabled.
  Accounts accounts();

  PageCounts pageCounts();

  /// The memory for everything that is held for clients.
  ClientMemory memory();

  /// Submits a request to the Raft stage. The request always gets an answer.
  void submit(Request request);

  /// The threads for reads that may be slow.
  Readers slowReaders();

  /// The threads for small reads that need the disk. These wait behind no large one.
  Readers diskReaders();

  MemberCounters counters();

  /// Null while the audit log is off.
  @Nullable AuditLog audit();

  /// Reports how long a read of keys took, so that a slow one is logged.
  void readServed(long nanos, Flow client, Supplier<String> request);
}
