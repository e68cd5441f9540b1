package io.kvorum.node.server.member;

import io.kvorum.node.core.disk.DiskBudget;
import io.kvorum.node.core.health.Health;
import io.kvorum.node.core.raft.MemberId;
import io.kvorum.node.datadir.StateHolder;
import io.kvorum.node.net.limits.HeapBudget;
import io.kvorum.node.server.config.MemberConfig;
import io.kvorum.node.server.pipeline.LatestView;
import io.kvorum.node.server.pipeline.space.MemberDisk;
import io.kvorum.node.storage.disk.DiskReserve;
import io.kvorum.node.storage.rocksdb.StoreSettings;
import java.util.function.Consumer;

/// A member's data on disk: opens the state and the log, and recovers them.
final class StorageComponents {
  final DiskReserve reserve;
  final StateHolder stateHolder;
  final MemberRecovery.Recovered recovered;
  final DiskBudget budget;
  final MemberDisk disk;
  final LatestView views;

  StorageComponents(MemberConfig config, Consumer<Throwable> failed) {
    HeapBudget heap = config.machine().heap();
    reserve =
        new DiskReserve(
            config.directories().state().resolveSibling("RESERVE"),
            config.directories().state(),
            config.directories().log());
    reserve.makeRoomForStart();
    StoreSettings settings =
        StoreSettings.forMember(config.memoryRequestBytes(), heap.heapBytes())
            .onDisk(DiskReserve.diskOf(config.directories().state()), reserve);
    stateHolder = new StateHolder(config.directories().state(), settings, heap, failed::accept);
    recovered = recover(config, stateHolder, reserve);
    budget =
        new DiskBudget(
            new MemberId(config.identity().memberId()),
            Health.periodMillis(config.timing().tickMillis()));
    disk = new MemberDisk(config.directories(), stateHolder, reserve, budget, heap);
    views = new LatestView(stateHolder.current().kv().view());
  }

  private static MemberRecovery.Recovered recover(
      MemberConfig config, StateHolder stateHolder, DiskReserve reserve) {
    try {
      return MemberRecovery.recover(config, stateHolder, reserve);
    } catch (RuntimeException | Error failure) {
      stateHolder.close();
      throw failure;
    }
  }

  void close(boolean graceful) {
    recovered.log().close();
    views.close();
    if (graceful && !budget.isOutOfRoom()) {
      stateHolder.current().store().flush();
    }
    stateHolder.close();
  }
}
