package io.kvorum.suite.kubernetes;

import static io.kvorum.suite.kubernetes.ClusterFixture.SETTLES;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.EnumMultiset;
import com.google.common.collect.Multiset;
import com.google.common.collect.TreeMultiset;
import com.google.common.io.Closer;
import io.kvorum.suite.day.ClientLibrary;
import io.kvorum.suite.day.Harm;
import io.kvorum.suite.soak.Journal;
import io.kvorum.testkit.Await;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.function.Executable;

/// The course of [YearIT]: one step at a time, in laps, and what is checked after each.
///
/// Two clusters have the same clients, backups, renewals and rotations. Only `production` is
/// restarted and loses nodes. The processes of `steady` and the operator last, so that their leaks
/// add up.
final class Year {
  static final String PRODUCTION = "production";
  static final String STEADY = "steady";
  static final String ZONE = "topology.kubernetes.io/zone";

  /// In a shorter run, caches still fill after the first third.
  private static final int MIN_MINUTES_FOR_FLATNESS = 100;

  /// A run that is judged must have had dozens of restarts and renewals, and hundreds of backups.
  private static final int MIN_RESTARTS = 24;

  private static final int MIN_BACKUPS = 200;
  private static final int SAMPLE_SECONDS = 20;

  private enum Step {
    ROLLING_RESTART,
    RENEWAL,
    ROTATION,
    DRAIN,
    API_SERVER_RESTART,
    NODE_LOSS
  }

  private static final List<Step> LAP =
      List.of(
          Step.RENEWAL,
          Step.ROLLING_RESTART,
          Step.ROTATION,
          Step.DRAIN,
          Step.API_SERVER_RESTART,
          Step.RENEWAL,
          Step.NODE_LOSS,
          Step.ROLLING_RESTART);

  private final Kubernetes kubernetes;
  private final Journal journal;
  private final SoakCluster production;
  private final SoakCluster steady;
  private final List<SoakCluster> clusters;
  private final SoakSampler sampler;
  private final List<StatusWatch> watches = new ArrayList<>();
  private final Set<String> backups = ConcurrentHashMap.newKeySet();
  private final Multiset<Step> done = EnumMultiset.create(Step.class);
  private final Multiset<String> harms = TreeMultiset.create();

  /// Starts both clusters with their clients and backups. The closer ends the clients.
  Year(Kubernetes kubernetes, Journal journal, Path directory, Closer closer) throws IOException {
    this.kubernetes = kubernetes;
    this.journal = journal;
    journal.progress("forming the clusters");
    List<ClientLibrary> libraries = ClientLibrary.startAll(closer);
    steady =
        closer.register(
            new SoakCluster(kubernetes, STEADY, libraries, directory, journal::finding));
    production =
        closer.register(
            new SoakCluster(kubernetes, PRODUCTION, libraries, directory, journal::finding));
    clusters = List.of(production, steady);
    sampler = new SoakSampler(kubernetes, journal, production, steady);
    for (String kind : List.of("kvc", "kvu", "kvbs", "kvb")) {
      watches.add(closer.register(new StatusWatch(kubernetes, kind)));
    }
    for (SoakCluster cluster : clusters) {
      cluster.restartApplications();
      // A library's first call may time out while its code is loaded.
      cluster.takeHarms();
      cluster.scheduleBackups(SoakSampler.ARCHIVE, STEADY);
    }
  }

  /// Takes steps until the journal is this old, and at least one lap. It ends early only if a
  /// cluster does not recover, because another fault would then be a second one.
  void live(int minutes) {
    List<Step> lap = LAP.stream().filter(this::isPossible).toList();
    journal.progress("%d minutes of %s".formatted(minutes, lap));
    boolean recovered = true;
    try (ScheduledExecutorService timers = Executors.newScheduledThreadPool(2)) {
      repeat(timers, SAMPLE_SECONDS, sampler::sample);
      repeat(timers, 2, this::readStatuses);
      for (int i = 0; recovered && (i < lap.size() || journal.minutes() < minutes); i++) {
        Step step = lap.get(i % lap.size());
        double start = journal.minutes();
        if (journal.attempt(step.name(), () -> take(step))) {
          done.add(step);
        }
        recovered = journal.attempt("the recovery from " + step, () -> awaitRecovery(step, start));
      }
      judgeFlatness(recovered && minutes >= MIN_MINUTES_FOR_FLATNESS);
      for (SoakCluster cluster : clusters) {
        journal.attempt("the last writes to " + cluster.name, () -> checkWrites(cluster));
        journal.attempt("the backups of " + cluster.name, () -> checkBackups(cluster));
        journal.attempt("the certificates of " + cluster.name, cluster::awaitCertificatesServed);
      }
    }
    readStatuses();
    journal.progress("steps: %s; backups: %d".formatted(done, backups.size()));
    journal.progress("exits of the operator for a lost Lease: " + sampler.lostLeases());
    journal.progress("harm to applications: " + harms);
    journal.progress("findings: " + journal.findings().size());
  }

  private boolean isPossible(Step step) {
    return switch (step) {
      case ROLLING_RESTART, RENEWAL, ROTATION, DRAIN -> true;
      case API_SERVER_RESTART -> kubernetes.canRestartApiServer();
      case NODE_LOSS -> kubernetes.canPowerOff();
    };
  }

  private void repeat(ScheduledExecutorService timers, int seconds, Executable task) {
    var _ =
        timers.scheduleWithFixedDelay(
            () -> journal.attempt("an observation", task), 0, seconds, TimeUnit.SECONDS);
  }

  private void readStatuses() {
    for (StatusWatch watch : watches) {
      for (StatusWatch.State state : watch.take()) {
        // A backup fails if its member stops. Its schedule must retry it without a person.
        boolean isInterrupted =
            watch.kind.equals("kvb")
                && state.name().startsWith(PRODUCTION)
                && state.why().startsWith("StoreUnavailable");
        if (isInterrupted) {
          journal.progress("  %s was interrupted: %s".formatted(state.name(), state.why()));
        } else if (state.stalled()) {
          journal.finding("%s/%s is Stalled: %s".formatted(watch.kind, state.name(), state.why()));
        }
        if (watch.kind.equals("kvb") && state.phase().equals("Succeeded")) {
          backups.add(state.name());
        }
      }
    }
  }

  private void take(Step step) throws IOException {
    switch (step) {
      case ROLLING_RESTART -> production.restartMembers();
      case RENEWAL -> clusters.forEach(SoakCluster::renewCertificates);
      case ROTATION -> {
        production.rotatePassword();
        steady.rotatePassword();
      }
      case DRAIN -> drain(victim(step));
      case API_SERVER_RESTART -> sampler.whileTheLeaseMayBeLost(this::restartApiServer);
      case NODE_LOSS -> loseNode(victim(step));
    }
  }

  /// The leader and a follower take turns.
  private String victim(Step step) {
    String leader = kubernetes.storeCluster(PRODUCTION).at("/status/leader").asText();
    boolean leadersTurn = done.count(step) % 2 == 0;
    return kubernetes.members(PRODUCTION).stream()
        .filter(member -> member.equals(leader) == leadersTurn)
        .findFirst()
        .orElseThrow();
  }

  private void drain(String member) {
    String node = kubernetes.container(member).node();
    try {
      kubernetes.kubectl(
          "drain", node, "--ignore-daemonsets", "--delete-emptydir-data", "--timeout=100s");
      Kubernetes.await(
          member + " has another Pod", SETTLES, () -> !kubernetes.pod(member).isMissingNode());
    } finally {
      kubernetes.kubectl("uncordon", node);
    }
    Kubernetes.await(member + " serves", SETTLES, () -> Kubernetes.serves(kubernetes.pod(member)));
  }

  /// Returns when the operator's watches work again: it has seen an edit that came afterwards.
  private void restartApiServer() {
    kubernetes.restartApiServer();
    Await.until(
        "the API server is ready",
        SETTLES,
        Duration.ofSeconds(1),
        () -> kubernetes.tryKubectl("", "get", "--raw", "/readyz").exitCode() == 0);
    kubernetes.patch(
        PRODUCTION,
        "{\"inheritedMetadata\":{\"annotations\":{\"api-server-restarts\":\"%d\"}}}"
            .formatted(done.count(Step.API_SERVER_RESTART) + 1));
    production.awaitReady();
  }

  /// The spare node moves into the member's zone first, as if an autoscaler had added it there. The
  /// lost node returns when its member is replaced, and is the next spare.
  private void loseNode(String member) {
    String node = kubernetes.container(member).node();
    String zone =
        kubernetes.get("/api/v1/nodes/" + node).at("/metadata/labels").path(ZONE).asText();
    kubernetes.kubectl("label", "--overwrite", "node", spareNode(), ZONE + "=" + zone);
    kubernetes.powerOff(node);
    try {
      Kubernetes.await(
          member + " is replaced",
          SETTLES.multipliedBy(2),
          () ->
              !kubernetes.members(PRODUCTION).contains(member)
                  && kubernetes.storeCluster(PRODUCTION).at("/status/readyReplicas").asInt()
                      == SoakCluster.MEMBERS);
    } catch (AssertionError e) {
      throw kubernetes.explain(PRODUCTION, e);
    } finally {
      kubernetes.powerOn(node);
    }
    Kubernetes.await(
        node + " takes Pods again",
        SETTLES,
        () -> kubernetes.get("/api/v1/nodes/" + node).at("/spec/taints").isEmpty());
  }

  private String spareNode() {
    List<String> used =
        production.pods().stream().map(pod -> pod.at("/spec/nodeName").asText()).toList();
    return kubernetes
        .get("/api/v1/nodes?labelSelector=" + SoakCluster.POOL + "%3D" + PRODUCTION)
        .path("items")
        .valueStream()
        .map(node -> node.at("/metadata/name").asText())
        .filter(node -> !used.contains(node))
        .findFirst()
        .orElseThrow();
  }

  private void awaitRecovery(Step step, double startMinute) {
    var pauses = new ArrayList<String>();
    for (SoakCluster cluster : clusters) {
      cluster.awaitReady();
      pauses.add("%s %d ms".formatted(cluster.name, cluster.awaitWrites().toMillis()));
      cluster.takeHarms().forEach(harm -> judge(step, cluster, harm));
    }
    journal.progress(
        "%s %d took %.0f s; longest pause of writes: %s; backups so far: %d"
            .formatted(
                step,
                done.count(step),
                (journal.minutes() - startMinute) * 60,
                String.join(", ", pauses),
                backups.size()));
  }

  /// A member that stops may cost its clients a call or a watch, as with etcd. One that is lost may
  /// also cost a session. No other harm is allowed.
  private void judge(Step step, SoakCluster cluster, Harm harm) {
    boolean isMild = harm.kind() == Harm.Kind.ERROR || harm.kind() == Harm.Kind.ENDED_WATCH;
    boolean isAllowed =
        switch (step) {
          case ROLLING_RESTART, DRAIN -> isMild;
          case NODE_LOSS -> isMild || harm.kind() == Harm.Kind.LOST_SESSION;
          case RENEWAL, ROTATION, API_SERVER_RESTART -> false;
        };
    String what = "%s: %s: %s".formatted(step, cluster.name, harm.kind());
    harms.add(what);
    if (isAllowed && cluster.name.equals(PRODUCTION)) {
      journal.progress("  " + what + ": " + harm.detail());
    } else {
      journal.finding(what + ": " + harm.detail());
    }
  }

  private void judgeFlatness(boolean isLongEnough) {
    if (!isLongEnough) {
      journal.progress("the run is too short to show whether its series are flat");
      return;
    }
    journal.notFlat().forEach(journal::finding);
    int restarts = Math.min(done.count(Step.ROLLING_RESTART), done.count(Step.RENEWAL));
    if (restarts < MIN_RESTARTS || backups.size() < MIN_BACKUPS) {
      journal.finding(
          "too little has happened: %s and %d backups; raise suite.year.minutes"
              .formatted(done, backups.size()));
    }
  }

  private void checkWrites(SoakCluster cluster) {
    journal.progress(
        "%s: checked %d acknowledged writes".formatted(cluster.name, cluster.finishWrites()));
  }

  /// Waits until the backups are verified and have no gap. Their disk use shows the pruning.
  private void checkBackups(SoakCluster cluster) {
    JsonNode schedule =
        new BackupFixture(kubernetes)
            .await(
                "storebackupschedules/" + cluster.name,
                "it is Ready, Verified and Continuous",
                found ->
                    Stream.of("Ready", "Verified", "Continuous")
                        .map(type -> Kubernetes.condition(found, type).path("status").asText())
                        .allMatch("True"::equals));
    journal.progress(
        "%s: the backups reach from %s to %s"
            .formatted(
                cluster.name,
                schedule.at("/status/oldestTime").asText(),
                schedule.at("/status/lastBackup/time").asText()));
  }
}
