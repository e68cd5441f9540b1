package io.kvorum.node.core.kv.apply;

import io.kvorum.node.core.kv.auth.Accounts;
import io.kvorum.node.core.kv.model.AuthCommand;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.KeyValue;
import io.kvorum.node.core.kv.model.Lease;
import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.kv.model.Standby;
import io.kvorum.node.core.kv.model.StandbyCommand;
import io.kvorum.node.core.kv.model.StandbyCommand.Part;
import io.kvorum.node.core.kv.model.Tenant;
import io.kvorum.node.core.kv.store.AppliedState;
import io.kvorum.node.core.kv.store.MetaRows;
import io.kvorum.node.core.kv.store.StandbyRows;
import io.kvorum.node.core.kv.store.StoredVersion;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/// Runs one [StandbyCommand]. All earlier entries must be committed.
///
/// A large one is written in parts, see [PartialEntry]. After a crash it runs again, and skips the
/// changes that the store has. The version and the staged parts change with the last write.
final class StandbyWrite {
  private final Workspace workspace;
  private final Committed.CommandEntry entry;
  private final Standby before;
  private final List<Lease> leases = new ArrayList<>();
  private AppliedState state;
  private Accounts accounts;

  /// How many changes of the next revision are written.
  private int sub;

  StandbyWrite(
      Workspace workspace, AppliedState state, Accounts accounts, Committed.CommandEntry entry) {
    this.workspace = workspace;
    this.state = state;
    this.accounts = accounts;
    this.entry = entry;
    before = StandbyRows.read(workspace.stored());
  }

  AppliedState state() {
    return state;
  }

  Accounts accounts() {
    return accounts;
  }

  /// @param written [PartialEntry#sub] after a crash, and otherwise 0
  Outcome run(StandbyCommand command, int written) {
    if (command.version() != before.version() || !isPossible(command.update())) {
      return outcome(Outcome.StandbyUpdated.Result.CONFLICT, before);
    }
    sub = written;
    var after = new Standby(before.version() + 1, before.mode(), before.note());
    boolean fits = true;
    switch (command.update()) {
      case StandbyCommand.Replace(Standby.Mode mode, Bytes note, long bumpTo) -> {
        enter(mode);
        if (bumpTo > state.revision()) {
          workspace.bumpTo(bumpTo);
          state = state.atRevision(bumpTo).compacted(bumpTo);
        }
        after = new Standby(after.version(), mode, note);
      }
      case StandbyCommand.Stage(Part part) -> StandbyRows.stage(workspace.batch(), part);
      case StandbyCommand.Append(Part last) when last.index() == 0 -> {
        fits = appendEach(last.changes());
        after = before;
      }
      case StandbyCommand.Append(Part last) -> {
        fits = append(sink -> forEachPart(last, part -> part.changes().forEach(sink)));
        StandbyRows.deleteStaged(workspace.stored(), workspace.batch());
      }
      case StandbyCommand.SetAccounts(boolean enabled, long revision, Part last) -> {
        var commands = new ArrayList<AuthCommand>();
        forEachPart(last, part -> commands.addAll(part.accounts()));
        accounts = accounts.replace(workspace.batch(), enabled, revision, commands);
        StandbyRows.deleteStaged(workspace.stored(), workspace.batch());
      }
      case StandbyCommand.SetLeases(List<Lease> wanted) -> wanted.forEach(this::setLease);
    }
    StandbyRows.write(workspace.batch(), after);
    return outcome(
        fits ? Outcome.StandbyUpdated.Result.APPLIED : Outcome.StandbyUpdated.Result.MISMATCH,
        after);
  }

  private Outcome outcome(Outcome.StandbyUpdated.Result result, Standby after) {
    return new Outcome.StandbyUpdated(state.revision(), result, after.mode(), leases);
  }

  private boolean isPossible(StandbyCommand.Update update) {
    return before.mode() != Standby.Mode.OPEN
        && switch (update) {
          case StandbyCommand.Replace(Standby.Mode mode, _, _) ->
              mode.compareTo(before.mode()) >= 0;
          case StandbyCommand.Stage(Part part) -> isNext(part);
          case StandbyCommand.Append(Part last) -> isNext(last);
          case StandbyCommand.SetAccounts(_, _, Part last) -> isNext(last);
          case StandbyCommand.SetLeases _ -> true;
        };
  }

  private boolean isNext(Part part) {
    return before.closed()
        && (part.index() == 0
            || StandbyRows.staged(workspace.stored(), part.index() - 1).isPresent());
  }

  private void forEachPart(Part last, Consumer<Part> sink) {
    for (int index = 0; index < last.index(); index++) {
      sink.accept(StandbyRows.staged(workspace.stored(), index).orElseThrow());
    }
    sink.accept(last);
  }

  private void enter(Standby.Mode mode) {
    if (mode == before.mode()) {
      return;
    }
    Consumer<Lease> change =
        lease -> {
          if (mode == Standby.Mode.DRAINING) {
            StandbyRows.pin(workspace.batch(), lease);
          } else {
            StandbyRows.release(workspace.batch(), lease.id());
          }
          // The checkpoint is that of the first snapshot. The lease may have been renewed since.
          if (before.closed()) {
            putCopy(lease);
          }
          maybeCommitPart();
        };
    if (before.closed()) {
      MetaRows.forEachLease(workspace.stored(), change);
    } else {
      StandbyRows.pinned(workspace.stored()).forEach(change);
    }
    StandbyRows.deleteStaged(workspace.stored(), workspace.batch());
  }

  /// Only a snapshot of Kvorum tells a lease's tenant.
  private void putCopy(Lease lease) {
    Lease known = workspace.lease(lease.id());
    Bytes tenant = known == null || known.tenant().isEmpty() ? Lease.COPIED : known.tenant();
    if (known != null && !tenant.equals(Lease.COPIED) && hasOnlyForeignKeys(known)) {
      workspace.charge(known, -1);
      tenant = Lease.COPIED;
    }
    workspace.putLease(new Lease(lease.id(), lease.ttlSeconds(), 0, tenant));
  }

  /// Another tenant may have been granted the same ID since.
  private boolean hasOnlyForeignKeys(Lease lease) {
    var owner = new Tenant(lease.tenant(), 0);
    return workspace.allAttached(lease.id(), key -> !owner.contains(key))
        && !workspace.allAttached(lease.id(), _ -> false);
  }

  private void setLease(Lease lease) {
    if (!before.closed()) {
      StandbyRows.release(workspace.batch(), lease.id());
    } else if (lease.ttlSeconds() > 0) {
      putCopy(lease);
    } else if (workspace.allAttached(lease.id(), _ -> false)) {
      workspace.removeLease(lease.id());
    } else {
      return;
    }
    leases.add(lease);
  }

  /// The changes of one revision. They may not fit in memory, so each pass reads them again.
  private interface Changes {
    void forEach(Consumer<KeyValue> sink);
  }

  private boolean appendEach(List<KeyValue> changes) {
    int from = 0;
    for (int to = 1; to <= changes.size(); to++) {
      long revision = changes.get(from).modRevision();
      if (to == changes.size() || changes.get(to).modRevision() != revision) {
        if (revision > state.revision() && !append(changes.subList(from, to)::forEach)) {
          return false;
        }
        from = to;
      }
    }
    return true;
  }

  /// Appends one revision, or writes nothing and returns false.
  private boolean append(Changes changes) {
    if (sub == 0 && !new RevisionCheck().passes(changes)) {
      return false;
    }
    var position = new int[1];
    changes.forEach(change -> {
      if (position[0]++ >= sub) {
        maybeCommitPart();
        write(change);
        sub++;
      }
    });
    sub = 0;
    state = state.atRevision(state.revision() + 1);
    return true;
  }

  private void write(KeyValue change) {
    if (change.version() != 0) {
      if (change.lease() != 0 && workspace.lease(change.lease()) == null) {
        setLease(new Lease(change.lease(), Lease.UNKNOWN_TTL_SECONDS, 0));
      }
      workspace.put(change.key(), version(change));
    } else if (workspace.head(change.key()) != null) {
      workspace.delete(change.key(), change.modRevision(), sub);
    }
  }

  private StoredVersion version(KeyValue kv) {
    return new StoredVersion(
        kv.modRevision(), sub, kv.createRevision(), kv.version(), kv.lease(), kv.value());
  }

  private void maybeCommitPart() {
    workspace.maybeCommitPart(state, entry, 0, sub);
  }

  /// Checks that a revision is the next, and that each change follows from its key's last version.
  private final class RevisionCheck {
    /// A transaction may change a key twice. Only its deletions are unbounded.
    private final Set<Bytes> put = new HashSet<>();

    private final Map<Bytes, KeyValue> changed = new HashMap<>();
    private long count;
    private long fitting;

    boolean passes(Changes changes) {
      changes.forEach(change -> {
        count++;
        if (change.version() != 0) {
          put.add(change.key());
        }
      });
      changes.forEach(change -> fitting += fits(change) ? 1 : 0);
      return count > 0 && fitting == count;
    }

    private boolean fits(KeyValue change) {
      Bytes key = change.key();
      KeyValue old = put.contains(key) ? changed.put(key, change.withoutValue()) : null;
      if (old == null) {
        StoredVersion stored = workspace.head(key);
        old = stored == null ? KeyValue.deleted(key, 0) : stored.of(key);
      }
      long created = old.version() == 0 ? change.modRevision() : old.createRevision();
      return change.modRevision() == state.revision() + 1
          && (change.version() == 0
              ? old.version() != 0
              : change.version() == old.version() + 1 && change.createRevision() == created);
    }
  }
}
