package io.kvorum.node.core.health;

import io.kvorum.node.core.raft.MemberId;
import io.kvorum.node.core.raft.Membership;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/// One member's assessment of its own health, relative to the other voters.
///
/// It is degraded only while it has evidence that the others are a healthy majority without it.
/// Silence is no evidence. So nothing happens when all are slow, when the quorum is lost, or among
/// peers that send no reports. `docs/develop/health.md` explains the rules.
public final class Health {
  private static final long PERIOD_MILLIS = 1_000;

  /// The shortest time between reports while a link is in doubt. One a period misses most losses.
  private static final long ALERT_REPORT_MILLIS = 80;

  private static final int ALERT_PERIODS = 5;

  /// A member is cut off after this long without contact with a leader.
  private static final int CUT_OFF_PERIODS = 2;

  /// A step needs reports of at most this age.
  private static final int FRESH_PERIODS = 3;

  /// Staying degraded allows older ones, or a lossy link would make the member flap.
  private static final int RECENT_PERIODS = 10;

  /// A shorter standstill may come from a lost quorum that the member has not noticed yet.
  private static final int STANDSTILL_PERIODS = RECENT_PERIODS + 2;

  /// Peers may miss their leader for this long: during an election, or because it is the degraded
  /// one.
  private static final int ELECTION_PERIODS = 4;

  /// A slowdown that begins this soon after a peer became degraded has probably come with its load.
  private static final int LOAD_MOVES_PERIODS = 30;

  /// That grace period runs out, because it may be wrong. Each time the next lasts four times as
  /// long.
  private static final int FIRST_GRACE_PERIODS = 300;

  /// A shorter delay is never a symptom. It is just below one heartbeat, and one period of a CPU
  /// limit.
  private static final long FLOOR_MILLIS = 80;

  /// Longer delays are all equally bad. Of two disks that hang, neither is the better one.
  private static final long STALL_MILLIS = 2_000;

  /// How many times worse than its peers a member must be to take a step, and to stay.
  private static final int STEP_RATIO = 4;

  private static final int STAY_RATIO = 2;

  /// A late event loop explains other delays of up to this many times its lateness.
  private static final int LATENESS_RATIO = 3;

  /// TCP's shortest retransmission timeout. It doubles with each loss, so gaps can last seconds.
  private static final long RESEND_MILLIS = 200;

  /// This much traffic may fill the member's share of the network. Its messages then queue or get
  /// lost, as those of any member with these clients would.
  private static final long BUSY_BYTES_PER_SECOND = 1_000_000;

  private static final long CORE_MILLICORES = 1_000;
  private static final long NEVER = Long.MIN_VALUE / 2;
  private static final List<Symptom> SLOWDOWNS =
      List.copyOf(EnumSet.complementOf(EnumSet.of(Symptom.PARTITIONED)));

  private final MemberId self;
  private final long session;
  private final long tickMillis;
  private final long periodMillis;
  private final HealthSampler sampler = new HealthSampler();
  private final Escalation escalation = new Escalation();

  /// The other voters.
  private final Map<MemberId, Link> links = new TreeMap<>();

  /// The slowdowns that are above the floor, and those of them that came with a peer's load.
  private final Set<Symptom> raised = EnumSet.noneOf(Symptom.class);

  private final Set<Symptom> inherited = EnumSet.noneOf(Symptom.class);

  private MemberId leader = MemberId.NONE;
  private int quorum;
  private long nowMillis;
  private long contactMillis;
  private long acknowledgedMillis;
  private long reportedMillis = NEVER;
  private long doubtedMillis = NEVER;
  private long witnessedMillis = NEVER;
  private long peerDegradedMillis = NEVER;
  private long inheritedMillis;
  private long gracePeriods = FIRST_GRACE_PERIODS;
  private long probedAtSyncs = -1;

  /// What the replica knows at a tick.
  ///
  /// @param started whether the member has caught up after its start, and serves clients
  /// @param inContact whether it has heard its leader since the last tick, or as the leader a peer
  /// @param progressed whether it has applied an entry or served a linearizable read since then
  /// @param firstUnapplied the entry that the apply stage works on; 0 if none
  public record Situation(
      Membership membership,
      MemberId leader,
      boolean started,
      boolean inContact,
      boolean progressed,
      long firstUnapplied) {}

  /// What follows from a tick.
  ///
  /// @param degraded the members that should not lead
  /// @param probesDisk whether to sync the log although there is nothing to write
  /// @param probesRead whether a read must show that the member is only idle
  public record Outcome(
      Verdict verdict,
      List<MemberId> degraded,
      Map<MemberId, Report> reports,
      boolean probesDisk,
      boolean probesRead) {}

  /// @param session identifies this process
  public Health(MemberId self, long session, long tickMillis) {
    this.self = self;
    this.session = session;
    this.tickMillis = tickMillis;
    this.periodMillis = Math.max(PERIOD_MILLIS, 4 * tickMillis);
  }

  /// Takes a peer's report, with its time of arrival on the clock of the [Readings].
  public void receive(MemberId from, Report report, long arrivalMillis) {
    Link link = links.get(from);
    if (link == null) {
      return;
    }
    Report before = link.reportSince(NEVER);
    if (report.degraded() && before != null && !before.degraded()) {
      peerDegradedMillis = arrivalMillis;
    }
    link.receive(report, arrivalMillis);
  }

  /// A witness has just seen the other members serve.
  public void witnessed() {
    if (isCutOff()) {
      witnessedMillis = nowMillis;
    }
  }

  public Outcome tick(Readings readings, Situation situation) {
    nowMillis = readings.nowMillis();
    follow(situation);
    sampler.add(readings, situation.firstUnapplied());
    boolean isVoter = situation.membership().isVoter(self);
    boolean assessed = isVoter && situation.started() && links.size() >= quorum;
    boolean endsPeriod = nowMillis - sampler.start().nowMillis() >= periodMillis;
    boolean probes = endsPeriod && assessed && maybeProbe(readings);
    if (endsPeriod) {
      endPeriod(readings);
    }
    boolean wantsWitness = assessed && isCutOff() && !isVouchedFor() && missesMajority();
    escalation.setWantsWitness(nowMillis, wantsWitness);
    assess(assessed, readings.lateMillis());
    escalation.countStandstill(tickMillis, situation.progressed());
    return new Outcome(
        escalation.verdict(STANDSTILL_PERIODS * periodMillis),
        degradedMembers(),
        isVoter && (endsPeriod || isAlertReportDue()) ? report(readings, assessed) : Map.of(),
        probes,
        escalation.standstillMillis() >= periodMillis);
  }

  // ---- Measuring

  private void follow(Situation situation) {
    leader = situation.leader();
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
  }

  /// Without writes, the last sync would count forever. So idle members sync while their disks seem
  /// to differ. A probe that hangs is not repeated.
  private boolean maybeProbe(Readings readings) {
    if (readings.syncs() != sampler.start().syncs() || readings.syncs() == probedAtSyncs) {
      return false;
    }
    long own = readings.syncMillis();
    boolean probes =
        escalation.evidence().filter(found -> found.symptom() == Symptom.SLOW_DISK).isPresent()
            || count(FRESH_PERIODS, peer -> differ(own, peer.syncMillis())) > 0;
    if (probes) {
      probedAtSyncs = readings.syncs();
    }
    return probes;
  }

  private static boolean differ(long one, long other) {
    return Math.max(one, other) >= Math.max(FLOOR_MILLIS, STAY_RATIO * Math.min(one, other));
  }

  private void endPeriod(Readings readings) {
    sampler.endPeriod(readings);
    for (Link link : links.values()) {
      if (link.endPeriod(nowMillis, periodMillis) >= FLOOR_MILLIS) {
        doubtedMillis = nowMillis;
      }
    }
    for (Symptom symptom : SLOWDOWNS) {
      if (own(symptom, Window::upperQuartile) < FLOOR_MILLIS) {
        raised.remove(symptom);
        inherited.remove(symptom);
      } else if (raised.add(symptom) && peerDegradedMillis >= ago(LOAD_MOVES_PERIODS)) {
        inherited.add(symptom);
        inheritedMillis = nowMillis;
      }
    }
    if (!inherited.isEmpty() && inheritedMillis < ago(gracePeriods)) {
      inherited.clear();
      gracePeriods *= 4;
    }
  }

  /// This member's delay. A follower's clients depend on its link to the leader.
  private long own(Symptom symptom, ToLongFunction<Window> statistic) {
    return switch (symptom) {
      case PARTITIONED -> cutOffMillis();
      case STARVED_CPU -> statistic.applyAsLong(sampler.lateness);
      case SLOW_DISK -> statistic.applyAsLong(sampler.syncs);
      case STALLED_APPLY -> statistic.applyAsLong(sampler.applyStalls);
      case LOSSY_LINK -> {
        Link link = links.get(leader);
        yield link == null ? delayToQuorum(statistic) : statistic.applyAsLong(link.delays());
      }
    };
  }

  /// The delay of the best links that make a quorum, so that a degraded peer does not raise it.
  private long delayToQuorum(ToLongFunction<Window> statistic) {
    var delays = new ArrayList<Long>();
    delays.add(0L);
    for (Link link : links.values()) {
      if (link.reportSince(ago(FRESH_PERIODS)) != null) {
        delays.add(statistic.applyAsLong(link.delays()));
      }
    }
    delays.sort(null);
    return delays.get(Math.min(quorum, delays.size()) - 1);
  }

  /// How long this member has not heard a leader, or its leader has missed its reports.
  private long cutOffMillis() {
    return nowMillis - Math.min(contactMillis, acknowledgedMillis);
  }

  /// Whether the leader says that this member's reports do not arrive. If it says nothing, all
  /// other peers must.
  private boolean isUnheard() {
    Report leaders = leadersReport();
    List<Report> asked = leaders == null ? reports(FRESH_PERIODS, _ -> true) : List.of(leaders);
    for (Report report : asked) {
      if (report.echo().heldMillis() <= periodMillis + periodMillis / 4) {
        return false;
      }
    }
    return !asked.isEmpty();
  }

  private boolean isCutOff() {
    return cutOffMillis() >= CUT_OFF_PERIODS * periodMillis;
  }

  // ---- Assessment

  private void assess(boolean assessed, long lateMillis) {
    Optional<Evidence> evidence = escalation.evidence();
    if (evidence.isEmpty()) {
      if (isCutOff()) {
        escalation.paused(lateMillis);
      } else {
        witnessedMillis = NEVER;
      }
      escalation.maybeEnter(nowMillis, assessed ? finding() : Optional.empty());
    } else if (assessed && othersStillServe(evidence.get())) {
      escalation.move(nowMillis, finding(), lingers(evidence.get().symptom()));
    } else if (assessed && finding().isPresent()) {
      escalation.move(nowMillis, finding(), false);
    } else {
      escalation.leave(nowMillis);
    }
  }

  private Optional<Evidence> finding() {
    if (isCutOff()) {
      return (isWitnessed() || isVouchedFor()) && !isUsualGap()
          ? Optional.of(new Evidence(Symptom.PARTITIONED, cutOffMillis(), 0))
          : Optional.empty();
    }
    for (Symptom symptom : raised) {
      long own = own(symptom, Window::lasting);
      if (own >= floorMillis(symptom) && !isExcused(symptom, own)) {
        List<Report> better = reports(FRESH_PERIODS, peer -> wouldServeBetter(peer, symptom, own));
        if (better.size() >= quorum) {
          long peers = better.stream().mapToLong(peer -> peer.delays().of(symptom)).max().orElse(0);
          return Optional.of(new Evidence(symptom, own, peers));
        }
      }
    }
    return Optional.empty();
  }

  /// Where the others' links are lossy too, every member misses its leader now and then.
  private boolean isUsualGap() {
    long excess = cutOffMillis() - CUT_OFF_PERIODS * periodMillis;
    return count(RECENT_PERIODS, peer -> excess < STEP_RATIO * peer.delays().link()) > 0
        || (excess < RECENT_PERIODS * periodMillis
            && count(CUT_OFF_PERIODS, peer -> peer.delays().link() >= RESEND_MILLIS) > 0);
  }

  /// A member that catches up applies large batches, so only a standstill counts there.
  private static long floorMillis(Symptom symptom) {
    return symptom == Symptom.STALLED_APPLY ? STALL_MILLIS : FLOOR_MILLIS;
  }

  /// Whether the delay comes from this member's load, or from the leader's end of the link.
  private boolean isExcused(Symptom symptom, long own) {
    Report leaders = leadersReport();
    return (inherited.contains(symptom) && own < STALL_MILLIS)
        || (symptom != Symptom.STARVED_CPU && own < LATENESS_RATIO * sampler.lateness.median())
        || (symptom == Symptom.LOSSY_LINK
            && sampler.bytesPerSecond.upperQuartile() >= BUSY_BYTES_PER_SECOND)
        || (symptom == Symptom.LOSSY_LINK
            && !leader.equals(self)
            && (leaders == null || !isBetter(leaders, symptom, own, STEP_RATIO)));
  }

  /// A busy member is late too. A starved one also gets far less CPU than the peer can get.
  private boolean wouldServeBetter(Report peer, Symptom symptom, long own) {
    return servesWithOthers(peer, ELECTION_PERIODS)
        && isBetter(peer, symptom, own, STEP_RATIO)
        && (symptom != Symptom.STARVED_CPU
            || STEP_RATIO * sampler.millicores.median()
                < Math.min(peer.peakMillicores(), CORE_MILLICORES));
  }

  /// The peer must be far better in this symptom, and not make up for it with another.
  private static boolean isBetter(Report peer, Symptom symptom, long own, int ratio) {
    long limit = Math.min(own, STALL_MILLIS) / ratio;
    return !peer.degraded()
        && peer.delays().of(symptom) <= limit
        && peer.delays().worstSlowdown() < STEP_RATIO * limit
        && peer.delays().worstSlowdown() < STALL_MILLIS;
  }

  private boolean servesWithOthers(Report peer, int contactPeriods) {
    return peer.healthyVoters() >= quorum && peer.delays().cutOff() < contactPeriods * periodMillis;
  }

  /// Whether a peer that is still heard does the job of a witness.
  private boolean isVouchedFor() {
    return count(CUT_OFF_PERIODS, peer -> servesWithOthers(peer, 1)) > 0;
  }

  /// Whether the silent peers could be a majority. During an election they are too few.
  private boolean missesMajority() {
    return links.size() - count(CUT_OFF_PERIODS, _ -> true) >= quorum;
  }

  private boolean isWitnessed() {
    return nowMillis - witnessedMillis < Verdict.WITNESS_MILLIS;
  }

  private boolean othersStillServe(Evidence evidence) {
    boolean hearsNobody = count(FRESH_PERIODS, _ -> true) == 0;
    if (isWitnessed() && (isCutOff() || hearsNobody)) {
      return true;
    }
    int age = hearsNobody ? RECENT_PERIODS : FRESH_PERIODS;
    if (count(age, peer -> servesWithOthers(peer, ELECTION_PERIODS)) == 0) {
      return false;
    }
    Symptom symptom = evidence.symptom();
    long own = Math.max(evidence.ownMillis(), own(symptom, Window::upperQuartile));
    return symptom == Symptom.PARTITIONED
        || isCutOff()
        || links.size() - count(RECENT_PERIODS, peer -> !isBetter(peer, symptom, own, STAY_RATIO))
            >= quorum;
  }

  private boolean lingers(Symptom symptom) {
    long own = own(symptom, Window::upperQuartile);
    return symptom == Symptom.PARTITIONED
        ? own >= periodMillis
        : own >= floorMillis(symptom)
            && count(RECENT_PERIODS, peer -> isBetter(peer, symptom, own, STAY_RATIO)) > 0;
  }

  // ---- Reports

  private boolean isAlertReportDue() {
    return nowMillis - reportedMillis >= ALERT_REPORT_MILLIS
        && (isAlert() || count(FRESH_PERIODS, Report::alert) > 0);
  }

  private boolean isAlert() {
    return doubtedMillis >= ago(ALERT_PERIODS);
  }

  private Map<MemberId, Report> report(Readings readings, boolean assessed) {
    reportedMillis = nowMillis;
    boolean degraded = escalation.evidence().isPresent();
    int healthy = (degraded ? 0 : 1) + count(FRESH_PERIODS, peer -> !peer.degraded());
    var reports = new TreeMap<MemberId, Report>();
    links.forEach((peer, link) -> {
      Report theirs = link.reportSince(ago(FRESH_PERIODS));
      int others = theirs == null || theirs.degraded() ? healthy : healthy - 1;
      reports.put(
          peer,
          new Report(
              degraded,
              isAlert(),
              assessed ? others : 0,
              delaysFor(peer),
              readings.syncMillis(),
              sampler.peakMillicores(),
              link.echo(nowMillis)));
    });
    return reports;
  }

  /// Another follower must learn that the leader's link to this member is bad too. The leader must
  /// learn that this member would do well without it.
  private Delays delaysFor(MemberId peer) {
    long toLeader = peer.equals(leader) ? 0 : own(Symptom.LOSSY_LINK, Window::upperQuartile);
    return new Delays(
        cutOffMillis(),
        sampler.lateness.upperQuartile(),
        sampler.syncs.upperQuartile(),
        sampler.applyStalls.upperQuartile(),
        Math.max(toLeader, delayToQuorum(Window::upperQuartile)));
  }

  private List<MemberId> degradedMembers() {
    var degraded = new ArrayList<MemberId>();
    escalation.evidence().ifPresent(_ -> degraded.add(self));
    links.forEach((peer, link) -> {
      Report report = link.reportSince(ago(FRESH_PERIODS));
      if (report != null && report.degraded()) {
        degraded.add(peer);
      }
    });
    return degraded;
  }

  private @Nullable Report leadersReport() {
    Link link = links.get(leader);
    return link == null ? null : link.reportSince(ago(FRESH_PERIODS));
  }

  private int count(int agePeriods, Predicate<Report> wanted) {
    return reports(agePeriods, wanted).size();
  }

  private List<Report> reports(int agePeriods, Predicate<Report> wanted) {
    var reports = new ArrayList<Report>();
    for (Link link : links.values()) {
      Report report = link.reportSince(ago(agePeriods));
      if (report != null && wanted.test(report)) {
        reports.add(report);
      }
    }
    return reports;
  }

  private long ago(long periods) {
    return nowMillis - periods * periodMillis;
  }
}
