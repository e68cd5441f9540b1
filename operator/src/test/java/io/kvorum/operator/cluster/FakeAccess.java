package io.kvorum.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodBuilder;
import io.kvorum.crds.Access;
import io.kvorum.crds.StoreCluster;
import io.kvorum.operator.Demo;
import io.kvorum.operator.model.ClusterRecord;
import io.kvorum.operator.model.Plane;
import io.kvorum.operator.model.Scheme;
import io.kvorum.operator.model.Situation;
import io.kvorum.operator.objects.ClusterObjects;
import io.kvorum.operator.objects.ClusterSettings;
import io.kvorum.operator.objects.KeptAccess;
import io.kvorum.operator.objects.PodPolicy;
import java.util.List;
import java.util.Optional;
import java.util.random.RandomGenerator;

/// The client TLS and the `auth` of an [OrdinaryWorld]'s file, which people state or forget each
/// time they apply it. The real rules keep them in the simulation's record, and on a claim. The
/// first cluster is an open one that has neither, as 0.1.0 left it.
///
/// Invariants: a cluster is open only if its spec says or said so; an open one is closed only if
/// its spec says so; authentication ends only with the StoreCluster.
final class FakeAccess {
  private static final String OPEN = "tls: {client: {source: None}}, ";
  private static final String CLOSED = Demo.CLIENT_TLS + ", ";
  private static final String AUTH = "auth: {rootPasswordSecretRef: {name: root}}";

  private final RandomGenerator random;
  private final OrdinaryWorld world;
  private StoreCluster cluster = Demo.stating("");
  private List<PersistentVolumeClaim> claims = List.of();
  private List<Pod> pods = List.of();
  private ClusterSettings settings;
  private boolean mayBeOpen = true;
  private boolean mustBeOpen = true;
  private boolean hasAuth;

  FakeAccess(RandomGenerator random, OrdinaryWorld world) {
    this.random = random;
    this.world = world;
    settings = Demo.settings("");
  }

  void loseObjects() {
    pods = List.of();
    hasAuth = false;
  }

  void loseObjectsAndVolumes() {
    loseObjects();
    claims = List.of();
    mayBeOpen = false;
    mustBeOpen = false;
  }

  void applyAny() {
    record();
    String tls = List.of("", "", OPEN, CLOSED).get(random.nextInt(4));
    String fields = tls + (random.nextBoolean() ? AUTH : "replicas: 1");
    world.note("with {" + fields + "}");
    cluster = Demo.stating(fields);
    mayBeOpen |= tls.equals(OPEN);
    mustBeOpen &= !tls.equals(CLOSED);
    settings = settings();
    check();
  }

  /// The members have come to rest with the settings.
  void serve() {
    pods = List.of(ready(Demo.pod(settings)));
    record();
    settings = settings();
    claims = List.of(ClusterObjects.volume(settings, "demo-1", 1, Scheme.HTTP));
    check();
    mayBeOpen = !settings.encrypts(Plane.CLIENT);
    mustBeOpen = mayBeOpen;
    hasAuth = settings.wantsAuth();
  }

  private void check() {
    boolean isOpen = !settings.encrypts(Plane.CLIENT);
    assertThat(isOpen && !mayBeOpen).as("a cluster is open without saying so").isFalse();
    assertThat(!isOpen && mustBeOpen).as("silence locks the clients out").isFalse();
    assertThat(hasAuth && !settings.wantsAuth()).as("silence ends authentication").isFalse();
  }

  /// The executor adds the access to a cluster's first record, and [AccessRules] keeps it.
  private void record() {
    ClusterSimulation sim = world.sim;
    ClusterRecord record = sim.kubernetes.clusterRecord;
    if (!record.equals(ClusterRecord.NONE)) {
      sim.kubernetes.clusterRecord = record.keepingAtFirst(settings.access().firstRecord());
    }
    AccessRules.remember(
            settings().access(),
            new Situation(sim.desired, sim.observe()),
            Optional.of(settings.wantsAuth()).filter(_ -> world.serves()))
        .ifPresent(step -> assertThat(sim.perform(step)).isTrue());
  }

  private ClusterSettings settings() {
    Access kept =
        world.owner.jobs.bugs.contains(Mistakes.Bug.SILENCE_OPENS)
            ? Demo.settings("").access().effective()
            : KeptAccess.of(cluster, world.sim.kubernetes.clusterRecord, claims, pods);
    return ClusterSettings.of(cluster, PodPolicy.DEFAULT, kept);
  }

  private static Pod ready(Pod pod) {
    return new PodBuilder(pod)
        .withNewStatus()
        .addNewCondition()
        .withType("Ready")
        .withStatus("True")
        .endCondition()
        .endStatus()
        .build();
  }
}
