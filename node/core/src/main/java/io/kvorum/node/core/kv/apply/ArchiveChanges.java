package io.kvorum.node.core.kv.apply;

import io.kvorum.node.core.kv.model.ArchiveCommand;
import io.kvorum.node.core.kv.model.Epoch;
import io.kvorum.node.core.kv.model.Hold;
import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.kv.model.TimeSample;
import io.kvorum.node.core.kv.store.AppliedState;
import io.kvorum.node.core.kv.store.ArchiveRows;
import io.kvorum.node.core.kv.store.KvStore;
import io.kvorum.node.core.kv.store.KvStore.Space;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Applies the commands of the revision clock and of holds, and notes epochs, within one batch.
final class ArchiveChanges {
  /// Sound clocks differ by less than this. A sample that is further back proves the last ones
  /// wrong.
  private static final long MAX_SKEW_MILLIS = 60_000;

  private static final TimeSample NO_SAMPLE = new TimeSample(0, 0);

  private final Workspace workspace;

  /// What this batch has written; null while the store is up to date.
  private @Nullable List<Hold> holds;

  private @Nullable TimeSample newest;
  private @Nullable List<Epoch> epochs;

  ArchiveChanges(Workspace workspace) {
    this.workspace = workspace;
  }

  Outcome apply(ArchiveCommand command, AppliedState state) {
    return switch (command) {
      case ArchiveCommand.SampleTime(TimeSample sample) -> sample(sample, state);
      case ArchiveCommand.PlaceHold(Hold hold) -> place(hold, state);
      case ArchiveCommand.ReleaseHold(String archive, long upTo) ->
          replaceHolds(
              holds().stream()
                  .filter(hold -> !hold.archive().equals(archive) || hold.firstRevision() > upTo),
              state);
    };
  }

  /// Adds an epoch, and forgets the oldest if there are too many.
  Outcome begin(Epoch epoch, AppliedState state) {
    List<Epoch> before = epochs != null ? epochs : ArchiveRows.epochs(workspace.stored());
    epochs =
        Stream.concat(before.stream(), Stream.of(epoch))
            .skip(Math.max(0, before.size() + 1 - Epoch.MAX_EPOCHS))
            .toList();
    ArchiveRows.putEpochs(workspace.batch(), epochs);
    return new Outcome.Recorded(state.revision());
  }

  /// Keeps the samples in order of both revision and time. A later time is always a true claim, so
  /// a sample that is a little behind takes the time of the one before it.
  private Outcome sample(TimeSample sample, AppliedState state) {
    TimeSample last =
        newest != null ? newest : ArchiveRows.newestSample(workspace.stored()).orElse(NO_SAMPLE);
    boolean isNew = sample.revision() > last.revision() && sample.revision() <= state.revision();
    if (isNew && sample.unixMillis() > 0) {
      long millis = sample.unixMillis();
      if (last.unixMillis() - millis > MAX_SKEW_MILLIS) {
        retractSamplesAfter(millis, state);
      } else {
        millis = Math.max(millis, last.unixMillis());
      }
      newest = new TimeSample(sample.revision(), millis);
      ArchiveRows.putSample(workspace.batch(), newest);
    }
    return new Outcome.Recorded(state.revision());
  }

  /// Deletes the samples of a clock that was ahead. After a crash in the middle, it runs again.
  private void retractSamplesAfter(long unixMillis, AppliedState state) {
    workspace.commit(state);
    try (KvStore.Cursor samples = ArchiveRows.samples(workspace.stored(), 0, Long.MAX_VALUE)) {
      while (samples.next()) {
        if (ArchiveRows.sample(samples).unixMillis() > unixMillis) {
          workspace.batch().delete(Space.META, samples.key());
        }
        if (workspace.isFull()) {
          workspace.commit(state);
        }
      }
    }
  }

  /// A hold cannot bring changes back: it may start in compacted history only where that is held.
  private Outcome place(Hold hold, AppliedState state) {
    long first = hold.firstRevision();
    if (first > state.revision() + 1) {
      return new Outcome.FutureRevision(state.revision());
    }
    if (first < state.compactRevision()
        && holds().stream().allMatch(other -> other.firstRevision() > first)) {
      return new Outcome.RevisionCompacted(state.compactRevision());
    }
    List<Hold> others =
        holds().stream().filter(other -> !other.archive().equals(hold.archive())).toList();
    return others.size() < Hold.MAX_HOLDS
        ? replaceHolds(Stream.concat(others.stream(), Stream.of(hold)), state)
        : new Outcome.TooManyHolds();
  }

  private List<Hold> holds() {
    return holds != null ? holds : ArchiveRows.holds(workspace.stored());
  }

  private Outcome replaceHolds(Stream<Hold> next, AppliedState state) {
    holds = next.sorted(Comparator.comparing(Hold::archive)).toList();
    ArchiveRows.putHolds(workspace.batch(), holds);
    return new Outcome.HoldsChanged(state.revision());
  }
}
