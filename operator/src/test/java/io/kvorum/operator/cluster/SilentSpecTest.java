package io.kvorum.operator.cluster;

import static io.kvorum.operator.cluster.RealLoops.CLUSTER;
import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.policy.v1.PodDisruptionBudget;
import io.kvorum.crds.Finding;
import io.kvorum.crds.Reason;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreMember;
import io.kvorum.crds.StoreState;
import io.kvorum.operator.members.PodMapper;
import io.kvorum.operator.objects.MemberArguments;
import io.kvorum.testkit.Seeds;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// What the [RealLoops] give a cluster whose spec lacks `tls.client.source`. The fake members have
/// no TLS, so a closed cluster gets a ready Pod, but never becomes ready itself.
@Tag("slow")
final class SilentSpecTest {
  private static final String SILENCE = "tls: {client: null}";
  private static final String CLOSE = "tls: {client: {source: Operator}}";
  private static final Duration ROUND = Duration.ofSeconds(5);
  private static final Duration A_WHILE = Duration.ofMinutes(4);

  @AutoClose private final FakeMembers members = new FakeMembers();
  @AutoClose private RealLoops loops = new RealLoops(members);

  private void create(String client) {
    loops.api.create(
        StoreCluster.class,
        """
        metadata: {name: demo}
        spec:
          replicas: 1
          storage: {existingVolumes: Adopt}
          tls: {peer: {source: None}, client: {%s}}
        """
            .formatted(client));
  }

  private void formOpen() {
    create("source: None");
    loops.awaitReady(CLUSTER);
  }

  /// Leaves what 0.1.0 would have written for a spec without a source.
  private void forgetAccess() {
    loops.edit(SILENCE);
    loops.api.patch(StoreCluster.class, "demo", "status: {access: null}");
    loops.api.patch(StoreState.class, "demo", "spec: {data: {access: null}}");
    loops.api.patch(
        PersistentVolumeClaim.class,
        "demo-1",
        "metadata: {annotations: {kvorum.io/client-tls: null}}");
    loops.restartOperator();
  }

  private void loseRecordAndStatus() {
    loops.api.deleteAll(StoreState.class);
    loops.api.patch(StoreCluster.class, "demo", "status: null");
    loops.restartOperator();
  }

  private void uninstall() {
    List.<Class<? extends HasMetadata>>of(
            StoreCluster.class,
            StoreState.class,
            StoreMember.class,
            Pod.class,
            Service.class,
            Secret.class,
            ConfigMap.class,
            PodDisruptionBudget.class)
        .forEach(loops.api::deleteAll);
  }

  private Pod awaitPod() {
    loops.runUntil(() -> !loops.api.list(Pod.class).isEmpty());
    return loops.api.list(Pod.class).getFirst();
  }

  private boolean isClosed() {
    return MemberArguments.asksClientsForCertificates(awaitPod());
  }

  private List<Finding> warnings() {
    return Objects.requireNonNullElse(
        loops.api.list(StoreCluster.class).getFirst().getStatus().warnings(), List.of());
  }

  @Test
  void newCluster_isClosed_andNeedsNoLine() {
    create("");

    assertThat(isClosed()).isTrue();
    assertThat(loops.api.list(StoreState.class).getFirst().getSpec().data().toString())
        .contains("\"source\":\"Operator\"");
    loops.runFor(Duration.ofMinutes(1));
    assertThat(loops.api.get(Secret.class, "default", "demo-client-app")).isPresent();
    assertThat(warnings()).extracting(Finding::reason).isSubsetOf(Reason.UNREACHABLE);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void clusterOfTheLastRelease_staysOpen_isNotRestarted_andLearnsTheLine(boolean losesRecord) {
    formOpen();
    assertThat(warnings()).isEmpty();
    String pod = awaitPod().getMetadata().getUid();

    forgetAccess();
    if (losesRecord) {
      loseRecordAndStatus();
    }
    loops.runFor(A_WHILE);

    assertThat(loops.holds(CLUSTER, "Ready")).isTrue();
    assertThat(awaitPod().getMetadata().getUid()).isEqualTo(pod);
    assertThat(warnings().toString()).contains("{source: Operator}", "{source: None}");
  }

  /// 0.1.0 noted no TLS on its claims, and a claim that is made from a snapshot has none either.
  @Test
  void volumeThatDoesNotTell_isClosed() {
    formOpen();
    forgetAccess();
    uninstall();
    create("");

    assertThat(isClosed()).isTrue();
  }

  @Test
  void orphanedMemberOfTheLastRelease_staysOpen_andIsNotRestarted() {
    formOpen();
    forgetAccess();
    String pod = awaitPod().getMetadata().getUid();
    loops.api.deleteAll(StoreCluster.class);
    loops.api.deleteAll(StoreState.class);
    for (var type :
        List.of(
            StoreMember.class,
            Pod.class,
            Service.class,
            ConfigMap.class,
            PodDisruptionBudget.class)) {
      for (HasMetadata object : loops.api.list(type)) {
        loops.api.patch(type, object.getMetadata().getName(), "metadata: {ownerReferences: []}");
      }
    }
    create("");
    loops.awaitReady(CLUSTER);
    loops.runFor(A_WHILE);

    assertThat(awaitPod().getMetadata().getUid()).isEqualTo(pod);
  }

  @Test
  void closedCluster_staysClosed_withNothingButItsVolume() {
    create("");
    awaitPod();
    loops.runFor(Duration.ofMinutes(1));

    loops.api.deleteAll(Pod.class);
    loseRecordAndStatus();
    assertThat(isClosed()).as("after the loss of its records").isTrue();

    loops.runFor(Duration.ofMinutes(1));
    uninstall();
    create("");
    assertThat(isClosed()).as("after an adoption").isTrue();
  }

  @Test
  void revertOfTlsThatNeverServed_bringsTheOpenStoreBack() {
    formOpen();
    loops.hasNodes = false;
    loops.edit(CLOSE);
    loops.runUntil(this::isClosed);

    loops.edit(SILENCE);
    loops.runUntil(() -> !isClosed());
    loops.hasNodes = true;

    loops.awaitReady(CLUSTER);
  }

  /// The operator may have been down while the member served.
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void revertOfTlsThatHasServed_leavesTheStoreClosed(boolean operatorHasSeenIt) {
    formOpen();
    loops.mayStall = true;
    loops.edit(CLOSE);
    loops.runUntil(() -> isClosed() && awaitPod().getSpec().getNodeName() != null);
    if (operatorHasSeenIt) {
      loops.runFor(Duration.ofMinutes(1));
      loops.api.deleteAll(Pod.class);
    }

    loops.edit(SILENCE);
    loops.runFor(A_WHILE);

    assertThat(isClosed()).isTrue();
    assertThat(loops.api.list(PersistentVolumeClaim.class).getFirst().getMetadata().toString())
        .contains("\"source\":\"Operator\"");
  }

  /// No spec says None after the start, so a store that has served with TLS must never get a Pod
  /// without it. One that never had a source must never get a Pod with it.
  @Test
  void anyRevertsCrashesAndLosses_neitherOpenNorCloseAStoreInSilence() {
    Seeds.forEach(
        10,
        random -> {
          loops.close();
          loops = new RealLoops(members);
          loops.mayStall = true;
          followMistakes(random);
        });
  }

  private void followMistakes(RandomGenerator random) {
    boolean mustBeClosed = random.nextInt(3) == 0;
    if (mustBeClosed) {
      create("");
    } else {
      formOpen();
      forgetAccess();
      loops.runFor(Duration.ofMinutes(1));
    }
    boolean mayBeClosed = mustBeClosed;
    for (int turn = 0; turn < 12; turn++) {
      switch (random.nextInt(8)) {
        case 0 -> {
          loops.edit(CLOSE);
          mayBeClosed = true;
        }
        case 1, 2 -> loops.edit(SILENCE);
        case 3 -> loops.hasNodes = !loops.hasNodes;
        case 4 -> loops.restartOperator();
        case 5 -> loops.api.deleteAll(Pod.class);
        case 6 -> loseRecordAndStatus();
        default -> {
          // The operator needs a moment to tell the volume.
          mustBeClosed |= servesWithTls();
          loops.runFor(ROUND.multipliedBy(mustBeClosed ? 3 : 0));
          uninstall();
          create("");
        }
      }
      for (int round = 1 + random.nextInt(12); round > 0; round--) {
        mustBeClosed |= servesWithTls();
        loops.runFor(ROUND);
        for (Pod pod : loops.api.list(Pod.class)) {
          assertThat(MemberArguments.asksClientsForCertificates(pod))
              .as("whether %s is closed in turn %d", pod.getMetadata().getName(), turn)
              .isIn(mustBeClosed, mayBeClosed);
        }
      }
    }
  }

  private boolean servesWithTls() {
    return loops.api.list(Pod.class).stream()
        .anyMatch(pod -> PodMapper.isReady(pod) && MemberArguments.asksClientsForCertificates(pod));
  }
}
