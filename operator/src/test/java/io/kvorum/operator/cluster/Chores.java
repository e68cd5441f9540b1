package io.kvorum.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.crds.ChangeType;
import io.kvorum.crds.Defaults;
import io.kvorum.crds.OperationType;
import io.kvorum.crds.Reason;
import io.kvorum.crds.StorageSpec;
import io.kvorum.crds.StoreBackupSchedule;
import io.kvorum.crds.StoreUser;
import io.kvorum.crds.StoreUserSpec;
import io.kvorum.operator.Demo;
import io.kvorum.operator.members.LastBackupRules;
import io.kvorum.operator.members.RolloutRules;
import io.kvorum.operator.model.ClusterRecord;
import io.kvorum.operator.model.DesiredState;
import io.kvorum.operator.model.MaintenanceWindow;
import io.kvorum.operator.model.Plane;
import io.kvorum.operator.model.Scheme;
import io.kvorum.operator.model.Situation;
import io.kvorum.operator.model.Step;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// The tasks that `docs/run` describes, as people do them to an [OrdinaryWorld]. A task waits for
/// the cluster only where the manual or its command does. Add one here when the manual gets one.
final class Chores {
  private static final List<String> USERS = List.of("default/app", "a/one", "b/one");

  /// @param name begins with the page that describes it
  private record Chore(String name, Runnable work) {}

  private final RandomGenerator random;
  private final OrdinaryWorld world;
  private final Map<String, Integer> rotations = new HashMap<>();
  private int serial = 1;

  /// A standby takes these too.
  private final List<Chore> memberEdits =
      List.of(
          new Chore("membership: scale", this::scale),
          new Chore("upgrades: a new version, or other Pod settings", this::upgrade),
          new Chore("upgrades: roll back", this::rollBack),
          new Chore("sizing: grow the volumes", this::growVolumes));

  /// A commit may bring these at any time, also while the cluster is paused or stopped.
  private final List<Chore> edits =
      concat(
          memberEdits,
          new Chore("maintenance: select a new node pool", this::selectNewPool),
          new Chore("tls: encrypt between members", this::encryptPeers),
          new Chore("tls: get a new CA", () -> sim().certificates.deleteAuthority()),
          new Chore("tls: a Secret whose issuer has a new key", this::changeIssuer),
          new Chore("space: raise the quota", this::raiseQuota),
          new Chore("sizing: another storage class", this::changeStorageClass),
          new Chore("data: another retention policy", this::changeRetention),
          new Chore("users: declare, edit or rotate a user", this::applyUser),
          new Chore("users: change a password", this::changePassword),
          new Chore("users: delete a user", this::deleteUser),
          new Chore("users: add or remove a tenant", this::editTenants),
          new Chore("backups: edit the schedule", this::editSchedule));

  private final List<Chore> all =
      concat(
          edits,
          new Chore("membership: replace a member", () -> operate(OperationType.REPLACE_MEMBER)),
          new Chore("kubectl: move the leader", () -> operate(OperationType.MOVE_LEADER)),
          new Chore("maintenance: drain a node", this::drain),
          new Chore("maintenance: edit while a node is cordoned", this::editDuringCordon),
          new Chore(
              "maintenance: a surge upgrade of the nodes", () -> upgradeNodes(NodePool::surge)),
          new Chore("maintenance: a blue-green upgrade", () -> upgradeNodes(NodePool::blueGreen)),
          new Chore("maintenance: delete a Pod", this::deletePod),
          new Chore("maintenance: edit outside a window", this::editOutsideWindow),
          new Chore("maintenance: roll out in spite of a window", this::rollOutNow),
          new Chore("maintenance: pause", this::pause),
          new Chore("maintenance: stop the cluster", this::hibernate),
          new Chore("maintenance: stop the cluster after a write", this::hibernateAfterWrite),
          new Chore("upgrades: upgrade the operator", this::restartOperator),
          new Chore("data: delete a claim", this::deleteClaim),
          new Chore("data: delete the cluster and apply it again", this::applyAgain),
          new Chore("data: a backup tool drops the statuses", () -> sim().wipeStatuses()),
          new Chore("backups: one backup now", this::backUpNow),
          new Chore("restore: in place", this::restoreInPlace),
          new Chore("restore: from the manifests in Git", this::restoreFromGit),
          new Chore("restore: recover from one volume", this::recoverQuorum),
          new Chore("failures: a node is lost", this::loseNode),
          new Chore("failures: a spot node goes", this::loseSpotNode),
          new Chore("failures: a zone is lost", this::loseZone),
          new Chore("stalled: an edit while the platform is late", this::editWhileDelayed),
          new Chore("stalled: a task while the platform is late", this::actWhileDelayed),
          new Chore("backups: delete the schedule and apply it again", this::applyScheduleAgain),
          new Chore("restore: suspend a member", this::suspend),
          new Chore("drills: with production's manifests", this::drill));

  Chores(RandomGenerator random, OrdinaryWorld world) {
    this.random = random;
    this.world = world;
  }

  private static List<Chore> concat(List<Chore> first, Chore... more) {
    return Stream.concat(first.stream(), Stream.of(more)).toList();
  }

  void doAny() {
    doOneOf(all);
  }

  void editMembers() {
    doOneOf(memberEdits);
  }

  /// Applications write between any two tasks.
  private void doOneOf(List<Chore> chores) {
    if (world.serves() && random.nextBoolean()) {
      world.backups.write();
    }
    Chore chore = pick(chores);
    world.note(chore.name());
    chore.work().run();
  }

  private void maybeEdit() {
    if (random.nextBoolean()) {
      doOneOf(edits);
    }
  }

  private ClusterSimulation sim() {
    return world.sim;
  }

  private <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  // ---- members

  private void scale() {
    sim().scale(random.nextInt(1, 6));
    world.note("to " + sim().desired.replicas());
  }

  private void upgrade() {
    newTemplate(sim().desired.peerScheme());
  }

  private void encryptPeers() {
    newTemplate(Scheme.HTTPS);
  }

  private void changeIssuer() {
    if (sim().certificates.plane == Plane.CLIENT) {
      sim().certificates.changeIssuer();
    }
  }

  private void newTemplate(Scheme scheme) {
    serial++;
    sim().use(scheme, (serial % 3 == 0 ? "larger" : "t") + serial, sim().selector());
  }

  private void rollBack() {
    DesiredState before = sim().desired;
    upgrade();
    world.runPasses(random.nextInt(40));
    sim().use(before.peerScheme(), before.templates());
  }

  private void growVolumes() {
    sim().grow(sim().desired.volumeBytes() + FakeKubernetes.VOLUME_BYTES / 10);
  }

  private void changeStorageClass() {
    sim().kubernetes.volumes.values().forEach(volume -> volume.ofFormerClass = true);
  }

  private void raiseQuota() {
    sim().limitSpace(2 * FakeSpace.QUOTA_BYTES);
    upgrade();
  }

  private void changeRetention() {
    sim().keepsOnScaleDown = random.nextBoolean();
    sim().follow(random.nextBoolean(), sim().desired.maintenanceWindows());
  }

  /// The plugin waits for the operation's end.
  private void operate(OperationType type) {
    world.settle();
    sim().ask(type, pick(sim().members()));
    world.runUntil(() -> sim().unfinishedRequests().isEmpty());
  }

  /// The manual says to check this before a drain or a suspension.
  private void awaitTolerance() {
    // An autoscaler adds no node for Pods that can share one, so a person does.
    sim().kubernetes.onDemand.forEach(node -> sim().kubernetes.provide(node, false));
    sim().kubernetes.onDemand.clear();
    sim().scale(Math.max(3, sim().desired.replicas()));
    world.settle();
  }

  private void drain() {
    awaitTolerance();
    String member = pick(sim().members());
    sim().kubernetes.cordoned.add(sim().nodeOf(member));
    world.runUntil(() -> !sim().kubernetes.pods.containsKey(member) || sim().evict(member));
    maybeEdit();
    world.runFor(Duration.ofMinutes(random.nextInt(1, 15)));
    sim().kubernetes.cordoned.clear();
  }

  private void loseNode() {
    awaitTolerance();
    sim().loseNodeOf(pick(sim().members()));
    maybeEdit();
    world.runFor(Duration.ofMinutes(random.nextInt(1, 15)));
    sim().kubernetes.deadNodes.clear();
  }

  private NodePool pool() {
    boolean late = random.nextBoolean();
    world.note(late ? "nodes are late" : "nodes are ready");
    return new NodePool(sim(), late, world::runUntil);
  }

  private void selectNewPool() {
    if (sim().kubernetes.hidesNodes && !sim().converged()) {
      // Without Nodes, only a member's Pod tells whether the next one may not fit.
      return;
    }
    if (quorumGetsTheSpec()) {
      return;
    }
    serial++;
    pool().select("@pool" + serial);
  }

  /// Whether a Pod that the quorum needs can only start with the spec: its volume is being adopted,
  /// or it tries an earlier edit. With a pool that lacks its node, the cluster may then stall.
  private boolean quorumGetsTheSpec() {
    ClusterRecord record = sim().kubernetes.clusterRecord;
    boolean restarts =
        !record.lastSeen().canaries().isEmpty()
            || (record.change() != null && record.change().type() == ChangeType.UPDATE_MEMBER);
    return record.lastSeen().podSettings() == null || (restarts && sim().store.voters().size() < 3);
  }

  /// Without a free node the rollout waits for the cordon, and stalls if that lasts. So does a
  /// cluster that needs every voter, if the operator may not see that the node is cordoned.
  private void editDuringCordon() {
    world.settle();
    List<Integer> used = sim().members().stream().map(sim()::nodeOf).toList();
    boolean hasFreeNode =
        sim().kubernetes.presentNodes().stream()
            .anyMatch(
                node -> !used.contains(node) && sim().kubernetes.selects(sim().selector(), node));
    sim().kubernetes.cordoned.add(sim().nodeOf(pick(sim().members())));
    upgrade();
    boolean losesQuorum = sim().kubernetes.hidesNodes && used.size() < 3;
    world.runFor(Duration.ofMinutes(random.nextInt(1, hasFreeNode && !losesQuorum ? 15 : 9)));
    sim().kubernetes.cordoned.clear();
  }

  private void upgradeNodes(Consumer<NodePool> upgrade) {
    awaitTolerance();
    if (random.nextBoolean()) {
      sim().scale(random.nextInt(3, 6));
      world.note("to " + sim().desired.replicas());
    }
    upgrade.accept(pool());
    world.settle();
  }

  private void loseSpotNode() {
    awaitTolerance();
    pool().loseSpotNode(sim().nodeOf(pick(sim().members())));
    maybeEdit();
    world.settle();
  }

  private void loseZone() {
    awaitTolerance();
    FakeKubernetes kubernetes = sim().kubernetes;
    String zone = kubernetes.zone(sim().nodeOf(pick(sim().members())));
    if (sim().survives(node -> kubernetes.zone(node).equals(zone))) {
      kubernetes.presentNodes().stream()
          .filter(node -> kubernetes.zone(node).equals(zone))
          .forEach(node -> kubernetes.deadNodes.put(node, sim().now));
      world.runFor(Duration.ofMinutes(random.nextInt(1, 15)));
      kubernetes.deadNodes.clear();
    }
  }

  private void deletePod() {
    world.settle();
    FakeKubernetes.Pod pod =
        Objects.requireNonNull(sim().kubernetes.pods.get(pick(sim().members())));
    pod.terminating = true;
    pod.running = false;
  }

  private void editOutsideWindow() {
    var opens = LocalTime.ofInstant(sim().now.plus(Duration.ofMinutes(10)), ZoneOffset.UTC);
    var window =
        new MaintenanceWindow(
            Set.of(DayOfWeek.values()), opens, Duration.ofHours(4), ZoneOffset.UTC);
    sim().follow(true, List.of(window));
    upgrade();
    maybeEdit();
    world.runUntil(() -> MaintenanceWindow.isOpen(List.of(window), sim().now));
    world.settle();
    sim().follow(true, List.of());
  }

  /// The plugin waits for the operation's end. It stays, and the next edit must wait all the same.
  private void rollOutNow() {
    world.settle();
    sim().follow(true, FaultScenario.NEVER);
    upgrade();
    maybeEdit();
    world.runPasses(random.nextInt(5));
    sim().ask(OperationType.ROLLOUT, "");
    world.runPasses(random.nextInt(20));
    pick(List.<Runnable>of(this::restartOperator, sim()::wipeStatuses, () -> {})).run();
    world.runUntil(() -> sim().unfinishedRequests().isEmpty());
    assertThat(RolloutRules.outdatedMembers(new Situation(sim().desired, sim().observe())))
        .as("the members that a rollout has left out")
        .isEmpty();
    upgrade();
    world.runFor(Duration.ofMinutes(2));
    sim().follow(true, List.of());
  }

  private void pause() {
    sim().pause(true);
    maybeEdit();
    world.runFor(Duration.ofMinutes(random.nextInt(1, 15)));
    sim().pause(false);
  }

  private void hibernate() {
    int replicas = sim().desired.replicas();
    sim().scale(0);
    world.runFor(Duration.ofSeconds(random.nextInt(1, 1_200)));
    maybeEdit();
    pick(List.<Runnable>of(this::changePassword, this::deleteUser, () -> {})).run();
    sim().scale(replicas);
  }

  /// The write is saved before the members stop. If the destination is down, they stop all the
  /// same, and the status says what is missing.
  private void hibernateAfterWrite() {
    world.settle();
    int replicas = sim().desired.replicas();
    boolean isDown = random.nextInt(3) == 0;
    world.note(isDown ? "the destination is down" : "the destination works");
    world.backups.jobsFail = isDown;
    world.backups.write();
    sim().scale(0);
    Instant late = sim().now.plus(LastBackupRules.LIMIT).plusSeconds(90);
    world.runUntil(() -> sim().kubernetes.pods.values().stream().noneMatch(pod -> pod.running));
    assertThat(sim().now).as("the end of the last member").isBefore(late);
    world.runFor(Duration.ofMinutes(2));
    assertThat(world.backups.observe().savedRevision() < sim().revision())
        .as("a revision is in no backup")
        .isEqualTo(isDown);
    assertThat(world.warns(Reason.UNARCHIVED_REVISIONS)).as("the warning").isEqualTo(isDown);
    world.backups.jobsFail = false;
    sim().scale(replicas);
    world.runUntil(
        () -> world.backups.observe().savedRevision() == world.backups.cluster().data.revision());
  }

  /// No pass runs meanwhile, and the new one remembers nothing. Ten minutes without a quorum are a
  /// stall, whether an operator runs or not.
  private void restartOperator() {
    sim().tick(Duration.ofSeconds(random.nextInt(5, sim().hasQuorum() ? 900 : 300)));
    sim().space.restartOperator();
  }

  private void suspend() {
    if (!sim().desired.runsEtcd()) {
      awaitTolerance();
      sim().suspend(pick(sim().members()));
      maybeEdit();
      world.runFor(Duration.ofMinutes(random.nextInt(1, 15)));
      sim().resumeAll();
    }
  }

  // ---- the platform

  private void editWhileDelayed() {
    world.settle();
    delayPlatform(() -> doOneOf(random.nextBoolean() ? memberEdits : edits));
  }

  private void actWhileDelayed() {
    world.settle();
    delayPlatform(
        pick(
            List.<Runnable>of(
                this::deletePod,
                () -> sim().ask(OperationType.REPLACE_MEMBER, pick(sim().members())),
                () -> sim().askForRestore(sim().clusterId()))));
    world.settle();
  }

  /// Begins the work, while for some minutes no new Pod gets past a webhook, a quota or the
  /// scheduler.
  void delayPlatform(Runnable work) {
    FakeKubernetes kubernetes = sim().kubernetes;
    work.run();
    switch (random.nextInt(3)) {
      case 0 -> {
        world.note("a webhook is down");
        sim().webhookIsDown = true;
        sim().forbidden = step -> step instanceof Step.CreatePod || step instanceof Step.CreateJob;
      }
      case 1 -> {
        world.note("the quota is full");
        kubernetes.mostPods = kubernetes.pods.size();
        sim().forbidden =
            step -> step instanceof Step.CreateVolume || step instanceof Step.CreateFencedVolume;
      }
      default -> {
        world.note("nodes are late");
        IntStream.range(0, kubernetes.nodes).forEach(kubernetes.full::add);
      }
    }
    world.runFor(Duration.ofSeconds(pick(List.of(10, 90, 420))));
    sim().webhookIsDown = false;
    sim().forbidden = _ -> false;
    kubernetes.mostPods = Integer.MAX_VALUE;
    kubernetes.full.clear();
  }

  // ---- data

  /// Only its Pod keeps the claim, so nobody may delete that until the member is replaced.
  private void deleteClaim() {
    world.settle();
    Objects.requireNonNull(sim().kubernetes.volumes.get(pick(sim().members()))).terminating = true;
    maybeEdit();
    world.settle();
  }

  private void applyAgain() {
    sim().follow(true, List.of());
    world.settle();
    boolean orphans = random.nextBoolean();
    world.note(orphans ? "with --cascade=orphan" : "with its members");
    sim().startOver(orphans);
    world.backups.applyAgain();
    // Members that still run are adopted without being named.
    sim().decide(orphans ? StorageSpec.ExistingVolumes.WAIT : StorageSpec.ExistingVolumes.ADOPT);
  }

  private void restoreInPlace() {
    world.settle();
    sim().askForRestore(sim().clusterId());
    maybeEdit();
    world.runUntil(() -> sim().unfinishedRequests().isEmpty());
  }

  private void recoverQuorum() {
    awaitTolerance();
    world.recoverQuorum(pick(sim().members()));
  }

  private void restoreFromGit() {
    world.loseEverything();
  }

  // ---- backups

  void editSchedule() {
    world.backups.apply(
        Serialization.unmarshal(
            """
            metadata: {name: nightly, namespace: default, generation: %d}
            spec: {clusterRef: {name: demo}, destination: {s3: {bucket: safe, prefix: orders}}, schedule: '*/%d * * * *',
                   deltas: {mode: %s}, verification: {mode: Disabled}}
            """
                .formatted(++serial, pick(List.of(10, 20)), pick(List.of("Enabled", "Disabled"))),
            StoreBackupSchedule.class));
  }

  private void applyScheduleAgain() {
    if (world.serves() && random.nextBoolean()) {
      world.note("with whenDeleted: Delete");
      world.bucket.deleteAll(world.backups.cluster());
    }
    world.backups.loseState();
  }

  private void backUpNow() {
    world.runUntil(world::serves);
    save(world.backups.cluster());
  }

  private void save(FakeBucket.Cluster cluster) {
    var _ = world.bucket.save(cluster, random.nextBoolean(), sim().now, FakeBucket.NO_CRASH);
  }

  /// The drill runs beside production for a while, and is then deleted. If it was not declared and
  /// has left writes in the bucket, the manual says to supersede it.
  private void drill() {
    world.settle();
    world.backups.write();
    backUpNow();
    FakeBucket.Cluster drill = world.bucket.restore();
    FakeBucket.Data copied = drill.data;
    drill.isDeclaredDrill = random.nextBoolean();
    world.note(drill.isDeclaredDrill ? "declared" : "undeclared");
    for (int left = random.nextInt(1, 4); left > 0; left--) {
      if (random.nextBoolean()) {
        drill.write();
      }
      if (random.nextBoolean()) {
        world.backups.write();
      }
      save(drill);
      world.runFor(Duration.ofMinutes(random.nextInt(10)));
    }
    if (random.nextBoolean()) {
      world.bucket.deleteAll(drill);
    } else if (!drill.isDeclaredDrill && !drill.data.equals(copied)) {
      world.backups.cluster().supersedeForks();
      backUpNow();
    }
  }

  // ---- users

  private void applyUser() {
    String key = pick(USERS);
    var user = new StoreUser();
    user.getMetadata().setNamespace(key.split("/", 2)[0]);
    user.getMetadata().setName(key.split("/", 2)[1]);
    var credentials = new HashMap<String, Object>();
    credentials.put("rotation", rotations.merge(key, random.nextInt(2), Integer::sum));
    credentials.put("overlap", pick(List.of("0s", "24h")));
    if (random.nextBoolean()) {
      putPassword(key);
      credentials.put(
          "passwordSecretRef", Map.of("name", user.getMetadata().getName(), "key", "password"));
    }
    String prefix = "/%s/%d".formatted(user.getMetadata().getNamespace(), random.nextInt(2));
    user.setSpec(
        Defaults.apply(
            Map.of(
                "clusterRef", Map.of("name", "demo", "namespace", "default"),
                "permissions", List.of(Map.of("prefix", prefix)),
                "credentials", credentials),
            StoreUserSpec.class));
    world.users.apply(user);
  }

  private void changePassword() {
    putPassword(random.nextBoolean() ? "default/root" : pick(USERS));
  }

  private void putPassword(String secret) {
    String[] parts = secret.split("/", 2);
    world.users.putSecret(parts[0], parts[1], "password", "p" + ++serial);
  }

  private void deleteUser() {
    world.users.delete(pick(USERS));
  }

  private void editTenants() {
    world.users.apply(
        Demo.settings(
            "auth: {rootPasswordSecretRef: {name: root}, tenants: [{namespace: a, prefix: /a/}, {namespace: b, prefix: /b/}%s]}"
                .formatted(random.nextBoolean() ? "" : ", {namespace: c, prefix: /c/}")));
  }
}
