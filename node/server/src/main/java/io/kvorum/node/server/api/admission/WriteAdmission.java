package io.kvorum.node.server.api.admission;

import io.grpc.Status;
import io.kvorum.node.core.invariant.Invariant;
import io.kvorum.node.core.kv.auth.Access;
import io.kvorum.node.core.kv.auth.Accounts;
import io.kvorum.node.core.kv.codec.CommandCodec;
import io.kvorum.node.core.kv.model.ArchiveCommand;
import io.kvorum.node.core.kv.model.AuthCommand;
import io.kvorum.node.core.kv.model.AuthRejection;
import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.core.kv.model.CommandCheck;
import io.kvorum.node.core.kv.model.Identity;
import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.kv.model.Quota;
import io.kvorum.node.core.kv.model.ResponseBudget;
import io.kvorum.node.core.kv.model.StandbyCommand;
import io.kvorum.node.core.kv.model.TxnWork;
import io.kvorum.node.core.kv.model.V2Command;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.core.kv.read.TxnDryRun;
import io.kvorum.node.core.replica.Answer;
import io.kvorum.node.core.replica.Request;
import io.kvorum.node.core.replica.RequestIds;
import io.kvorum.node.net.limits.RequestLimit;
import io.kvorum.node.net.users.ManagedUsers;
import io.kvorum.node.server.api.Backend;
import io.kvorum.node.server.api.Readers;
import io.kvorum.node.server.api.UnaryCall;
import io.kvorum.node.server.pipeline.PendingCall;
import io.kvorum.node.server.pipeline.scheduling.Allowance;
import io.kvorum.node.server.pipeline.scheduling.WriteCost;
import io.kvorum.node.server.pipeline.scheduling.WriteScheduler;
import io.kvorum.node.server.status.RaftStatus;
import io.kvorum.node.transport.limits.ClientMemory;
import io.kvorum.node.transport.limits.Machine;
import io.kvorum.node.transport.limits.QueuedWork;
import io.kvorum.node.transport.logging.Protection;
import io.kvorum.node.transport.rpc.ApiError;
import io.kvorum.node.transport.rpc.ApiErrors;
import io.kvorum.node.transport.rpc.CallAudit;
import io.kvorum.node.transport.rpc.ClientIdentity;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/// Takes every client's write from its service to Raft, through the states of [State].
///
/// A write takes effect at most once. It is proposed again only after two answers, and both prove
/// that it has had no effect: Raft had no room for it, or auth was enabled while it was on its way
/// without a user.
public final class WriteAdmission {

  private static final int MAX_ADDITION_BYTES = 64 << 10;

  private final Machine machine;
  private final RequestLimit requests;

  /// Users and roles are always in memory, and a change copies their maps.
  private final long maxAccountsBytes;

  /// New users and roles end here. A rotation or a narrower prefix adds before it deletes, and gets
  /// the rest.
  private final long maxNewAccountsBytes;

  private final Backend backend;
  private final RaftStatus raft;
  private final RequestIds ids;
  private final int maxRequestBytes;
  private final Space space;
  private final BooleanSupplier standby;
  private final WriteScheduler<Write> scheduler;
  private volatile boolean isDraining;

  /// Decides whether the store has room for a command.
  public interface Space {
    long quotaBytes();

    @Nullable ApiError rejection(Command command);

    /// The same for a write that counts this much against the quota.
    @Nullable ApiError rejection(long cost);

    /// Whether the command deletes keys while the disk has no room to delete all.
    boolean mustCharge(Command command);

    /// Reads the keys that it deletes, and takes the room for them if there is enough.
    boolean maybeCharge(Object owner, Command command, ReadView view);
  }

  /// Where a write is. One thread at a time moves it on.
  private enum State {
    /// Its caller, its size and the free space are checked.
    CHECKING,
    /// It waits for a reader thread, for a [TxnDryRun] or because its cost needs the disk.
    MEASURING,
    /// It waits for its turn in the [WriteScheduler].
    QUEUED,
    /// Raft has it, and will answer once.
    PROPOSED,
    ANSWERED;

    boolean mayFollow(State before) {
      return switch (this) {
        case CHECKING -> before == PROPOSED;
        case MEASURING -> before == CHECKING;
        case QUEUED -> before == CHECKING || before == MEASURING || before == PROPOSED;
        case PROPOSED -> before == QUEUED;
        case ANSWERED -> before != ANSWERED;
      };
    }
  }

  public WriteAdmission(
      Backend backend,
      RaftStatus raft,
      RequestIds ids,
      int maxRequestBytes,
      Space space,
      BooleanSupplier standby) {
    machine = backend.memory().machine();
    requests = machine.requests();
    maxAccountsBytes = machine.heap().accountBytes();
    maxNewAccountsBytes = maxAccountsBytes / 5 * 4;
    this.backend = backend;
    this.raft = raft;
    this.ids = ids;
    this.maxRequestBytes = maxRequestBytes;
    this.space = space;
    this.standby = standby;
    // The quota does not count writes in flight, so they may exceed it by their windows.
    scheduler =
        new WriteScheduler<>(
            Math.min(machine.heap().raftBytes(), space.quotaBytes() / 2), machine.protections());
  }

  /// Proposes the command on behalf of the call's caller, or rejects it. Permissions are checked
  /// when the command is applied.
  public void propose(Command command, UnaryCall<?> call) {
    new Write(call, call.scope.audit()).identify(command);
  }

  /// Proposes a command that needs no identity. A standby takes logins and its source's changes.
  public void admit(Command command, UnaryCall<?> call) {
    if (command instanceof V2Command && standby.getAsBoolean()) {
      call.fail(ApiError.STANDBY);
    } else {
      // A login may be repeated or forwarded, so only its end tells its outcome.
      new Write(
              call,
              command instanceof AuthCommand.Authenticate ? CallAudit.NONE : call.scope.audit())
          .check(command);
    }
  }

  /// Called every [WriteScheduler#TICK_MILLIS], unless it [#isIdle].
  ///
  /// @param writtenBytes what all members have stored since the last tick
  /// @param isFull whether the writes that wait for space will get none
  public void tick(Allowance allowance, long writtenBytes, boolean isFull) {
    scheduler
        .removeIf(
            ticket -> !ticket.write.call.isOpen() || (isFull && ticket.cost.storedBytes() > 0))
        .forEach(write -> write.fail(ApiError.NO_SPACE));
    boolean isServing = raft.leaderId() != 0 && !isDraining;
    proposeAll(scheduler.tick(allowance, writtenBytes, isServing));
  }

  /// Whether the next tick may come late.
  public boolean isIdle() {
    return scheduler.isIdle();
  }

  /// Ends the writes that wait for their turn. None of them will be applied.
  public void timeOutAll() {
    scheduler.removeIf(_ -> true).forEach(write -> write.fail(ApiError.DEADLINE_EXCEEDED));
  }

  /// Lets the waiting writes pass after the last tick, so that they get an answer.
  public void drain() {
    isDraining = true;
    tick(Allowance.UNLIMITED, 0, false);
  }

  private void proposeAll(List<Write> started) {
    List<Write> next = started;
    while (!next.isEmpty()) {
      var successors = new ArrayList<Write>();
      for (Write write : next) {
        ApiError rejection = write.rejectionAtDequeue();
        if (rejection != null) {
          successors.addAll(scheduler.finish(write.ticket(), 0, 0));
          write.fail(rejection);
        } else {
          write.propose();
        }
      }
      next = successors;
    }
  }

  private final class Write extends PendingCall {
    private final UnaryCall<?> call;
    private final CallAudit audit;
    private State state = State.CHECKING;

    /// Only the encoding is kept. Small operations take far more memory when they are parsed.
    private byte[] entry = {};

    private WriteScheduler.@Nullable Ticket<Write> ticket;
    private @Nullable QueuedWork queued;

    /// Retained if the response was omitted. A later view may have compacted what the write saw.
    private @Nullable ReadView viewOfBatch;

    /// Whether the entry names no caller, because auth was disabled.
    private boolean isUnnamed;

    private long quotaCost;
    private long storedBytes;
    private long copiedBytes;

    /// Until when it may find the pool or Raft full; 0 before the first time.
    private long deadlineNanos;

    Write(UnaryCall<?> call, CallAudit audit) {
      super(call.eventLoop());
      this.call = call;
      this.audit = audit;
    }

    void identify(Command command) {
      ClientIdentity.Credentials credentials = call.scope.credentials();
      isUnnamed = false;
      // A store never becomes a standby, so one that is open here is open when this is applied.
      if (standby.getAsBoolean() && !leavesCopyAlone(command, credentials)) {
        fail(ApiError.STANDBY);
      } else if (!backend.accounts().enabled()) {
        isUnnamed = true;
        check(command);
      } else if (!(credentials.caller() instanceof ClientIdentity.Known(Identity identity, _))) {
        fail(ApiError.INVALID_AUTH_TOKEN);
      } else if (identity.equals(Identity.NOBODY)) {
        fail(ApiError.USER_EMPTY);
      } else {
        check(new Command.OnBehalf(identity, command));
      }
    }

    void check(Command command) {
      quotaCost = Quota.cost(command);
      ApiError rejection = space.rejection(command);
      rejection = rejection == null ? encode(command) : rejection;
      if (rejection != null) {
        fail(rejection);
      } else if (inner(command) instanceof Command.Txn txn && TxnDryRun.isNeeded(txn)) {
        measureOn(backend.slowReaders());
      } else if (!space.mustCharge(inner(command)) && maybeEstimate(inner(command))) {
        enqueue();
      } else {
        measureOn(backend.diskReaders());
      }
    }

    /// Makes the entry, or returns the limit that the command exceeds.
    private @Nullable ApiError encode(Command command) {
      Command inner = inner(command);
      long fitting = requests.bytesAmong(raft.cluster().members().size());
      // Encoding makes one more copy, and every member parses the entry.
      if ((inner instanceof Command.Txn txn && TxnWork.of(txn).bytes() > fitting)
          || (inner instanceof Command.Put put && put.value().length() > fitting)) {
        return recorded(ApiError.REQUEST_TOO_LARGE);
      }
      entry = CommandCodec.encode(ids.next(), command);
      if (requestBytesOf(inner, entry) > Math.min(maxRequestBytes, fitting)) {
        return fitting < maxRequestBytes
            ? recorded(ApiError.REQUEST_TOO_LARGE)
            : ApiError.REQUEST_TOO_LARGE;
      }
      if (CommandCheck.storesLongKey(inner)) {
        return recorded(ApiError.KEY_TOO_LONG);
      }
      return entry.length > MAX_ADDITION_BYTES && backend.accounts().wouldGrow(inner)
          ? recorded(ApiError.REQUEST_TOO_LARGE)
          : null;
    }

    /// Counts a rejection by another limit than `--max-request-bytes`, which etcd has too.
    private ApiError recorded(ApiError error) {
      machine.protections().record(Protection.REQUEST_SIZE, call.flow(), error.text());
      return error;
    }

    private boolean maybeEstimate(Command command) {
      if (command instanceof Command.Put put && !put.ignoreValue() && !put.previousWanted()) {
        var cost = new WriteCost(WriteCost.Kind.storing(quotaCost), entry.length, quotaCost, 0, 0);
        ticket = new WriteScheduler.Ticket<>(this, call.flow(), cost);
        return true;
      }
      try (ReadView view = backend.retainView()) {
        estimate(command, view);
        return true;
      } catch (RuntimeException | Invariant.Violation _) {
        // Usually the read would wait. Any other failure happens again on the reader, and ends the
        // call.
        return false;
      }
    }

    private void estimate(Command command, ReadView view) {
      WriteCost cost = WriteCost.of(command, entry.length, view, state == State.MEASURING);
      ticket = new WriteScheduler.Ticket<>(this, call.flow(), cost);
    }

    private void measureOn(Readers readers) {
      enter(State.MEASURING);
      if (!call.maybeQueue(readers, entry.length, this::measure, this::failMeasuring)) {
        enter(State.ANSWERED);
      }
    }

    private void measure() {
      if (maybeAbandon()) {
        return;
      }
      ApiError rejection;
      try (ReadView view = backend.retainView()) {
        rejection = measure(CommandCodec.decode(entry), view);
      }
      if (rejection == null) {
        enqueueIfOpen();
      } else {
        fail(rejection);
      }
    }

    private void failMeasuring(ApiError error) {
      Invariant.check(state == State.MEASURING, "of a write, only the reads may fail", state);
      fail(error);
    }

    /// Estimates the write's cost, or returns why it is rejected.
    private @Nullable ApiError measure(Command named, ReadView view) {
      Command command = inner(named);
      Identity user =
          named instanceof Command.OnBehalf(Identity caller, _) ? caller : Identity.CLUSTER;
      Access access = Access.of(view.accounts(), user);
      // Permissions are checked later. This only keeps callers from taking others' time or room.
      boolean isCharged = space.mustCharge(command);
      AuthRejection denial = isCharged ? access.command(command, view) : access.anyUser();
      if (denial != null) {
        return ApiErrors.of(denial);
      }
      if (command instanceof Command.Txn txn && TxnDryRun.isNeeded(txn)) {
        if (access.keysOf(txn) != null) {
          bindTo(view.accounts(), user, txn);
        } else if (TxnDryRun.isTooMuchWork(txn, view)) {
          return ApiError.TOO_MUCH_WORK;
        }
      }
      if (isCharged && !space.maybeCharge(group(), command, view)) {
        return ApiError.DELETION_TOO_LARGE;
      }
      estimate(command, view);
      return null;
    }

    /// A dry run must not read what its caller may not, because its duration tells about those
    /// keys. But this member may not have applied a new permission yet. So the transaction is
    /// proposed in a form that cannot run: these accounts deny it, and later ones tell its client
    /// to try again, as etcd's do.
    private void bindTo(Accounts denying, Identity user, Command.Txn txn) {
      var bound = new Identity(user.user(), Math.min(user.authRevision(), denying.revision()));
      entry = CommandCodec.encode(CommandCodec.requestId(entry), new Command.OnBehalf(bound, txn));
    }

    private void enqueueIfOpen() {
      if (!maybeAbandon()) {
        enqueue();
      }
    }

    private void enqueue() {
      queued = call.scope.maybeQueue(entry.length);
      if (queued == null) {
        if (mayWait()) {
          call.scope.connection().retry(this::enqueueIfOpen);
        } else {
          answer(new Answer.TooManyRequests());
        }
        return;
      }
      enter(State.QUEUED);
      switch (scheduler.offer(ticket())) {
        case STARTS -> proposeAll(List.of(this));
        case WAITS_IN_QUEUE -> {}
        case WAITS_FOR_SPACE ->
            machine
                .protections()
                .record(Protection.SPACE_WAIT, call.flow(), "a write waits for space");
      }
    }

    /// The writes ahead of it may have used up the room that it found on arrival.
    @Nullable ApiError rejectionAtDequeue() {
      if (!call.isOpen()) {
        return ApiError.DEADLINE_EXCEEDED;
      }
      return exceedsAccounts() ? ApiError.TOO_MANY_ACCOUNTS : space.rejection(quotaCost);
    }

    private boolean exceedsAccounts() {
      if (ticket().cost.kind() != WriteCost.Kind.ACCOUNTS) {
        return false;
      }
      long bytes = backend.accounts().bytes();
      return bytes > maxNewAccountsBytes
          && CommandCodec.read(entry) instanceof CommandCodec.Content.Valid(Command command)
          && (bytes > maxAccountsBytes || Accounts.addsAccount(inner(command)))
          && !opensMembers(inner(command));
    }

    /// A store whose accounts are full must open too.
    private static boolean opensMembers(Command command) {
      return command instanceof AuthCommand.SetOwner(String role, _)
          && role.equals(ManagedUsers.AGREED_ROLE);
    }

    void propose() {
      enter(State.PROPOSED);
      audit.mayTakeEffect();
      backend.submit(Request.Proposal.of(CommandCodec.requestId(entry), entry, this));
    }

    @Override
    protected Object group() {
      return call.flow().group();
    }

    @Override
    protected void stored(long bytes, long copied) {
      copiedBytes = copied;
      storedBytes = bytes;
    }

    @Override
    protected @Nullable ResponseBudget beginResponse() {
      return call.beginResponse(entry);
    }

    @Override
    protected void responseOmitted() {
      viewOfBatch = backend.retainView();
    }

    @Override
    protected void answered(Answer answer) {
      if (answer instanceof Answer.TooManyRequests && mayWait()) {
        enter(State.QUEUED);
        scheduler.requeue(ticket());
        return;
      }
      // A write that has timed out may still be applied.
      long stored = answer instanceof Answer.TimedOut ? ticket().cost.storedBytes() : storedBytes;
      proposeAll(scheduler.finish(ticket(), stored, copiedBytes));
      if (isUnnamed
          && answer instanceof Answer.Applied(Outcome.Unauthorized(AuthRejection reason))
          && reason == AuthRejection.USER_EMPTY
          && backend.accounts().enabled()) {
        enter(State.CHECKING);
        identify(CommandCodec.decode(entry));
      } else {
        answer(answer);
      }
    }

    private boolean mayWait() {
      long now = System.nanoTime();
      deadlineNanos = deadlineNanos == 0 ? now + ClientMemory.MAX_WAIT.toNanos() : deadlineNanos;
      return !isDraining && now - deadlineNanos < 0;
    }

    private void answer(Answer answer) {
      enter(State.ANSWERED);
      audit.answered(entry, answer);
      if (answer instanceof Answer.Applied(Outcome.ResponseOmitted applied)) {
        call.respondLate(entry, applied, Objects.requireNonNull(viewOfBatch));
      } else {
        call.completeWith(answer);
      }
    }

    void fail(ApiError error) {
      Invariant.check(state != State.PROPOSED, "only Raft answers a proposed write");
      enter(State.ANSWERED);
      audit.answered(call.isOpen() ? error.status() : Status.CANCELLED);
      call.fail(error);
    }

    /// Ends the write if its client has left.
    private boolean maybeAbandon() {
      if (call.isOpen()) {
        return false;
      }
      enter(State.ANSWERED);
      audit.answered(Status.CANCELLED);
      call.memory.close();
      return true;
    }

    private void enter(State next) {
      Invariant.check(next.mayFollow(state), "a write goes through its states in order", next);
      state = next;
      if (queued != null && next != State.QUEUED && next != State.PROPOSED) {
        queued.close();
        queued = null;
      }
    }

    WriteScheduler.Ticket<Write> ticket() {
      return Objects.requireNonNull(ticket);
    }
  }

  private static Command inner(Command command) {
    return command instanceof Command.OnBehalf(_, Command asked) ? asked : command;
  }

  /// A standby takes many of the source's requests in one. It rejects a value that its own clients
  /// could not write after the cut-over. API v2 limits its forms instead.
  private static int requestBytesOf(Command command, byte[] entry) {
    return switch (command) {
      case StandbyCommand copy ->
          copy.changes().stream()
              .mapToInt(kv -> kv.key().length() + kv.value().length())
              .max()
              .orElse(0);
      case V2Command _ -> 0;
      case Command _ -> entry.length;
    };
  }

  private static boolean leavesCopyAlone(Command command, ClientIdentity.Credentials credentials) {
    return command instanceof Command.AlarmRequest
        || command instanceof ArchiveCommand
        || (command instanceof Command.Compact
            && credentials.caller() instanceof ClientIdentity.Known(Identity caller, _)
            && caller.isCluster());
  }
}
