package io.kvorum.node.server.cluster.corruption;

import io.kvorum.node.config.NodeConfig;
import io.kvorum.node.core.kv.model.Alarm;
import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.kv.read.HashScope;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.core.raft.MemberId;
import io.kvorum.node.core.replica.Answer;
import io.kvorum.node.core.replica.Cluster;
import io.kvorum.node.core.replica.MemberRecord;
import io.kvorum.node.net.background.BackgroundFailures;
import io.kvorum.node.net.background.Timers;
import io.kvorum.node.server.pipeline.LatestView;
import io.kvorum.node.server.pipeline.PendingCall;
import io.kvorum.node.server.pipeline.Proposer;
import io.kvorum.node.server.status.RaftStatus;
import io.kvorum.node.storage.rocksdb.StoreFailure;
import io.kvorum.node.transport.limits.Machine;
import io.netty.util.concurrent.EventExecutor;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Compares this member's state with the other members': after a start, after compactions, and when
/// an alarm names it. Confined to the Raft loop.
///
/// All members hash the revision that they had at one log index. If this member differs from the
/// majority, it raises an alarm and stops, because it would serve wrong data. If another member
/// differs, this one raises the alarm for it, and that member then runs its own comparison. A
/// mismatch counts only if it is found twice. Without a majority, no member is blamed.
///
/// Only full comparisons lead to any of that. A partial one can only make a full one due.
public final class StateComparison {

  private static final Logger LOG = LoggerFactory.getLogger(StateComparison.class);

  private static final long POLL_MILLIS = 1_000;

  /// Another member gets this long for its hash, and the time to read the state at this rate.
  private static final Duration HASH_TIMEOUT = Duration.ofMinutes(30);

  private static final long MIN_HASHED_BYTES_PER_SECOND = 5_000_000;

  private final Machine machine;
  private final RaftStatus raft;
  private final LatestView views;
  private final Proposer proposer;
  private final MemberId self;
  private final StateHashes hashes;
  private final PeerHashes peers;
  private final NodeConfig.Comparisons when;
  private final ComparisonSchedule schedule;
  private final EventExecutor loop;
  private final Consumer<Throwable> onDifferent;

  /// The latest comparison, which may still be running.
  private CompletableFuture<HashAgreement> latest =
      CompletableFuture.completedFuture(new HashAgreement.Unknown());

  /// Whether a comparison has cleared this member since an alarm named it.
  private boolean cleared;

  /// @param onDifferent called when this member must stop
  public StateComparison(
      Machine machine,
      RaftStatus raft,
      LatestView views,
      Proposer proposer,
      StateHashes hashes,
      PeerHashes peers,
      NodeConfig.Comparisons when,
      EventExecutor loop,
      Consumer<Throwable> onDifferent) {
    this.machine = machine;
    this.raft = raft;
    this.views = views;
    this.proposer = proposer;
    this.self = new MemberId(raft.memberId());
    this.hashes = hashes;
    this.peers = peers;
    this.when = when;
    this.schedule = new ComparisonSchedule(when, machine.nanos());
    this.loop = loop;
    this.onDifferent = onDifferent;
  }

  /// Whether this member must compare before it serves clients.
  public boolean runsBeforeServing() {
    return when.beforeServing() || hasCorruptAlarm(views.alarms());
  }

  /// Runs `serve`, after a comparison if one is required.
  public void beforeServing(Runnable serve) {
    if (!runsBeforeServing()) {
      serve.run();
      return;
    }
    BackgroundFailures.watch(
        compare().thenAcceptAsync(agreement -> serveAfter(agreement, serve), loop));
  }

  private void serveAfter(HashAgreement agreement, Runnable serve) {
    if (findsCorrupt(agreement, self)) {
      return;
    }
    if (agreement instanceof HashAgreement.Agreed || !hasCorruptAlarm(views.alarms())) {
      serve.run();
    } else {
      Timers.after(loop, POLL_MILLIS, TimeUnit.MILLISECONDS, () -> beforeServing(serve));
    }
  }

  private boolean hasCorruptAlarm(List<Alarm> alarms) {
    return alarms.contains(corruptAlarm(self));
  }

  private static Alarm corruptAlarm(MemberId member) {
    return new Alarm(member.value(), Alarm.Type.CORRUPT_MEMBER);
  }

  private static boolean findsCorrupt(HashAgreement agreement, MemberId member) {
    return agreement instanceof HashAgreement.Agreed(SortedSet<MemberId> wrong)
        && wrong.contains(member);
  }

  /// Begins a comparison if one is due. Call it each second, on the Raft loop.
  public void poll() {
    List<Alarm> alarms = views.alarms();
    withdrawOfRemoved(alarms);
    cleared &= hasCorruptAlarm(alarms);
    boolean accused = hasCorruptAlarm(alarms) && !cleared;
    if (isAlone(raft.cluster()) || !hasState() || !latest.isDone()) {
      return;
    }
    long now = machine.nanos();
    long compacted = compactRevision();
    if (schedule.isDue(now, accused, compacted, views.stats().bytesInUse())) {
      BackgroundFailures.watch(compare());
    } else {
      schedule
          .duePart(now, compacted, writtenBytes())
          .ifPresent(scope -> comparePart(scope, compacted));
    }
  }

  /// A joining member has nothing to compare, and a hash would slow its snapshot.
  static boolean isAlone(Cluster cluster) {
    return cluster.members().values().stream().filter(MemberRecord::started).count() < 2;
  }

  private void comparePart(HashScope scope, long compacted) {
    latest =
        find(scope)
            .exceptionally(_ -> new HashAgreement.Unknown())
            .thenApplyAsync(
                agreement -> {
                  schedule.partEnded(machine.nanos(), agreement, compacted);
                  return new HashAgreement.Unknown();
                },
                loop);
    BackgroundFailures.watch(latest);
  }

  private long writtenBytes() {
    try (ReadView view = views.retain()) {
      return view.liveBytes() + view.obsoleteBytes();
    }
  }

  /// A joining member is empty until it has its snapshot. A comparison would seem cheap, and then
  /// make all members read everything just when this one catches up.
  private boolean hasState() {
    try (ReadView view = views.retain()) {
      return view.appliedIndex() > 0;
    }
  }

  /// On the leader, clears the alarms of removed members that only they could have ended.
  private void withdrawOfRemoved(List<Alarm> alarms) {
    if (!raft.isLeader()) {
      return;
    }
    for (Alarm alarm : alarms) {
      if (alarm.type() == Alarm.Type.CORRUPT_MEMBER
          && raft.cluster().isRemoved(new MemberId(alarm.memberId()))) {
        propose(Alarm.Action.DEACTIVATE, alarm, () -> {});
      }
    }
  }

  /// Starts a full comparison, or joins the running one. A mismatch counts only if it is found
  /// twice.
  private CompletableFuture<HashAgreement> compare() {
    if (latest.isDone()) {
      long compacted = compactRevision();
      latest = findConfirmed().thenApplyAsync(agreement -> concluded(agreement, compacted), loop);
    }
    return latest;
  }

  private long compactRevision() {
    try (ReadView view = views.retain()) {
      return view.compactRevision();
    }
  }

  private CompletableFuture<HashAgreement> findConfirmed() {
    return find(HashScope.ALL)
        .thenCompose(first ->
            first.isMismatch()
                ? find(HashScope.ALL)
                    .thenApply(second -> second.equals(first) ? first : new HashAgreement.Unknown())
                : CompletableFuture.completedFuture(first))
        .exceptionally(_ -> new HashAgreement.Unknown());
  }

  /// The others are asked at once, so that their own comparisons can join this one's revision.
  private CompletableFuture<HashAgreement> find(HashScope scope) {
    Cluster cluster = raft.cluster();
    long written = writtenBytes();
    Duration timeout =
        HASH_TIMEOUT.plusSeconds(views.stats().bytesInUse() / MIN_HASHED_BYTES_PER_SECOND);
    return hashes
        .begin(HashPoint.RECENT, scope, self)
        .thenCompose(own -> {
          var others = new TreeMap<MemberId, CompletableFuture<Optional<Outcome.Hashed>>>();
          for (MemberId member : cluster.members().keySet()) {
            if (!member.equals(self)) {
              others.put(
                  member,
                  peers
                      .of(member, own.point, scope, timeout)
                      .handle((hashed, _) -> Optional.ofNullable(hashed)));
            }
          }
          return CompletableFuture.allOf(others.values().toArray(CompletableFuture[]::new))
              .thenCombineAsync(
                  own.result,
                  (_, hashed) -> {
                    HashAgreement agreement = agreement(hashed, others, cluster);
                    schedule.found(agreement, hashed, written);
                    return agreement;
                  },
                  loop);
        });
  }

  private HashAgreement agreement(
      Outcome.Hashed own,
      Map<MemberId, CompletableFuture<Optional<Outcome.Hashed>>> others,
      Cluster cluster) {
    var comparable = new TreeMap<MemberId, HashAgreement.State>();
    comparable.put(self, new HashAgreement.State(own.hashedRevision(), own.hash()));
    others.forEach((member, answer) ->
        answer
            .join()
            .flatMap(hashed -> comparableWith(own, hashed))
            .ifPresent(state -> comparable.put(member, state)));
    return HashAgreement.of(comparable, cluster.membership().voters());
  }

  /// Hashes are comparable only until the next compaction, but revisions always are.
  private static Optional<HashAgreement.State> comparableWith(
      Outcome.Hashed own, Outcome.Hashed other) {
    if (other.hashedRevision() != own.hashedRevision()) {
      return Optional.of(new HashAgreement.State(other.hashedRevision(), 0));
    }
    return other.compactRevision() == own.compactRevision()
        ? Optional.of(new HashAgreement.State(other.hashedRevision(), other.hash()))
        : Optional.empty();
  }

  private HashAgreement concluded(HashAgreement agreement, long compacted) {
    schedule.ended(machine.nanos(), agreement, compacted);
    switch (agreement) {
      case HashAgreement.Agreed(SortedSet<MemberId> wrong) when wrong.contains(self) ->
          raiseCorruptAlarm(self, this::end);
      case HashAgreement.Agreed(SortedSet<MemberId> wrong) -> {
        cleared = hasCorruptAlarm(views.alarms());
        if (cleared) {
          LOG.warn(
              "this member's data agrees with the majority's, but it is not ready while the alarm"
                  + " CORRUPT names it: run `alarm disarm`");
        }
        wrong.forEach(member -> raiseCorruptAlarm(member, () -> {}));
      }
      case HashAgreement.Torn _ ->
          LOG.error(
              "the members' data differs and no majority agrees: compare them with"
                  + " `endpoint hashkv --cluster`, and keep all data directories; if none can be"
                  + " trusted, restore every member from the same backup");
      case HashAgreement.Unknown _ -> {}
    }
    return agreement;
  }

  private void raiseCorruptAlarm(MemberId member, Runnable then) {
    LOG.error(
        "the data of member {} differs from the majority's; keep its data directory until you have"
            + " checked that the majority's data is right, and then replace that member",
        member);
    if (views.alarms().contains(corruptAlarm(member))) {
      then.run();
    } else {
      propose(Alarm.Action.ACTIVATE, corruptAlarm(member), then);
    }
  }

  private void propose(Alarm.Action action, Alarm alarm, Runnable then) {
    proposer.propose(
        new Command.AlarmRequest(action, alarm.memberId(), alarm.type()),
        new PendingCall() {
          @Override
          protected void answered(Answer answer) {
            then.run();
          }
        });
  }

  private void end() {
    onDifferent.accept(
        new StoreFailure(
            StoreFailure.Kind.DAMAGED, "this member's data differs from the majority's", null));
  }
}
