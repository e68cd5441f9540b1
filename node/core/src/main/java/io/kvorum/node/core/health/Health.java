package io.kvorum.node.core.health;

import io.kvorum.node.core.disk.Shortage;
import io.kvorum.node.core.health.HealthState.Step;
import io.kvorum.node.core.raft.MemberId;
import io.kvorum.node.core.raft.Membership;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/// One member's assessment of what its clients get, compared with the other voters' clients.
///
/// It is degraded only while it has evidence that the others are a better majority without it.
/// Silence is no evidence. So nothing happens when all are slow, or when the quorum is lost.
/// `docs/develop/health.md` explains the rules.
public final class Health {
  static final long NEVER = Long.MIN_VALUE / 2;

  private static final long PERIOD_MILLIS = 1_000;

  /// A member is cut off after this long without contact with a leader.
  private static final int CUT_OFF_PERIODS = 2;

  /// A step needs reports of at most this age.
  private static final int FRESH_PERIODS = 3;

  /// A call that waits this long has failed. It is etcdctl's default deadline.
  private static final int FAILED_PERIODS = 5;

  /// How long the last reports count if no more arrive, and a quorum confirmation.
  private static final int RECENT_PERIODS = 10;

  /// The apply stage may be blocked for this long. Under load, it waits for flushes on all members
  /// at once, and they must not all become unready for that.
  private static final int STALL_PERIODS = 10;

  /// Slowness costs a cluster at most one change of its leader in this time, because it may come
  /// with the leadership.
  private static final int HAND_OVER_PERIODS = 1_800;

  /// A shorter delay is never a symptom. It is just below one heartbeat.
  private static final long FLOOR_MILLIS = 80;

  /// How many times worse than its peers a member must be. Half of it keeps a symptom up.
  private static final int RATIO = 4;

  /// A probe is as large as the writes that waited, up to more than a jumbo frame.
  private static final int MAX_PROBE_BYTES = 10_000;

  private final MemberId self;
  private final long session;
  private final long periodMillis;
  private final Escalation escalation;
  private final Stall stall;
  private final Waits waits = new Waits();
  private final Window delays = new Window();
  private final Window inputs = new Window();
  private final Window syncs = new Window();

  /// The other voters.
  private final Map<MemberId, Link> links = new TreeMap<>();

  /// When this member sent its last reports.
  private final TreeSet<Long> reportedMillis = new TreeSet<>();

  private Readings readings = new Readings(0, 0, 0, 0, false, null, null);
  private MemberId leader = MemberId.NONE;
  private int quorum;
  private long applied;
  private int writeBytes;
  private long nowMillis;
  private long periodBeganMillis;
  private long contactMillis;
  private long acknowledgedMillis;
  private long followedMillis;
  private long inheritedMillis = NEVER;
  private long quorumConfirmedMillis = NEVER;

  /// What the replica knows at a tick.
  ///
  /// @param started whether the member has caught up after its start, and serves clients
  /// @param inContact whether it has heard its leader since the last tick, or as the leader a peer
  /// @param writeMillis how long its oldest write has waited for the commit
  /// @param writeBytes the size of all writes that wait for it
  public record Situation(
      Membership membership,
      MemberId leader,
      boolean started,
      boolean inContact,
      long committed,
      long applied,
      long writeMillis,
      long writeBytes) {}

  /// What follows from a tick.
  ///
  /// @param degraded the members that should not lead
  /// @param probeBytes the size of a probe to propose. [#probeEnded] takes its result
  public record Outcome(
      HealthState healthState,
      List<DrainAction> actions,
      List<MemberId> degraded,
      Map<MemberId, Report> reports,
      OptionalInt probeBytes) {}

  /// @param session identifies this process
  public Health(MemberId self, long session, long tickMillis) {
    this.self = self;
    this.session = session;
    this.periodMillis = periodMillis(tickMillis);
    this.escalation = new Escalation(tickMillis);
    this.stall = new Stall(tickMillis, STALL_PERIODS * periodMillis);
  }

  /// The time between two reports of a voter.
  public static long periodMillis(long tickMillis) {
    return Math.max(PERIOD_MILLIS, 4 * tickMillis);
  }

  /// Takes a peer's report, with its time of arrival on the clock of the [Readings].
  public void receive(MemberId from, Report report, long arrivalMillis) {
    Link link = links.get(from);
    if (link != null) {
      link.receive(report, arrivalMillis);
    }
  }

  /// Notes a quorum confirmation: a probe or the operator has just seen the other members serve.
  public void quorumConfirmed() {
    if (isCutOff()) {
      quorumConfirmedMillis = nowMillis;
    }
  }

  public void probeEnded(boolean served) {
    waits.probeEnded(served);
  }

  public Outcome tick(Readings now, Situation situation) {
    // The peers must learn of a full disk before they drain for their own.
    boolean hasNews = now.outOfRoom() != readings.outOfRoom();
    readings = now;
    nowMillis = now.nowMillis();
    boolean progressed = situation.applied() > applied;
    follow(situation);
    boolean endsPeriod = periodBeganMillis <= ago(1);
    measure(situation, endsPeriod);
    stall.tick(now, !progressed && situation.committed() > applied);
    boolean isVoter = situation.membership().isVoter(self);
    // Without room, a start never catches up.
    boolean assessed =
        isVoter && (situation.started() || now.outOfRoom()) && links.size() >= quorum;
    assess(assessed);
    List<DrainAction> actions = escalation.act(progressed);
    return new Outcome(
        escalation.healthState(stall.cause()),
        actions,
        degradedMembers(),
        isVoter && (endsPeriod || hasNews) ? reports(assessed) : Map.of(),
        assessed ? maybeProbe(situation, endsPeriod) : OptionalInt.empty());
  }

  // ---- Measuring

  private void follow(Situation situation) {
    leader = situation.leader();
    applied = situation.applied();
    quorum = situation.membership().quorum();
    links.keySet().retainAll(situation.membership().voters());
    for (MemberId voter : situation.membership().voters()) {
      if (!voter.equals(self)) {
        links.computeIfAbsent(voter, _ -> new Link(session, nowMillis));
      }
    }
    // A start may end before the first heartbeat.
    if (situation.inContact() || !situation.started()) {
      contactMillis = nowMillis;
    }
    if (!isUnheard()) {
      acknowledgedMillis = nowMillis;
    }
    if (!leader.equals(self)) {
      followedMillis = nowMillis;
    } else if (followedMillis > ago(RECENT_PERIODS)
        && count(FRESH_PERIODS, peer -> peer.step() == Step.TRANSFER_LEADERSHIP) > 0) {
      inheritedMillis = nowMillis;
    }
    if (!isCutOff() && escalation.step().isReady()) {
      quorumConfirmedMillis = NEVER;
    }
  }

  /// Whether the leader says that this member's reports do not arrive. If it says nothing, all
  /// other peers must.
  private boolean isUnheard() {
    Predicate<Report> hears = peer -> !hasMissedReport(peer.echo());
    Link link = links.get(leader);
    Report leaders = link == null ? null : link.reportSince(ago(FRESH_PERIODS));
    return leaders == null
        ? count(FRESH_PERIODS, _ -> true) > 0 && count(FRESH_PERIODS, hears) == 0
        : !hears.test(leaders);
  }

  /// Whether a report of this member was overdue when the peer wrote the echo. A member that was
  /// paused has sent none, and then reads all that its peers have written meanwhile.
  private boolean hasMissedReport(Report.Echo echo) {
    long graceMillis = periodMillis / 4;
    if (echo.heldMillis() <= periodMillis + graceMillis) {
      return false;
    }
    if (echo.received().session() != session) {
      return true;
    }
    Long next = reportedMillis.higher(echo.received().millis());
    return next != null && next + graceMillis < echo.received().millis() + echo.heldMillis();
  }

  private void measure(Situation situation, boolean endsPeriod) {
    long committed = Math.max(situation.committed(), highest(Report::applied));
    waits.tick(nowMillis, situation.started() ? committed : 0, applied);
    delays.add(Math.max(readings.lateMillis(), readings.syncMillis()));
    inputs.add(readings.lateMillis() < FLOOR_MILLIS ? 0 : readings.inputMillis());
    if (endsPeriod) {
      periodBeganMillis = nowMillis;
      // A busy member lags for moments, and a late one takes longer for everything.
      delays.add(Math.max(linkMillis(), waits.lagMillis() - periodMillis));
      syncs.add(readings.syncMillis() - RATIO * readings.lateMillis());
      delays.endPeriod();
      syncs.endPeriod();
      inputs.endPeriod();
    }
  }

  /// The delay of the best links that make a quorum, so that a degraded peer does not raise it.
  private long linkMillis() {
    return links.values().stream()
        .filter(link -> link.reportSince(ago(FRESH_PERIODS)) != null)
        .mapToLong(Link::delayMillis)
        .sorted()
        .limit(Math.max(0, quorum - 1))
        .max()
        .orElse(0);
  }

  /// Members probe while the calls of one wait, so that they can be compared. A member whose last
  /// sync stands out probes too, or that sync would count for as long as nobody writes.
  private OptionalInt maybeProbe(Situation situation, boolean endsPeriod) {
    boolean waiting = Math.max(situation.writeMillis(), waits.probeMillis()) >= periodMillis;
    writeBytes = waiting ? Math.clamp(situation.writeBytes(), writeBytes, MAX_PROBE_BYTES) : 0;
    boolean wanted =
        waiting
            || (endsPeriod
                && (count(
                            FRESH_PERIODS,
                            peer -> peer.waiting() >= periodMillis && !peer.outOfRoom())
                        > 0
                    || lastSyncStandsOut()));
    return wanted && !isCutOff() && waits.maybeBeginProbe()
        ? OptionalInt.of(Math.clamp(highest(Report::writeBytes), writeBytes, MAX_PROBE_BYTES))
        : OptionalInt.empty();
  }

  /// Peers that are down do not count, or an old sync would be a symptom when they return.
  private boolean lastSyncStandsOut() {
    int heard = count(FRESH_PERIODS, _ -> true);
    return fasterPeers(readings.syncMillis(), RATIO / 2) >= Math.clamp(heard, 1, quorum);
  }

  private long waitingMillis() {
    return inputs.upperQuartile() + Math.max(waits.lagMillis(), waits.probeMillis());
  }

  /// How long this member has not heard a leader, or its leader has missed its reports.
  private long cutOffMillis() {
    return nowMillis - Math.min(contactMillis, acknowledgedMillis);
  }

  private boolean isCutOff() {
    return cutOffMillis() >= CUT_OFF_PERIODS * periodMillis;
  }

  // ---- Assessment

  private void assess(boolean assessed) {
    boolean missesMajority = links.size() - count(CUT_OFF_PERIODS, _ -> true) >= quorum;
    escalation.begin(nowMillis, assessed && isCutOff() && !isVouchedFor() && missesMajority);
    for (Symptom symptom : Symptom.values()) {
      if (assessed && isDispensable(symptom)) {
        escalation.observe(symptom, finding(symptom), lingers(symptom));
      } else {
        escalation.clear(symptom);
      }
    }
  }

  /// Whether the others can do without this member. A leader need not wait until they serve,
  /// because it may be the reason why they do not.
  private boolean isDispensable(Symptom symptom) {
    boolean hearsNobody = count(FRESH_PERIODS, _ -> true) == 0;
    if (isQuorumConfirmed() && (isCutOff() || hearsNobody)) {
      return true;
    }
    int age = hearsNobody ? RECENT_PERIODS : FRESH_PERIODS;
    return count(age, peer -> hasMajority(peer, FAILED_PERIODS)) > 0
        && (symptom == Symptom.SLOW || links.size() - count(age, this::fails) >= quorum);
  }

  private @Nullable Evidence finding(Symptom symptom) {
    long millis =
        switch (symptom) {
          case SLOW -> blocksFollowers() ? FAILED_PERIODS * periodMillis : delays.lasting();
          case SLOW_DISK -> syncs.lasting();
          case FAILING, NO_ROOM -> waitingMillis();
          case PARTITIONED -> cutOffMillis();
        };
    boolean shows =
        switch (symptom) {
          case SLOW, SLOW_DISK -> fasterPeers(millis, RATIO) >= quorum;
          case FAILING -> hasFailed(millis) && count(FRESH_PERIODS, this::serves) >= quorum;
          case NO_ROOM -> readings.outOfRoom();
          case PARTITIONED -> isCutOff() && (isQuorumConfirmed() || isVouchedFor());
        };
    return shows ? new Evidence(symptom, millis, describe(symptom, millis)) : null;
  }

  private boolean lingers(Symptom symptom) {
    return switch (symptom) {
      case SLOW -> fasterPeers(delays.upperQuartile(), RATIO / 2) >= quorum;
      case SLOW_DISK -> fasterPeers(syncs.upperQuartile(), RATIO / 2) >= quorum;
      case FAILING -> hasFailed(2 * waitingMillis());
      case NO_ROOM -> false;
      case PARTITIONED -> cutOffMillis() >= periodMillis;
    };
  }

  private String describe(Symptom symptom, long millis) {
    return switch (symptom) {
      case SLOW -> "it holds calls up for " + millis + " ms; check " + likelyCause();
      case SLOW_DISK -> "a sync of its log takes " + millis + " ms, far longer than on its peers";
      case FAILING ->
          "its calls time out, while its peers serve; "
              + stall.obstacleFor(periodMillis).orElse("check " + likelyCause());
      case NO_ROOM -> Objects.requireNonNullElse(readings.shortage(), Shortage.BYTES).description();
      case PARTITIONED -> "it has been cut off for " + millis + " ms, while its peers serve";
    };
  }

  private String likelyCause() {
    if (Math.max(readings.syncMillis(), readings.lateMillis()) < FLOOR_MILLIS) {
      return "its network and its load";
    }
    return readings.syncMillis() > readings.lateMillis() ? "its disk" : "its CPU";
  }

  /// Whether this member leads, and a majority's calls fail.
  private boolean blocksFollowers() {
    return leader.equals(self)
        && count(FRESH_PERIODS, peer -> fails(peer) && !peer.outOfRoom()) >= quorum;
  }

  /// Counts the healthy peers whose delay is this many times shorter. Of two members that hang,
  /// neither is the faster one.
  private int fasterPeers(long millis, int ratio) {
    long limit = Math.min(millis, CUT_OFF_PERIODS * periodMillis) / ratio;
    return millis < FLOOR_MILLIS
        ? 0
        : count(FRESH_PERIODS, peer -> peer.step() == Step.HEALTHY && peer.delay() <= limit);
  }

  private boolean hasFailed(long waitingMillis) {
    return waitingMillis >= FAILED_PERIODS * periodMillis;
  }

  private boolean fails(Report peer) {
    return peer.outOfRoom() || hasFailed(peer.waiting());
  }

  private boolean serves(Report peer) {
    return peer.probed() && !hasFailed(RATIO * peer.waiting());
  }

  /// Whether the peer is part of a majority without this member, which has lately had a leader.
  private boolean hasMajority(Report peer, int contactPeriods) {
    return peer.readyVoters() >= quorum && peer.cutOff() < contactPeriods * periodMillis;
  }

  /// Whether a peer that is still heard confirms that the others serve.
  private boolean isVouchedFor() {
    return count(CUT_OFF_PERIODS, peer -> hasMajority(peer, 1)) > 0;
  }

  private boolean isQuorumConfirmed() {
    return quorumConfirmedMillis > ago(RECENT_PERIODS);
  }

  // ---- Reports

  private Map<MemberId, Report> reports(boolean assessed) {
    Step step = escalation.step();
    int ready = (step.isReady() ? 1 : 0) + count(FRESH_PERIODS, peer -> peer.step().isReady());
    reportedMillis.add(nowMillis);
    if (reportedMillis.size() > RECENT_PERIODS) {
      reportedMillis.removeFirst();
    }
    var reports = new TreeMap<MemberId, Report>();
    links.forEach((peer, link) -> {
      Report theirs = link.reportSince(ago(FRESH_PERIODS));
      int others = theirs != null && theirs.step().isReady() ? ready - 1 : ready;
      reports.put(
          peer,
          new Report(
              step,
              assessed ? others : 0,
              cutOffMillis(),
              applied,
              delays.upperQuartile(),
              waitingMillis(),
              readings.outOfRoom(),
              waits.isProbedSince(ago(FRESH_PERIODS)),
              writeBytes,
              link.echo(nowMillis)));
    });
    return reports;
  }

  /// A member that is only slow keeps a new leadership for a while. Whoever has moved it there may
  /// be about to stop the old leader.
  private List<MemberId> degradedMembers() {
    var degraded = new ArrayList<MemberId>();
    boolean isNew =
        followedMillis > ago(RECENT_PERIODS) || inheritedMillis > ago(HAND_OVER_PERIODS);
    boolean stays = leader.equals(self) && isNew && !blocksFollowers();
    if (escalation.step().isAtLeast(stays ? Step.UNREADY : Step.TRANSFER_LEADERSHIP)) {
      degraded.add(self);
    }
    links.forEach((peer, link) -> {
      Report report = link.reportSince(ago(FRESH_PERIODS));
      if (report != null && report.step() != Step.HEALTHY) {
        degraded.add(peer);
      }
    });
    return degraded;
  }

  private long highest(ToLongFunction<Report> value) {
    long highest = 0;
    for (Link link : links.values()) {
      Report report = link.reportSince(ago(FRESH_PERIODS));
      highest = Math.max(highest, report == null ? 0 : value.applyAsLong(report));
    }
    return highest;
  }

  private int count(int agePeriods, Predicate<Report> wanted) {
    int count = 0;
    for (Link link : links.values()) {
      Report report = link.reportSince(ago(agePeriods));
      count += report != null && wanted.test(report) ? 1 : 0;
    }
    return count;
  }

  private long ago(long periods) {
    return nowMillis - periods * periodMillis;
  }
}
