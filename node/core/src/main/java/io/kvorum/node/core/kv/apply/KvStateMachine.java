package io.kvorum.node.core.kv.apply;

import io.kvorum.node.core.kv.auth.Accounts;
import io.kvorum.node.core.kv.codec.CommandCodec;
import io.kvorum.node.core.kv.model.Alarm;
import io.kvorum.node.core.kv.model.KeyFilter;
import io.kvorum.node.core.kv.model.KeyRange;
import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.kv.read.KeyCounts;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.core.kv.store.AppliedState;
import io.kvorum.node.core.kv.store.KvStore;
import io.kvorum.node.core.kv.store.MetaRows;
import io.kvorum.node.core.kv.store.PartialEntry;
import io.kvorum.node.core.kv.store.RecentRevisions;
import io.kvorum.node.core.kv.store.RecentVersions;
import io.kvorum.node.core.kv.store.WouldWaitException;
import java.util.List;

/// The state machine: applies committed entries to a store, in log order. Only the apply stage
/// calls it; readers use the views that it returns.
///
/// The same log produces the same state on every member, regardless of batch boundaries and
/// crashes. Entries at or below the applied index are skipped, and the applied index is written in
/// the same batch as the entries' changes. An entry that changes too much for one batch is written
/// in parts (see `PartialEntry`), but no view shows only some of them.
///
/// A command that fails or cannot be decoded has no effect and yields an `Outcome.Failure`.
public final class KvStateMachine {

  /// The highest feature level that this program knows.
  public static final int MAX_FEATURE_LEVEL = CommandCodec.FORMAT_VERSION;

  /// Large enough for any response that a test or tool needs.
  private static final ApplyBounds DEFAULT_BOUNDS = ApplyBounds.within(64 << 20, 0);

  private final KvStore store;
  private final ApplyBounds bounds;
  private final RecentVersions recent;
  private final ReadAhead readAhead;
  private final RecentRevisions revisions = new RecentRevisions();
  private volatile KeyFilter previousWanted = KeyRange.ALL;
  private AppliedState state;
  private List<Alarm> alarms;
  private KeyCounts counts;
  private Accounts accounts;

  private KvStateMachine(KvStore store, ApplyBounds bounds, RecentVersions recent) {
    this.store = store;
    this.bounds = bounds;
    this.recent = recent;
    readAhead = new ReadAhead(store, bounds, recent, key -> previousWanted.wants(key));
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

  /// Loads the state from the store, and finishes a partly written entry. A new store is empty at
  /// revision 1.
  ///
  /// @throws FeatureLevelException if the store was written by a newer program
  public static KvStateMachine open(KvStore store, ApplyBounds bounds) {
    return open(store, bounds, new RecentVersions(bounds.cacheBytes()));
  }

  private static KvStateMachine open(KvStore store, ApplyBounds bounds, RecentVersions recent) {
    var kv = new KvStateMachine(store, bounds, recent);
    PartialEntry entry = PartialEntry.read(store.latest());
    if (entry != null) {
      kv.finish(entry);
    }
    return kv;
  }

  /// Loads the state that replaces this one. It takes over the cache, whose memory only a
  /// collection could free. This state machine must not be used any more, but its views stay valid.
  public KvStateMachine replacedBy(KvStore next) {
    recent.clear();
    return open(next, bounds, recent);
  }

  private void finish(PartialEntry entry) {
    Workspace workspace = workspace();
    var applier = new CommandApplier(workspace, state, alarms, accounts, 0);
    applier.finish(entry);
    commit(workspace, applier);
  }

  private Workspace workspace() {
    var lookups = new Workspace.Lookups(recent, readAhead, previousWanted);
    return new Workspace(store, counts, state, bounds, lookups);
  }

  private void commit(Workspace workspace, CommandApplier applier) {
    workspace.commit(applier.state());
    adopt(workspace, applier);
  }

  private void adopt(Workspace workspace, CommandApplier applier) {
    state = workspace.withBytes(applier.state());
    alarms = applier.alarms();
    counts = workspace.counts();
    accounts = applier.accounts();
  }

  /// From now on, a large previous value is read only for the events of these keys.
  public void readPreviousOf(KeyFilter keys) {
    previousWanted = keys;
  }

  public ReadAhead readAhead() {
    return readAhead;
  }

  /// The index of the last entry that is part of the state.
  public long appliedIndex() {
    return state.appliedIndex();
  }

  public long appliedTerm() {
    return state.appliedTerm();
  }

  /// The applied index that survives a crash. The log may be compacted up to here and no further.
  /// Never use `appliedIndex` for that.
  public long persistedIndex() {
    return AppliedState.persisted(store).appliedIndex();
  }

  /// Returns a view of the current state. The caller must close it.
  public ReadView view() {

    var facts = new ReadView.Facts(alarms, accounts, revisions);
    return new ReadView(store.snapshot(), state, facts, counts, recent.view());
  }

  /// Applies entries for which no caller has memory.
  public AppliedBatch apply(List<Committed> batch) {
    return apply(batch, ResponseBudgets.NONE);
  }

  /// Applies consecutive entries, in one atomic write unless they change too much. The batch may
  /// begin with entries that are already applied.
  public AppliedBatch apply(List<Committed> batch, ResponseBudgets budgets) {
    Workspace workspace = workspace();
    var applier = new CommandApplier(workspace, state, alarms, accounts, bounds.answerBytes());
    List<Outcome> outcomes = applier.apply(batch, budgets, revisions);
    if (applier.state().appliedIndex() > state.appliedIndex()) {
      commit(workspace, applier);
    }
    return new AppliedBatch(outcomes, workspace.events(), view(), workspace.writeCounts);
  }

  /// Like `apply`, but only if that is little work and needs nothing from the disk.
  ///
  /// @throws WouldWaitException otherwise; nothing is applied then
  public AppliedBatch applyAtOnce(List<Committed> batch, ResponseBudgets budgets) {
    Workspace workspace = workspace();
    workspace.neverWait();

    var applier = new CommandApplier(workspace, state, alarms, accounts, bounds.answerBytes());
    List<Outcome> outcomes = applier.apply(batch, budgets, revisions);
    if (applier.state().appliedIndex() > state.appliedIndex()) {
      workspace.commitAtOnce(applier.state());
      adopt(workspace, applier);
    }
    return new AppliedBatch(outcomes, workspace.events(), view(), workspace.writeCounts);
  }
}
