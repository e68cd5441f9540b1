package io.kvorum.node.server.api.lease;

import io.kvorum.node.core.kv.codec.CommandCodec;
import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.core.kv.model.Identity;
import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.lease.Lessor;
import io.kvorum.node.core.replica.Answer;
import io.kvorum.node.core.replica.Request;
import io.kvorum.node.core.replica.RequestIds;
import io.kvorum.node.server.api.Backend;
import io.kvorum.node.server.api.audit.AuditLog;
import io.kvorum.node.server.pipeline.LatestView;
import io.kvorum.node.server.pipeline.PendingCall;
import io.kvorum.node.server.pipeline.RaftStage;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;

/// Ticks the lessor on the Raft loop and proposes what is due.
///
/// When the lessor is not sure that it still leads, the driver confirms that with a quorum. This
/// also releases waiting renewals.
public final class LeaseDriver {
  private final RaftStage raftStage;
  private final Lessor lessor;
  private final RequestIds ids;
  private final LatestView views;
  private final Backend backend;
  private final BiConsumer<Command, Runnable> ifDiskHasRoom;
  private final BooleanSupplier rejectsClients;

  public LeaseDriver(
      RaftStage raftStage,
      Lessor lessor,
      RequestIds ids,
      LatestView views,
      Backend backend,
      BiConsumer<Command, Runnable> ifDiskHasRoom,
      BooleanSupplier rejectsClients) {
    this.raftStage = raftStage;
    this.lessor = lessor;
    this.ids = ids;
    this.views = views;
    this.backend = backend;
    this.ifDiskHasRoom = ifDiskHasRoom;
    this.rejectsClients = rejectsClients;
  }

  /// Call it every [Lessor#TICK_NANOS].
  public void tick() {
    long nowNanos = backend.memory().machine().nanos();
    if (rejectsClients.getAsBoolean()) {
      lessor.postpone(nowNanos);
    }
    switch (lessor.tick(nowNanos)) {
      case Lessor.Tick.Idle _ -> {}
      case Lessor.Tick.Unsure _ -> confirm();
      case Lessor.Tick.Due due -> propose(due);
    }
  }

  private void confirm() {
    raftStage.submit(
        new Request.ReadIndex(
            new PendingCall() {
              @Override
              protected void answered(Answer answer) {
                lessor.leadershipChecked();
              }
            }));
  }

  private void propose(Lessor.Tick.Due due) {
    for (Command command : due.commands()) {
      long id = ids.next();
      byte[] encoded = CommandCodec.encode(id, proposed(command));
      var proposal = new Request.Proposal(id, encoded, due.term(), recorded(command));
      ifDiskHasRoom.accept(command, () -> raftStage.submit(proposal));
    }
  }

  /// Proposes revocations as the cluster, because anonymous ones are rejected while auth is
  /// enabled.
  private Command proposed(Command command) {
    return command instanceof Command.LeaseRevoke && views.accounts().enabled()
        ? new Command.OnBehalf(Identity.CLUSTER, command)
        : command;
  }

  /// Counts and records an expiry. A failed proposal becomes due again.
  private PendingCall recorded(Command command) {
    return new PendingCall() {
      @Override
      protected void answered(Answer answer) {
        if (answer instanceof Answer.Applied(Outcome.LeaseRevoked _)) {
          backend.counters().leasesExpired.increment();
        }
        AuditLog audit = backend.audit();
        if (audit != null && command instanceof Command.LeaseRevoke revoke) {
          audit.expired(revoke, answer);
        }
      }
    };
  }
}
