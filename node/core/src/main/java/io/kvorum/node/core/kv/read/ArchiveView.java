package io.kvorum.node.core.kv.read;

import io.kvorum.node.core.kv.model.Epoch;
import io.kvorum.node.core.kv.model.Hold;
import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.kv.model.TimeSample;
import io.kvorum.node.core.kv.store.AppliedState;
import io.kvorum.node.core.kv.store.ArchiveRows;
import io.kvorum.node.core.kv.store.CompactionProgress;
import io.kvorum.node.core.kv.store.KvStore;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// What incremental backups read from a view: changes, epochs, holds and the revision clock. It is
/// valid while its view is open.
public final class ArchiveView {
  private final KvStore.Reader reader;
  private final AppliedState state;

  ArchiveView(KvStore.Reader reader, AppliedState state) {
    this.reader = reader;
    this.state = state;
  }

  /// Returns why the changes from this revision on cannot all be read, or null if they can. As for
  /// a watch, the compact revision itself can be read.
  public Outcome.@Nullable Failure rejection(long firstRevision) {
    if (firstRevision > state.revision() + 1) {
      return new Outcome.FutureRevision(state.revision());
    }
    boolean isReadable =
        firstRevision >= state.compactRevision()
            || intactHolds().stream().anyMatch(hold -> hold.firstRevision() <= firstRevision);
    return isReadable ? null : new Outcome.RevisionCompacted(state.compactRevision());
  }

  /// Iterates over every change from a revision that is not rejected. Close it before the view.
  public HistoryWalk changes(long firstRevision) {
    return HistoryWalk.from(reader, firstRevision, 0);
  }

  /// The last epochs, oldest first. The newest lasts up to the view's applied index.
  public List<Epoch> epochs() {
    return ArchiveRows.epochs(reader);
  }

  /// The replicated holds, sorted by archive.
  public List<Hold> holds() {
    return ArchiveRows.holds(reader);
  }

  /// The holds that this member has not broken.
  public List<Hold> intactHolds() {
    return holds().stream().filter(CompactionProgress.read(reader)::isIntact).toList();
  }

  /// The size of the compacted changes that this member keeps for holds.
  public long heldBytes() {
    return CompactionProgress.read(reader).heldBytes();
  }

  /// How many revisions the oldest hold waits for; 0 without a hold. The first few are archived.
  public long unarchivedRevisions() {
    long last = state.revision();
    return last - holds().stream().mapToLong(Hold::firstRevision).reduce(last, Math::min);
  }

  /// The newest sample of the revision clock, even if its revision is compacted.
  public Optional<TimeSample> newestSample() {
    return ArchiveRows.newestSample(reader);
  }

  /// The first sample at or after a revision: the earliest time by which it had been written.
  public Optional<TimeSample> sampleOf(long revision) {
    try (KvStore.Cursor samples =
        ArchiveRows.samples(reader, Math.max(1, revision), state.revision() + 1)) {
      return samples.next() ? Optional.of(ArchiveRows.sample(samples)) : Optional.empty();
    }
  }

  /// Passes on the samples of a range of revisions, both ends included, oldest first.
  public void forEachSample(long firstRevision, long lastRevision, Consumer<TimeSample> sink) {
    try (KvStore.Cursor samples = ArchiveRows.samples(reader, firstRevision, lastRevision + 1)) {
      while (samples.next()) {
        sink.accept(ArchiveRows.sample(samples));
      }
    }
  }
}
