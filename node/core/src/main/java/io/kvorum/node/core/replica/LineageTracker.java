package io.kvorum.node.core.replica;

import io.kvorum.node.core.kv.model.Epoch;
import io.kvorum.node.core.raft.Entry;
import io.kvorum.node.core.raft.Raft;
import io.kvorum.node.core.replica.Lineage.LogEpoch;
import java.util.ArrayList;
import java.util.List;

/// Keeps a member's [Lineage] in step with its log. The state alone would not do: after a crash it
/// may lack all entries, and it never has those that are not committed.
final class LineageTracker {
  private final Raft raft;
  private Lineage lineage = Lineage.NONE;

  /// The term of the state that the log follows. Only the epochs of later terms are looked up.
  private long stateTerm;

  /// The term of the log's last entry when `lineage` was made. The epochs change only with it.
  private long lastTerm;

  LineageTracker(Raft raft, Lineage ofState) {
    this.raft = raft;
    restart(ofState);
  }

  /// Begins again with a state whose last entry is in the log, or just before it.
  void restart(Lineage ofState) {
    var epochs = new ArrayList<LogEpoch>();
    long end = ofState.committed();
    for (LogEpoch epoch : ofState.epochs().reversed()) {
      epochs.add(new LogEpoch(epoch.id(), epoch.firstIndex(), Math.max(0, raft.termAt(end))));
      end = epoch.firstIndex() - 1;
    }
    stateTerm = raft.termAt(ofState.committed());
    lineage = new Lineage(ofState.origin(), epochs.reversed(), ofState.committed());
    followLog();
  }

  /// Returns the same object until the epochs change, or [#noteCommit] finds a new commit. It must
  /// be called before new entries are applied, because they may then be compacted.
  Lineage current() {
    if (raft.lastPosition().term() != lastTerm) {
      followLog();
    }
    return lineage;
  }

  void noteCommit() {
    if (current().committed() != raft.committed()) {
      lineage = lineage.committedUpTo(raft.committed());
    }
  }

  /// Walks back from the end of the log to an epoch that is known.
  private void followLog() {
    lastTerm = raft.lastPosition().term();
    var added = new ArrayList<LogEpoch>();
    long term = lastTerm;
    while (term > stateTerm && !isKnown(term)) {
      Entry first = raft.firstEntryOf(term);
      added.addFirst(new LogEpoch(first.epochId(), first.index(), term));
      term = raft.termAt(first.index() - 1);
    }
    List<LogEpoch> epochs = upTo(term);
    epochs.addAll(added);
    int from = Math.max(0, epochs.size() - Epoch.MAX_EPOCHS);
    lineage = new Lineage(lineage.origin(), epochs.subList(from, epochs.size()), raft.committed());
  }

  private boolean isKnown(long term) {
    return lineage.epochs().stream().anyMatch(epoch -> epoch.term() == term);
  }

  /// The epochs of later terms have been overwritten.
  private List<LogEpoch> upTo(long term) {
    var kept = new ArrayList<>(lineage.epochs());
    kept.removeIf(epoch -> epoch.term() > term);
    return kept;
  }
}
