package io.kvorum.node.core.kv.apply;

import io.kvorum.node.core.kv.codec.CommandCodec;

import io.kvorum.node.core.kv.auth.Accounts;
import io.kvorum.node.core.kv.model.Alarm;
import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.kv.read.KeyCounts;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.core.kv.store.AppliedState;
import io.kvorum.node.core.kv.store.KvStore;
import io.kvorum.node.core.kv.store.MetaRows;
import io.kvorum.node.core.kv.store.PartialEntry;

import java.util.List;

/// The state machine: applies committed entries to a store, in the order of the log. It has one
/// user, the apply stage; readers use the views that it hands out.
///
/// The same log gives the same content on every member, however it is cut into batches and however
/// often a member was killed in between: entries at or below the applied index are skipped, and the
/// applied index is written in the same batch as what the entries changed. An entry that changes
/// too much for one batch is written in parts, see `PartialEntry`; no view shows one without the
/// others.
///
/// A command that cannot be done has an `Outcome.Failure` and no effect, and so have bytes that are
/// no command.
public final class KvStateMachine {

  /// The highest feature level that this program knows.
  public static final int MAX_FEATURE_LEVEL = CommandCodec.FORMAT_VERSION;

  /// Enough for whatever answers a test or a tool asks for.
  private static final ApplyBounds DEFAULT_BOUNDS = ApplyBounds.within(512 << 20);

  private final KvStore store;
  private final ApplyBounds bounds;
  private AppliedState state;
  private List<Alarm> alarms;
  private KeyCounts counts;
  private Accounts accounts;

  private KvStateMachine(KvStore store, ApplyBounds bounds) {
    this.store = store;
    this.bounds = bounds;
    KvStore.Reader reader = store.latest();
    state = AppliedState.read(reader);
    FeatureLevelException.check(state.featureLevel());
    alarms = MetaRows.alarms(reader);
    counts = KeyCounts.read(reader);
    accounts = Accounts.read(reader);
  }

  public static KvStateMachine open(KvStore store) {
    return open(store, DEFAULT_BOUNDS);
  }

  /// Takes up the state that the store holds; a new store is empty at revision 1. An entry of which
  /// only a part was written is finished.
  ///
  /// @throws FeatureLevelException if the store was written by a newer program
  public static KvStateMachine open(KvStore store, ApplyBounds bounds) {
    var kv = new KvStateMachine(store, bounds);
    PartialEntry entry = PartialEntry.read(store.latest());
    if (entry != null) {
      kv.finish(entry);
    }
    return kv;
  }

  private void finish(PartialEntry entry) {
    Workspace workspace = workspace();
    var applier = new CommandApplier(workspace, state, alarms, accounts, 0);
    applier.finish(entry);
    commit(workspace, applier);
  }

  private Workspace workspace() {
    return new Workspace(store, counts, state.bytesAdded(), bounds);
  }

  private void commit(Workspace workspace, CommandApplier applier) {
    workspace.commit(applier.state());
    state = applier.state().withBytesAdded(workspace.bytesAdded());
    alarms = applier.alarms();
    counts = workspace.counts();
    accounts = applier.accounts();
  }

  /// The index of the last entry that is part of the state.
  public long appliedIndex() {
    return state.appliedIndex();
  }

  public long appliedTerm() {
    return state.appliedTerm();
  }

  /// The index up to which entries need not be applied again after a crash. The log may be cut
  /// behind it and nowhere above. Never read it from `appliedIndex`.
  public long persistedIndex() {
    return AppliedState.persisted(store).appliedIndex();
  }

  /// A view of the present state, owned by the caller.
  public ReadView view() {
    return new ReadView(store.snapshot(), state, new ReadView.Facts(alarms, accounts), counts);
  }

  /// Applies entries, with one atomic write unless they change too much for that. Their indexes
  /// follow one another; those already applied may lead them.
  public Applied apply(List<Committed> batch) {
    Workspace workspace = workspace();
    var applier = new CommandApplier(workspace, state, alarms, accounts, bounds.answerBytes());
    List<Outcome> outcomes = applier.apply(batch);
    if (applier.state().appliedIndex() > state.appliedIndex()) {
      commit(workspace, applier);
    }
    return new Applied(outcomes, workspace.events(), view());
  }
}
