package io.kvorum.node.ctl.migrate;

import com.google.protobuf.ByteString;
import io.kvorum.node.ctl.client.RemoteStore;
import io.kvorum.node.ctl.client.TxnBatch;
import io.kvorum.node.ctl.console.CtlFailure;
import io.kvorum.node.proto.mvcc.Event;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/// Applies changes in batches of whole revisions, writing only the last change of each key. A
/// revision is split only if it exceeds the transaction limits. Revision numbers are not preserved.
final class BatchingApplier implements ChangeApplier {

  private final RemoteStore target;
  private final LeaseMirror leases;
  private final TxnBatch.Limits limits;
  private final Map<ByteString, Event> gathered = new LinkedHashMap<>();
  private long bytes;

  BatchingApplier(RemoteStore target, LeaseMirror leases, TxnBatch.Limits limits) {
    this.target = target;
    this.leases = leases;
    this.limits = limits;
  }

  @Override
  public void apply(long revision, List<Event> changes) throws CtlFailure, IOException {
    long more = changes.stream().mapToLong(Event::getSerializedSize).sum();
    if (gathered.size() + changes.size() > limits.operations() || bytes + more > limits.bytes()) {
      flush();
    }
    for (Event change : changes) {
      gathered.put(change.getKv().getKey(), change);
    }
    bytes += more;
  }

  @Override
  public void flush() throws CtlFailure, IOException {
    var batch = new TxnBatch(limits, target::commit);
    for (Event change : gathered.values()) {
      if (change.getType() != Event.EventType.DELETE) {
        leases.ensure(change.getKv().getLease());
      }
      batch.add(TxnBatch.replay(change));
    }
    batch.flush();
    gathered.clear();
    bytes = 0;
  }
}
