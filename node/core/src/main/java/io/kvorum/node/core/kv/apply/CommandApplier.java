package io.kvorum.node.core.kv.apply;

import io.kvorum.node.core.invariant.Invariant;
import io.kvorum.node.core.kv.auth.Access;
import io.kvorum.node.core.kv.auth.AccountChanges;
import io.kvorum.node.core.kv.auth.Accounts;
import io.kvorum.node.core.kv.codec.CommandCodec;
import io.kvorum.node.core.kv.model.Alarm;
import io.kvorum.node.core.kv.model.ArchiveCommand;
import io.kvorum.node.core.kv.model.AuthCommand;
import io.kvorum.node.core.kv.model.AuthRejection;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.core.kv.model.Epoch;
import io.kvorum.node.core.kv.model.Identity;
import io.kvorum.node.core.kv.model.KeyRange;
import io.kvorum.node.core.kv.model.Lease;
import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.kv.model.Quota;
import io.kvorum.node.core.kv.model.RecordChange;
import io.kvorum.node.core.kv.model.RecordNames;
import io.kvorum.node.core.kv.model.ResponseBudget;
import io.kvorum.node.core.kv.model.StandbyCommand;
import io.kvorum.node.core.kv.model.Tenant;
import io.kvorum.node.core.kv.model.V2Command;
import io.kvorum.node.core.kv.store.AppliedState;
import io.kvorum.node.core.kv.store.MetaRows;
import io.kvorum.node.core.kv.store.PartialEntry;
import io.kvorum.node.core.kv.store.RecentRevisions;
import io.kvorum.node.core.kv.store.TenantUsage;
import io.kvorum.node.core.kv.v2.V2Store;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Applies the entries of one batch to a [Workspace], in order. A command's effect depends only on
/// the log: never on the time, the member or the batch boundaries.
final class CommandApplier implements Access.Leases {
  /// A client may name any member in an alarm. More alarms of a type would have no further effect.
  private static final int MAX_ALARMS_PER_TYPE = 64;

  private static final int SMALL_ENTRY_BYTES = 8 << 10;

  private final Workspace workspace;
  private final ArchiveChanges archive;
  private final ResponseBudget shared = this::maybeReserveShared;
  private final TreeSet<Alarm> alarms;
  private AppliedState state;
  private Accounts accounts;

  /// The memory left for the responses that have no budget of their own.
  private long answerBytes;

  /// That of the entry that is being applied, if it has one.
  private @Nullable ResponseBudget callersBudget;

  CommandApplier(
      Workspace workspace,
      AppliedState state,
      List<Alarm> alarms,
      Accounts accounts,
      long answerBytes) {
    this.workspace = workspace;
    this.archive = new ArchiveChanges(workspace);
    this.state = state;
    this.accounts = accounts;
    this.answerBytes = answerBytes;
    this.alarms = new TreeSet<>(alarms);
    workspace.countFor(accounts);
  }

  AppliedState state() {
    return state;
  }

  Accounts accounts() {
    return accounts;
  }

  List<Alarm> alarms() {
    return List.copyOf(alarms);
  }

  List<Outcome> apply(List<Committed> batch, ResponseBudgets budgets, RecentRevisions revisions) {
    var outcomes = new ArrayList<Outcome>(batch.size());
    workspace.writeCounts.storedBytes = new long[batch.size()];
    workspace.writeCounts.copiedBytes = new long[batch.size()];
    for (Committed entry : batch) {
      if (entry.index() <= state.appliedIndex()) {
        outcomes.add(new Outcome.AlreadyApplied(state.revision()));
        continue;
      }
      Invariant.check(
          entry.index() == state.appliedIndex() + 1,
          "entries are applied one after the other",
          entry.index(),
          state.appliedIndex());
      long before = workspace.addedBytes();
      workspace.writeCounts.copiedByEntry = 0;
      callersBudget = budgets.of(outcomes.size());
      outcomes.add(apply(entry));
      workspace.writeCounts.copiedBytes[outcomes.size() - 1] = workspace.writeCounts.copiedByEntry;
      workspace.writeCounts.storedBytes[outcomes.size() - 1] = workspace.addedBytes() - before;
      workspace.endEntry();
      state = state.applied(entry.index(), entry.term());
      revisions.add(entry.index(), state.revision());
      if (workspace.isFull()) {
        workspace.commit(state);
      }
    }
    return outcomes;
  }

  /// Applies the rest of a partly written entry.
  void finish(PartialEntry unfinished) {
    Invariant.check(
        unfinished.index() == state.appliedIndex() + 1,
        "what is unfinished comes next",
        unfinished.index(),
        state.appliedIndex());
    workspace.resumeParts();
    var entry =
        new Committed.CommandEntry(unfinished.index(), unfinished.term(), unfinished.data());
    var write = new TxnWrite(workspace, state, entry, _ -> false, unfinished);
    Command decoded = CommandCodec.decode(unfinished.data());
    Command command = decoded instanceof Command.OnBehalf(_, Command inner) ? inner : decoded;
    if (command instanceof V2Command v2) {
      change(v2, entry);
    } else if (command instanceof StandbyCommand standby) {
      update(standby, entry, unfinished.sub());
    } else if (command instanceof Command.DeleteRange delete) {
      write.delete(delete);
    } else if (command instanceof Command.Txn txn) {
      write.resume(txn);
    } else if (command instanceof Command.LeaseRevoke(long id)) {
      revoke(write, id);
    } else {
      throw Invariant.unreachable("no such command is written in parts: " + command);
    }
    workspace.endEntry();
    state =
        state
            .atRevision(Math.max(state.revision(), write.revision()))
            .applied(entry.index(), entry.term());
  }

  private Outcome apply(Committed entry) {
    return switch (entry) {
      case Committed.RecordsEntry(_, _, List<RecordChange> changes) -> change(changes);
      case Committed.EpochEntry(long index, _, long id) ->
          archive.begin(new Epoch(id, index), state);
      case Committed.CommandEntry command -> {
        int required = CommandCodec.formatVersion(command.data());
        if (required > state.featureLevel()) {
          yield new Outcome.FeatureLevelTooLow(required, state.featureLevel());
        }
        yield decodeAndApply(command);
      }
    };
  }

  private Outcome decodeAndApply(Committed.CommandEntry entry) {
    return switch (CommandCodec.read(entry.data())) {
      case CommandCodec.Content.Valid(Command command) -> apply(command, entry);
      case CommandCodec.Content.Unreadable(String reason) -> new Outcome.Unreadable(reason);
    };
  }

  private Outcome apply(Command command, Committed.CommandEntry entry) {
    return command instanceof Command.OnBehalf(Identity identity, Command inner)
        ? apply(inner, identity, entry)
        : apply(command, Identity.NOBODY, entry);
  }

  private Outcome apply(Command command, Identity identity, Committed.CommandEntry entry) {
    Outcome.Failure rejection = rejectionByAlarm(command);
    Access access = Access.of(accounts, identity);
    if (rejection == null && accounts.enabled()) {
      rejection = rejectionByAccounts(command, access);
    }
    if (rejection != null) {
      return rejection;
    }
    return switch (command) {
      case Command.Put put -> put(put, entry);
      case Command.DeleteRange delete -> delete(delete, entry);
      case Command.Txn txn -> txn(txn, entry);
      case Command.Compact(long revision) -> compact(revision);
      case Command.LeaseGrant(long id, long ttlSeconds) ->
          grant(id, ttlSeconds, accounts.leaseOwner(identity.user(), access.tenant()));
      case Command.LeaseRevoke(long id) -> revoke(id, entry);
      case Command.LeaseCheckpoint checkpoint -> checkpoint(checkpoint);
      case Command.AlarmRequest(Alarm.Action action, long memberId, Alarm.Type type) ->
          alarm(action, new Alarm(memberId, type));
      case Command.MemberAttributes attributes ->
          change(
              List.of(
                  new RecordChange(
                      RecordNames.attributes(attributes.memberId()),
                      CommandCodec.encodeAttributes(attributes))));
      case Command.ClusterVersion(String version) ->
          change(List.of(new RecordChange(RecordNames.CLUSTER_VERSION, Bytes.utf8(version))));
      case Command.FeatureLevel(int level) -> raiseFeatureLevel(level);
      case Command.ChangeRecords(List<RecordChange> changes) -> change(changes);
      case ArchiveCommand change -> archive.apply(change, state);
      case StandbyCommand standby -> {
        workspace.commit(state);
        yield update(standby, entry, 0);
      }
      case AuthCommand auth -> changeAccounts(auth, entry.index());
      case V2Command v2 -> change(v2, entry);
      case Command.OnBehalf _ -> throw Invariant.unreachable("the identity was taken off");
    };
  }

  private Outcome.@Nullable Failure rejectionByAccounts(Command command, Access access) {
    AuthRejection reason = access.command(command, this);
    if (reason != null) {
      return new Outcome.Unauthorized(reason);
    }
    Tenant tenant = access.tenant();
    long cost = tenant == null ? 0 : Quota.cost(command);
    if (tenant == null || cost == 0) {
      return null;
    }
    TenantUsage usage = workspace.usage(tenant);
    if (command instanceof Command.LeaseGrant) {
      return usage.leases() >= Tenant.MAX_LEASES ? new Outcome.TenantOutOfLeases() : null;
    }
    return tenant.quotaBytes() > 0 && usage.bytes() + cost > tenant.quotaBytes()
        ? new Outcome.TenantFull(usage.bytes(), tenant.quotaBytes(), cost)
        : null;
  }

  @Override
  public Optional<Lease> lease(long id) {
    return Optional.ofNullable(workspace.lease(id));
  }

  @Override
  public boolean allWithin(long lease, Function<Bytes, @Nullable KeyRange> ranges) {
    workspace.commitAttachments(state);
    return MetaRows.allWithin(workspace.stored(), lease, ranges);
  }

  private Outcome update(StandbyCommand command, Committed.CommandEntry entry, int written) {
    var write = new StandbyWrite(workspace, state, accounts, entry);
    Outcome outcome = write.run(command, written);
    state = write.state();
    accounts = write.accounts();
    return outcome;
  }

  private Outcome changeAccounts(AuthCommand command, long index) {
    if (command instanceof AuthCommand.SetTenant) {
      workspace.commit(state);
    }
    var changes = new AccountChanges(accounts, workspace.batch());
    return switch (changes.apply(command)) {
      case AccountChanges.Result.Changed(Accounts changed) -> {
        accounts = changed;
        workspace.countFor(changed);
        yield new Outcome.AccountsChanged(state.revision());
      }
      case AccountChanges.Result.Unchanged _ ->
          command instanceof AuthCommand.Authenticate(String user, Bytes digest, long revision)
              ? new Outcome.Authenticated(state.revision(), user, digest, revision, index)
              : new Outcome.AccountsChanged(state.revision());
      case AccountChanges.Result.Rejected(AuthRejection reason) -> new Outcome.Unauthorized(reason);
    };
  }

  /// Returns the rejection that an active alarm causes, or null. CORRUPT blocks all changes of
  /// keys; NO_SPACE blocks commands that may use more space.
  private Outcome.@Nullable Failure rejectionByAlarm(Command command) {
    if (alarms.isEmpty()) {
      return null;
    }
    boolean changesKeys =
        switch (command) {
          case Command.Put _,
              Command.DeleteRange _,
              Command.Compact _,
              Command.LeaseGrant _,
              Command.LeaseRevoke _ ->
              true;
          case Command.Txn txn -> !txn.isReadOnly();
          case Command.LeaseCheckpoint _,
              Command.AlarmRequest _,
              Command.MemberAttributes _,
              Command.ClusterVersion _,
              Command.FeatureLevel _,
              Command.ChangeRecords _,
              Command.OnBehalf _,
              ArchiveCommand _,
              AuthCommand _ ->
              false;
          case StandbyCommand standby -> !standby.changes().isEmpty();
          case V2Command _ -> true;
        };
    if (changesKeys && isRaised(Alarm.Type.CORRUPT)) {
      return new Outcome.Corrupt();
    }
    boolean isFull = isRaised(Alarm.Type.NO_SPACE) || isRaised(Alarm.Type.NO_SPACE_MEASURED);
    return isFull && Quota.cost(command) > 0 ? new Outcome.NoSpace() : null;
  }

  private boolean isRaised(Alarm.Type type) {
    return alarms.stream().anyMatch(alarm -> alarm.type() == type);
  }

  private Outcome put(Command.Put put, Committed.CommandEntry entry) {
    TxnWrite write = write(entry);
    Outcome.Failure rejection = write.rejection(put);
    return rejection != null ? rejection : done(write, write.put(put));
  }

  private Outcome delete(Command.DeleteRange delete, Committed.CommandEntry entry) {
    TxnWrite write = write(entry);
    return done(write, write.delete(delete));
  }

  private Outcome txn(Command.Txn txn, Committed.CommandEntry entry) {
    if (TxnWrite.readsPast(txn)) {
      workspace.commit(state);
    }
    TxnWrite write = write(entry);
    return done(write, write.txn(txn));
  }

  private TxnWrite write(Committed.CommandEntry entry) {
    return new TxnWrite(
        workspace, state, entry, callersBudget != null ? callersBudget : sharedBudget(entry), null);
  }

  /// A response of about a small entry's size always fits, whatever the batch's others have taken.
  private ResponseBudget sharedBudget(Committed.CommandEntry entry) {
    long[] own = {
      Math.min(entry.data().length, SMALL_ENTRY_BYTES) + 2L * ResponseBudget.OVERHEAD_BYTES
    };
    return bytes -> shared.tryAcquire(bytes) || (own[0] -= bytes) >= 0;
  }

  private boolean maybeReserveShared(long bytes) {
    if (bytes > answerBytes) {
      return false;
    }
    answerBytes -= bytes;
    return true;
  }

  private Outcome done(TxnWrite write, Outcome outcome) {
    state = state.atRevision(write.revision());
    return write.omitsResponse() && outcome instanceof Outcome.OperationSuccess done
        ? Outcome.ResponseOmitted.of(done)
        : outcome;
  }

  private Outcome compact(long revision) {
    if (revision <= state.compactRevision()) {
      return new Outcome.RevisionCompacted(state.compactRevision());
    }
    if (revision > state.revision()) {
      return new Outcome.FutureRevision(state.revision());
    }
    workspace.commit(state);
    workspace.compactTo(revision);
    state = state.compacted(revision);
    return new Outcome.Compacted(state.revision(), revision);
  }

  private Outcome grant(long id, long ttlSeconds, Bytes owner) {
    if (workspace.lease(id) != null) {
      return new Outcome.LeaseExists(id);
    }
    var lease = new Lease(id, ttlSeconds, 0, owner);
    workspace.charge(lease, 1);
    workspace.putLease(lease);
    return new Outcome.LeaseGranted(state.revision(), lease);
  }

  private Outcome revoke(long id, Committed.CommandEntry entry) {
    if (workspace.lease(id) == null) {
      return new Outcome.LeaseNotFound(id);
    }
    TxnWrite write = write(entry);
    long keys = revoke(write, id);
    return done(write, new Outcome.LeaseRevoked(write.revision(), id, keys));
  }

  private long revoke(TxnWrite write, long id) {
    workspace.commitAttachments(state);
    long keys = write.deleteAttached(id);
    workspace.removeLease(id);
    return keys;
  }

  private Outcome checkpoint(Command.LeaseCheckpoint checkpoint) {
    var changed = new ArrayList<Lease>();
    for (Command.LeaseCheckpoint.Remaining remaining : checkpoint.leases()) {
      Lease lease = workspace.lease(remaining.id());
      if (lease != null) {
        var shortened =
            new Lease(lease.id(), lease.ttlSeconds(), remaining.seconds(), lease.tenant());
        workspace.putLease(shortened);
        changed.add(new Lease(lease.id(), lease.ttlSeconds(), remaining.seconds()));
      }
    }
    return new Outcome.LeaseCheckpointed(state.revision(), changed);
  }

  private Outcome alarm(Alarm.Action action, Alarm alarm) {
    List<Alarm> shown =
        switch (action) {
          case GET -> {
            var type = alarm.type();
            yield alarms.stream()
                .filter(raised -> type == Alarm.Type.NONE || raised.type().matches(type))
                .toList();
          }
          case ACTIVATE -> activate(alarm);
          case DEACTIVATE -> deactivate(alarm);
        };
    return new Outcome.Alarms(state.revision(), shown);
  }

  private List<Alarm> activate(Alarm alarm) {
    long others =
        alarms.stream()
            .filter(raised -> raised.type() == alarm.type() && !raised.equals(alarm))
            .count();
    if (alarm.type() == Alarm.Type.NONE || others >= MAX_ALARMS_PER_TYPE) {
      return List.of();
    }
    // Clients see one NOSPACE for a member. That of a person outlasts the measured one.
    if (alarm.type() == Alarm.Type.NO_SPACE) {
      deactivate(new Alarm(alarm.memberId(), Alarm.Type.NO_SPACE_MEASURED));
    } else if (alarm.type() == Alarm.Type.NO_SPACE_MEASURED
        && alarms.contains(new Alarm(alarm.memberId(), Alarm.Type.NO_SPACE))) {
      return List.of();
    }
    if (alarms.add(alarm)) {
      workspace.raise(alarm);
    }
    return List.of(alarm);
  }

  private List<Alarm> deactivate(Alarm alarm) {
    List<Alarm> ended =
        alarms.stream()
            .filter(raised -> raised.memberId() == alarm.memberId())
            .filter(raised -> raised.type().matches(alarm.type()))
            .toList();
    for (Alarm raised : ended) {
      alarms.remove(raised);
      workspace.clear(raised);
    }
    return ended;
  }

  private Outcome change(List<RecordChange> changes) {
    changes.forEach(workspace::change);
    return new Outcome.Recorded(state.revision());
  }

  private Outcome change(V2Command command, Committed.CommandEntry entry) {
    Outcome outcome = workspace.v2().apply(command, state.revision(), new V2MemoryLimit(entry));
    return switch (outcome) {
      case Outcome.V2Done done
          when done.event().previous() != null
              && !maybeQuote(done.event().previous().value(), entry) ->
          new Outcome.V2ResponseOmitted(done.revision());
      case Outcome.V2Rejected rejected when !maybeQuote(rejected.cause(), entry) ->
          new Outcome.V2Rejected(rejected.action(), rejected.reason(), "", rejected.index());
      case Outcome _ -> outcome;
    };
  }

  /// Reserves memory for stored text in a response. Text of about the entry's size needs none.
  private boolean maybeQuote(@Nullable String text, Committed.CommandEntry entry) {
    return text == null
        || text.length() <= entry.data().length + ResponseBudget.OVERHEAD_BYTES
        || shared.tryAcquire(text.length());
  }

  /// Writes a large API v2 entry in parts. After a crash the whole command runs again, so no
  /// progress is recorded.
  private final class V2MemoryLimit implements V2Store.MemoryLimit {
    private final Committed.CommandEntry entry;

    V2MemoryLimit(Committed.CommandEntry entry) {
      this.entry = entry;
    }

    @Override
    public void maybeCommitPart() {
      workspace.maybeCommitPart(state, entry, 0, 0);
    }

    @Override
    public boolean maybeReserveEvents(long bytes) {
      return workspace.maybeReserveEvents(bytes);
    }
  }

  private Outcome raiseFeatureLevel(int level) {
    FeatureLevelException.check(level);
    state = state.atFeatureLevel(Math.max(level, state.featureLevel()));
    return new Outcome.FeatureLevelSet(state.revision(), state.featureLevel());
  }
}
