package io.kvorum.node.ctl.migrate;

import io.kvorum.node.ctl.client.KeyMergeJoin;
import io.kvorum.node.ctl.client.KeyPager;
import io.kvorum.node.ctl.client.RemoteStore;
import io.kvorum.node.ctl.client.TxnBatch;
import io.kvorum.node.ctl.console.CtlFailure;
import io.kvorum.node.proto.mvcc.KeyValue;
import java.io.IOException;
import java.time.Duration;

/// Makes the target equal to the source at one revision: writes keys that differ and deletes extra
/// keys. A second run therefore does only the remaining work.
final class KeyCopier {

  private final RemoteStore source;
  private final RemoteStore target;
  private final LeaseMirror leases;
  private final ProgressReporter progress;
  private final TxnPipeline pipeline;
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
    this.pipeline = new TxnPipeline(target, timeout);
    this.batch = new TxnBatch(limits, pipeline::send);
  }

  /// @throws CtlFailure of the type `COMPACTED` if the revision is compacted during the copy
  void run(long revision) throws CtlFailure, IOException {
    long all = source.count(revision);
    progress.report("copying %d keys of revision %d".formatted(all, revision));
    var pairs =
        new KeyMergeJoin(new KeyPager(source, revision), new KeyPager(target, target.revision()));
    for (KeyMergeJoin.Pair pair = pairs.next(); pair != null; pair = pairs.next()) {
      switch (pair) {
        case KeyMergeJoin.Pair.SourceOnly(KeyValue from) -> write(from);
        case KeyMergeJoin.Pair.TargetOnly(KeyValue to) -> {
          deleted++;
          batch.add(TxnBatch.delete(to.getKey()));
        }
        case KeyMergeJoin.Pair.Both(KeyValue from, KeyValue to) -> {
          seen++;
          if (!from.getValue().equals(to.getValue()) || from.getLease() != to.getLease()) {
            write(from);
          }
        }
      }
      progress.maybeReport(() -> "%d of %d keys".formatted(Math.max(seen, written), all));
    }
    batch.flush();
    pipeline.drain();
    progress.report("copied: %d keys written, %d deleted".formatted(written, deleted));
  }

  private void write(KeyValue pair) throws CtlFailure, IOException {
    leases.ensure(pair.getLease());
    written++;
    batch.add(TxnBatch.put(pair));
  }
}
