package io.kvorum.node.server.pipeline;

import io.kvorum.node.datadir.StopReason;
import io.kvorum.node.transport.limits.Flow;
import java.util.function.Supplier;

/// What a member reports to its process. The stages call it, so its methods must not block.
public interface MemberEvents {
  /// The log and state exist on disk, and the member has not contacted any peer. Called once,
  /// before all other methods. An exception fails the start.
  void opened();

  /// One group commit reached the disk.
  void logSynced(int entries, long bytes, long nanos);

  /// One batch of committed entries was applied.
  void batchApplied(int entries, long nanos);

  /// A read of keys was answered, this long after it arrived. Called from any thread.
  ///
  /// @param request describes the read for the log
  void readServed(long nanos, Flow client, Supplier<String> request);

  /// The member must stop. The process closes it and exits with the reason's code. Called once.
  void stopping(StopReason reason);
}
