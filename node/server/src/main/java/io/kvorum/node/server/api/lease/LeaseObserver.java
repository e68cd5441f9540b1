package io.kvorum.node.server.api.lease;

import io.kvorum.node.core.kv.apply.AppliedBatch;
import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.core.lease.Lessor;
import io.kvorum.node.server.pipeline.StateObserver;
import io.kvorum.node.server.status.MemberCounters;
import io.kvorum.node.transport.limits.Machine;
import java.util.concurrent.TimeUnit;

/// Reports granted and revoked leases to the lessor, and counts them and the applied writes.
public final class LeaseObserver implements StateObserver {
  private final Machine machine;
  private final Lessor lessor;
  private final MemberCounters counters;

  public LeaseObserver(Lessor lessor, MemberCounters counters, Machine machine) {
    this.machine = machine;
    this.lessor = lessor;
    this.counters = counters;
  }

  @Override
  public void applied(AppliedBatch applied) {
    lessor.applied(applied, machine.nanos());
    counters.puts.add(applied.writes().puts());
    counters.putBytes.add(applied.writes().putBytes());
    counters.deletes.add(applied.writes().deletes());
    for (Outcome outcome : applied.outcomes()) {
      switch (outcome) {
        case Outcome.LeaseGranted granted -> {
          counters.leasesGranted.increment();
          counters.leaseTtls.took(TimeUnit.SECONDS.toNanos(granted.lease().ttlSeconds()));
        }
        case Outcome.LeaseRevoked revoked -> {
          counters.leasesRevoked.increment();
          counters.deletes.add(revoked.keys());
        }
        default -> {}
      }
    }
  }

  @Override
  public void restored(ReadView view) {
    lessor.restored(view, machine.nanos());
  }
}
