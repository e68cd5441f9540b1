package io.kvorum.node.server.standby;

import io.kvorum.node.core.fakes.MemoryStore;
import io.kvorum.node.core.kv.model.Alarm;
import io.kvorum.node.core.kv.model.AuthCommand;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.core.kv.model.Lease;
import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.kv.model.Standby;
import io.kvorum.node.core.lease.Lessor;
import io.kvorum.node.proto.mvcc.KeyValue;
import io.kvorum.node.proto.standby.CutOverRequest;
import io.kvorum.node.proto.standby.StandbyRecord;
import io.kvorum.node.proto.standby.StandbyRecord.Phase;
import io.kvorum.node.proto.standby.StandbyRecord.Problem;
import io.kvorum.node.proto.standby.StandbyState;
import io.kvorum.node.proto.standby.UpdateStandbyRequest;
import io.kvorum.node.proto.standby.UpdateStandbyResponse;
import io.kvorum.node.standby.CoordinatorRules;
import io.kvorum.node.standby.CoordinatorRules.Next;
import io.kvorum.node.standby.Phases;
import io.kvorum.node.standby.StoreFailure.Side;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// A live migration in one thread: two stores, two agents, a coordinator, writers and the holder of
/// a lock. [#check] has the rules.
final class MigrationWorld {
  private static final long LOCK = -1;
  private static final long LOCK_SECONDS = 4;
  private static final long MAX_PAUSE = 5_000;
  private static final long TIME_LIMIT = 200_000;

  /// What goes wrong.
  enum Scenario {
    /// One node is lost for good during a cut-over, with all that may run on it.
    LOST_NODE,
    /// Any number of faults, for a while.
    STORM,
    /// As a storm, and the source is wiped or restored from a backup.
    OTHER_HISTORY,
    /// Somebody promotes the standby, first beside a healthy source.
    DISASTER,
    /// For a while no agent has room for a snapshot, so the users cannot be copied.
    FULL_WORK_DIRECTORY,
    /// The standby has an alarm, and the source is idle.
    FULL_STANDBY,
    /// After the cut-over the source looks stopped, but only from the follower's node.
    FIREWALL
  }

  /// Each undoes one mechanism.
  enum Bug {
    NONE,
    UNORDERED_REVISIONS,
    NO_COMPARISON,
    NO_WITNESS,
    NO_PROBE,
    NO_PINS
  }

  final RandomGenerator random;
  final Bug bug;
  private final List<String> timeline = new ArrayList<>();
  long now = 1;
  SimulatedStore source;
  SimulatedStore target;
  boolean isSourceStopped;
  boolean failsDownloads;
  @Nullable String firewalledNode;

  private final Scenario scenario;
  private final boolean compacts;
  private final SourceClients clients;
  private final List<SimulatedStore> sources = new ArrayList<>();
  private final List<SimulatedAgent> agents = new ArrayList<>();
  private final NavigableMap<Long, List<Runnable>> late = new TreeMap<>();
  private final Map<Side, Long> downUntil =
      new EnumMap<>(Map.of(Side.SOURCE, 0L, Side.TARGET, Long.MAX_VALUE));
  private StandbyRecord record = StandbyRecord.getDefaultInstance();
  private double faults;
  private boolean isIdle;
  private int callsUntilLoss = -1;
  private long replaceAgentsAt;
  private long writableAt;
  private long checkedRevision;

  private @Nullable CutOverRequest request;
  private CoordinatorRules.@Nullable Seen seen;
  private long coordinatorBackAt;

  /// The holder renews its lease here, and believes that it has the lock until this time.
  private @Nullable SimulatedStore holderAt;

  private long holdsUntil;

  MigrationWorld(RandomGenerator random, Scenario scenario, Bug bug) {
    this.random = random;
    this.scenario = scenario;
    this.bug = bug;
    compacts = random.nextInt(3) == 0;
    clients = new SourceClients(random, compacts);
    source = new SimulatedStore(new MemoryStore(), () -> now, 1 << 20);
    target = source.copy(Standby.NEW, 1);
  }

  void run() {
    SimulatedStore backup = source.copy(Standby.NONE, 1 << 20);
    sources.add(source);
    var _ = source.apply(Command.Put.of(Bytes.utf8("first"), Bytes.EMPTY));
    replaceAgentsAt = random.nextInt(4_000);
    runFor(2_000);
    target = source.copy(Standby.NEW, 1 << random.nextInt(14));
    downUntil.put(Side.TARGET, now + random.nextInt(2_000));
    backup = random.nextBoolean() ? backup : source.copy(Standby.NONE, 1 << 20);
    takeLock();
    runFor(random.nextInt(3_000, 8_000));
    switch (scenario) {
      case LOST_NODE -> {
        callsUntilLoss = random.nextInt(1, 60);
        cutOver(false);
      }
      case STORM -> storm(true);
      case OTHER_HISTORY -> {
        storm(false);
        replaceSource(backup);
        storm(true);
      }
      case DISASTER -> disaster();
      case FULL_WORK_DIRECTORY -> fullWorkDirectory();
      case FULL_STANDBY -> fullStandby();
      case FIREWALL -> {
        cutOver(false);
        firewalledNode = record.getFollowerNode();
        runFor(35_000);
        firewalledNode = null;
      }
    }
    finish();
  }

  private void takeLock() {
    var _ = source.apply(new Command.LeaseGrant(LOCK, LOCK_SECONDS));
    var _ =
        source.apply(new Command.Put(Bytes.utf8("lock"), Bytes.EMPTY, LOCK, false, false, false));
    holderAt = source;
    holdsUntil = now + 1_000 * LOCK_SECONDS;
  }

  private void storm(boolean cutsOver) {
    faults = random.nextDouble(0.03);
    for (long end = now + random.nextInt(cutsOver ? 40_000 : 8_000); now < end; tick()) {
      if (cutsOver && request == null && random.nextInt(10) == 0) {
        ask(false, random.nextLong(MAX_PAUSE));
      }
    }
    faults = 0;
  }

  private void replaceSource(SimulatedStore other) {
    log("the source is back at revision " + other.view.revision());
    long goal = source.view.revision() + random.nextInt(-3, 10);
    source = other;
    sources.add(other);
    holderAt = null;
    while (other.view.revision() < goal) {
      clients.write(other);
    }
  }

  private void disaster() {
    if (random.nextInt(4) == 0) {
      agents.forEach(agent -> agent.isDead = true);
      replaceAgentsAt = Long.MAX_VALUE;
    }
    cutOver(true);
    replaceAgentsAt = 0;
    ask(false, MAX_PAUSE);
    runFor(random.nextInt(4_000));
    isSourceStopped = random.nextBoolean();
    downUntil.put(Side.SOURCE, Long.MAX_VALUE);
    holderAt = null;
    runUntil(
        "the cut-over gives up", () -> request == null || record.getPhase() == Phase.UNFENCING);
    runUntil(
        "the standby is promoted",
        () -> {
          cutOver(true);
          return record.getPhase() == Phase.OPEN;
        });
  }

  private void fullWorkDirectory() {
    failsDownloads = true;
    var _ = source.apply(new AuthCommand.RoleAdd("new"));
    runUntil(
        "the standby says that it lacks users",
        () ->
            record.getProblem() == Problem.SOURCE_UNAVAILABLE
                || Phases.isFinal(record.getProblem()));
    runFor(random.nextInt(40_000));
    failsDownloads = false;
  }

  private void fullStandby() {
    isIdle = true;
    runFor(20_000);
    var _ = target.apply(new Command.AlarmRequest(Alarm.Action.ACTIVATE, 1, Alarm.Type.NO_SPACE));
    cutOver(false);
    require(source.takesWrites(), "a standby that can take no writes does not open");
    var _ = target.apply(new Command.AlarmRequest(Alarm.Action.DEACTIVATE, 1, Alarm.Type.NO_SPACE));
    isIdle = false;
  }

  /// Without faults the migration ends, or the standby says why it cannot.
  private void finish() {
    runUntil(
        "the cut-over succeeds",
        () -> {
          if (request == null) {
            ask(false, MAX_PAUSE);
          }
          return target.takesWrites()
              || (Phases.isFinal(record.getProblem()) && source.takesWrites());
        });
    if (!target.takesWrites()) {
      require(
          sources.size() > 1 || (compacts && record.getProblem() == Problem.SOURCE_COMPACTED),
          "a sound standby is not given up");
      return;
    }
    if (holderAt != null && random.nextInt(3) == 0) {
      agents.forEach(agent -> agent.isDead |= random.nextBoolean());
      replaceAgentsAt = now + 8_000;
      runFor(8_000);
    }
    holderAt = holderAt == null ? null : target;
    if (record.getPhase() == Phase.DRAINING && random.nextInt(3) > 0) {
      downUntil.put(Side.SOURCE, Long.MAX_VALUE);
      var _ = update(CoordinatorRules.update(state(false), CoordinatorRules.sourceStopped(record)));
    }
    runUntil("all leases are released", () -> record.getPhase() == Phase.OPEN);
    holderAt = null;
    runUntil("a lock without a holder ends", () -> !target.has("lock"));
  }

  private void ask(boolean withoutFence, long maxPause) {
    request =
        CutOverRequest.newBuilder()
            .setId("at " + now)
            .setMaxPauseMillis(maxPause)
            .setWithoutFence(withoutFence)
            .setWithoutProbe(bug == Bug.NO_PROBE)
            .setWitness(
                bug == Bug.NO_WITNESS
                    ? CutOverRequest.Witness.NOBODY
                    : CutOverRequest.Witness.OTHER_NODE)
            .build();
  }

  private void cutOver(boolean withoutFence) {
    tick();
    ask(withoutFence, MAX_PAUSE);
    runUntil("the request ends", () -> request == null);
  }

  private void runFor(long millis) {
    long end = now + millis;
    runUntil("time passes", () -> now >= end);
  }

  private void runUntil(String goal, BooleanSupplier isReached) {
    for (long end = now + TIME_LIMIT; !isReached.getAsBoolean(); tick()) {
      require(now < end, goal);
    }
  }

  private void tick() {
    now += random.nextInt(1, Phases.mayBeFenced(record) ? 200 : 600);
    while (!late.isEmpty() && late.firstKey() <= now) {
      late.pollFirstEntry().getValue().forEach(Runnable::run);
    }
    agents.removeIf(agent -> agent.isDead);
    for (String node : bug == Bug.NO_WITNESS ? List.of("a") : List.of("a", "b")) {
      if (now >= replaceAgentsAt
          && record.getPhase() != Phase.OPEN
          && agents.stream().noneMatch(agent -> agent.node.equals(node))) {
        agents.add(new SimulatedAgent(this, node));
      }
    }
    source.expireLeases();
    target.expireLeases();
    renewLock();
    act(30);
  }

  private void act(int steps) {
    if (!isIdle && isUp(Side.SOURCE) && source.takesWrites() && random.nextBoolean()) {
      clients.write(source);
    }
    coordinate();
    agents.forEach(agent -> agent.run(steps));
    check();
  }

  private void renewLock() {
    if (holderAt == null || now >= holdsUntil) {
      holderAt = null;
    } else if (random.nextInt(3) == 0
        && holderAt.lessor.renewConfirmed(LOCK, holderAt.nanos())
            instanceof Lessor.Renewed.Running running) {
      holdsUntil = now + 1_000 * Math.min(LOCK_SECONDS, running.ttlSeconds());
      if (running.isCheckpointed()) {
        var _ =
            holderAt.apply(
                new Command.LeaseCheckpoint(
                    List.of(new Command.LeaseCheckpoint.Remaining(LOCK, 0))));
      }
    }
  }

  private void coordinate() {
    if (request == null || now < coordinatorBackAt || !isUp(Side.TARGET)) {
      return;
    }
    seen = CoordinatorRules.Seen.of(seen, state(false), now);
    Next next =
        losesMessage()
            ? CoordinatorRules.cancel(seen, request)
            : CoordinatorRules.next(seen, request);
    if (next instanceof Next.Write(StandbyRecord written, _)) {
      UpdateStandbyRequest write = CoordinatorRules.update(seen.state(), written);
      if (random.nextDouble() < 10 * faults) {
        deliverLate(() -> update(write));
      } else {
        var _ = update(write);
      }
    } else if (!(next instanceof Next.Wait)) {
      log(next.toString());
      request = null;
      if (bug == Bug.NO_PINS && record.getPhase() == Phase.DRAINING) {
        var _ =
            update(CoordinatorRules.update(state(false), CoordinatorRules.sourceStopped(record)));
      }
    }
  }

  void beforeCall(SimulatedAgent caller) {
    if (random.nextInt(24) == 0) {
      act(random.nextInt(6));
    }
    boolean isCritical = record.getPhase() == Phase.PREPARED || Phases.mayBeFenced(record);
    if (isCritical && --callsUntilLoss == 0) {
      loseNode(caller);
    }
    if (random.nextDouble() < (isCritical ? faults : faults / 3)) {
      switch (random.nextInt(6)) {
        case 0 -> caller.isDead = true;
        case 1 -> caller.agent.stop();
        case 2 -> caller.blockedUntil = now + random.nextInt(20_000);
        case 3 ->
            downUntil.merge(
                random.nextBoolean() ? Side.SOURCE : Side.TARGET,
                now + random.nextInt(8_000),
                Math::max);
        case 4 -> loseCoordinator(random.nextInt(8_000));
        default -> target.crash(random);
      }
    }
  }

  /// Its Pods come back only after the time that the rule allows.
  private void loseNode(SimulatedAgent agent) {
    log("node %s is lost".formatted(agent.node));
    long outage = MAX_PAUSE + Phases.MARGIN.toMillis() + 2_000;
    agent.isDead = true;
    replaceAgentsAt = now + outage;
    for (Side side : Side.values()) {
      downUntil.put(side, random.nextBoolean() ? 0 : now + random.nextInt(4_000));
    }
    target.crash(random);
    if (random.nextBoolean()) {
      loseCoordinator(outage);
    }
  }

  private void loseCoordinator(long millis) {
    seen = null;
    coordinatorBackAt = now + millis;
  }

  boolean isUp(Side side) {
    return now >= downUntil.getOrDefault(side, 0L);
  }

  boolean losesMessage() {
    return random.nextDouble() < faults / 2;
  }

  /// Requests overtake each other.
  void deliverLate(Runnable delivery) {
    late.computeIfAbsent(now + random.nextInt(1 << random.nextInt(15)), _ -> new ArrayList<>())
        .add(delivery);
  }

  StandbyState state(boolean withLeases) {
    return StandbyMessages.state(2, target.view, withLeases);
  }

  /// As the service does it. A repeated request may pass its check, and reach the log much later.
  UpdateStandbyResponse.Result update(UpdateStandbyRequest update) {
    Optional<Command> command = StandbyMessages.command(state(false), update);
    if (command.isEmpty()) {
      return UpdateStandbyResponse.Result.CONFLICT;
    }
    if (bug == Bug.UNORDERED_REVISIONS && update.hasAppend()) {
      overtake(update.getAppend().getChangesList());
    }
    if (losesMessage()) {
      deliverLate(() -> apply(command.get()));
    }
    return apply(command.get());
  }

  /// The last revision arrives first, as an ordinary put.
  private void overtake(List<KeyValue> changes) {
    if (!changes.isEmpty() && changes.getLast().getModRevision() > target.view.revision() + 1) {
      var _ =
          target.apply(
              Command.Put.of(
                  Bytes.wrap(changes.getLast().getKey().toByteArray()),
                  Bytes.wrap(changes.getLast().getValue().toByteArray())));
    }
  }

  private UpdateStandbyResponse.Result apply(Command command) {
    boolean wasClosed = !target.takesWrites();
    Outcome outcome = target.apply(command);
    record = state(false).getRecord();
    if (wasClosed) {
      checkCopy();
      if (record.getPhase() == Phase.DRAINING) {
        checkEqual();
      }
    }
    check();
    return StandbyMessages.result(outcome);
  }

  private void checkCopy() {
    target
        .history
        .tailMap(checkedRevision, false)
        .forEach((number, revision) ->
            require(
                sources.stream().anyMatch(each -> revision.equals(each.history.get(number))),
                "each revision equals the source's"));
    checkedRevision = target.view.revision();
  }

  private void checkEqual() {
    require(
        target.view.revision() == source.view.revision()
            && target.history.lastEntry().getValue().hash()
                == source.history.lastEntry().getValue().hash(),
        "it opens with all writes");
    require(
        target.accounts().getLast().equals(source.accounts().getLast())
            && target.view.accounts().enabled() == source.view.accounts().enabled(),
        "it opens with all users");
    require(source.lessor.ids().containsAll(target.lessor.ids()), "it opens with no ended lease");
    for (Lease lease : source.view.leases()) {
      require(
          source.lessor.left(lease.id(), source.nanos()).isEmpty()
              || target
                  .view
                  .lease(lease.id())
                  .equals(Optional.of(new Lease(lease.id(), lease.ttlSeconds(), 0))),
          "it opens with all living leases");
    }
  }

  private void check() {
    boolean isSourceLost = downUntil.getOrDefault(Side.SOURCE, 0L) == Long.MAX_VALUE;
    require(
        isSourceLost || !source.takesWrites() || !target.takesWrites(),
        "at most one side takes writes");
    require(
        holderAt == null || now >= holdsUntil || !target.takesWrites() || target.has("lock"),
        "a lock has one holder");
    writableAt = source.takesWrites() || target.takesWrites() ? now : writableAt;
    require(
        scenario != Scenario.LOST_NODE || now - writableAt <= MAX_PAUSE + Phases.MARGIN.toMillis(),
        "one side takes writes in time");
  }

  private void require(boolean holds, String rule) {
    if (!holds) {
      throw new AssertionError(
          "%s, in %s at %d ms%n%s%n%s"
              .formatted(
                  rule,
                  scenario,
                  now,
                  String.join(
                      "\n", timeline.subList(Math.max(0, timeline.size() - 40), timeline.size())),
                  record));
    }
  }

  void log(String line) {
    timeline.add(now + " " + line);
  }
}
