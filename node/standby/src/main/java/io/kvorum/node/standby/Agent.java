package io.kvorum.node.standby;

import io.kvorum.node.proto.standby.SourceStatus;
import io.kvorum.node.proto.standby.StandbyRecord;
import io.kvorum.node.proto.standby.StandbyRecord.Phase;
import io.kvorum.node.proto.standby.StandbyRecord.Problem;
import io.kvorum.node.proto.standby.StandbyState;
import io.kvorum.node.proto.standby.UpdateStandbyRequest;
import io.kvorum.node.proto.standby.UpdateStandbyResponse;
import io.kvorum.node.standby.AgentState.Action;
import io.kvorum.node.standby.AgentState.Finding;
import io.kvorum.node.standby.AgentState.Streak;
import io.kvorum.node.standby.KeyComparison.Divergence;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// One agent of a live migration. It does what [AgentRules] says, one action at a time, and notes
/// the answers. One thread calls it.
public final class Agent {
  /// The size of a request to the standby, unless one value is larger.
  public static final int PART_BYTES = 256 << 10;

  private static final String UNFENCED =
      "the source's fence was lifted, so both sides take writes; shut one down";

  private static final Action[] ACTIONS = Action.values();

  private final Stores stores;
  private final int partBytes;
  private final AgentState state;

  /// When each pinned lease can have run out at the source.
  private final Map<Long, Long> leaseDeadlines = new HashMap<>();

  private Stores.@Nullable Source source;
  private @Nullable ChangeQueue queue;
  private @Nullable Copier copier;
  private int nextAction;

  /// @param id random, and not 0
  /// @param node names what can fail together with this process
  public Agent(Stores stores, long id, String node, int partBytes) {
    this.stores = stores;
    this.partBytes = partBytes;
    state = new AgentState(id, node);
  }

  /// From now on it rolls back any fence, and resigns.
  public void stop() {
    state.isStopping = true;
  }

  /// Whether the cluster is open, or the agent has stopped and leaves no fence.
  public boolean isDone() {
    return AgentRules.isDone(state);
  }

  /// The standby as it was last seen.
  public StandbyState standby() {
    return state.standby;
  }

  /// Performs one action. Returns false if none is due; the caller then waits a few milliseconds.
  public boolean step() {
    for (int tried = 0; tried < ACTIONS.length; tried++) {
      Action action = ACTIONS[nextAction];
      nextAction = (nextAction + 1) % ACTIONS.length;
      if (AgentRules.isDue(action, state, stores.now())) {
        stores.setTimeout(AgentRules.timeout(action, state));
        attempt(action);
        state.endedAt.put(action, stores.now());
        state.failures.keySet().removeIf(old -> state.since(old, stores.now()) > AgentRules.FORGET);
        return true;
      }
    }
    return false;
  }

  private void attempt(Action action) {
    try {
      perform(action);
      // A download that has begun may still fail.
      if (action != Action.ACCOUNTS || copier().copy.hasAccounts) {
        state.failures.remove(action);
      }
    } catch (Divergence e) {
      state.finalProblem =
          new Finding(
              Problem.DIVERGED,
              "the source has another history: %s; import it again, or promote the standby"
                  .formatted(e.getMessage()));
    } catch (StoreFailure e) {
      failed(action, e);
    }
  }

  private void perform(Action action) throws StoreFailure, Divergence {
    long revision = state.standby.getRevision();
    switch (action) {
      case READ -> observe(stores.target().get(false));
      case CONNECT -> {
        source = stores.connect(state.record().getSource().getClusterId());
        poll();
      }
      case POLL -> poll();
      case LIFT -> lift(AgentRules.fenceToLift(state, stores.now()).orElseThrow());
      case WRITE -> write(AgentRules.nextRecord(state, stores.now()));
      case RAISE -> raise();
      case WATCH -> watch(revision);
      case COMPARE -> copier().compare(revision);
      case APPEND -> copier().append(Objects.requireNonNull(queue), revision);
      case LEASES -> copier().copyLeases();
      case ACCOUNTS -> copier().copyAccounts(state.standby, partBytes);
      case COMPACT -> copier().copyCompaction(state.standby);
      case CHECK_SOURCE -> checkSource();
      case RELEASE -> release();
    }
  }

  private void failed(Action action, StoreFailure failure) {
    if (failure.side() == StoreFailure.Side.TARGET) {
      state.isCurrent = false;
    } else if (queue == null || !AgentRules.keepsConnection(state, failure)) {
      disconnect();
    }
    if (failure.kind() == StoreFailure.Kind.CONFLICT) {
      return;
    }
    if (action == Action.READ) {
      // The follower could not report either.
      state.versionAt = stores.now();
    }
    Streak before = state.failures.get(action);
    if (before == null || before.last().kind() != failure.kind()) {
      stores.log(failure.text());
      state.failures.put(action, new Streak(failure, 1, stores.now()));
    } else {
      state.failures.put(action, new Streak(failure, before.count() + 1, before.since()));
    }
  }

  private void disconnect() {
    if (queue != null && AgentRules.hasLastRevision(state.record())) {
      try {
        checkWatch(queue);
      } catch (StoreFailure _) {
        // A broken watch fails once all that has arrived is read.
      }
    }
    if (source != null) {
      source.close();
    }
    source = null;
    state.source = null;
    queue = null;
    setCopier(null);
  }

  private void setCopier(@Nullable Copier next) {
    copier = next;
    state.copy = next == null ? null : next.copy;
    state.isWatching = false;
  }

  private Stores.Source source() {
    return Objects.requireNonNull(source);
  }

  private Copier copier() {
    return Objects.requireNonNull(copier);
  }

  private void observe(StandbyState next) {
    long now = stores.now();
    StandbyState before = state.standby;
    StandbyRecord old = before.getRecord();
    StandbyRecord record = next.getRecord();
    state.standby = next;
    state.isCurrent = true;
    state.versionAt = next.getVersion() == before.getVersion() ? state.versionAt : now;
    state.fenceAt = record.getFence() == old.getFence() ? state.fenceAt : now;
    state.splitBrain = record.getFence() == old.getFence() ? state.splitBrain : null;
    // By hand, a new import may have the ID of the old one.
    if (next.getClusterId() != before.getClusterId() || next.getVersion() < before.getVersion()) {
      state.finalProblem = null;
      state.failures.remove(Action.APPEND);
    }
    // Another follower has gone on. What was compacted for this one does not matter any more.
    if (!state.isFollower() && next.getRevision() > before.getRevision()) {
      state.finalProblem = null;
    }
    if (!state.isFollower()) {
      setCopier(null);
    }
    if (state.source != null && identityProblem(state.source).isPresent()) {
      disconnect();
    }
    boolean isNewPhase =
        record.getPhase() != old.getPhase() || !record.getRequest().equals(old.getRequest());
    if (isNewPhase) {
      state.phaseAt = now;
      // A change that the standby has rejected is still missing after a failed cut-over.
      state
          .failures
          .entrySet()
          .removeIf(each ->
              Phases.takesWrites(record)
                  || each.getKey() != Action.APPEND
                  || each.getValue().last().side() != StoreFailure.Side.TARGET);
      // An agent outlives a new import.
      state.isDrained = false;
      leaseDeadlines.clear();
      stores.log("phase %s %s".formatted(record.getPhase(), record.getResult()).strip());
    }
    if (!record.getMessage().equals(old.getMessage())
        && !(record.getMessage().isEmpty() && Phases.takesWrites(record))) {
      stores.log(
          record.getMessage().isEmpty() ? "the standby equals its source" : record.getMessage());
    }
    if (copier != null) {
      if (isNewPhase && record.getPhase() == Phase.PREPARING) {
        copier.prepare();
      } else if (!Phases.mayBeFenced(record)) {
        copier.copy.lastRevision = 0;
      }
      copier.reached(next.getRevision());
    }
  }

  private void poll() throws StoreFailure, Divergence {
    long at = stores.now();
    long unixMillis = stores.unixMillis();
    SourceStatus facts = source().facts();
    Optional<StoreFailure> problem = identityProblem(facts);
    if (problem.isPresent()) {
      throw problem.get();
    }
    state.source = facts;
    state.polledAt = at;
    state.failures.remove(Action.CONNECT);
    if (AgentRules.isUnfenced(state.record(), facts)) {
      state.splitBrain = UNFENCED;
    }
    // The standby's revision was read before the source's.
    if (facts.getRevision() < state.standby.getRevision() && !AgentRules.isOver(state)) {
      throw new Divergence(
          "its revision %d is behind the standby's %d"
              .formatted(facts.getRevision(), state.standby.getRevision()));
    }
    if (copier != null) {
      copier.polled(facts.getRevision(), at, unixMillis);
    }
  }

  private Optional<StoreFailure> identityProblem(SourceStatus facts) {
    long known = state.record().getSource().getClusterId();
    if (facts.getClusterId() == state.standby.getClusterId()) {
      // Unless the source is known to have another ID, this may be its answer.
      return Optional.of(
          new StoreFailure(
              StoreFailure.Side.SOURCE,
              known == 0 || known == facts.getClusterId()
                  ? StoreFailure.Kind.WRONG_CLUSTER
                  : StoreFailure.Kind.UNAVAILABLE,
              "it has the standby's cluster ID; correct the endpoints, or import it with another --initial-cluster-token"));
    }
    return known == 0 || known == facts.getClusterId()
        ? Optional.empty()
        : Optional.of(
            new StoreFailure(
                StoreFailure.Side.SOURCE,
                StoreFailure.Kind.WRONG_CLUSTER,
                "its cluster ID is %x, not %x; correct the endpoints, or import it again"
                    .formatted(facts.getClusterId(), known)));
  }

  private void send(UpdateStandbyRequest.Builder update) throws StoreFailure, Divergence {
    StandbyState before = state.standby;
    UpdateStandbyResponse response =
        stores
            .target()
            .update(
                update.setClusterId(before.getClusterId()).setVersion(before.getVersion()).build());
    if (response.getResult() == UpdateStandbyResponse.Result.MISMATCH) {
      state.isCurrent = false;
      throw new Divergence(
          "its changes after revision %d do not fit the standby's keys"
              .formatted(response.getState().getRevision()));
    }
    // The answer may show a later update too. Then the action must not go on as if it did not.
    StandbyRecord expected = update.hasRecord() ? update.getRecord() : before.getRecord();
    if (response.getResult() != UpdateStandbyResponse.Result.APPLIED
        || !response.getState().getRecord().equals(expected)) {
      throw new StoreFailure(
          StoreFailure.Side.TARGET, StoreFailure.Kind.CONFLICT, "it has changed");
    }
    observe(response.getState());
  }

  private void write(StandbyRecord record) throws StoreFailure, Divergence {
    if (record.getPhase() == Phase.COPIED) {
      state.offered = record.getFence();
    }
    send(UpdateStandbyRequest.newBuilder().setRecord(record));
    if (state.isFollower() && source != null && copier == null) {
      setCopier(new Copier(stores, source, this::send));
    }
  }

  private void raise() throws StoreFailure, Divergence {
    state.raised = state.record().getFence();
    state.raisedUnixMillis = stores.unixMillis();
    source().setFence(state.raised, true);
    poll();
    copier().fenced(Objects.requireNonNull(state.source).getRevision());
  }

  private void lift(long fence) throws StoreFailure, Divergence {
    source().setFence(fence, false);
    state.lifted = fence == state.record().getFence() ? fence : state.lifted;
    poll();
  }

  /// Every agent watches, also before the standby exists. etcd's writes wait while it serves a
  /// watch that starts far behind.
  private void watch(long revision) throws StoreFailure, Divergence {
    if (copier == null || AgentRules.isOver(state)) {
      if (queue == null) {
        queue =
            new ChangeQueue(
                source(), Objects.requireNonNull(state.source).getRevision(), partBytes);
        stores.log("watching the source");
      }
      if (AgentRules.hasLastRevision(state.record())) {
        checkWatch(queue);
      } else {
        queue.fill(revision);
      }
    } else if (queue != null && queue.continues(revision)) {
      state.isWatching = true;
    } else if (KeyComparison.isCompacted(source(), revision)) {
      // A new import replaces the standby, so all keys are checked before asking for one.
      if (copier().findsCommonOrigin(revision, state.resignedRevision == revision)) {
        lacksChanges(revision);
      }
    } else {
      // Not from the next revision: older releases drop the deletions of their compact revision.
      queue = new ChangeQueue(source(), revision, partBytes);
      state.isWatching = true;
    }
  }

  /// Another agent's watch may still have the changes, so this one first resigns once.
  private void lacksChanges(long revision) {
    if (state.resignedRevision != revision) {
      state.resignedRevision = revision;
      state.resignedAt = stores.now();
    } else {
      state.finalProblem =
          new Finding(
              Problem.SOURCE_COMPACTED,
              "the source has compacted revision %d, so it must be imported again"
                  .formatted(revision));
    }
  }

  /// The watch shows a write behind the fence even if the source stops before the next poll.
  private void checkWatch(ChangeQueue changes) throws StoreFailure {
    long last = state.record().getSource().getRevision();
    try {
      changes.fill(last);
    } finally {
      state.splitBrain = changes.newest() > last ? UNFENCED : state.splitBrain;
    }
  }

  private void checkSource() throws StoreFailure, Divergence {
    poll();
    if (source().authVersion().fingerprint() != state.record().getAuthFingerprint()
        && state.splitBrain == null) {
      state.splitBrain =
          "users or roles were changed at the fenced source; repeat that here, and shut the source down";
    }
  }

  /// Releases the pinned leases that nobody can renew at the source any more.
  private void release() throws StoreFailure, Divergence {
    Map<Long, Long> pinned = stores.target().get(true).getLeasesMap();
    // Nobody looks for a split brain after DRAINING.
    if (pinned.isEmpty() && source != null) {
      checkSource();
    }
    state.isDrained =
        pinned.isEmpty() && (source != null || AgentRules.hasOutlivedSource(state, 0));
    long now = stores.now();
    var released = new LinkedHashMap<Long, Long>();
    if (source == null) {
      pinned.forEach((id, ttl) -> {
        if (AgentRules.hasOutlivedSource(state, ttl)) {
          released.put(id, 0L);
        }
      });
    } else {
      List<Long> due =
          pinned.keySet().stream()
              .filter(id -> now >= leaseDeadlines.getOrDefault(id, now))
              .toList();
      Copier.askLeases(stores, source, due, now + Copier.SHARE_MILLIS)
          .forEach((id, answer) -> {
            // 0 is the last second of a living lease. A deposed leader of etcd may tell 292 years.
            leaseDeadlines.put(
                id, now + 1_000 * (Math.min(answer.getTTL(), answer.getGrantedTTL()) + 1));
            if (answer.getTTL() < 0) {
              released.put(id, 0L);
            }
          });
      if (!released.isEmpty()) {
        poll();
      }
    }
    Copier.sendLeases(this::send, AgentRules.hasLostFence(state) ? Map.of() : released);
  }
}
