package io.kvorum.node.server.status;

import io.kvorum.node.core.raft.MemberId;
import io.kvorum.node.core.replica.Cluster;
import io.kvorum.node.core.replica.Lineage;
import java.util.function.Supplier;

/// Who this member is, who leads, and who else belongs to the cluster. Any thread may read it.
public final class RaftStatus {
  private final long clusterId;
  private final MemberId self;
  private final Supplier<Cluster> cluster;
  private volatile long term;
  private volatile long leaderId;
  private volatile long committedIndex;
  private volatile Lineage lineage = Lineage.NONE;

  public RaftStatus(long clusterId, MemberId self, Supplier<Cluster> cluster) {
    this.clusterId = clusterId;
    this.self = self;
    this.cluster = cluster;
  }

  /// Only the Raft loop calls this.
  public void publish(long currentTerm, MemberId leader, long committed) {
    if (currentTerm != term || leader.value() != leaderId) {
      term = currentTerm;
      leaderId = leader.value();
    }
    committedIndex = committed;
  }

  /// Only the Raft loop calls this, once it runs.
  @SuppressWarnings("ReferenceEquality") // Most runs leave the object as it is.
  public void publish(Lineage current) {
    if (current != lineage) {
      lineage = current;
    }
  }

  /// The same object until the lineage changes.
  public Lineage lineage() {
    return lineage;
  }

  public long clusterId() {
    return clusterId;
  }

  public long memberId() {
    return self.value();
  }

  public long term() {
    return term;
  }

  /// The current leader, which may be this member; 0 while none is known.
  public long leaderId() {
    return leaderId;
  }

  public long committedIndex() {
    return committedIndex;
  }

  public boolean isLeader() {
    return leaderId == self.value();
  }

  public boolean isLearner() {
    return cluster().isLearner(self);
  }

  /// The members as of the last batch.
  public Cluster cluster() {
    return cluster.get();
  }
}
