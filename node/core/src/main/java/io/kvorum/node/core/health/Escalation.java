package io.kvorum.node.core.health;

import io.kvorum.node.core.health.HealthState.Step;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Decides when a symptom is confirmed or over, and times the steps and actions that follow.
///
/// Whatever could harm a client is counted in ticks, because a pause of the process proves nothing.
final class Escalation {
  /// A symptom must last this long. After an election or a pause, a peer's report may arrive just
  /// before the leader's first message.
  private static final long CONFIRM_MILLIS = 1_000;

  /// A fatal symptom must last only until the peers' reports tell whether they have it too.
  private static final int FATAL_CONFIRM_TICKS = 2;

  /// A symptom must be over for this long. Each relapse doubles it, because a member may look well
  /// only while it has no clients.
  private static final long RECOVER_MILLIS = 3_000;

  private static final int MAX_DOUBLINGS = 4;

  /// A symptom that returns after this long is not a relapse.
  private static final long RELAPSE_MILLIS = 600_000;

  /// How long a member is unready before it drains its clients. The kubelet's probe and the Service
  /// must drop it in this time, or the clients come back. It takes half as long if probes have
  /// already waited for a quorum confirmation.
  private static final long UNREADY_MILLIS = 4_000;

  /// A client must have read the GOAWAY before its call ends, or it repeats the call here.
  private static final long GOAWAY_MILLIS = 200;

  /// A Lock call waits at most this long after the drain has begun. Clients that know other members
  /// are to be served by those within ten seconds.
  private static final long LOCK_MILLIS = 8_000;

  /// Clients get this long to leave a member that makes no progress, before they lose their leases.
  private static final long STUCK_MILLIS = 60_000;

  private final long tickMillis;
  private final Map<Symptom, Course> courses = new EnumMap<>(Symptom.class);
  private long nowMillis;
  private boolean needsConfirmation;

  /// When the member last passed its readiness probes.
  private long readyMillis;

  private @Nullable Drain drain;

  /// The course of one symptom.
  private static final class Course {
    /// Null unless the symptom is confirmed and not over.
    @Nullable Evidence evidence;

    long shownForMillis;
    long seenMillis = Health.NEVER;
    int relapses;
  }

  /// Lasts from a failure's confirmation to its end. Clients come back until their load balancer
  /// has dropped the member, so it has rounds, with pauses that double.
  private static final class Drain {
    long failingSinceMillis;
    long roundDueMillis;
    long locksDueMillis;
    long endDueMillis = Long.MAX_VALUE;
    int rounds;
    long standstillMillis;
  }

  Escalation(long tickMillis) {
    this.tickMillis = tickMillis;
  }

  /// Begins a tick. Then each symptom is observed or cleared, and [#act] ends the tick.
  void begin(long now, boolean wanted) {
    nowMillis = now;
    if (!needsConfirmation && step().isReady()) {
      readyMillis = now;
    }
    needsConfirmation = wanted;
  }

  /// @param finding null unless the symptom shows clearly
  /// @param lingers whether it still shows, if only weakly
  void observe(Symptom symptom, @Nullable Evidence finding, boolean lingers) {
    Course course = courses.computeIfAbsent(symptom, _ -> new Course());
    course.shownForMillis = finding == null ? 0 : course.shownForMillis + tickMillis;
    if (course.evidence == null && isConfirmed(symptom, course)) {
      course.relapses = nowMillis - course.seenMillis < RELAPSE_MILLIS ? course.relapses + 1 : 0;
      course.evidence = finding;
    }
    if (course.evidence != null && (finding != null || lingers)) {
      course.seenMillis = nowMillis;
    } else if (nowMillis - course.seenMillis >= doubled(RECOVER_MILLIS, course.relapses)) {
      course.evidence = null;
    }
  }

  private boolean isConfirmed(Symptom symptom, Course course) {
    long needed = symptom.isFatal() ? FATAL_CONFIRM_TICKS * tickMillis : CONFIRM_MILLIS;
    return course.shownForMillis >= needed;
  }

  /// Ends a symptom at once, because the others need this member.
  void clear(Symptom symptom) {
    Course course = courses.computeIfAbsent(symptom, _ -> new Course());
    course.evidence = null;
    course.shownForMillis = 0;
  }

  /// Returns what is due. A round needs a failure that still shows.
  ///
  /// @param progressed whether the member has applied an entry since the last tick
  List<DrainAction> act(boolean progressed) {
    Evidence worst = evidence().orElse(null);
    if (worst == null || !worst.symptom().drains()) {
      drain = null;
      return List.of();
    }
    if (drain == null) {
      drain = new Drain();
      drain.failingSinceMillis = nowMillis - worst.millis();
      drain.roundDueMillis = Math.max(nowMillis + UNREADY_MILLIS / 2, readyMillis + UNREADY_MILLIS);
    }
    if (drain.rounds == 0) {
      boolean isFatal = worst.symptom().isFatal();
      drain.roundDueMillis = isFatal ? nowMillis : drain.roundDueMillis;
      drain.locksDueMillis = isFatal ? nowMillis : nowMillis + LOCK_MILLIS;
    }
    boolean fails = failsNow();
    boolean standsStill = fails && drain.rounds > 0 && !progressed;
    drain.standstillMillis = standsStill ? drain.standstillMillis + tickMillis : 0;
    return fails ? due(drain) : List.of();
  }

  private boolean failsNow() {
    return courses.entrySet().stream()
        .anyMatch(each -> each.getKey().drains() && isConfirmed(each.getKey(), each.getValue()));
  }

  private List<DrainAction> due(Drain running) {
    var actions = new ArrayList<DrainAction>();
    if (nowMillis >= running.endDueMillis) {
      running.endDueMillis = Long.MAX_VALUE;
      actions.add(new DrainAction.EndCalls());
    } else if (nowMillis >= running.roundDueMillis) {
      running.roundDueMillis = nowMillis + doubled(UNREADY_MILLIS / 2, running.rounds++);
      running.endDueMillis = nowMillis + GOAWAY_MILLIS;
      actions.add(new DrainAction.GoAway());
    }
    if (running.rounds > 0 && running.endDueMillis == Long.MAX_VALUE) {
      // Stock clients renew after a third of the TTL, so two thirds were left at least.
      long failing = nowMillis - running.failingSinceMillis;
      long maxTtl = nowMillis < running.locksDueMillis ? failing * 3 / 2 : Long.MAX_VALUE;
      actions.add(new DrainAction.EndLockCalls(maxTtl));
    }
    return actions;
  }

  private static long doubled(long millis, int times) {
    return millis << Math.min(times, MAX_DOUBLINGS);
  }

  HealthState healthState(Optional<String> stall) {
    boolean stuck = drain != null && drain.standstillMillis >= STUCK_MILLIS;
    Course partition = courses.get(Symptom.PARTITIONED);
    boolean partitioned = partition != null && isConfirmed(Symptom.PARTITIONED, partition);
    return new HealthState(step(), evidence(), needsConfirmation, stuck, partitioned, stall);
  }

  Step step() {
    return drain != null && drain.rounds == 0
        ? Step.UNREADY
        : evidence().map(worst -> worst.symptom().lastStep).orElse(Step.HEALTHY);
  }

  private Optional<Evidence> evidence() {
    Evidence worst = null;
    for (Course course : courses.values()) {
      worst = course.evidence == null ? worst : course.evidence;
    }
    return Optional.ofNullable(worst);
  }
}
