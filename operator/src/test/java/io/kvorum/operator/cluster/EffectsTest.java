package io.kvorum.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreMember;
import io.kvorum.crds.StoreOperation;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.model.effects.Effects;
import java.time.Duration;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// [Effects] predicts what the real executor does. A [Judge] compares the two.
@Tag("slow")
final class EffectsTest {
  @AutoClose private final FakeMembers members = new FakeMembers();
  @AutoClose private final RealLoops loops = new RealLoops(members);

  @Test
  void everyWrite_hasThePredictedEffect() {
    Judge judge = loops.judge(Effects::apply);
    form(judge);
    edit(judge, "podTemplate: {metadata: {labels: {team: a}}}");
    edit(judge, "storage: {size: 20Gi, retention: {whenDeleted: Delete}}");
    edit(judge, "service: {name: front}");
    operate(judge, "move", "MoveLeader");
    operate(judge, "replace", "ReplaceMember, replaceMember: {member: demo-1}");
    // The planner would need members with TLS for this one.
    judge.take(
        new Step.UpdatePeerUrl("demo-2", "2", "https://demo-2.demo-peer.default.svc:2380", ""));
    settle(judge);
    loops.api.patch(PersistentVolumeClaim.class, "demo-2", "metadata: {labels: null}");
    settle(judge);
    loops.api.patch(StoreMember.class, "demo-3", "spec: {observed: {volumeUID: another}}");
    settle(judge);
    // Its Pod and its claim become leftovers.
    String uid =
        loops.api.get(StoreMember.class, "default", "demo-4").orElseThrow().getMetadata().getUid();
    judge.take(new Step.DeleteStoreMember("demo-4", uid, ""));
    settle(judge);
    edit(judge, "replicas: 0");
    edit(judge, "replicas: 1, storage: {retention: {whenDeleted: Retain, whenScaled: Retain}}");

    assertThat(judge.findings).isEmpty();
    assertThat(judge.judged)
        .contains(Step.MoveLeader.class, Step.UpdateOperationStatus.class)
        .containsAll(
            Stream.of(Step.OfSupports.class, Step.OfMember.class, Step.OfMemberList.class)
                .flatMap(group -> Stream.of(group.getPermittedSubclasses()))
                .toList());
  }

  @Test
  void plantedDifferences_areFound() {
    Judge judge =
        loops.judge((desired, seen, step) ->
            switch (step) {
              case Step.ConfirmVolume _, Step.Promote _ -> Optional.of(seen);
              case Step.LabelPod(var name, var uid, var _, var why) ->
                  Effects.apply(desired, seen, new Step.DeletePod(name, uid, false, why));
              default -> Effects.apply(desired, seen, step);
            });

    form(judge);

    assertThat(judge.findings)
        .contains(
            "after ConfirmVolume, .leftovers.redundant is [], and not [demo-2]",
            "after Promote, .membership.value[1].learner is false, and not true",
            "after LabelPod, .members[1].pod.terminating is false, and not true");
  }

  private void form(Judge judge) {
    loops.api.create(
        StoreCluster.class,
        "metadata: {name: demo}\nspec: {replicas: 3, tls: {peer: {source: None}, client: {source: None}}}");
    settle(judge);
  }

  private void edit(Judge judge, String fields) {
    loops.edit(fields);
    settle(judge);
  }

  private void operate(Judge judge, String name, String type) {
    loops.api.create(
        StoreOperation.class,
        "metadata: {name: %s}\nspec: {clusterRef: {name: demo}, type: %s}".formatted(name, type));
    settle(judge);
  }

  private void settle(Judge judge) {
    loops.runFor(Duration.ofSeconds(1));
    loops.runUntil(() -> judge.last instanceof Step.Done);
  }
}
