package io.kvorum.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.crds.Finding;
import io.kvorum.crds.MemberPhase;
import io.kvorum.crds.OperationType;
import io.kvorum.crds.Reason;
import io.kvorum.crds.StorageSpec;
import io.kvorum.crds.StoreClusterStatus;
import io.kvorum.operator.cluster.FakeKubernetes.Pod;
import io.kvorum.operator.cluster.FakeKubernetes.Volume;
import io.kvorum.operator.cluster.status.Stall;
import io.kvorum.operator.model.PodState;
import io.kvorum.operator.model.Scheme;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.model.StoreMemberRecord;
import io.kvorum.operator.model.effects.MemberObjects.Recorded;
import io.kvorum.testkit.Seeds;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/// A backup tool has put volumes of two stores side by side. The operator reads the member list of
/// one, and the planted volume holds the other.
final class MixedVolumesSimulationTest {

  private static final String PLANTED = "demo-7";

  private final ClusterSimulation world = new ClusterSimulation(3, false);
  private final FakeKubernetes kubernetes = world.kubernetes;

  enum ItsStoreMember {
    INTACT,
    RESTORED,
    LOST
  }

  record Mix(ItsStoreMember storeMember, boolean sameId, boolean stateIsLost, boolean runs) {}

  static List<Mix> mixes() {
    return Seeds.sample(
        Stream.of(ItsStoreMember.values())
            .flatMap(member ->
                IntStream.range(0, 8)
                    .mapToObj(
                        bits -> new Mix(member, (bits & 1) != 0, (bits & 2) != 0, (bits & 4) != 0)))
            .toList());
  }

  @BeforeEach
  void form() {
    run();
    assertThat(world.converged()).isTrue();
  }

  @ParameterizedTest
  @MethodSource("mixes")
  void unlistedVolume_isKept(Mix mix) {
    plant(mix);
    if (mix.stateIsLost()) {
      world.loseState();
    }

    run();

    boolean isAdopted = mix.stateIsLost() && mix.storeMember() == ItsStoreMember.RESTORED;
    if (isAdopted || (mix.runs() && (mix.sameId() || mix.stateIsLost()))) {
      Stall stall = Stall.of(world.desired, world.observe()).orElseThrow();
      assertThat(stall.reason()).isEqualTo(Reason.AMBIGUOUS_CLUSTER);
      assertThat(stall.why()).contains("[demo-1, demo-2, demo-3]", "[demo-7]");
      assertThat(kubernetes.clusterRecord.clusterId() == null).isEqualTo(mix.stateIsLost());
      assertThat(world.runs(PLANTED)).isTrue();
      assertThat(inService()).contains("demo-1", "demo-2", "demo-3");
      // The owner follows the advice.
      kubernetes.storeMembers.remove(PLANTED);
      kubernetes.pods.remove(PLANTED);
      kubernetes.volumes.remove(PLANTED);
      run();
    }
    assertThat(world.converged()).isTrue();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void listedMemberOnOtherData_isReplaced_andItsVolumeKept(boolean inItsClaim) {
    Volume volume =
        inItsClaim ? Objects.requireNonNull(kubernetes.volumes.get("demo-3")) : newVolume();
    volume.identity = "planted";
    volume.otherStore = "other";
    kubernetes.volumes.put("demo-3", volume);
    if (!inItsClaim) {
      kubernetes.pods.remove("demo-3");
    }

    run();

    assertThat(world.members()).containsExactly("demo-1", "demo-2", "demo-4");
    assertThat(volume("demo-3").markedAsOtherData).isTrue();
    assertThat(status().warnings()).anyMatch(each -> each.message().contains("demo-3 are kept"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"starts", "hangs", "crashes"})
  void newerVolume_keepsClientsOut_untilTheOwnerChooses(String pod) {
    plant(new Mix(ItsStoreMember.LOST, true, true, false));
    volume(PLANTED).unmountable = pod.equals("hangs");
    volume(PLANTED).damaged = pod.equals("crashes");
    applyAgain();

    for (int pass = 0; pass < 200; pass++) {
      pass();
      assertThat(inService()).isEmpty();
    }

    Stall stall = Stall.of(world.desired, world.observe()).orElseThrow();
    assertThat(stall.reason()).isEqualTo(Reason.AMBIGUOUS_CLUSTER);
    assertThat(stall.why()).contains(PLANTED);
    assertThat(status().conditions())
        .anyMatch(each -> each.getType().equals("Available") && each.getStatus().equals("False"));
    kubernetes.storeMembers.remove(PLANTED);
    kubernetes.pods.remove(PLANTED);
    kubernetes.volumes.remove(PLANTED);
    run();
    assertThat(inService()).containsExactly("demo-1", "demo-2", "demo-3");
  }

  @Test
  void memberWithOtherData_keepsItsVolume_whenAPersonReplacesIt() {
    exitWithOtherData("demo-3");

    world.ask(OperationType.REPLACE_MEMBER, "demo-3");
    run();
    run();

    assertThat(world.members()).containsExactly("demo-1", "demo-2", "demo-4");
    assertThat(kubernetes.volumes).containsKey("demo-3");
    assertThat(status().warnings()).anyMatch(each -> each.message().contains("demo-3 are kept"));
  }

  /// The exit code goes with the Pod, and the next Pod never starts.
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void otherData_isRemembered_throughAPause_andWithoutTheStoreMember(boolean isPaused) {
    world.pause(isPaused);
    exitWithOtherData("demo-3");
    volume("demo-3").unmountable = true;
    kubernetes.pods.remove("demo-3");
    if (!isPaused) {
      kubernetes.storeMembers.remove("demo-3");
    }
    world.pause(false);

    world.scale(2);
    run();

    assertThat(world.members()).containsExactly("demo-1", "demo-2");
    assertThat(kubernetes.volumes).containsKey("demo-3");
  }

  @Test
  void memberThatFollowsTheMajorityAgain_losesItsVolumeLikeAnyOther() {
    exitWithOtherData("demo-3");
    kubernetes.pods.remove("demo-3");
    run();

    world.ask(OperationType.REPLACE_MEMBER, "demo-3");
    run();
    run();

    assertThat(kubernetes.volumes).containsOnlyKeys("demo-1", "demo-2", "demo-4");
  }

  /// It would start as a store of its own, and be taken for the newest.
  @Test
  void volumeThatWasKeptForItsOtherData_isNotAdopted() {
    keepVolumeWithOtherData();

    applyAgain();
    for (int pass = 0; pass < 100; pass++) {
      pass();
      assertThat(kubernetes.pods).doesNotContainKey("demo-3");
    }

    assertThat(inService()).containsExactly("demo-1", "demo-2");
    assertThat(status().warnings()).anyMatch(each -> each.message().contains("demo-3 are kept"));
  }

  @Test
  void volumeThatWasKeptForItsOtherData_isNotAdoptedAloneEither() {
    keepVolumeWithOtherData();
    kubernetes.volumes.keySet().retainAll(List.of("demo-3"));

    applyAgain();
    run();

    assertThat(kubernetes.pods).isEmpty();
    assertThat(status().conditions())
        .anyMatch(each ->
            each.getReason().equals("VolumesExist") && each.getMessage().contains("other data"));
  }

  private void exitWithOtherData(String member) {
    Pod pod = Objects.requireNonNull(kubernetes.pods.get(member));
    pod.exitsWith = 65;
    world.stop(pod, 65);
    run();
  }

  private void keepVolumeWithOtherData() {
    exitWithOtherData("demo-3");
    world.scale(2);
    run();
    assertThat(world.members()).containsExactly("demo-1", "demo-2");
    volume("demo-3").identity = "planted";
    volume("demo-3").otherStore = world.clusterId();
  }

  @Test
  void volumesOfAScaleDown_causeNoWaitAndNoWarning() {
    world.keepsOnScaleDown = true;
    world.follow(true, List.of());
    world.scale(1);
    run();
    volume("demo-3").unmountable = true;

    applyAgain();
    run();

    assertThat(kubernetes.clusterRecord.clusterId()).isNotNull();
    assertThat(inService()).containsExactly("demo-1");
    assertNoWarningOfVolumes();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void failedAdoptedVolume_isDeleted_onlyIfSeenHealthy(boolean seenHealthy) {
    applyAgain();
    if (seenHealthy) {
      run();
    }
    volume("demo-3").damaged = true;
    kubernetes.pods.remove("demo-3");

    run();
    run();

    assertThat(world.members()).containsExactly("demo-1", "demo-2", "demo-4");
    assertThat(kubernetes.volumes.containsKey("demo-3")).isEqualTo(!seenHealthy);
  }

  @Test
  void volumeOfAMemberThatNeverJoined_isNotAwaited() {
    world.forbidden = Step.AddLearner.class::isInstance;
    world.scale(5);
    assertThatThrownBy(this::run).isInstanceOf(FakeKubernetes.Forbidden.class);
    world.forbidden = _ -> false;
    world.scale(3);

    applyAgain();
    run();

    assertThat(inService()).containsExactly("demo-1", "demo-2", "demo-3");
    assertThat(kubernetes.volumes).containsKey("demo-4");
    assertNoWarningOfVolumes();
  }

  @Test
  void learner_isNotPromoted_whileItsClaimIsMarked() {
    world.forbidden = Step.ConfirmVolume.class::isInstance;
    world.scale(4);

    assertThatThrownBy(this::run).isInstanceOf(FakeKubernetes.Forbidden.class);

    assertThat(Planner.next(world.desired, world.observe()).step()).isInstanceOf(Step.Wait.class);
    assertThat(status().conditions()).anyMatch(each -> each.getReason().equals("RequestRejected"));
  }

  @Test
  void rejectedClaim_namesTheKeptOnes() {
    plant(new Mix(ItsStoreMember.LOST, true, false, false));
    world.forbidden = Step.CreateVolume.class::isInstance;
    world.scale(5);

    assertThatThrownBy(this::run).isInstanceOf(FakeKubernetes.Forbidden.class);

    assertThat(status().conditions())
        .anyMatch(each -> each.getType().equals("Ready") && each.getMessage().contains(PLANTED));
  }

  private void applyAgain() {
    world.startOver(false);
    world.decide(StorageSpec.ExistingVolumes.ADOPT);
  }

  private List<String> inService() {
    return kubernetes.pods.entrySet().stream()
        .filter(pod -> pod.getValue().running && pod.getValue().role == PodState.Role.VOTER)
        .map(Map.Entry::getKey)
        .toList();
  }

  /// The simulated store is tiny.
  private void assertNoWarningOfVolumes() {
    assertThat(status().warnings()).map(Finding::reason).containsExactly(Reason.SMALL_QUOTA);
  }

  private StoreClusterStatus status() {
    var checker = new StatusChecker(world, observed -> observed);
    checker.reportNow();
    return Objects.requireNonNull(checker.saved());
  }

  private Volume volume(String name) {
    return Objects.requireNonNull(kubernetes.volumes.get(name));
  }

  private Volume newVolume() {
    return new Volume(kubernetes.newUid(), FakeKubernetes.VOLUME_BYTES, Scheme.HTTP);
  }

  private void plant(Mix mix) {
    Volume volume = newVolume();
    volume.identity = "planted";
    volume.otherStore = mix.sameId() ? world.clusterId() : "other";
    volume.createdFor = "intact";
    kubernetes.volumes.put(PLANTED, volume);
    String url = world.url(PLANTED);
    var voter = new StoreMemberRecord(MemberPhase.VOTER, url, "planted", volume.uid, "", null, "");
    switch (mix.storeMember()) {
      case INTACT ->
          kubernetes.storeMembers.put(PLANTED, new Recorded("intact", 7, false, world.now, voter));
      case RESTORED ->
          kubernetes.storeMembers.put(
              PLANTED,
              new Recorded("restored", 7, false, world.now, StoreMemberRecord.joining(url)));
      case LOST -> {}
    }
    if (mix.runs()) {
      var create =
          new Step.CreatePod(
              PLANTED, Step.StartsAs.EXISTING, List.of(), Scheme.HTTP, PodState.Role.VOTER, "");
      world.perform(create);
      IntStream.range(0, 10).forEach(_ -> world.tick(Duration.ofSeconds(1)));
    }
  }

  private void run() {
    for (int pass = 0; pass < 100; pass++) {
      pass();
    }
  }

  private void pass() {
    world.tick(Duration.ofSeconds(2));
    world.perform(Planner.next(world.desired, world.observe()).step());
  }
}
