package io.kvorum.node.server.api.standby;

import io.kvorum.node.core.fakes.MemoryStore;
import io.kvorum.node.core.kv.model.Alarm;
import io.kvorum.node.core.kv.model.AuthCommand;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.core.kv.model.Lease;
import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.kv.model.Standby;
import io.kvorum.node.core.kv.model.StandbyCommand;
import io.kvorum.node.core.lease.Lessor;
import io.kvorum.node.datadir.StandbyRecords;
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
  private static final long FREEZE = 25_000;
  private static final long TIME_LIMIT = 200_000;
  private static final Standby NEW = StandbyRecords.following(1);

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
    /// After the cut-over a deletion passes the fence, as in etcd 3.4 once it raises NOSPACE.
    LEAKING_FENCE,
    /// A new follower freezes until the source has compacted the revision that it knows.
    FROZEN_FOLLOWER,
    /// The standby was restored with the source's peer URLs and token.
    SAME_CLUSTER_ID,
    /// Two keys of the source do not fit in one request.
    LARGE_KEYS,
    /// The standby has an alarm, and the source is idle.
    FULL_STANDBY,
    /// The standby rejects a change of the source, and a cut-over fails for that.
    REJECTED_CHANGE,
    /// After the cut-over the source looks stopped, but only from the follower's node.
    FIREWALL,
    /// After the cut-over somebody changes the source's users, which the fence does not stop.
    LATE_USER,
    /// A user makes itself root behind the fence of an old etcd.
    HOSTILE_TENANT,
    /// The same, after a restore has lowered the source's auth revision.
    RESTORED_HOSTILE_TENANT,
    /// A restored source reaches the same auth revision with other users.
    RESTORED_USERS,
    /// A restored source reaches the same keys and revision through another value.
    OVERWRITTEN_DIFFERENCE,
    /// One call of each agent times out, while only their watches have the compacted changes.
    SLOW_SOURCE,
    /// A lease without keys is granted again, with another TTL.
    REUSED_LEASE,
    /// The source bumps its revision, and is lost later.
    BUMPED_SOURCE,
    /// The source is restored or promoted, and lost before an agent sees its new revision.
    UNSEEN_BUMP,
    /// The source is itself a standby, and then drains.
    STANDBY_SOURCE,
    /// The source is shut down after the cut-over, and only the agents notice.
    STOPPED_SOURCE,
    /// For a moment the source tells endless TTLs, as an old etcd does while its leader changes.
    ENDLESS_TTL,
    /// After the cut-over the agents miss the source and die. It comes back.
    STALE_PROBLEM,
    /// The same, and the coordinator has last read the record before their report.
    UNREAD_PROBLEM,
    /// A split brain ends with a new import, which the agents outlive.
    REIMPORT_AFTER_LEAK,
    REIMPORT_AFTER_LATE_USER,
    /// The source stops before the follower can report a split brain.
    BRIEF_SPLIT_BRAIN,
    /// A write passes the fence, and the source stops before the next poll.
    LEAK_BEFORE_STOP,
    /// A write passes the fence just before the opening. There is no lease to wait for.
    LEAK_AT_OPENING,
    /// The same with a new role, and each agent misses an answer.
    ROLE_AT_OPENING,
    /// The agents see such a write, and the source stops before they learn of the opening.
    UNREAD_OPENING,
    /// The follower is lost before the opening, and the witness finds a restored source.
    RESTORED_BEFORE_OPENING,
    /// The source is restored after the opening, and forgets a lease that it has just renewed.
    RESTORED_AFTER_OPENING,
    /// The source's snapshot never arrives.
    STALLED_DOWNLOAD,
    /// An import outlasts a compaction, and all of the first keys change meanwhile.
    LONG_IMPORT_OF_HOT_KEYS,
    /// An import outlasts a compaction, and the first follower has restarted meanwhile.
    LONG_IMPORT_WITH_RESTART,
    /// The source compacts while the first comparison does not end.
    LONG_FIRST_COMPARISON,
    /// As LONG_IMPORT_WITH_RESTART, and a cut-over is asked for at once.
    LONG_IMPORT_WITH_CUT_OVER,
    /// The source is restored, and compacts the standby's revision. Only a late key shows the loss.
    RESTORED_AND_COMPACTED,
    /// The source bumps by more than a promotion does, and is lost before the standby gives up.
    LOST_AFTER_BUMP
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

  /// etcd 3.4 does not tell that a password has changed.
  final boolean isOldEtcd;

  private final List<String> timeline = new ArrayList<>();
  long now = 1;
  long sourceClusterId;
  SimulatedStore source;
  SimulatedStore target;
  boolean isSourceStopped;
  boolean failsDownloads;
  boolean stallsComparisons;
  boolean rejectsChanges;
  boolean stallsDownloads;
  boolean tellsEndlessTtls;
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
  private boolean freezesNextFollower;
  private boolean isIdle;
  private boolean regrantsWhenPrepared;
  private @Nullable AuthCommand behindFence;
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
    sourceClusterId = scenario == Scenario.SAME_CLUSTER_ID ? 2 : 1;
    this.scenario = scenario;
    this.bug = bug;
    isOldEtcd =
        random.nextInt(3) == 0
            || scenario == Scenario.HOSTILE_TENANT
            || scenario == Scenario.RESTORED_HOSTILE_TENANT;
    compacts =
        random.nextInt(3) == 0
            && scenario != Scenario.SLOW_SOURCE
            && scenario.compareTo(Scenario.LONG_IMPORT_OF_HOT_KEYS) < 0;
    clients = new SourceClients(random, compacts);
    source = new SimulatedStore(new MemoryStore(), () -> now, 1 << 20);
    target = source.copy(NEW, 1);
  }

  void run() {
    SimulatedStore backup = source.copy(Standby.NONE, 1 << 20);
    sources.add(source);
    var _ = source.apply(Command.Put.of(Bytes.utf8("first"), Bytes.EMPTY));
    replaceAgentsAt = random.nextInt(4_000);
    runFor(2_000);
    target =
        source.copy(
            scenario == Scenario.SAME_CLUSTER_ID ? StandbyRecords.following(0) : NEW,
            1 << random.nextInt(14));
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
      case LARGE_KEYS -> largeKeys();
      case SAME_CLUSTER_ID -> sameClusterId();
      case FROZEN_FOLLOWER -> frozenFollower();
      case LEAKING_FENCE -> leakingFence();
      case DISASTER -> disaster();
      case FULL_WORK_DIRECTORY -> fullWorkDirectory();
      case REJECTED_CHANGE -> rejectedChange();
      case FULL_STANDBY -> fullStandby();
      case HOSTILE_TENANT -> hostileTenant();
      case RESTORED_HOSTILE_TENANT -> {
        loseUsers(10);
        hostileTenant();
      }
      case RESTORED_USERS -> {
        loseUsers(1);
        long tokenRevision = target.view.accounts().revision();
        var _ = source.apply(new AuthCommand.UserAdd("lost0", "other", false));
        cutOver(false);
        require(
            !target.takesWrites()
                || target.view.accounts().user("lost0").orElseThrow().changedAt() > tokenRevision,
            "a token ends with its password");
      }
      case OVERWRITTEN_DIFFERENCE -> overwrittenDifference();
      case SLOW_SOURCE -> slowSource();
      case REUSED_LEASE -> reusedLease();
      case BUMPED_SOURCE, LOST_AFTER_BUMP -> bumpedSource();
      case UNSEEN_BUMP -> unseenBump();
      case STANDBY_SOURCE -> standbySource();
      case LATE_USER -> lateUser();
      case LONG_IMPORT_OF_HOT_KEYS,
          LONG_IMPORT_WITH_RESTART,
          LONG_FIRST_COMPARISON,
          LONG_IMPORT_WITH_CUT_OVER ->
          longImport();
      case RESTORED_AND_COMPACTED -> restoredAndCompacted();
      case STALLED_DOWNLOAD -> stalledDownload();
      case STOPPED_SOURCE -> {
        cutOver(false);
        if (target.takesWrites()) {
          stopSource();
          require(record.getPhase() == Phase.OPEN, "the agents end DRAINING");
        }
      }
      case ENDLESS_TTL -> {
        tellsEndlessTtls = true;
        cutOver(false);
        runFor(3_000);
        tellsEndlessTtls = false;
      }
      case STALE_PROBLEM, UNREAD_PROBLEM -> staleProblem();
      case REIMPORT_AFTER_LEAK -> {
        isIdle = true;
        source.lessor.ids().stream()
            .filter(id -> id != LOCK)
            .map(Command.LeaseRevoke::new)
            .forEach(source::apply);
        leakingFence();
        reimport();
      }
      case REIMPORT_AFTER_LATE_USER -> {
        lateUser();
        reimport();
      }
      case BRIEF_SPLIT_BRAIN -> briefSplitBrain();
      case LEAK_BEFORE_STOP -> leakBeforeStop();
      case LEAK_AT_OPENING, ROLE_AT_OPENING, UNREAD_OPENING -> changeAtOpening();
      case RESTORED_BEFORE_OPENING -> restoredBeforeOpening(backup);
      case RESTORED_AFTER_OPENING -> restoredAfterOpening(backup);
      case FIREWALL -> {
        cutOver(false);
        firewalledNode = record.getFollowerNode();
        runFor(35_000);
        firewalledNode = null;
      }
    }
    finish();
  }

  private void stopSource() {
    isSourceStopped = true;
    downUntil.put(Side.SOURCE, Long.MAX_VALUE);
    holderAt = null;
    runFor(60_000);
  }

  private void staleProblem() {
    cutOver(false);
    downUntil.put(Side.SOURCE, now + 30_000);
    runFor(29_000);
    if (record.getPhase() == Phase.DRAINING) {
      agents.forEach(agent -> agent.isDead = true);
      replaceAgentsAt = now + 140_000;
      coordinatorBackAt = now + 65_000;
      seen = scenario == Scenario.UNREAD_PROBLEM ? seen : null;
      cutOver(true);
      require(record.getPhase() == Phase.DRAINING, "an old report releases no lease");
    }
  }

  private void leak() {
    long fence = record.getFence();
    List.<Command>of(
            new Command.AlarmRequest(Alarm.Action.DEACTIVATE, fence, Alarm.Type.CORRUPT),
            new Command.DeleteRange(Bytes.utf8("first"), Bytes.EMPTY, false),
            new Command.AlarmRequest(Alarm.Action.ACTIVATE, fence, Alarm.Type.CORRUPT))
        .forEach(source::apply);
  }

  private void reimport() {
    if (record.getProblem() != Problem.SOURCE_UNFENCED) {
      return;
    }
    holderAt = null;
    runFor(60_000);
    List.of(
            new Command.AlarmRequest(
                Alarm.Action.DEACTIVATE, record.getFence(), Alarm.Type.CORRUPT),
            new Command.LeaseRevoke(LOCK))
        .forEach(source::apply);
    target = source.copy(NEW, 1 << 20);
    record = state(false).getRecord();
    checkedRevision = target.view.revision();
    takeLock();
    runFor(5_000);
    require(record.getProblem() != Problem.SOURCE_UNFENCED, "a new import has no split brain");
    cutOver(false);
    runFor(20_000);
  }

  private void briefSplitBrain() {
    cutOver(false);
    runFor(3_000);
    if (record.getPhase() == Phase.DRAINING) {
      if (random.nextBoolean()) {
        downUntil.put(Side.TARGET, now + 50_000);
        leak();
        runFor(25_000);
      } else {
        agents.forEach(agent -> agent.isDead |= agent.id == record.getFollower());
        if (random.nextBoolean()) {
          leak();
        } else {
          var _ = source.apply(new AuthCommand.RoleAdd("late"));
        }
        runFor(7_000);
      }
      stopSource();
      endSplitBrain();
    }
  }

  private void leakBeforeStop() {
    cutOver(false);
    runFor(random.nextInt(3_000));
    if (record.getPhase() == Phase.DRAINING) {
      leak();
      stopSource();
      endSplitBrain();
    }
  }

  private void copyWithoutOpening() {
    ask(false, MAX_PAUSE);
    runUntil("the cut-over begins", () -> request == null || record.getPhase() != Phase.FOLLOWING);
    coordinatorBackAt = Long.MAX_VALUE;
    runUntil(
        "the copy ends",
        () -> record.getPhase() == Phase.COPIED || record.getPhase() == Phase.FOLLOWING);
  }

  private void restoredBeforeOpening(SimulatedStore backup) {
    copyWithoutOpening();
    agents.forEach(agent -> agent.isDead |= agent.id == record.getFollower());
    replaceSource(backup);
    coordinatorBackAt = now + 2_000;
  }

  private void restoredAfterOpening(SimulatedStore backup) {
    var _ = source.apply(new Command.LeaseGrant(1, 30));
    cutOver(false);
    if (record.getPhase() == Phase.DRAINING) {
      runFor(15_000);
      boolean isHeld =
          source.lessor.renewConfirmed(1, source.nanos()) instanceof Lessor.Renewed.Running;
      replaceSource(backup);
      runFor(28_000);
      require(!isHeld || target.view.lease(1).isPresent(), "a lease lasts as long as was promised");
      endSplitBrain();
    }
  }

  private void changeAtOpening() {
    isIdle = true;
    holderAt = null;
    source.lessor.ids().stream().map(Command.LeaseRevoke::new).forEach(source::apply);
    copyWithoutOpening();
    coordinatorBackAt = 0;
    coordinate();
    if (record.getPhase() != Phase.DRAINING) {
      return;
    }
    // No agent has run since the opening, so none can tell which came first.
    if (scenario == Scenario.ROLE_AT_OPENING) {
      var _ = source.apply(new AuthCommand.RoleAdd("late"));
      agents.forEach(agent -> agent.missesNextAnswer = true);
    } else {
      leak();
    }
    if (scenario == Scenario.UNREAD_OPENING) {
      downUntil.put(Side.TARGET, now + 60_000);
    }
    runFor(25_000);
    endSplitBrain();
  }

  private void endSplitBrain() {
    runFor(random.nextInt(30_000));
    stopSource();
    require(record.getProblem() == Problem.SOURCE_UNFENCED, "only a person ends a split brain");
    request =
        CutOverRequest.newBuilder()
            .setId("end")
            .setWithoutFence(true)
            .setWithoutProbe(true)
            .build();
    runUntil("the request ends", () -> request == null);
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

  private void largeKeys() {
    for (String letter : List.of("a", "b")) {
      var _ = source.apply(Command.Put.of(Bytes.utf8(letter.repeat(1 << 20)), Bytes.EMPTY));
    }
    runFor(3_000);
  }

  private void sameClusterId() {
    cutOver(true);
    sourceClusterId = 1;
  }

  private void frozenFollower() {
    if (compacts) {
      return;
    }
    agents.forEach(agent -> agent.isDead = true);
    replaceAgentsAt = now + 5_000;
    freezesNextFollower = true;
    runUntil("an agent takes over", () -> !freezesNextFollower);
    runFor(FREEZE - 2_000);
    var _ = source.apply(new Command.Compact(target.view.revision()));
    runFor(5_000);
  }

  private void leakingFence() {
    cutOver(false);
    if (record.getPhase() == Phase.DRAINING) {
      leak();
      runFor(5_000);
      require(
          record.getProblem() == Problem.SOURCE_UNFENCED || record.getPhase() == Phase.OPEN,
          "it reports a write behind the fence");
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

  private void bumpedSource() {
    replaceSource(source.copy(NEW, 1 << 20));
    var _ =
        source.apply(
            new StandbyCommand(
                0, new StandbyCommand.Replace(Standby.Mode.OPEN, Bytes.EMPTY, 1L << 50)));
    if (scenario == Scenario.LOST_AFTER_BUMP) {
      runFor(10_000);
      downUntil.put(Side.SOURCE, Long.MAX_VALUE);
      cutOver(true);
    } else {
      runUntil("the standby gives up", () -> Phases.isFinal(record.getProblem()));
      disaster();
    }
  }

  private void unseenBump() {
    downUntil.put(Side.SOURCE, Long.MAX_VALUE);
    holderAt = null;
    StandbyState.Builder lost = StandbyState.newBuilder().setRevision(source.view.revision());
    lost.getRecordBuilder().setPhase(Phase.SOURCE_LOST).setCompleteUnixMillis(now);
    long bumped =
        random.nextBoolean()
            ? lost.getRevision() + 1_000_000_000
            : Phases.bumpTo(lost.build(), CoordinatorRules.sourceStopped(record), now);
    cutOver(true);
    require(target.view.compactRevision() > bumped + 10_000, "it opens above an unseen bump");
  }

  private void standbySource() {
    holderAt = null;
    source = source.copy(NEW, 1 << 20);
    sources.add(source);
    for (Standby.Mode next : List.of(Standby.Mode.DRAINING, Standby.Mode.OPEN)) {
      cutOver(false);
      require(
          !target.takesWrites() && source.view.alarms().isEmpty(),
          "it does not open while the source has a source");
      require(
          record.getResult().contains("no fence") || Phases.isFinal(record.getProblem()),
          "it says why");
      var _ =
          source.apply(
              new StandbyCommand(
                  source.view.standby().version(),
                  new StandbyCommand.Replace(next, Bytes.EMPTY, 0)));
    }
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

  private void lateUser() {
    cutOver(false);
    runFor(3_000);
    if (record.getPhase() == Phase.DRAINING) {
      require(record.getProblem() == Problem.NONE, "it reports no split brain without one");
      var _ = source.apply(new AuthCommand.RoleAdd("late"));
      runUntil(
          "it reports the change",
          () -> record.getProblem() == Problem.SOURCE_UNFENCED || record.getPhase() == Phase.OPEN);
    }
  }

  /// The source is restored from a backup that lacks only these users.
  private void loseUsers(int count) {
    isIdle = true;
    holderAt = null;
    runFor(20_000);
    SimulatedStore backup = source.copy(Standby.NONE, 1 << 20);
    for (int user = 0; user < count; user++) {
      var _ = source.apply(new AuthCommand.UserAdd("lost" + user, "hash", false));
    }
    runFor(40_000);
    source = backup;
    sources.add(backup);
  }

  private void overwrittenDifference() {
    isIdle = true;
    holderAt = null;
    runFor(20_000);
    SimulatedStore backup = source.copy(Standby.NONE, 1 << 20);
    Bytes key = Bytes.utf8("first");
    var _ = source.apply(Command.Put.of(key, Bytes.utf8("lost")));
    var _ = backup.apply(Command.Put.of(key, Bytes.utf8("other")));
    var _ = backup.apply(new Command.Compact(backup.view.revision() - random.nextInt(3)));
    for (int left = random.nextInt(1, 60); left > 0; left--) {
      List.of(source, backup).forEach(each -> each.apply(Command.Put.of(key, Bytes.EMPTY)));
    }
    runFor(10_000);
    source = backup;
    sources.add(backup);
    isIdle = compacts || random.nextBoolean();
    runFor(20_000);
    require(Phases.isFinal(record.getProblem()), "it reports a difference in an earlier revision");
  }

  private void hostileTenant() {
    isIdle = true;
    List.of(
            new AuthCommand.UserAdd("root", "hash", false),
            new AuthCommand.UserAdd("tenant", "hash", false),
            new AuthCommand.RoleAdd("root"),
            new AuthCommand.GrantRole("root", "root"),
            new AuthCommand.Enable())
        .forEach(source::apply);
    behindFence =
        switch (random.nextInt(3)) {
          case 0 -> new AuthCommand.GrantRole("tenant", "root");
          case 1 -> new AuthCommand.ChangePassword("root", "stolen");
          default -> new AuthCommand.Disable();
        };
    cutOver(false);
    require(source.takesWrites(), "it does not open with users from behind the fence");
    runFor(5_000);
    var _ = source.apply(new AuthCommand.ChangePassword("root", "new"));
    cutOver(false);
    require(
        target.takesWrites() || Phases.isFinal(record.getProblem()),
        "a change before the request is no obstacle");
  }

  private void slowSource() {
    runFor(10_000);
    downUntil.put(Side.TARGET, now + 40_000);
    runFor(10_000);
    var _ = source.apply(new Command.Compact(source.view.revision()));
    agents.forEach(agent -> agent.missesNextAnswer = true);
    runFor(50_000);
  }

  private void reusedLease() {
    var _ = source.apply(new Command.LeaseGrant(1, 30));
    runFor(10_000);
    if (random.nextBoolean()) {
      ask(false, MAX_PAUSE);
      regrantsWhenPrepared = true;
    } else {
      grantAgain();
    }
  }

  private void grantAgain() {
    List.of(new Command.LeaseRevoke(1), new Command.LeaseGrant(1, 40)).forEach(source::apply);
  }

  private void stalledDownload() {
    isIdle = true;
    stallsDownloads = true;
    var _ = source.apply(new AuthCommand.RoleAdd("new"));
    ask(false, MAX_PAUSE);
    for (int minute = 0; minute < 11; minute++) {
      runFor(60_000);
    }
    require(request == null, "a cut-over does not wait for ever");
    stallsDownloads = false;
  }

  private void longImport() {
    downUntil.put(Side.TARGET, now + 60_000);
    agents.forEach(agent -> agent.isDead = true);
    runFor(20_000);
    var _ = source.apply(Command.Put.of(Bytes.utf8("b"), Bytes.EMPTY));
    changeFirstKeys();
    target = source.copy(NEW, 1 << 20);
    record = state(false).getRecord();
    checkedRevision = target.view.revision();
    runFor(10_000);
    changeFirstKeys();
    long compacted = source.view.revision();
    var _ = source.apply(new Command.Compact(compacted));
    if (scenario == Scenario.LONG_IMPORT_WITH_CUT_OVER) {
      ask(false, MAX_PAUSE);
    }
    if (scenario == Scenario.LONG_IMPORT_WITH_RESTART || request != null) {
      agents.getFirst().isDead = true;
      SimulatedAgent older = agents.getLast();
      runUntil(
          "the new agent follows first",
          () -> {
            older.blockedUntil = Math.max(older.blockedUntil, now + 2_000);
            return !record.getFollowerNode().isEmpty();
          });
    }
    stallsComparisons = scenario == Scenario.LONG_FIRST_COMPARISON;
    runFor(120_000);
    require(!Phases.isFinal(record.getProblem()), "a long import goes on");
    require(
        scenario == Scenario.LONG_IMPORT_WITH_CUT_OVER
            || target.view.compactRevision() == compacted,
        "a long import copies compactions");
    stallsComparisons = false;
  }

  private void restoredAndCompacted() {
    isIdle = true;
    holderAt = null;
    putKeys(source, "a", 100);
    putKeys(source, "b", 100);
    putKeys(source, "z", 1);
    runFor(20_000);
    SimulatedStore backup = source.copy(Standby.NONE, 1 << 20);
    putKeys(source, "z", 1);
    runUntil("the write is copied", () -> target.view.revision() == source.view.revision());
    putKeys(backup, "new", 20);
    putKeys(backup, "a", random.nextBoolean() ? 100 : 0);
    var _ = backup.apply(new Command.Compact(backup.view.revision()));
    replaceSource(backup);
    runUntil("the standby gives up", () -> Phases.isFinal(record.getProblem()));
    require(record.getProblem() == Problem.DIVERGED, "no import replaces a write's only copy");
  }

  private void changeFirstKeys() {
    putKeys(source, "a", scenario == Scenario.LONG_IMPORT_OF_HOT_KEYS ? 100 : 1);
  }

  private static void putKeys(SimulatedStore store, String prefix, int count) {
    for (int i = count; i > 0; i--) {
      var _ = store.apply(Command.Put.of(Bytes.utf8(prefix + i), Bytes.EMPTY));
    }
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

  private void rejectedChange() {
    runFor(20_000);
    rejectsChanges = true;
    ask(false, MAX_PAUSE);
    var _ = source.apply(Command.Put.of(Bytes.utf8("long"), Bytes.EMPTY));
    runUntil(
        "the rejection is reported",
        () ->
            record.getProblem() == Problem.TARGET_REJECTED || Phases.isFinal(record.getProblem()));
    cutOver(false);
    runFor(10_000);
    require(
        timeline.stream()
            .dropWhile(line -> !line.contains("a key is too long"))
            .noneMatch(line -> line.contains("equals its source")),
        "a standby that lacks a change says so");
    rejectsChanges = false;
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
    if (record.getProblem() == Problem.SOURCE_UNFENCED) {
      require(
          scenario == Scenario.LATE_USER || scenario == Scenario.LEAKING_FENCE,
          "it reports no split brain without one");
      endSplitBrain();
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
    require(record.getProblem() == Problem.NONE, "no problem stays that nobody can end");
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
                    ? CutOverRequest.Witness.NONE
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
            ? CoordinatorRules.cancel(seen, request, "it was canceled")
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
    if (regrantsWhenPrepared && record.getPhase() == Phase.PREPARED) {
      regrantsWhenPrepared = false;
      grantAgain();
    }
    if (behindFence != null && !source.takesWrites()) {
      var _ = source.apply(behindFence);
      behindFence = null;
    }
    if (freezesNextFollower && record.getFollower() == caller.id) {
      freezesNextFollower = false;
      caller.blockedUntil = now + FREEZE;
    }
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
    Optional<Command> command = StandbyMessages.command(state(false), update, now);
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
      } else if (record.getPhase() == Phase.OPEN) {
        target.crash(random);
        require(
            target.view.compactRevision() > source.view.revision() + 1,
            "no revision of a lost write is used again");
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
                  .filter(copy -> copy.isCopied() && copy.remainingSeconds() == 0)
                  .map(Lease::ttlSeconds)
                  .equals(Optional.of(lease.ttlSeconds())),
          "it opens with all living leases");
    }
  }

  private void check() {
    boolean isSourceLost = downUntil.getOrDefault(Side.SOURCE, 0L) == Long.MAX_VALUE;
    boolean hasLostFence = scenario == Scenario.RESTORED_AFTER_OPENING && sources.size() > 1;
    require(
        isSourceLost || hasLostFence || !source.takesWrites() || !target.takesWrites(),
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
