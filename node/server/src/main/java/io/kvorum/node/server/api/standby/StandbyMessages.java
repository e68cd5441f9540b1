package io.kvorum.node.server.api.standby;

import io.kvorum.node.core.kv.auth.OperatorRoles;
import io.kvorum.node.core.kv.model.Alarm;
import io.kvorum.node.core.kv.model.AuthCommand;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.core.kv.model.KeyValue;
import io.kvorum.node.core.kv.model.Lease;
import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.kv.model.Standby;
import io.kvorum.node.core.kv.model.StandbyCommand;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.datadir.StandbyRecords;
import io.kvorum.node.etcdformat.AccountRows;
import io.kvorum.node.proto.auth.Role;
import io.kvorum.node.proto.auth.User;
import io.kvorum.node.proto.standby.CopiedAccounts;
import io.kvorum.node.proto.standby.CopiedPart;
import io.kvorum.node.proto.standby.StandbyRecord;
import io.kvorum.node.proto.standby.StandbyRecord.Phase;
import io.kvorum.node.proto.standby.StandbyState;
import io.kvorum.node.proto.standby.UpdateStandbyRequest;
import io.kvorum.node.proto.standby.UpdateStandbyResponse;
import io.kvorum.node.standby.Phases;
import java.util.ArrayList;
import java.util.Optional;

/// Translates between the Standby service and the state machine.
public final class StandbyMessages {
  /// An entry repeats a name for each of its grants, and must still fit in a message to a peer.
  private static final long MAX_NAME_BYTES = 8 << 20;

  /// As many as a StoreCluster may list.
  private static final int MAX_TENANTS = 1_000;

  private StandbyMessages() {}

  /// Whether this store must not become a fenced source, because its own source still takes writes
  /// or renews leases. `migrate fence` is the way back to that source, so DRAINING takes it.
  public static boolean rejectsFence(Standby standby, Command.AlarmRequest request) {
    return request.action() == Alarm.Action.ACTIVATE
        && Phases.isFence(request.memberId())
        && standby.mode() != Standby.Mode.OPEN
        && (standby.closed() || request.memberId() != Phases.fence(0));
  }

  static StandbyState state(long clusterId, ReadView view, boolean withLeases) {
    Standby standby = view.standby();
    StandbyState.Builder state =
        StandbyState.newBuilder()
            .setClusterId(clusterId)
            .setVersion(standby.version())
            .setRevision(view.revision())
            .setCompactRevision(view.compactRevision())
            .setHasAlarm(!view.alarms().isEmpty())
            .setAuthEnabled(view.accounts().enabled())
            .setAuthRevision(view.accounts().revision())
            .setRecord(StandbyRecords.record(standby));
    if (standby.mode() == Standby.Mode.OPEN) {
      state.getRecordBuilder().setPhase(Phase.OPEN);
    }
    view.accounts().roles().stream()
        .filter(role -> role.name().startsWith(OperatorRoles.TENANT))
        .limit(MAX_TENANTS)
        .forEach(role -> state.addTenants(role.name().substring(OperatorRoles.TENANT.length())));
    if (withLeases) {
      (standby.closed() ? view.leases() : view.pinnedLeases())
          .forEach(lease -> state.putLeases(lease.id(), lease.ttlSeconds()));
      state.getLeasesMap().keySet().stream()
          .filter(id -> !view.allAttached(id, _ -> false))
          .forEach(state::addLeasesWithKeys);
    }
    return state.build();
  }

  /// Returns nothing if the request is not for this state. The state machine checks the version
  /// again, so the record is still this one when the command takes effect.
  ///
  /// @throws IllegalArgumentException if the record does not allow the update
  static Optional<Command> command(
      StandbyState state, UpdateStandbyRequest request, long unixMillis) {
    StandbyRecord record = state.getRecord();
    if (request.getClusterId() != state.getClusterId()
        || request.getVersion() != state.getVersion()
        || record.getPhase() == Phase.OPEN) {
      return Optional.empty();
    }
    if (request.getRecord().getSource().getRevision() > KeyValue.MAX_IMPORTED_REVISION) {
      throw new IllegalArgumentException("the source's revision is too high");
    }
    boolean copies = !Phases.takesWrites(record) && !Phases.isFinal(record.getProblem());
    if (request.hasRecord()
        ? !Phases.allows(record, request.getRecord())
        : !(copies || (request.hasLeases() && Phases.takesWrites(record)))) {
      throw new IllegalArgumentException(
          "a standby in the phase %s does not take this update".formatted(record.getPhase()));
    }
    return Optional.of(
        request.hasCompactRevision()
            ? new Command.Compact(request.getCompactRevision())
            : new StandbyCommand(request.getVersion(), update(state, request, unixMillis)));
  }

  private static StandbyCommand.Update update(
      StandbyState state, UpdateStandbyRequest request, long unixMillis) {
    CopiedAccounts accounts = request.getAccounts();
    return switch (request.getUpdateCase()) {
      case RECORD ->
          new StandbyCommand.Replace(
              mode(request.getRecord()),
              Bytes.wrap(request.getRecord().toByteArray()),
              Phases.bumpTo(state, request.getRecord(), unixMillis));
      case STAGE -> new StandbyCommand.Stage(part(request.getStage()));
      case APPEND -> new StandbyCommand.Append(part(request.getAppend()));
      case ACCOUNTS ->
          new StandbyCommand.SetAccounts(
              accounts.getEnabled(), accounts.getRevision(), part(accounts.getLast()));
      case LEASES ->
          new StandbyCommand.SetLeases(
              request.getLeases().getTtlsMap().entrySet().stream()
                  .map(ttl ->
                      new Lease(ttl.getKey(), Math.min(ttl.getValue(), Lease.MAX_TTL_SECONDS), 0))
                  .toList());
      case COMPACT_REVISION, UPDATE_NOT_SET ->
          throw new IllegalArgumentException("the request has no update");
    };
  }

  private static Standby.Mode mode(StandbyRecord record) {
    if (record.getPhase() == Phase.OPEN) {
      return Standby.Mode.OPEN;
    }
    return Phases.takesWrites(record) ? Standby.Mode.DRAINING : Standby.Mode.CLOSED;
  }

  private static StandbyCommand.Part part(CopiedPart part) {
    requireValid(part);
    var accounts = new ArrayList<AuthCommand>();
    for (User user : part.getUsersList()) {
      String name = AccountRows.name(user.getName());
      accounts.add(
          new AuthCommand.UserAdd(
              name, user.getPassword().toStringUtf8(), user.getOptions().getNoPassword()));
      user.getRolesList().stream()
          .sorted()
          .forEach(role -> accounts.add(new AuthCommand.GrantRole(name, role)));
    }
    for (Role role : part.getRolesList()) {
      String name = AccountRows.name(role.getName());
      accounts.add(new AuthCommand.RoleAdd(name));
      role.getKeyPermissionList()
          .forEach(granted ->
              accounts.add(new AuthCommand.GrantPermission(name, AccountRows.permission(granted))));
    }
    return new StandbyCommand.Part(
        part.getIndex(),
        part.getChangesList().stream()
            .map(kv ->
                new KeyValue(
                    Bytes.wrap(kv.getKey().toByteArray()),
                    kv.getCreateRevision(),
                    kv.getModRevision(),
                    kv.getVersion(),
                    kv.getLease(),
                    Bytes.wrap(kv.getValue().toByteArray())))
            .toList(),
        accounts);
  }

  private static void requireValid(CopiedPart part) {
    long nameBytes =
        part.getUsersList().stream()
                .mapToLong(user -> (long) user.getName().size() * user.getRolesCount())
                .sum()
            + part.getRolesList().stream()
                .mapToLong(role -> (long) role.getName().size() * role.getKeyPermissionCount())
                .sum();
    if (nameBytes > MAX_NAME_BYTES) {
      throw new IllegalArgumentException("the users and roles are too large for one request");
    }
    if (part.getChangesList().stream().anyMatch(change -> change.getKey().isEmpty())) {
      throw new IllegalArgumentException("a change has no key");
    }
  }

  static UpdateStandbyResponse.Result result(Outcome outcome) {
    if (!(outcome instanceof Outcome.StandbyUpdated updated)) {
      return UpdateStandbyResponse.Result.APPLIED;
    }
    return switch (updated.result()) {
      case APPLIED -> UpdateStandbyResponse.Result.APPLIED;
      case CONFLICT -> UpdateStandbyResponse.Result.CONFLICT;
      case MISMATCH -> UpdateStandbyResponse.Result.MISMATCH;
    };
  }
}
