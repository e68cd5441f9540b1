package io.kvorum.node.server.member;

import io.kvorum.node.config.StartFailure;
import io.kvorum.node.core.kv.apply.KvStateMachine;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.core.log.DamagedLogException;
import io.kvorum.node.core.log.Log;
import io.kvorum.node.core.log.LogAlignment;
import io.kvorum.node.core.log.LogIdentity;
import io.kvorum.node.core.log.LogOptions;
import io.kvorum.node.core.raft.HardState;
import io.kvorum.node.core.raft.LogPosition;
import io.kvorum.node.core.raft.Restored;
import io.kvorum.node.core.replica.Cluster;
import io.kvorum.node.core.replica.Lineage;
import io.kvorum.node.core.replica.StateOrigin;
import io.kvorum.node.datadir.InitialState;
import io.kvorum.node.datadir.StateHolder;
import io.kvorum.node.net.limits.OversizedEntries;
import io.kvorum.node.server.config.MemberConfig;
import io.kvorum.node.server.config.MemberConfig.BootstrapMode;
import io.kvorum.node.storage.disk.DiskReserve;
import io.kvorum.node.storage.log.DiskLog;
import io.kvorum.node.storage.log.SegmentDirectory;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Recovers a member's state and log at start, wherever the previous process crashed.
///
/// A new cluster starts as if all members had restored the same snapshot at term 1, index 1, which
/// holds only the member list. Each step of that is idempotent. [LogAlignment] defines how log and
/// state must match.
final class MemberRecovery {
  private static final Logger LOG = LoggerFactory.getLogger(MemberRecovery.class);

  private MemberRecovery() {}

  /// The recovered log and state.
  record Recovered(
      DiskLog log, Restored restored, Cluster cluster, Lineage lineage, int featureLevel) {}

  static Recovered recover(MemberConfig config, StateHolder stateHolder, DiskReserve reserve) {
    KvStateMachine kv = stateHolder.current().kv();
    if (config.bootstrapMode() instanceof BootstrapMode.NewCluster found
        && kv.appliedIndex() == 0) {
      InitialState.bootstrap(kv, stateHolder.current().store(), found.members(), StateOrigin.EMPTY);
    }
    DiskLog log = openLog(config, kv, reserve);
    try (ReadView view = kv.view()) {
      HardState hardState = alignLog(config, log.log(), stateHolder);
      log.log().forgetOversized(kv.appliedIndex(), config.machine().requests().replicatedBytes());
      Cluster cluster = StateHolder.cluster(view);
      long largest = log.log().largestRecoveredBytes(kv.appliedIndex());
      if (largest > config.machine().requests().bytesAmong(cluster.members().size())) {
        OversizedEntries.expect(largest);
      }
      if (config.bootstrapMode() instanceof BootstrapMode.Resume(boolean alone) && alone) {
        hardState =
            new SingleMemberRecovery(config, log.log())
                .claim(kv.appliedIndex(), cluster, hardState);
      } else {
        rejectLoneMember(config, cluster, log.log(), kv.appliedIndex());
      }
      var restored =
          new Restored(
              hardState,
              new LogPosition(kv.appliedTerm(), kv.appliedIndex()),
              cluster.membership());
      return new Recovered(log, restored, cluster, Lineage.of(view), view.featureLevel());
    } catch (RuntimeException | Error unusable) {
      log.stopMaintenance();
      throw unusable;
    }
  }

  /// After a crash, only the log may know that the cluster has grown or that the member has moved.
  private static void rejectLoneMember(
      MemberConfig config, Cluster cluster, Log log, long applied) {
    Optional<StartFailure> objection =
        LoneMember.objection(config.identity(), cluster, config.listedMembers());
    if (objection.isPresent() && SingleMemberRecovery.changesAfter(log, applied).isEmpty()) {
      throw objection.get();
    }
  }

  private static DiskLog openLog(MemberConfig config, KvStateMachine kv, DiskReserve reserve) {
    var files = new SegmentDirectory(config.directories().log(), reserve::awaitRoom);
    var options = LogOptions.forDisk(DiskReserve.diskOf(config.directories().log()));
    var identity = new LogIdentity(config.identity().clusterId(), config.identity().memberId());
    if (DiskLog.isIn(config.directories().log())) {
      return DiskLog.open(files, options, identity);
    }
    if (config.bootstrapMode() instanceof BootstrapMode.Resume
        || kv.appliedIndex() > InitialState.BOOTSTRAPPED.index()) {
      throw new DamagedLogException(config.directories().log().toString(), 0, "there is no log");
    }
    return DiskLog.create(
        files, options, identity, new LogPosition(kv.appliedTerm(), kv.appliedIndex()));
  }

  private static HardState alignLog(MemberConfig config, Log log, StateHolder stateHolder) {
    var found = log.recovered();
    found
        .tornTail()
        .ifPresent(torn ->
            LOG.info(
                "truncated an incomplete write at the end of {} (offset {})",
                torn.path(),
                torn.offset()));
    KvStateMachine kv = stateHolder.current().kv();
    var applied = new LogPosition(kv.appliedTerm(), kv.appliedIndex());
    Optional<LogPosition> installed = stateHolder.installedAt();
    HardState hardState =
        LogAlignment.align(
            log, config.directories().log().toString(), applied, installed.orElse(null));
    if (installed.isPresent()) {
      LOG.info("a snapshot at {} was installed; the log restarts after it", installed.get());
      stateHolder.logFollows(installed.get());
    }
    return hardState;
  }
}
