package io.kvorum.node.server.member;

import io.kvorum.node.core.health.DrainAction;
import io.kvorum.node.core.health.Evidence;
import io.kvorum.node.core.health.HealthState;
import io.kvorum.node.server.listener.ClientListeners;
import io.kvorum.node.transport.logging.Protection;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Does what the assessment of the member's health has decided. It runs on the Raft loop.
final class HealthEscalation {
  private static final Logger LOG = LoggerFactory.getLogger(HealthEscalation.class);

  private final MemberComponents parts;
  private final LocalComponents local;
  private final PeerComponents peers;
  private final ClientListeners listeners;

  HealthEscalation(MemberComponents parts, ClientListeners listeners) {
    this.parts = parts;
    local = parts.local;
    peers = parts.peers;
    this.listeners = listeners;
  }

  void follow(HealthState healthState) {
    HealthState before = local.backend.healthState();
    local.backend.publish(healthState);
    peers.network.setProbingQuorum(healthState.needsConfirmation());
    peers.leases.setRenewing(!healthState.stuck());
    if (healthState.stuck() && !before.stuck()) {
      listeners
          .memory()
          .machine()
          .protections()
          .record(
              Protection.LEASES_NOT_RENEWED, "all", "this member is stuck, and renews no leases");
    }
    if (healthState.stall().isPresent() && before.stall().isEmpty()) {
      LOG.warn("this member is stalled, and is not ready: {}", healthState.stall().get());
    } else if (healthState.stall().isEmpty() && before.stall().isPresent()) {
      LOG.info("this member is no longer stalled");
    }
    if (healthState.step() != before.step()) {
      report(healthState);
    }
  }

  private void report(HealthState healthState) {
    if (healthState.step() != HealthState.Step.HEALTHY) {
      local.backend.counters().healthSteps.increment();
    }
    String why = healthState.evidence().map(Evidence::description).orElse("");
    switch (healthState.step()) {
      case HEALTHY -> LOG.info("this member no longer counts as degraded");
      case TRANSFER_LEADERSHIP -> LOG.warn("this member is degraded, but keeps serving: {}", why);
      case UNREADY -> LOG.warn("this member is degraded, and is not ready: {}", why);
      case DRAIN -> LOG.warn("this member is degraded, and drains its clients: {}", why);
    }
  }

  void perform(DrainAction action) {
    switch (action) {
      case DrainAction.GoAway _ -> {
        listeners
            .memory()
            .machine()
            .protections()
            .record(
                Protection.DRAINED, "all", "this member is failing, and asks clients to reconnect");
        listeners.drain(0);
        local.hub.prepareResumption();
      }
      case DrainAction.EndCalls _ -> {
        local.streams.endResumable();
        parts.timeOutRequests();
      }
      case DrainAction.EndLockCalls(long maxTtlMillis) ->
          local.streams.endWaiting(lease -> 1_000 * local.lessor.ttlSeconds(lease) <= maxTtlMillis);
    }
  }
}
