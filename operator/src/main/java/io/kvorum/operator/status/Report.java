package io.kvorum.operator.status;

import io.fabric8.kubernetes.api.model.Condition;
import io.kvorum.crds.MemberStatus;
import io.kvorum.crds.StoreClusterStatus;
import io.kvorum.operator.act.Events;
import io.kvorum.operator.observe.Sight;
import io.kvorum.operator.observe.StatusText;
import io.kvorum.operator.plan.Copies;
import io.kvorum.operator.plan.Decision;
import io.kvorum.operator.plan.Desired;
import io.kvorum.operator.plan.Health;
import io.kvorum.operator.plan.Latches;
import io.kvorum.operator.plan.Listed;
import io.kvorum.operator.plan.Member;
import io.kvorum.operator.plan.MemberRecord;
import io.kvorum.operator.plan.Observed;
import io.kvorum.operator.plan.PodState;
import io.kvorum.operator.plan.Reading;
import io.kvorum.operator.plan.Scheme;
import io.kvorum.operator.plan.Stall;
import io.kvorum.operator.plan.Step;
import io.kvorum.operator.plan.VolumeState;
import io.kvorum.operator.plan.Window;
import io.kvorum.operator.pods.Labels;
import io.kvorum.operator.pods.PodTemplate;
import io.kvorum.operator.pods.Settings;
import io.kvorum.operator.tls.Encryption;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The status of a cluster after one look.
///
/// Nothing in it changes while nothing changes: sizes are rounded, and no time stands in it but
/// that of a change. So a cluster at rest costs no writes.
public final class Report {

  private static final long MIB = 1024 * 1024;
  private static final Pattern NUMBER = Pattern.compile("\\d{1,9}");
  private static final Pattern NOT_ROOT =
      Pattern.compile("etcdserver: (user name is empty|user name not found|permission denied)");

  /// A Pod that has not started by then has a reason.
  private static final Duration START_LIMIT = Duration.ofSeconds(45);

  /// The time for a Pod to end, and for the next to start.
  private static final Duration RESTART_LIMIT = Duration.ofMinutes(2);

  /// No start, election or growth of a volume takes so long.
  private static final Duration PROGRESS_LIMIT = Duration.ofMinutes(5);

  /// Troubles that no waiting mends.
  private static final Set<String> STALLING =
      Set.of(
          "Unschedulable", "ImagePull", "Configuration", "OutOfMemory", "Sidecar", "CannotStart");

  /// What is wrong, in one word and in a sentence that names the object to mend.
  private record Trouble(String reason, String message) {}

  /// A step, those that cannot be taken, and why this one was not made by the store, if so.
  public record Taken(Step step, List<Decision.Objection> objections, String notMade) {

    String text() {
      return notMade.isEmpty() ? step.reason() : step.reason() + "; the last attempt failed: " + notMade;
    }
  }

  private final Settings settings;
  private final Sight sight;
  private final Observed observed;
  private final Step step;
  private final String doing;
  private final List<Decision.Objection> objections;
  private final Latches latches;
  private final @Nullable StoreClusterStatus previous;
  private final List<Listed> list;
  private final boolean listKnown;
  private final int wellVoters;

  /// What somebody has to mend.
  private final @Nullable Trouble stall;

  private Report(
      Settings settings, Sight sight, Taken taken, @Nullable StoreClusterStatus previous) {
    this.settings = settings;
    this.sight = sight;
    this.observed = sight.observed();
    this.step = taken.step();
    this.doing = taken.text();
    this.objections = taken.objections();
    this.latches = step instanceof Step.SaveLatches save ? save.latches() : observed.latches();
    this.previous = previous;
    this.list =
        observed.membership() instanceof Reading.Known<List<Listed>>(var known) ? known : List.of();
    this.listKnown = observed.membership() instanceof Reading.Known<List<Listed>>;
    this.wellVoters =
        (int)
            (observed.members().stream().filter(this::isWellVoter).count()
                + list.stream().filter(this::isWellForeigner).count());
    this.stall = findStall().orElse(null);
  }

  /// `generation` is that of the spec the step was decided on.
  public static StoreClusterStatus of(
      Settings settings,
      Sight sight,
      Taken taken,
      @Nullable Long generation,
      @Nullable StoreClusterStatus previous) {
    return new Report(settings, sight, taken, previous).status(generation);
  }

  private StoreClusterStatus status(@Nullable Long generation) {
    return new StoreClusterStatus(
        generation,
        phase(),
        observed.members().size(),
        wellVoters,
        listKnown ? voters() : kept(previous == null ? null : previous.votingMembers()),
        listKnown ? voters() / 2 + 1 : kept(previous == null ? null : previous.quorum()),
        Labels.CLUSTER + "=" + settings.naming().cluster(),
        latches.clusterId(),
        PodTemplate.token(settings),
        latches.bootstrapped(),
        latches.lastSerial(),
        leader(),
        lowestVersion(),
        observed.members().stream().map(this::member).toList(),
        StatusText.text(latches.operation(), progress()),
        latches.lastOperationId(),
        StatusText.text(latches.lastReplacement()),
        alarms(),
        conditions(generation),
        verdict(),
        quorumWell() ? Integer.valueOf(wellVoters - (voters() / 2 + 1)) : null,
        settings.tlsDefaults(),
        acceptedPod(),
        featureLevel());
  }

  /// The highest that a member has told: it never falls, and matters most when none answers.
  private @Nullable Integer featureLevel() {
    int highest =
        sight.details().values().stream()
            .mapToInt(Sight.Details::featureLevel)
            .reduce(kept(previous == null ? null : previous.featureLevel()), Math::max);
    return highest == 0 ? null : highest;
  }

  /// The wanted Pod counts as accepted once a member answers from one, and nothing stands against
  /// the next.
  private @Nullable String acceptedPod() {
    boolean runs =
        observed.members().stream()
            .anyMatch(
                m -> m.answers() && (hasTemplate(m, Scheme.HTTP) || hasTemplate(m, Scheme.HTTPS)));
    if (observed.refused().pod().isEmpty() && runs) {
      return settings.podText();
    }
    return previous == null ? null : previous.acceptedPod();
  }

  /// The one word that somebody needs who looks at many clusters.
  private String verdict() {
    if (isAsleep()) {
      return "Hibernated";
    }
    if (!quorumWell() && wasWhole() && settings.replicas() > 0) {
      return isOutOfReach() ? "Unknown" : "Down";
    }
    if (stall().isPresent()) {
      return "Stalled";
    }
    if (troubles().findAny().isPresent() || !alarms().isEmpty()) {
      return "Degraded";
    }
    return notReady().isEmpty() ? "Healthy" : "Working";
  }

  /// What is done for the operation. Book-keeping is none of the reader's business.
  private String progress() {
    Latches.Operation operation = latches.operation();
    boolean tells = step instanceof Step.Wait || !Events.reason(step).isEmpty();
    return tells || operation == null ? doing : operation.reason();
  }

  private static int kept(@Nullable Integer before) {
    return Objects.requireNonNullElse(before, 0);
  }

  private int voters() {
    return (int) list.stream().filter(l -> !l.learner()).count();
  }

  private boolean isWellForeigner(Listed entry) {
    return memberOf(entry) == null
        && !entry.learner()
        && entry.health() instanceof Health.Up up
        && !up.leaderId().isEmpty();
  }

  private @Nullable Member memberOf(Listed entry) {
    return observed.members().stream()
        .filter(m ->
            entry.id().equals(m.record().memberId())
                || settings.naming().isPeerUrlOf(m.name(), entry.peerUrl()))
        .findFirst()
        .orElse(null);
  }

  /// One that was removed a moment ago still answers as a voter.
  private boolean isWellVoter(Member member) {
    return member.health() instanceof Health.Up up
        && !up.learner()
        && !up.leaderId().isEmpty()
        && (!listKnown
            || list.stream()
                .anyMatch(
                    entry -> entry.id().equals(up.memberId()) && member.equals(memberOf(entry))));
  }

  /// Whether the store may well serve, and only the operator does not see it: Kubernetes finds a
  /// quorum of the members ready.
  private boolean isOutOfReach() {
    long ready = observed.members().stream().filter(Member::isReady).count();
    return !listKnown && latches.bootstrapped() && ready > observed.members().size() / 2;
  }

  private boolean quorumWell() {
    return listKnown && voters() > 0 && wellVoters >= voters() / 2 + 1;
  }

  private @Nullable String leader() {
    for (Member member : observed.members()) {
      if (member.health() instanceof Health.Up up && up.leaderId().equals(up.memberId())) {
        return member.name();
      }
    }
    return null;
  }

  private @Nullable String lowestVersion() {
    var versions = new TreeSet<String>(Comparator.comparing(Report::ordered));
    sight.details().values().forEach(details -> versions.add(details.version()));
    versions.remove("");
    return versions.isEmpty() ? null : versions.first();
  }

  /// A text that sorts as versions do: 0.9 before 0.10.
  private static String ordered(String version) {
    return NUMBER
        .matcher(version)
        .replaceAll(found -> "0".repeat(9 - found.group().length()) + found.group());
  }

  private MemberStatus member(Member member) {
    Sight.Details details = sight.details().getOrDefault(member.name(), Sight.Details.NONE);
    MemberRecord.Outage down = member.record().outage();
    return new MemberStatus(
        member.name(),
        member.record().memberId(),
        role(member),
        member.seesLeader(),
        member.record().reason().isEmpty() ? null : member.record().reason(),
        details.version().isEmpty() ? null : details.version(),
        details.node().isEmpty() ? null : details.node(),
        details.dbSize() == 0 ? null : rounded(details.dbSize()),
        down == null ? null : down.since().truncatedTo(ChronoUnit.SECONDS).toString());
  }

  private static String role(Member member) {
    if (member.health() instanceof Health.Up up && up.leaderId().equals(up.memberId())) {
      return "Leader";
    }
    return switch (member.record().phase()) {
      case JOINING, GONE -> "None";
      case LEARNER -> "Learner";
      case VOTER, SUSPECT -> "Voter";
    };
  }

  /// To the power of two above, so that a growing store writes its status a few times only.
  private static String rounded(long bytes) {
    long mib = Math.max(1, (bytes + MIB - 1) / MIB);
    long power = Long.highestOneBit(mib);
    return "<=" + (power == mib ? power : power * 2) + "Mi";
  }

  private List<String> alarms() {
    var alarms = new TreeSet<String>();
    for (Sight.Details details : sight.details().values()) {
      details.errors().stream()
          .filter(error -> error.contains("alarm:"))
          .forEach(error -> alarms.add(error.trim()));
    }
    return List.copyOf(alarms);
  }

  private String phase() {
    if (Boolean.TRUE.equals(settings.spec().paused())) {
      return "Paused";
    }
    if (settings.replicas() == 0) {
      return "Hibernated";
    }
    if (!latches.bootstrapped()) {
      return observed.members().isEmpty() ? "Pending" : "Bootstrapping";
    }
    if (!quorumWell()) {
      return isOutOfReach() ? "Unreachable" : "QuorumLost";
    }
    Latches.Operation operation = latches.operation();
    if (operation != null) {
      return switch (operation.kind()) {
        case BOOTSTRAP_CLUSTER, TAKE_UP_VOLUMES -> "Bootstrapping";
        case ADD_MEMBER, REMOVE_MEMBER -> "Scaling";
        case REPLACE_MEMBER -> "Repairing";
        case UPDATE_MEMBER -> "Updating";
      };
    }
    if (troubles().findAny().isPresent() || wellVoters < voters()) {
      return "Repairing";
    }
    return ownVoters() == settings.replicas() ? "Running" : "Scaling";
  }

  /// Without those that somebody else added.
  private long ownVoters() {
    return list.stream().filter(l -> !l.learner() && memberOf(l) != null).count();
  }

  private List<Condition> conditions(@Nullable Long generation) {
    var conditions =
        List.of(
            ready(),
            reconciling(),
            stalled(),
            available(),
            quorumHealthy(),
            progressing(),
            degraded(),
            upToDate(),
            clusterId(),
            alarmsClear(),
            reaches(),
            specAccepted(),
            certificatesReady(),
            survivesZoneLoss());
    conditions.forEach(condition -> condition.setObservedGeneration(generation));
    conditions.forEach(this::keepTransitionTime);
    return conditions;
  }

  /// True when the cluster serves and is what the spec asks for.
  private Condition ready() {
    return notReady()
        .map(trouble -> isNot("Ready", trouble.reason(), trouble.message()))
        .orElseGet(() ->
            is("Ready", "AsDesired", "%d of %d members are healthy".formatted(wellVoters, voters())));
  }

  private Optional<Trouble> notReady() {
    if (settings.replicas() == 0) {
      return Optional.of(new Trouble("Hibernated", "spec.replicas is 0"));
    }
    if (isOutOfReach()) {
      return Optional.of(new Trouble("Unreachable", whatIsWrong().orElse(whyOutOfReach())));
    }
    if (!quorumWell()) {
      return Optional.of(
          new Trouble(
              latches.bootstrapped() ? "NoQuorum" : "Forming", whatIsWrong().orElse(doing)));
    }
    if (stall != null) {
      return stall();
    }
    if (!alarms().isEmpty()) {
      return Optional.of(new Trouble("Alarm", String.join("; ", alarms())));
    }
    boolean whole = wellVoters == voters() && ownVoters() == settings.replicas();
    if (whole && latches.operation() == null && !behind().isEmpty()) {
      return Optional.of(new Trouble("OlderTemplate", upToDate().getMessage()));
    }
    if (!whole || latches.operation() != null) {
      return Optional.of(new Trouble("Changing", whatIsWrong().orElse(doing)));
    }
    if (!sight.encryption().waiting().isEmpty()) {
      return Optional.of(new Trouble("NewCertificates", sight.encryption().waiting()));
    }
    return observed.members().stream()
        .filter(member -> isWellVoter(member) && !member.isReady())
        .findFirst()
        .map(member -> new Trouble("PodNotReady", "Pod %s is not ready".formatted(member.name())))
        .or(this::volumeGrows);
  }

  private Optional<Trouble> volumeGrows() {
    return observed.members().stream()
        .filter(member ->
            member.volume() instanceof Reading.Known<VolumeState>(VolumeState.Present claim)
                && claim.capacity() > 0
                && claim.capacity() < settings.desired().volumeBytes())
        .findFirst()
        .map(member ->
            new Trouble(
                "VolumeGrows",
                ("PersistentVolumeClaim %s has not been expanded yet; run kubectl describe pvc" + " %1$s to see why, and whether its Pod must be restarted")
                    .formatted(member.name())));
  }

  private Optional<String> whatIsWrong() {
    return stall().or(() -> troubles().findFirst()).map(Trouble::message);
  }

  /// True while the operator works on it and can go on by itself.
  private Condition reconciling() {
    boolean atRest = notReady().isEmpty() || settings.desired().paused() || isAsleep();
    return atRest || stall().isPresent()
        ? isNot("Reconciling", atRest ? "AtRest" : "Stalled", "no change is in progress")
        : is(
            "Reconciling",
            "Working",
            step instanceof Step.Done ? notReady().orElseThrow().message() : doing);
  }

  private boolean isAsleep() {
    return settings.replicas() == 0 && step instanceof Step.Done;
  }

  /// True when somebody has to mend something.
  private Condition stalled() {
    return stall()
        .map(trouble -> is("Stalled", trouble.reason(), trouble.message()))
        .orElseGet(() -> isNot("Stalled", "NothingInTheWay", "no action is required"));
  }

  private Optional<Trouble> stall() {
    return Optional.ofNullable(stall);
  }

  private Optional<Trouble> findStall() {
    return refusal()
        .or(this::volumesOfAnother)
        .or(this::writesRefused)
        .or(this::lockedOut)
        .or(() -> troubles().filter(trouble -> STALLING.contains(trouble.reason())).findFirst())
        .or(() -> Stall.of(settings.desired(), observed).map(this::trouble))
        .or(this::longWithoutQuorum)
        .or(() -> volumeGrows().filter(_ -> hasLasted("Ready", "True")));
  }

  private Trouble trouble(Stall found) {
    return new Trouble(
        found.reason(), found.member().map(m -> message(m, found.why())).orElse(found.why()));
  }

  /// Whatever the cause is: the operator has tried for long enough.
  private Optional<Trouble> longWithoutQuorum() {
    String reason = "NoProgress";
    Condition stalled = before("Stalled");
    boolean overdue =
        (stalled != null && reason.equals(stalled.getReason()))
            || (hasLasted("Reconciling", "False") && hasLasted("QuorumHealthy", "True"));
    if (!overdue || quorumWell() || settings.replicas() == 0) {
      return Optional.empty();
    }
    return Optional.of(
        new Trouble(
            reason,
            "the cluster has had no quorum for more than %d minutes: %s"
                .formatted(
                    PROGRESS_LIMIT.toMinutes(),
                    troubles().findFirst().map(Trouble::message).orElse(doing))));
  }

  /// Whether the condition has had one status for too long, and not this one.
  private boolean hasLasted(String type, String good) {
    Condition condition = before(type);
    return condition != null
        && !good.equals(condition.getStatus())
        && condition.getLastTransitionTime() != null
        && observed
            .now()
            .isAfter(Instant.parse(condition.getLastTransitionTime()).plus(PROGRESS_LIMIT));
  }

  /// A member of Kvorum that finds its own data wrong ends, and its alarm stops nobody else.
  private Optional<Trouble> writesRefused() {
    boolean corrupt =
        alarms().stream().anyMatch(alarm -> alarm.contains("CORRUPT"))
            && (settings.upstreamEtcd() || wellVoters == voters());
    return corrupt
        ? Optional.of(
            new Trouble(
                "Corrupt",
                "the CORRUPT alarm blocks all writes; find the member with etcdctl alarm" + " list, delete its Pod and PersistentVolumeClaim, then run etcdctl alarm" + " disarm"))
        : noSpace();
  }

  /// The operator has no password: the store knows it by its client certificate, or not at all.
  private Optional<Trouble> lockedOut() {
    return NOT_ROOT
        .matcher(whyOutOfReach() + " " + doing)
        .results()
        .findFirst()
        .map(words ->
            new Trouble(
                "Authentication",
                ("the operator cannot authenticate as root (%s), so it cannot add, replace or" + " update members;")
                        .formatted(words.group())
                    + " run etcdctl auth disable, set spec.tls to {} (or require client" + " certificates and give the members one with CN=root), then enable auth again"));
  }

  private Optional<Trouble> noSpace() {
    return alarms().stream()
        .filter(alarm -> alarm.contains("NOSPACE"))
        .findFirst()
        .map(_ ->
            new Trouble(
                "NoSpace",
                "the store has exceeded its quota and rejects writes; compact it or increase" + " spec.config.quotaBackendBytes, then run etcdctl alarm disarm"));
  }

  /// What Kubernetes does not take.
  private Optional<Trouble> refusal() {
    if (!sight.encryption().fault().isEmpty()) {
      return Optional.of(new Trouble("Certificates", sight.encryption().fault()));
    }
    String pod = observed.refused().pod();
    if (!pod.isEmpty() && sight.encryption().usable()) {
      return Optional.of(
          new Trouble(
              "PodRefused",
              "the spec would produce an invalid Pod, so existing Pods are left unchanged: " + pod));
    }
    return objections.stream()
        .findFirst()
        .map(first -> new Trouble("StepRefused", first.step().reason() + ": " + first.why()));
  }

  private Optional<Trouble> volumesOfAnother() {
    boolean undecided =
        (settings.desired().existingVolumes() == Desired.ExistingVolumes.UNDECIDED
                || (settings.desired().existingVolumes() == Desired.ExistingVolumes.ADOPT
                    && observed.leftovers().earlier().areSeveral()))
            && observed.members().isEmpty()
            && !latches.bootstrapped();
    return undecided && !observed.existingVolumes().isEmpty()
        ? Optional.of(new Trouble("VolumesExist", doing))
        : Optional.empty();
  }

  private Condition quorumHealthy() {
    if (quorumWell()) {
      return is(
          "QuorumHealthy",
          "Quorum",
          "the cluster has quorum, which requires %d of %d voters".formatted(voters() / 2 + 1, voters()));
    }
    if (isOutOfReach()) {
      return condition("QuorumHealthy", "Unknown", "Unreachable", whyOutOfReach());
    }
    return listKnown
        ? isNot(
            "QuorumHealthy",
            "TooFewVoters",
            "only %d of %d voters are healthy".formatted(wellVoters, voters()))
        : isNot("QuorumHealthy", "NoAnswer", whyUnknown());
  }

  private Condition certificatesReady() {
    Encryption tls = sight.encryption();
    if (!tls.fault().isEmpty()) {
      return isNot("CertificatesReady", "Unusable", tls.fault());
    }
    if (!tls.waiting().isEmpty()) {
      return isNot("CertificatesReady", "Changing", tls.waiting());
    }
    return tls.expires().equals(Instant.MAX)
        ? is("CertificatesReady", "NoneInUse", "TLS is disabled")
        : is("CertificatesReady", "Valid", "the earliest certificate expires at " + tls.expires());
  }

  private Condition survivesZoneLoss() {
    var zones = new TreeMap<String, Integer>();
    observed.members().stream()
        .filter(this::isWellVoter)
        .forEach(member -> zones.merge(member.zone(), 1, Integer::sum));
    if (!quorumWell() || zones.isEmpty() || zones.containsKey("")) {
      return condition(
          "SurvivesZoneLoss",
          "Unknown",
          "ZonesUnknown",
          observed.members().stream().anyMatch(Report::isOnUnknownNode)
              ? "zones are unknown because the operator has no permission to read Nodes"
              : "not every voter runs on a node with the label " + PodTemplate.ZONE);
    }
    var fullest = Collections.max(zones.entrySet(), Map.Entry.comparingByValue());
    return wellVoters - fullest.getValue() > voters() / 2
        ? is("SurvivesZoneLoss", "Spread", "the cluster keeps quorum if any one zone fails")
        : isNot(
            "SurvivesZoneLoss",
            "OneZoneDecides",
            "zone %s has %d of %d voters; the cluster loses quorum if that zone fails"
                .formatted(fullest.getKey(), fullest.getValue(), voters()));
  }

  private static boolean isOnUnknownNode(Member member) {
    return member.pod() instanceof PodState.Present pod && pod.node() == PodState.NodeState.UNKNOWN;
  }

  private Condition alarmsClear() {
    return alarms().isEmpty()
        ? is("AlarmsClear", "NoAlarm", "no alarms are active")
        : isNot("AlarmsClear", "Alarm", String.join("; ", alarms()));
  }

  private String whyOutOfReach() {
    return whyUnreachable().isEmpty() ? whyUnknown() : whyUnreachable();
  }

  private String whyUnknown() {
    return observed.membership() instanceof Reading.Unknown<List<Listed>>(var why) ? why : "";
  }

  /// True once the cluster was whole for the first time, and from then on while a quorum answers.
  private Condition available() {
    if (settings.replicas() == 0) {
      return isNot("Available", "Hibernated", "spec.replicas is 0");
    }
    if (!quorumWell() && isOutOfReach()) {
      return condition("Available", "Unknown", "Unreachable", whyOutOfReach());
    }
    if (!quorumWell()) {
      return latches.bootstrapped()
          ? isNot("Available", wasWhole() ? "NoQuorum" : "Forming", doing)
          : isNot("Available", "Forming", doing);
    }
    if (!wasWhole() && wellVoters < settings.replicas()) {
      return isNot(
          "Available",
          "Forming",
          "%d of %d members have joined as voters".formatted(wellVoters, settings.replicas()));
    }
    return writesRefused()
        .map(alarm -> isNot("Available", alarm.reason(), alarm.message()))
        .orElseGet(() -> is("Available", "QuorumAnswers", "the cluster is serving reads and writes"));
  }

  private boolean wasWhole() {
    Condition before = before("Available");
    return before != null
        && !"Forming".equals(before.getReason())
        && !"Hibernated".equals(before.getReason());
  }

  private Condition progressing() {
    Latches.Operation operation = latches.operation();
    if (operation != null) {
      return is(
          "Progressing",
          operation.kind().text(),
          operation.target() + ": " + operation.reason() + "; now: " + doing);
    }
    return step instanceof Step.Done
        ? isNot("Progressing", "AsDesired", step.reason())
        : is("Progressing", step instanceof Step.Wait ? "Waiting" : "Working", doing);
  }

  private Condition degraded() {
    return troubles()
        .findFirst()
        .or(() -> stall().filter(_ -> !quorumWell() && settings.replicas() > 0))
        .map(trouble -> is("Degraded", trouble.reason(), trouble.message()))
        .orElseGet(() -> isNot("Degraded", "AllWell", "no member has a problem"));
  }

  private Stream<Trouble> troubles() {
    return observed.members().stream().flatMap(member -> trouble(member).stream());
  }

  private Optional<Trouble> trouble(Member member) {
    // The operator itself deletes the claims of those who left or never joined.
    boolean belongs =
        member.record().phase() != MemberRecord.Phase.GONE
            && (member.seed() || member.record().memberId() != null);
    if (belongs && Copies.isDoomed(member)) {
      return Optional.of(
          new Trouble(
              "VolumeDeleted",
              ("PersistentVolumeClaim %s was deleted; the data will be replicated to a new" + " member before the Pod is removed")
                      .formatted(member.name())
                  + " its Pod ends"));
    }
    return switch (member.record().phase()) {
      case VOTER -> troubleOfVoter(member);
      case GONE -> Optional.empty();
      case SUSPECT ->
          isPlanned(member)
              ? Optional.empty()
              : Optional.of(new Trouble(reason(member), message(member, member.record().reason())));
      case JOINING, LEARNER ->
          cannotStart(member)
              ? Optional.of(new Trouble(reason(member), message(member, "it has not started")))
              : Optional.empty();
    };
  }

  /// Records are not kept up without a quorum, nor while the cluster is paused.
  private Optional<Trouble> troubleOfVoter(Member member) {
    if (isCutOff(member)) {
      return Optional.of(new Trouble("NoLeader", message(member, "it has no leader")));
    }
    if (member.answers()) {
      return details(member).trouble().isEmpty()
          ? Optional.empty()
          : Optional.of(new Trouble("Sidecar", message(member, "it receives no client traffic")));
    }
    boolean unrecorded = !listKnown || settings.desired().paused();
    return unrecorded && !member.isReady() && !isPlanned(member)
        ? Optional.of(new Trouble(reason(member), message(member, "it is not responding")))
        : Optional.empty();
  }

  /// Its Pod is not ready either, so this is more than an election. Where others are down, they are
  /// the trouble.
  private boolean isCutOff(Member member) {
    return member.isCutOff()
        && !isPlanned(member)
        && (listKnown || observed.members().stream().allMatch(Member::answers));
  }

  /// A member that sleeps is down, and one that wakes or is renewed for a moment: no trouble.
  private boolean isPlanned(Member member) {
    Latches.Operation operation = latches.operation();
    boolean renewed =
        operation != null
            && operation.kind() == Latches.Kind.UPDATE_MEMBER
            && operation.target().equals(member.name());
    boolean onItsWay =
        renewed
            ? details(member).trouble().isEmpty()
                && observed
                    .now()
                    .isBefore(Objects.requireNonNull(operation).startedAt().plus(RESTART_LIMIT))
            : !wasWhole() && !isLate(member) && Copies.dataIsThere(member);
    return settings.replicas() == 0 || (onItsWay && !hasFailed(member));
  }

  /// One that takes its time to start is no trouble yet. One that is not announced to the store
  /// cannot run, unless the cluster is to be formed with it.
  private boolean cannotStart(Member member) {
    boolean mayRun = member.seed() || member.record().memberId() != null;
    return !member.answers() && ((hasFailed(member) && mayRun) || isLate(member));
  }

  private static boolean hasFailed(Member member) {
    return member.pod() instanceof PodState.Present pod
        && (pod.restarts() > 0 || pod.trouble() != PodState.Trouble.NONE);
  }

  private boolean isLate(Member member) {
    return !details(member).trouble().isEmpty()
        || observed.now().minus(START_LIMIT).isAfter(details(member).since());
  }

  private Sight.Details details(Member member) {
    return sight.details().getOrDefault(member.name(), Sight.Details.NONE);
  }

  private String message(Member member, String why) {
    if (member.pod() instanceof PodState.Absent) {
      return "%s: %s".formatted(member.name(), why);
    }
    String words = details(member).trouble();
    String more = words.isEmpty() ? "see kubectl logs %s".formatted(member.name()) : words;
    return "Pod %s: %s; %s".formatted(member.name(), why, more);
  }

  private String reason(Member member) {
    if (!member.answers() && Copies.hasLostData(member)) {
      return "DataGone";
    }
    return switch (member.pod()) {
      case PodState.Absent() -> "PodMissing";
      case PodState.Present pod ->
          switch (pod.trouble()) {
            case NONE -> reasonWithoutTrouble(member, pod);
            case STUCK -> pod.terminating() ? "Terminating" : "CannotStart";
            case UNSCHEDULABLE -> "Unschedulable";
            case IMAGE -> "ImagePull";
            case CONFIGURATION -> "Configuration";
            case OUT_OF_MEMORY -> "OutOfMemory";
            case EVICTED -> "Evicted";
          };
    };
  }

  private String reasonWithoutTrouble(Member member, PodState.Present pod) {
    if (pod.life() == PodState.Life.PENDING && !details(member).trouble().isEmpty()) {
      return "CannotStart";
    }
    return pod.restarts() > 0 ? "Restarting" : "NotAnswering";
  }

  private Condition upToDate() {
    List<String> behind = behind();
    if (behind.isEmpty()) {
      return is("MembersUpToDate", "SameTemplate", "all Pods match the spec");
    }
    String pods = "Pods " + String.join(", ", behind);
    return Window.isOpen(settings.desired().maintenanceWindows(), observed.now())
        ? isNot("MembersUpToDate", "OlderTemplate", pods)
        : isNot("MembersUpToDate", "Waiting", pods + " are waiting for a maintenance window (spec.maintenanceWindows)");
  }

  /// The members whose Pods are of an earlier template, or still take plaintext from peers.
  private List<String> behind() {
    return observed.members().stream()
        .filter(member -> member.pod() instanceof PodState.Present)
        .filter(member -> !hasTemplate(member, settings.desired().peerScheme()))
        .map(Member::name)
        .toList();
  }

  private boolean hasTemplate(Member member, Scheme peerScheme) {
    return member.pod() instanceof PodState.Present pod
        && pod.template().equals(settings.desired().templates().of(peerScheme));
  }

  private Condition clusterId() {
    for (Member member : observed.members()) {
      if (member.health() instanceof Health.WrongCluster(var id)) {
        return isNot(
            "ClusterIDConsistent",
            "OtherCluster",
            "Pod %s belongs to a different cluster (ID %s)".formatted(member.name(), id));
      }
    }
    return is("ClusterIDConsistent", "OneCluster", "no member reports a different cluster ID");
  }

  /// Why a member that Kubernetes finds ready does not answer the operator; empty if all do.
  private String whyUnreachable() {
    return observed.members().stream()
        .filter(member -> member.isReady() && member.health() instanceof Health.Silent)
        .findFirst()
        .map(member ->
            "Pod %s is ready, but the operator cannot reach it: %s"
                .formatted(member.name(), ((Health.Silent) member.health()).why()))
        .orElse("");
  }

  private Condition reaches() {
    String why = whyUnreachable();
    if (!why.isEmpty()) {
      return isNot("OperatorReachesMembers", "Unreachable", why);
    }
    return is(
        "OperatorReachesMembers", "Reachable", "the operator can reach every ready Pod");
  }

  /// What only the operator can judge of the spec.
  private Condition specAccepted() {
    long wanted = settings.desired().volumeBytes();
    for (Member member : observed.members()) {
      if (member.volume() instanceof Reading.Known<VolumeState>(VolumeState.Present volume)
          && volume.bytes() > wanted) {
        return isNot(
            "SpecAccepted",
            "StorageSize",
            ("spec.storage.size: PersistentVolumeClaim %s is already larger, and volumes" + " cannot shrink").formatted(member.name()));
      }
    }
    Optional<Trouble> refusal = refusal();
    if (refusal.isPresent()) {
      return isNot("SpecAccepted", refusal.get().reason(), refusal.get().message());
    }
    String zones = settings.unknownZones();
    if (!zones.isEmpty()) {
      return isNot(
          "SpecAccepted",
          "TimeZone",
          "spec.maintenanceWindows: unknown time zone %s; using UTC".formatted(zones));
    }
    String reserved = settings.reservedKeys();
    return reserved.isEmpty()
        ? is("SpecAccepted", "Valid", "the spec is valid")
        : isNot(
            "SpecAccepted",
            "ReservedKey",
            "spec.podTemplate.metadata: %s is reserved for the operator and is ignored"
                .formatted(reserved));
  }

  private @Nullable Condition before(String type) {
    return previous == null || previous.conditions() == null
        ? null
        : previous.conditions().stream()
            .filter(c -> type.equals(c.getType()))
            .findFirst()
            .orElse(null);
  }

  private void keepTransitionTime(Condition condition) {
    Condition before = before(condition.getType());
    condition.setLastTransitionTime(
        before != null
                && condition.getStatus().equals(before.getStatus())
                && before.getLastTransitionTime() != null
            ? before.getLastTransitionTime()
            : observed.now().truncatedTo(ChronoUnit.SECONDS).toString());
  }

  private static Condition is(String type, String reason, String message) {
    return condition(type, "True", reason, message);
  }

  private static Condition isNot(String type, String reason, String message) {
    return condition(type, "False", reason, message);
  }

  private static Condition condition(String type, String status, String reason, String message) {
    var condition = new Condition();
    condition.setType(type);
    condition.setStatus(status);
    condition.setReason(reason);
    condition.setMessage(message);
    return condition;
  }
}
