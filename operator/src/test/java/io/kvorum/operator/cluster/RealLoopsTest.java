package io.kvorum.operator.cluster;

import static io.kvorum.operator.cluster.RealLoops.CLUSTER;
import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.http.HttpRequest;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.crds.Defaults;
import io.kvorum.crds.Health;
import io.kvorum.crds.StoreBackup;
import io.kvorum.crds.StoreBackupSchedule;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreClusterStatus;
import io.kvorum.crds.StoreOperation;
import io.kvorum.crds.StoreState;
import io.kvorum.crds.StoreUser;
import io.kvorum.crds.StoreUserSpec;
import io.kvorum.operator.cluster.InMemoryApi.Answer;
import io.kvorum.operator.members.LastBackupRules;
import io.kvorum.operator.members.PodMapper;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// The [RealLoops] on a platform that is late, rejects requests, or is away.
@Tag("slow")
final class RealLoopsTest {
  private static final String WITHOUT_TLS = "tls: {peer: {source: None}, client: {source: None}}";
  private static final String DESTINATION =
      "clusterRef: {name: demo}, destination: {s3: {bucket: b}}";
  private static final String NEW_POD = "podTemplate: {metadata: {labels: {team: a}}}";
  private static final String WEBHOOK = "failed calling webhook \"inject.example.org\"";
  private static final String QUOTA = "pods \"demo-0\" is forbidden: exceeded quota: team";

  /// 0 is a broken connection.
  private static final List<Integer> OUTAGES = List.of(0, 429, 502, 503);

  /// How many runs of a story share its requests. One for each position would take minutes.
  private static final int SHARES = 6;

  private static final Duration ALMOST_THE_LIMIT = Duration.ofMinutes(9);
  private static final Duration THE_REST = Duration.ofMinutes(3);

  @AutoClose private final FakeMembers members = new FakeMembers();
  @AutoClose private final RealLoops loops = new RealLoops(members);

  private static void apply(RealLoops loops, String fields) {
    loops.api.create(StoreCluster.class, "metadata: {name: demo}\nspec: {%s}".formatted(fields));
  }

  private void form(int replicas) {
    apply(loops, "replicas: %d, %s".formatted(replicas, WITHOUT_TLS));
    loops.awaitReady(CLUSTER);
  }

  private void reject(String request, int code, String message) {
    loops.api.faults =
        each -> Optional.of(Answer.failure(code, message)).filter(_ -> line(each).matches(request));
  }

  private static String line(HttpRequest request) {
    return request.method() + " " + request.uri().getPath();
  }

  private void requireProgressing(String key, String cause) {
    assertThat(loops.holds(key, "Reconciling")).as("%s", loops.api.conditions()).isTrue();
    assertThat(loops.condition(key, "Ready").toString())
        .contains("False", cause)
        .doesNotContain("InvalidSpec", "demo-0");
  }

  private void requireStalledSoon(String key, String reason) {
    loops.mayStall = true;
    loops.runFor(THE_REST);
    assertThat(loops.condition(key, "Stalled").toString()).contains("True", reason);
  }

  private Optional<Health> health() {
    return loops.api.list(StoreCluster.class).stream()
        .findFirst()
        .map(cluster -> cluster.getStatus().health());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void lateNode_isProgressing_atTheStartAndDuringGrowth(boolean grows) {
    if (grows) {
      form(1);
      loops.edit("replicas: 3");
    } else {
      apply(loops, "replicas: 3, " + WITHOUT_TLS);
    }
    loops.hasNodes = false;
    loops.runFor(Duration.ofMinutes(2));
    requireProgressing(CLUSTER, "no nodes available");
    assertThat(health()).contains(Health.PROGRESSING);

    loops.runFor(Duration.ofMinutes(7));
    loops.hasNodes = true;
    loops.awaitReady(CLUSTER);
  }

  @Test
  void eachLateNode_hasItsOwnTime() {
    apply(loops, "replicas: 3, " + WITHOUT_TLS);
    for (String member : List.of("demo-1", "demo-2")) {
      loops.hasNodes = false;
      loops.runFor(Duration.ofMinutes(8));
      loops.hasNodes = true;
      loops.runUntil(
          () -> loops.api.get(Pod.class, "default", member).map(PodMapper::isReady).orElse(false));
    }
    loops.awaitReady(CLUSTER);
  }

  @Test
  void nodeThatNeverComes_stalls_untilAnEditGetsItsChance() {
    apply(loops, WITHOUT_TLS);
    loops.hasNodes = false;
    loops.runFor(ALMOST_THE_LIMIT);
    loops.restartOperator();
    requireStalledSoon(CLUSTER, "Unschedulable");

    loops.edit(NEW_POD);
    loops.mayStall = false;
    loops.runFor(ALMOST_THE_LIMIT);
    requireProgressing(CLUSTER, "no nodes available");
  }

  /// The operator gives up each learner after ten minutes, and adds another.
  @Test
  void growthWithoutNodes_staysStalled() {
    form(1);
    loops.hasNodes = false;
    loops.edit("replicas: 3");
    loops.runFor(ALMOST_THE_LIMIT);
    requireStalledSoon(CLUSTER, "Unschedulable");

    loops.runUntil(() -> {
      assertThat(loops.holds(CLUSTER, "Stalled")).as("%s", loops.api.conditions()).isTrue();
      return loops.api.get(Pod.class, "default", "demo-6").isPresent();
    });
    loops.hasNodes = true;
    loops.awaitReady(CLUSTER);
  }

  @ParameterizedTest
  @CsvSource({"500, true", "500, false", "403, true", "403, false"})
  void webhookOrQuota_isProgressing_andTheClockSurvivesARestart(int code, boolean grows) {
    form(1);
    reject("POST .*/pods", code, code == 500 ? WEBHOOK : QUOTA.replace("0", grows ? "2" : "0"));
    loops.edit(grows ? "replicas: 2" : NEW_POD);
    loops.runFor(Duration.ofMinutes(1));
    requireProgressing(CLUSTER, code == 500 ? "failed calling webhook" : "exceeded quota");

    loops.runFor(ALMOST_THE_LIMIT.minusMinutes(1));
    loops.restartOperator();
    requireStalledSoon(CLUSTER, "RequestRejected");

    reject("", 0, "");
    loops.awaitReady(CLUSTER);
    assertThat(loops.condition(CLUSTER, "Waiting")).isEmpty();
  }

  @Test
  void rejectionThatEndsWhileTheOperatorIsDown_stallsNothing() {
    form(1);
    reject("POST .*/pods", 500, WEBHOOK);
    loops.edit("replicas: 2");
    loops.runFor(Duration.ofMinutes(1));

    reject("", 0, "");
    loops.now = loops.now.plus(Duration.ofHours(1));
    loops.restartOperator();
    loops.awaitReady(CLUSTER);
  }

  @ParameterizedTest
  @CsvSource({"POST .*/pods, InvalidSpec", "PATCH .*/services/.*, RequestRejected"})
  void invalidObject_stallsAtOnce(String request, String reason) {
    reject(request, 422, "Pod \"demo-0\" is invalid");
    apply(loops, WITHOUT_TLS);
    loops.mayStall = true;
    loops.runFor(Duration.ofSeconds(10));
    assertThat(loops.condition(CLUSTER, "Stalled").toString()).contains("True", reason);
  }

  @Test
  void lateSecret_isProgressing() {
    apply(loops, "tls: {client: {source: Secret, secretRef: {name: late}}}");
    loops.runFor(ALMOST_THE_LIMIT);
    requireProgressing(CLUSTER, "Secret late does not exist");
    requireStalledSoon(CLUSTER, "InvalidCertificates");
  }

  @Test
  void userBeforeItsCluster_isProgressing() {
    declareUser(loops);
    loops.runFor(Duration.ofSeconds(10));
    requireProgressing("storeusers/app", "ClusterNotFound");
  }

  @ParameterizedTest
  @CsvSource({"true, Unschedulable, no nodes available", "false, RequestRejected, webhook"})
  void backupAndSchedule_waitForTheirJob(boolean lacksNode, String reason, String cause) {
    form(1);
    loops.hasNodes = !lacksNode;
    reject(lacksNode ? "" : "POST .*/jobs", 500, WEBHOOK);
    schedule(loops);
    loops.runFor(Duration.ofSeconds(20));
    String run =
        "storebackups/" + loops.api.list(StoreBackup.class).getFirst().getMetadata().getName();
    requireProgressing(run, cause);
    requireProgressing("storebackupschedules/nightly", cause);

    loops.runFor(ALMOST_THE_LIMIT);
    loops.restartOperator();
    requireStalledSoon(run, reason);
    requireStalledSoon("storebackupschedules/nightly", reason);
  }

  @ParameterizedTest
  @ValueSource(strings = {"MoveLeader", "ReplaceMember, replaceMember: {member: demo-1}"})
  void operationDuringALateStart_waits(String type) {
    apply(loops, "replicas: 3, " + WITHOUT_TLS);
    loops.hasNodes = false;
    operate(loops, type);
    loops.runFor(Duration.ofMinutes(5));
    requireProgressing("storeoperations/op", "not bootstrapped");
  }

  @Test
  void editOutsideAWindow_saysWhen_andARolloutCoversOnlyThatEdit() {
    form(3);
    ZonedDateTime opens =
        loops.now.atZone(ZoneId.of("Asia/Tokyo")).plusHours(12).truncatedTo(ChronoUnit.HOURS);
    loops.edit(
        "maintenanceWindows: [{start: '%s', duration: 1h, timeZone: Asia/Tokyo}], %s"
            .formatted(opens.toLocalTime(), NEW_POD));
    requireAwaitsWindow(opens);

    operate(
        loops,
        "Rollout, rollout: {clusterGeneration: %d}".formatted(loops.api.generation(CLUSTER)));
    runWithRestartsUntil(() -> loops.holds("storeoperations/op", "Ready"));
    loops.awaitReady(CLUSTER);
    assertThat(status().nextMaintenanceTime()).isNull();

    loops.edit("podTemplate: {metadata: {labels: {team: b}}}");
    requireAwaitsWindow(opens);
  }

  private void requireAwaitsWindow(ZonedDateTime opens) {
    loops.runFor(Duration.ofMinutes(2));
    assertThat(status().nextMaintenanceTime()).isEqualTo(opens.toInstant());
    assertThat(loops.condition(CLUSTER, "Ready").toString())
        .contains(
            "AwaitingMaintenanceWindow",
            "%s at %s Asia/Tokyo".formatted(opens.toLocalDate(), opens.toLocalTime()),
            "Pods demo-1, demo-2, demo-3 are waiting",
            "kubectl kvorum rollout demo -n default");
  }

  @ParameterizedTest(name = "Jobs are rejected: {0}")
  @ValueSource(booleans = {false, true})
  void hibernation_savesFirst_orSaysWhatNoBackupHolds(boolean isBroken) {
    form(1);
    schedule(loops);
    loops.awaitReady("storebackupschedules/nightly");
    long saved = members.revision;
    members.revision = saved + 4;
    reject(isBroken ? "POST .*/jobs" : "", 500, WEBHOOK);
    Instant began = loops.now;

    loops.edit("replicas: 0");
    runWithRestartsUntil(() -> status().health() == Health.HIBERNATED);

    assertThat(loops.now).isBefore(began.plus(LastBackupRules.LIMIT).plusSeconds(120));
    loops.restartOperator();
    loops.runFor(Duration.ofMinutes(1));
    assertThat(
            loops.api.list(StoreBackupSchedule.class).getFirst().getStatus().unarchivedRevisions())
        .isEqualTo(isBroken ? 4 : 0);
    assertThat(String.valueOf(status().warnings()))
        .matches(isBroken ? ".*no backup holds the last 4 revisions.*" : "null");
  }

  @ParameterizedTest(name = "the wait has begun: {0}")
  @ValueSource(booleans = {false, true})
  void hibernation_savesFirst_thoughAWebhookPauses(boolean hasBegun) {
    form(1);
    schedule(loops);
    loops.awaitReady("storebackupschedules/nightly");
    long saved = members.revision;
    members.revision = saved + 4;

    loops.edit("replicas: 0");
    if (hasBegun) {
      loops.runUntil(
          () -> Serialization.asJson(loops.api.list(StoreState.class)).contains("stopsMembers"));
    }
    reject("PUT .*/storestates/.*", 500, WEBHOOK);
    loops.runFor(Duration.ofSeconds(20));
    reject("", 0, "");
    loops.runUntil(() -> status().health() == Health.HIBERNATED);

    assertThat(status().warnings()).isNull();
  }

  @Test
  void hibernation_thatCannotBeRecorded_saysStalled_andGoesOnOnceItCan() {
    form(1);
    schedule(loops);
    loops.awaitReady("storebackupschedules/nightly");

    reject("PUT .*/storestates/.*", 500, WEBHOOK);
    loops.edit("replicas: 0");
    loops.runFor(ALMOST_THE_LIMIT);

    requireStalledSoon(CLUSTER, "RequestRejected");
    reject("", 0, "");
    loops.runUntil(() -> status().health() == Health.HIBERNATED);
  }

  /// The operator crashes after every step. A new one first takes three passes to apply the
  /// Services and the disruption budget again.
  private void runWithRestartsUntil(BooleanSupplier done) {
    for (int restarts = 0; !done.getAsBoolean(); restarts++) {
      assertThat(restarts).as("the restarts until %s", loops.api.conditions()).isLessThan(100);
      loops.restartOperator();
      loops.runFor(Duration.ofSeconds(20));
    }
  }

  private StoreClusterStatus status() {
    return loops.api.list(StoreCluster.class).getFirst().getStatus();
  }

  private static void declareUser(RealLoops loops) {
    StoreUserSpec spec =
        Defaults.apply(Map.of("clusterRef", Map.of("name", "demo")), StoreUserSpec.class);
    loops.api.create(StoreUser.class, "metadata: {name: app}\nspec: " + Serialization.asJson(spec));
  }

  private static void schedule(RealLoops loops) {
    loops.api.create(
        StoreBackupSchedule.class,
        "metadata: {name: nightly}\nspec: {%s, schedule: '0 0 29 2 *', firstBackup: Immediate, deltas: {mode: Disabled}, verification: {mode: Disabled}}"
            .formatted(DESTINATION));
  }

  private static void operate(RealLoops loops, String type) {
    loops.api.create(
        StoreOperation.class,
        "metadata: {name: op}\nspec: {clusterRef: {name: demo}, type: %s}".formatted(type));
  }

  // ---- the n-th request of every pass

  @Test
  void anyRequestOfAnyPass_mayMeetAnOutage() {
    failEachRequest(OUTAGES);
  }

  @Test
  void anyRequestOfAnyPass_mayBeRejected() {
    failEachRequest(List.of(403, 409, 500, 504));
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 401, 403, 409, 429, 500, 502, 503, 504})
  void anyRequestOfAnyPass_mayFailWithEachCode(int code) {
    for (Consumer<RealLoops> story : stories()) {
      int position = 1;
      while (!runWithFault(story, at(position), List.of(code)).failed.isEmpty()) {
        position++;
      }
      assertThat(position).as("the requests of the longest pass").isGreaterThan(5);
    }
  }

  /// The codes take turns.
  private void failEachRequest(List<Integer> codes) {
    for (Consumer<RealLoops> story : stories()) {
      var failed = new HashSet<String>();
      for (int share = 0; share < SHARES; share++) {
        failed.addAll(runWithFault(story, inShare(share), codes).failedKinds);
      }
      assertThat(failed)
          .as("the kinds of request that have failed")
          .containsAll(runWithFault(story, _ -> false, codes).sentKinds);
    }
  }

  private List<Consumer<RealLoops>> stories() {
    return List.of(this::liveWithoutTls, RealLoopsTest::issueCertificates);
  }

  /// A request within its pass.
  ///
  /// @param kind a method and a resource, such as `DELETE pods`
  /// @param earlier how many of that kind the pass has sent before
  private record Place(int position, String kind, int earlier) {}

  private static Predicate<Place> at(int position) {
    return place -> place.position() == position;
  }

  /// The position would not do, because it differs between a pass and its retry.
  private static Predicate<Place> inShare(int share) {
    return place -> Math.floorMod(place.kind().hashCode() + place.earlier(), SHARES) == share;
  }

  private Fault runWithFault(
      Consumer<RealLoops> story, Predicate<Place> chosen, List<Integer> codes) {
    try (var faulty = new RealLoops(members)) {
      var fault = new Fault(faulty, chosen, codes);
      faulty.api.faults = fault::answer;
      faulty.aroundPass = fault::run;
      try {
        story.accept(faulty);
      } catch (AssertionError | RuntimeException e) {
        throw new AssertionError("the last fault was " + fault.last, e);
      }
      return fault;
    }
  }

  private void liveWithoutTls(RealLoops loops) {
    apply(loops, "replicas: 2, " + WITHOUT_TLS);
    loops.awaitReady(CLUSTER);
    loops.edit(NEW_POD);
    loops.awaitReady(CLUSTER);
    operate(loops, "MoveLeader");
    schedule(loops);
    loops.awaitReady("storeoperations/op");
    loops.awaitReady("storebackupschedules/nightly");
    loops.edit("replicas: 1");
    loops.awaitReady(CLUSTER);
    assertThat(members.voters()).isOne();
  }

  /// The fake members have no TLS, so this one ends with the first Pod.
  private static void issueCertificates(RealLoops loops) {
    loops.hasNodes = false;
    declareUser(loops);
    apply(loops, "");
    loops.runUntil(() -> !loops.api.list(Pod.class).isEmpty());
  }

  /// Fails the chosen requests of each pass, but lets the retry of each through.
  ///
  /// Invariant: a pass that has met an outage sends nothing more, and no status tells of it.
  private static final class Fault {
    private final RealLoops loops;
    private final Predicate<Place> chosen;
    private final List<Integer> codes;

    /// The requests that have failed, each with the number of steps before it.
    private final Set<String> failed = new HashSet<>();

    /// The requests that failed when they were last chosen. Steps may come before a retry: the
    /// operator takes back the mark of a member that it could not remove, and sets it again.
    private final Set<String> awaitingRetry = new HashSet<>();

    private final Set<String> sentKinds = new HashSet<>();

    private final Set<String> failedKinds = new HashSet<>();

    /// The kinds of the requests that this pass has sent.
    private final List<String> requests = new ArrayList<>();

    private String last = "none";
    private int steps;
    private boolean hasFailed;
    private boolean metOutage;

    Fault(RealLoops loops, Predicate<Place> chosen, List<Integer> codes) {
      this.loops = loops;
      this.chosen = chosen;
      this.codes = codes;
    }

    void run(Runnable pass) {
      requests.clear();
      hasFailed = false;
      metOutage = false;
      try {
        pass.run();
      } catch (RuntimeException e) {
        if (!hasFailed) {
          throw e;
        }
      }
      if (OUTAGES.containsAll(codes)) {
        assertThat(loops.api.conditions().toString())
            .doesNotContain("injected", "Connection reset", "RequestRejected", "Invalid");
      }
    }

    Optional<Answer> answer(HttpRequest request) {
      String line = line(request);
      assertThat(metOutage).as("%s follows an outage", line).isFalse();
      boolean isDryRun = String.valueOf(request.uri().getQuery()).contains("dryRun");
      // A rollout repeats its dry run, and would never end if that always failed.
      long moment = isDryRun ? -loops.api.generation(CLUSTER) : steps;
      String kind = line.replaceFirst("/.*/default/(\\w+)(/[^/]+)?", "$1");
      var place = new Place(requests.size() + 1, kind, Collections.frequency(requests, kind));
      requests.add(kind);
      sentKinds.add(kind);
      String name = place.earlier() + " " + line;
      if (chosen.test(place) && !awaitingRetry.remove(name) && failed.add(moment + " " + name)) {
        awaitingRetry.add(name);
        failedKinds.add(kind);
        int code = codes.get((place.position() + failed.size()) % codes.size());
        last = "%d for %s at %s".formatted(code, line, place);
        hasFailed = true;
        metOutage = OUTAGES.contains(code) && !line.matches("POST .*/events");
        return Optional.of(code == 0 ? Answer.BROKEN_CONNECTION : Answer.failure(code, "injected"));
      }
      // The copy of a status is no step, because it is written again until the status is.
      boolean savesCopy = line.matches("PATCH .*/store(operations|backups)/.*");
      steps += isDryRun || savesCopy || line.matches("GET .*|.*/(status|events)") ? 0 : 1;
      return Optional.empty();
    }
  }
}
