package io.kvorum.node.ctl.migrate;

import io.kvorum.node.ctl.client.RemoteStore;
import io.kvorum.node.ctl.console.CtlFailure;
import io.kvorum.node.proto.etcd.RequestOp;
import io.kvorum.node.proto.mvcc.KeyValue;
import java.io.IOException;
import java.time.Duration;

/// Makes the target hold what the source held at one revision: writes what differs, deletes what
/// the source has not, leaves the rest alone. Done again after an interruption it only does what is
/// left.
final class KeyCopier {

  private final RemoteStore source;
  private final RemoteStore target;
  private final LeaseMirror leases;
  private final ProgressReporter progress;
  private final TxnPipeline lane;
  private final TxnBatch batch;
  private long seen;
  private long written;
  private long deleted;

  KeyCopier(
      RemoteStore source,
      RemoteStore target,
      LeaseMirror leases,
      TxnBatch.Limits limits,
      Duration timeout,
      ProgressReporter progress) {
    this.source = source;
    this.target = target;
    this.leases = leases;
    this.progress = progress;
    this.lane = new TxnPipeline(target, timeout);
    this.batch = new TxnBatch(limits);
  }

  /// @throws Failure `Errors.isCompacted` when a revision was compacted meanwhile; what was copied
  ///   so far stays
  void run(long revision) throws CtlFailure, IOException {
    long all = source.count(revision);
    progress.say("copying %d keys of revision %d".formatted(all, revision));
    var pairs =
        new KeyMergeJoin(new KeyPager(source, revision), new KeyPager(target, target.revision()));
    for (KeyMergeJoin.Pair pair = pairs.next(); pair != null; pair = pairs.next()) {
      switch (pair) {
        case KeyMergeJoin.Pair.SourceOnly(KeyValue from) -> write(from);
        case KeyMergeJoin.Pair.TargetOnly(KeyValue to) -> {
          deleted++;
          add(TxnBatch.delete(to.getKey()));
        }
        case KeyMergeJoin.Pair.Both(KeyValue from, KeyValue to) -> {
          seen++;
          if (!from.getValue().equals(to.getValue()) || from.getLease() != to.getLease()) {
            write(from);
          }
        }
      }
      progress.maybeSay(() -> "%d of %d keys".formatted(Math.max(seen, written), all));
    }
    if (!batch.isEmpty()) {
      lane.send(batch.take());
    }
    lane.drain();
    progress.say("copied: %d keys written, %d deleted".formatted(written, deleted));
  }

  private void write(KeyValue pair) throws CtlFailure, IOException {
    leases.ensure(pair.getLease());
    written++;
    add(TxnBatch.put(pair));
  }

  private void add(RequestOp operation) throws CtlFailure, IOException {
    if (!batch.hasRoomFor(operation)) {
      lane.send(batch.take());
    }
    batch.add(operation);
  }
}
