package io.kvorum.node.server.member;

import io.kvorum.node.datadir.StateHolder;
import io.kvorum.node.server.config.MemberConfig;
import io.kvorum.node.server.pipeline.LatestView;
import io.kvorum.node.server.pipeline.space.MemberDisk;
import io.kvorum.node.storage.disk.DiskReserve;
import io.kvorum.node.storage.disk.DiskSpace;
import io.kvorum.node.storage.rocksdb.StoreSettings;
import java.util.function.Consumer;

/// A member's data on disk: opens the state and the log, and recovers them.
final class StorageComponents {
  final DiskReserve reserve;
  final StateHolder stateHolder;
  final MemberRecovery.Recovered recovered;
  final MemberDisk disk;
  final LatestView views;

  StorageComponents(MemberConfig config, Consumer<Throwable> failed) {
    long heapBytes = Runtime.getRuntime().maxMemory();
    reserve =
        new DiskReserve(
            config.directories().state().resolveSibling("RESERVE"), config.directories().state());
    reserve.makeRoomForStart();
    StoreSettings settings =
        StoreSettings.forMember(config.memoryRequestBytes(), heapBytes)
            .onDisk(DiskSpace.of(config.directories().state()).totalBytes(), reserve::makeRoomFor);
    stateHolder = new StateHolder(config.directories().state(), settings, failed::accept);
    recovered = recover(config, stateHolder, reserve);
    disk = new MemberDisk(config.directories(), stateHolder, reserve);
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
    if (graceful) {
      stateHolder.current().store().flush();
    }
    stateHolder.close();
  }
}
