package io.kvorum.node.sim;

import io.kvorum.node.core.health.DrainAction;
import io.kvorum.node.core.health.HealthState.Step;
import io.kvorum.node.core.health.Need;
import io.kvorum.node.core.invariant.Invariant;
import io.kvorum.node.core.raft.MemberId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.random.RandomGenerator;

/// Clients that know only a Service, one on each member at first. Each stays with its member until
/// that drains it, and has a Lock call waiting there. One more client has no Service. It lists all
/// members, and calls in turn those that do not send it away.
final class ServiceClients {
  /// How long the kubelet's probe and the Service take to drop an unready member.
  private static final int DROP_DELAY = 3_500;

  /// A call is served normally if it succeeds in this time.
  private static final int NORMAL_DELAY = 100;

  private static final int CALL_TICKS = 10;
  private static final int LISTING_CLIENT = CALL_TICKS - 1;
  private static final int LOCK_TTL = 10_000;

  private final Simulation simulation;
  private final RandomGenerator random;
  private final List<SimulatedMachine> connections;
  private final List<SimulatedMachine> lockCalls;
  private final Map<Integer, ClientOperation> lastWrites = new TreeMap<>();
  private final Map<MemberId, Long> lastReady = new TreeMap<>();
  private long ticks;
  private long lastValue;

  /// What the clients do and expect.
  enum Mode {
    IDLE,
    TOLERANT,
    DEMANDING
  }

  ServiceClients(Simulation simulation, RandomGenerator random) {
    this.simulation = simulation;
    this.random = random;
    this.connections = new ArrayList<>(simulation.machines());
    this.lockCalls = new ArrayList<>(connections);
    connections.forEach(member -> member.onDrain = action -> follow(member, action));
  }

  void tick(Mode mode) {
    ticks++;
    for (SimulatedProcess process : simulation.processes()) {
      if (!process.healthState().step().isAtLeast(Step.UNREADY)
          && !process.healthState().needsConfirmation()) {
        lastReady.put(process.machine.id, simulation.schedule.now());
      }
    }
    for (int client = 0; client < connections.size(); client++) {
      SimulatedProcess member = connections.get(client).process();
      if (member != null && mode != Mode.IDLE && ticks % CALL_TICKS == client) {
        call(client, member, mode);
      }
    }
    if (mode != Mode.IDLE && ticks % CALL_TICKS == LISTING_CLIENT) {
      callNextListed(mode);
    }
  }

  private void callNextListed(Mode mode) {
    List<SimulatedProcess> taking =
        simulation.processes().stream()
            .filter(process -> process.healthState().serves(Need.LOG, true, false))
            .toList();
    Invariant.check(!taking.isEmpty(), "some member takes calls");
    call(LISTING_CLIENT, taking.get((int) (ticks / CALL_TICKS % taking.size())), mode);
  }

  private void follow(SimulatedMachine member, DrainAction action) {
    for (int client = 0; client < connections.size(); client++) {
      if (action instanceof DrainAction.GoAway && connections.get(client) == member) {
        reconnect(client);
      } else if (action instanceof DrainAction.EndLockCalls(long maxTtl)
          && LOCK_TTL <= maxTtl
          && lockCalls.get(client) == member) {
        Invariant.check(connections.get(client) != member, "GOAWAY precedes the end of a call");
        lockCalls.set(client, connections.get(client));
      }
    }
  }

  private void reconnect(int client) {
    long since = simulation.schedule.now() - DROP_DELAY;
    List<SimulatedProcess> endpoints =
        simulation.processes().stream()
            .filter(process -> lastReady.getOrDefault(process.machine.id, 0L) >= since)
            .toList();
    SimulatedProcess next = endpoints.get(random.nextInt(endpoints.size()));
    Invariant.check(next.machine != connections.get(client), "the Service drops a member first");
    connections.set(client, next.machine);
    ClientOperation last = lastWrites.get(client);
    if (simulation.bug == PlantedBug.REPEATS_WRITES_WHEN_SENT_AWAY
        && last != null
        && last.isOpen()
        && last.request instanceof ClientOperation.Request.Put(long value)) {
      simulation.clients.put(next, last.key, value);
    }
  }

  private void call(int client, SimulatedProcess member, Mode mode) {
    ClientOperation write =
        simulation.clients.put(member, client % SimulationPlan.KEYS, ++lastValue);
    lastWrites.put(client, write);
    if (mode == Mode.DEMANDING) {
      Invariant.check(lockCalls.equals(connections), "no Lock call is left behind");
      simulation.schedule.in(
          NORMAL_DELAY,
          () ->
              Invariant.check(
                  write.result() instanceof ClientOperation.Result.Done,
                  "clients are served normally in time",
                  write));
    }
  }
}
