package io.kvorum.node.server.api;

import io.kvorum.node.core.kv.auth.Accounts;
import io.kvorum.node.core.kv.model.Alarm;
import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.core.kv.read.PageCounts;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.core.replica.Cluster;
import io.kvorum.node.core.replica.Request;
import io.kvorum.node.runtime.limits.ClientMemory;
import io.kvorum.node.runtime.limits.Share;
import io.kvorum.node.server.stage.PendingCall;
import io.kvorum.node.server.status.LocalStatus;
import io.kvorum.node.server.status.MemberCounters;
import java.util.List;
import java.util.function.Supplier;

/// The member as the gRPC services use it. Its methods can be called from any thread and never
/// block.
public interface Backend {
  long clusterId();

  long memberId();

  /// The current leader, which may be this member.
  Leader leader();

  /// A term and its leader.
  ///
  /// @param memberId 0 while no leader is known
  record Leader(long term, long memberId) {}

  boolean isLearner();

  /// Whether this member is the leader and only voter, so that local state is always fresh.
  boolean readsAlone();

  Cluster cluster();

  /// Retains a view of the state after the last batch. The caller closes it.
  ReadView retainView();

  /// The revision as of the last batch.
  long revision();

  /// The bytes that count against the quota, as of the last batch.
  long bytesInUse();

  /// The users and roles as of the last batch, and whether auth is enabled.
  Accounts accounts();

  PageCounts pageCounts();

  /// The memory for everything that is held for clients.
  ClientMemory memory();

  /// Submits a request to the Raft stage. The request always gets an answer.
  void submit(Request request);

  /// Proposes an internal command, which is not subject to user permissions.
  void propose(Command command, PendingCall call);

  /// Proposes an internal command that is valid only in the given term. No later leader accepts it.
  void propose(Command command, long onlyInTerm, PendingCall call);

  /// The threads for reads that may be slow.
  Readers slowReaders();

  /// The threads for small reads that need the disk. These wait behind no large one.
  Readers diskReaders();

  /// The effective quota in bytes; [Long#MAX_VALUE] if there is none.
  long quotaBytes();

  long bytesOnDisk();

  /// Whether the disk has no room for new data.
  boolean isDiskFull();

  /// Whether history is compacted when space gets short.
  boolean compactsUnderPressure();

  List<Alarm> alarms();

  LocalStatus.Summary currentStatus();

  MemberCounters counters();

  /// Reports how long a read of keys took, so that a slow one is logged.
  void readServed(long nanos, Share client, Supplier<String> request);
}
