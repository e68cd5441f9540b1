package io.kvorum.node.core.kv.read;

import io.kvorum.node.core.kv.model.Outcome;
import org.jspecify.annotations.Nullable;

/// The revisions that a read may ask for.
///
/// It uses the replicated compact revision. Members remove old versions at different times, but
/// reject the same reads.
public record ReadableRevisions(long compactRevision, long currentRevision) {

  /// Why the revision cannot be read; null if it can. 0 and below stand for the current one.
  Outcome.@Nullable Failure rejection(long revision) {
    return revision <= 0 ? null : outOfBounds(revision);
  }

  /// Like [#rejection], but in a transaction, where etcd does not treat a negative revision as the
  /// current one.
  Outcome.@Nullable Failure rejectionInTxn(long revision) {
    return revision == 0 ? null : outOfBounds(revision);
  }

  private Outcome.@Nullable Failure outOfBounds(long revision) {
    if (revision > currentRevision) {
      return new Outcome.FutureRevision(currentRevision);
    }
    return revision < compactRevision ? new Outcome.RevisionCompacted(compactRevision) : null;
  }
}
