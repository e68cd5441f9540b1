package io.kvorum.operator.objects;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.NodeSelectorRequirement;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodSpec;
import io.fabric8.kubernetes.api.model.TopologySpreadConstraint;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.crds.MemberPhase;
import io.kvorum.operator.Demo;
import io.kvorum.operator.model.MemberHealth;
import io.kvorum.operator.model.ObservedMember;
import io.kvorum.operator.model.PodState;
import io.kvorum.operator.model.ReadResult;
import io.kvorum.operator.model.Spread;
import io.kvorum.operator.model.StoreMemberRecord;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

/// How a Pod asks for a node, so that the scheduler and both autoscalers follow it.
final class PodSchedulingTest {
  private static final String HOSTNAME = "kubernetes.io/hostname";
  private static final List<ObservedMember> MEMBERS =
      List.of(member(1, "n1"), member(2, "n2"), member(3, "n3"), member(4, "n1"));

  @Test
  void pod_avoidsTheMembersOfTheAvoidedNodes_andBindsNoOtherPod() {
    Pod pod = Demo.pod(Demo.settings(""));
    PodSpec before = pod.getSpec().edit().build();

    PodScheduling.avoid(pod, new Spread.Avoided(List.of("n2", "n3"), List.of()), MEMBERS);

    assertThat(pod.getSpec().getAffinity()).isEqualTo(before.getAffinity());
    assertThat(pod.getSpec().getTopologySpreadConstraints())
        .containsExactly(
            before.getTopologySpreadConstraints().getFirst(),
            overNodes(
                "matchExpressions: [{key: kvorum.io/member, operator: In, values: [demo-1, demo-2, demo-3]}]"));
  }

  @Test
  void zones_areAvoidedByTheirLabel() {
    Pod pod = Demo.pod(Demo.settings(""));

    PodScheduling.avoid(pod, new Spread.Avoided(List.of("n2"), List.of("a", "b")), MEMBERS);

    assertThat(requirements(pod.getSpec()))
        .containsExactly(new NodeSelectorRequirement(PodTemplate.ZONE, "NotIn", List.of("a", "b")));
  }

  @Test
  void constraintOfTheUser_isTightened_andCountsAnAvoidedPredecessor() {
    Pod pod = Demo.pod(requiringSpreadOver(HOSTNAME));
    PodScheduling.ignore(pod.getSpec(), "demo-2");

    PodScheduling.avoid(pod, new Spread.Avoided(List.of("n2", "n3"), List.of()), MEMBERS);

    assertThat(pod.getSpec().getTopologySpreadConstraints())
        .filteredOn(spread -> spread.getTopologyKey().equals(HOSTNAME))
        .containsExactly(overNodes("matchLabels: {app: db}"));
  }

  @Test
  void job_asksForTheMembersTopologyLabels_exceptTheHostname() {
    PodSpec overZones = Demo.pod(requiringSpreadOver(PodTemplate.ZONE)).getSpec();
    PodSpec overNodes = Demo.pod(requiringSpreadOver(HOSTNAME)).getSpec();

    PodScheduling.keepOnlyNodeRules(overZones);
    PodScheduling.keepOnlyNodeRules(overNodes);

    assertThat(requirements(overZones))
        .containsExactly(new NodeSelectorRequirement(PodTemplate.ZONE, "Exists", List.of()));
    assertThat(overNodes.getAffinity()).isNull();
  }

  private static ClusterSettings requiringSpreadOver(String key) {
    return Demo.settings(
        """
        podTemplate: {spec: {topologySpreadConstraints: [{topologyKey: %s, maxSkew: 2,
          whenUnsatisfiable: DoNotSchedule, labelSelector: {matchLabels: {app: db}}}]}}
        """
            .formatted(key));
  }

  /// The Pod's required node affinity, which must be one term without `matchFields`.
  private static List<NodeSelectorRequirement> requirements(PodSpec pod) {
    var terms =
        pod.getAffinity()
            .getNodeAffinity()
            .getRequiredDuringSchedulingIgnoredDuringExecution()
            .getNodeSelectorTerms();
    assertThat(terms).hasSize(1).allMatch(term -> term.getMatchFields().isEmpty());
    return terms.getFirst().getMatchExpressions();
  }

  private static TopologySpreadConstraint overNodes(String selector) {
    return Serialization.unmarshal(
        """
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: DoNotSchedule
        maxSkew: 1
        minDomains: 2147483647
        labelSelector: {%s}
        """
            .formatted(selector),
        TopologySpreadConstraint.class);
  }

  private static ObservedMember member(int serial, String node) {
    return new ObservedMember(
        "demo-" + serial,
        "u",
        serial,
        false,
        Instant.EPOCH,
        new StoreMemberRecord(MemberPhase.VOTER, "", null, null, node, null, ""),
        new PodState.Absent(),
        new ReadResult.Unknown<>(""),
        new MemberHealth.Silent(""));
  }
}
