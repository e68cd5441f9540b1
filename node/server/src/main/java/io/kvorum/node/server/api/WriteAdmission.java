package io.kvorum.node.server.api;

import io.kvorum.node.core.kv.auth.Accounts;
import io.kvorum.node.core.kv.codec.CommandCodec;
import io.kvorum.node.core.kv.model.ArchiveCommand;
import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.core.kv.model.CommandCheck;
import io.kvorum.node.core.kv.model.Identity;
import io.kvorum.node.core.kv.model.StandbyCommand;
import io.kvorum.node.core.kv.model.TxnWork;
import io.kvorum.node.core.replica.Answer;
import io.kvorum.node.core.replica.Request;
import io.kvorum.node.core.replica.RequestIds;
import io.kvorum.node.net.limits.RequestLimit;
import io.kvorum.node.runtime.rpc.ApiError;
import io.kvorum.node.server.stage.PendingCall;
import java.util.concurrent.Semaphore;
import java.util.function.BooleanSupplier;

/// Checks a command against the limits on sizes and the free space, then proposes it.
public final class WriteAdmission {
  /// Users and roles are always in memory, and a change copies their maps.
  private static final long MAX_ACCOUNTS_BYTES = Runtime.getRuntime().maxMemory() / 8;

  /// New users and roles end here. A rotation or a narrower prefix adds before it deletes, and gets
  /// the rest.
  private static final long MAX_NEW_ACCOUNTS_BYTES = Runtime.getRuntime().maxMemory() / 10;

  /// Additions that are under way do not count as accounts yet, so they are few and small.
  private static final int MAX_ADDITIONS = 8;

  private static final int MAX_ADDITION_BYTES = 64 << 10;

  private final Semaphore additions = new Semaphore(MAX_ADDITIONS);
  private final Backend backend;
  private final RequestIds ids;
  private final int maxRequestBytes;
  private final Space space;
  private final BooleanSupplier standby;

  /// Decides whether and when the store has room for a command.
  public interface Space {
    /// Runs `proceed`, now or later on another thread, or else fails the call.
    void whenRoomFor(Command command, UnaryCall<?> call, Runnable proceed);
  }

  public WriteAdmission(
      Backend backend, RequestIds ids, int maxRequestBytes, Space space, BooleanSupplier standby) {
    this.standby = standby;
    this.space = space;
    this.backend = backend;
    this.ids = ids;
    this.maxRequestBytes = maxRequestBytes;
  }

  /// Proposes the command for the current call, or rejects it.
  public void propose(Command command, UnaryCall<?> call) {
    propose(command, ClientIdentity.Credentials.current(), call);
  }

  /// Proposes the command on behalf of a caller, or rejects it. Permissions are checked when the
  /// command is applied.
  public void propose(Command command, ClientIdentity.Credentials credentials, UnaryCall<?> call) {
    // A store never becomes a standby, so one that is open here is open when this is applied.
    if (standby.getAsBoolean() && !leavesCopyAlone(command, credentials)) {
      call.fail(ApiError.STANDBY);
      return;
    }
    if (!backend.accounts().enabled()) {
      call.ifAuthBegins = () -> propose(command, credentials, call);
      admit(command, call);
      return;
    }
    switch (credentials.caller()) {
      case ClientIdentity.BadToken _ -> call.fail(ApiError.INVALID_AUTH_TOKEN);
      case ClientIdentity.Known(Identity identity, _) -> {
        if (identity.equals(Identity.NOBODY)) {
          call.fail(ApiError.USER_EMPTY);
        } else {
          admit(new Command.OnBehalf(identity, command), call);
        }
      }
    }
  }

  /// Proposes a command that needs no identity.
  public void admit(Command command, UnaryCall<?> call) {
    call.submit(() -> space.whenRoomFor(command, call, () -> submit(command, call)));
  }

  private void submit(Command command, UnaryCall<?> call) {
    Command inner = command instanceof Command.OnBehalf(_, Command asked) ? asked : command;
    long fitting = RequestLimit.OF_PROCESS.bytesAmong(backend.cluster().members().size());
    // Encoding makes two more copies. Small operations take far more memory than their encoding.
    if ((inner instanceof Command.Txn txn && TxnWork.of(txn).bytes() > fitting)
        || (inner instanceof Command.Put put && put.value().length() > fitting)) {
      call.fail(ApiError.REQUEST_TOO_LARGE);
      return;
    }
    long id = ids.next();
    byte[] encoded = CommandCodec.encode(id, command);
    if (requestBytes(command, encoded) > Math.min(maxRequestBytes, fitting)) {
      call.fail(ApiError.REQUEST_TOO_LARGE);
    } else if (CommandCheck.storesLongKey(inner)) {
      call.fail(ApiError.KEY_TOO_LONG);
    } else if (backend.accounts().wouldGrow(inner)) {
      submitAddition(
          id,
          encoded,
          Accounts.addsAccount(inner) ? MAX_NEW_ACCOUNTS_BYTES : MAX_ACCOUNTS_BYTES,
          call);
    } else {
      backend.submit(Request.Proposal.of(id, encoded, call));
    }
  }

  private void submitAddition(long id, byte[] encoded, long maxBytes, UnaryCall<?> call) {
    if (encoded.length > MAX_ADDITION_BYTES) {
      call.fail(ApiError.REQUEST_TOO_LARGE);
    } else if (!additions.tryAcquire()) {
      call.retry();
    } else if (backend.accounts().bytes() > maxBytes) {
      additions.release();
      call.fail(ApiError.TOO_MANY_ACCOUNTS);
    } else {
      var proposer =
          new PendingCall() {
            @Override
            protected void answered(Answer answer) {
              additions.release();
              call.home().execute(() -> call.completeWith(answer));
            }
          };
      backend.submit(Request.Proposal.of(id, encoded, proposer));
    }
  }

  /// A standby takes many of the source's requests in one. It rejects a value that its own clients
  /// could not write after the cut-over.
  private static int requestBytes(Command command, byte[] encoded) {
    return command instanceof Command.OnBehalf(_, StandbyCommand copy)
        ? copy.changes().stream()
            .mapToInt(kv -> kv.key().length() + kv.value().length())
            .max()
            .orElse(0)
        : encoded.length;
  }

  private static boolean leavesCopyAlone(Command command, ClientIdentity.Credentials credentials) {
    return command instanceof Command.AlarmRequest
        || command instanceof ArchiveCommand
        || (command instanceof Command.Compact
            && credentials.caller() instanceof ClientIdentity.Known(Identity caller, _)
            && caller.isCluster());
  }
}
