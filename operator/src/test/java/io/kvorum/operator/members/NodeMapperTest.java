package io.kvorum.operator.members;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.Node;
import io.fabric8.kubernetes.api.model.PodSpec;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.operator.model.NodeView;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class NodeMapperTest {

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          {}                                       | {}                                                          | true  | true
          {}                                       | {nodeSelector: {pool: b}}                                   | false | false
          {unschedulable: true, taints: [CORDON]}  | {}                                                          | true  | false
          {unschedulable: true, taints: [CORDON]}  | {tolerations: [{operator: Exists}]}                         | true  | true
          {taints: [{key: k, effect: NoSchedule}]} | {}                                                          | false | false
          {taints: [{key: k, effect: NoSchedule}]} | {tolerations: [{key: k, operator: Exists}]}                 | true  | true
          {taints: [{key: node.kubernetes.io/disk-pressure, effect: NoSchedule}]} | {}                           | true  | false
          {}                                       | <{key: pool, operator: NotIn, values: [a]}>                 | false | false
          {}                                       | <{key: generation, operator: Gt, values: ['4']}>            | true  | true
          {}                                       | <{key: generation, operator: Lt, values: ['4']}>            | false | false
          {}                                       | {containers: [{resources: {requests: {memory: 4Gi}}}]}      | true  | true
          {}                                       | {containers: [{resources: {requests: {cpu: 2001m}}}]}       | false | false
          {}                                       | {containers: [{resources: {limits: {memory: 5Gi}}}]}        | false | false
          {}                                       | {overhead: {cpu: 1}, containers: [{resources: {limits: {cpu: 2}}}]} | false | false
          {}                                       | {containers: [{resources: {requests: {memory: much}}}]}     | true  | true
          {}                                       | {containers: [{resources: {limits: {example.org/gpu: 1}}}]} | false | false
          {}                                       | {containers: [{resources: {limits: {example.org/gpu: 0}}}]} | true  | true
          {}                                       | {resources: {requests: {cpu: 3}}}                           | false | false
          {}                                       | {resources: {limits: {cpu: 3}}}                             | false | false
          {}                                       | {resources: {limits: {cpu: 3}}, containers: [{resources: {requests: {cpu: 1}}}]} | true | true
          {}                                       | {initContainers: [{resources: {requests: {cpu: 3}}}]}       | false | false
          {}                                       | {initContainers: [{resources: {requests: {cpu: 2}}}], containers: [{resources: {requests: {cpu: 2}}}]} | true | true
          {}                                       | {initContainers: [{restartPolicy: Always, resources: {requests: {cpu: 1}}}, {resources: {requests: {cpu: 2}}}]} | false | false
          {}                                       | {initContainers: [{resources: {requests: {cpu: 2}}}, {restartPolicy: Always, resources: {requests: {cpu: 1}}}]} | true | true
          """)
  void node_fitsIfThePodMayGoThere(String spec, String pod, boolean fits, boolean open) {
    Node node =
        Serialization.unmarshal(
            """
            metadata: {name: n, labels: {pool: a, generation: '5'}}
            spec: %s
            status: {allocatable: {cpu: 2, memory: 4Gi}, conditions: [{type: Ready, status: 'True'}]}
            """
                .formatted(
                    spec.replace(
                        "CORDON", "{key: node.kubernetes.io/unschedulable, effect: NoSchedule}")),
            Node.class);

    assertThat(NodeMapper.views(List.of(node), pod(pod), Instant.EPOCH).values())
        .singleElement()
        .returns(fits, NodeView::fits)
        .returns(open, NodeView::open);
  }

  @ParameterizedTest
  @CsvSource({
    "karpenter.sh/disrupted, NoSchedule, {}, true",
    "karpenter.sh/rebooting, NoSchedule, {}, true",
    "ToBeDeletedByClusterAutoscaler, NoSchedule, {}, true",
    "DeletionCandidateOfClusterAutoscaler, PreferNoSchedule, {}, false",
    "karpenter.sh/disrupted, NoSchedule, {tolerations: [{operator: Exists}]}, false"
  })
  void taintOfADrain_isACordon(String key, String effect, String pod, boolean cordoned) {
    Node node =
        Serialization.unmarshal(
            "metadata: {name: n}\nspec: {taints: [{key: %s, effect: %s}]}".formatted(key, effect),
            Node.class);

    assertThat(NodeMapper.views(List.of(node), pod(pod), Instant.EPOCH).values())
        .singleElement()
        .returns(cordoned, NodeView::cordoned)
        .returns(cordoned, NodeView::closed)
        .returns(true, NodeView::fits);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          {}                                               | {nodeSelector: {pool: a}}                            | true
          {nodeSelector: {pool: a}}                        | {nodeSelector: {pool: b}}                            | true
          {nodeSelector: {pool: a}}                        | {}                                                   | false
          {tolerations: [{key: k}]}                        | {}                                                   | true
          {tolerations: [{key: k}]}                        | {tolerations: [{key: l}, {key: k}]}                  | false
          {tolerations: [{key: k, tolerationSeconds: 300}]} | {}                                                  | false
          {affinity: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: [{matchFields: [{key: metadata.name, operator: NotIn, values: [n]}]}]}}}} | {} | false
          {}                                               | <{key: a, operator: Exists}>                         | true
          <{key: a, operator: Exists}, {key: b, operator: Exists}> | <{key: a, operator: Exists}>                 | false
          <{key: a, operator: Exists}>                     | {containers: [{resources: {requests: {cpu: 64}}}]}   | false
          """)
  void stricterRules_narrowTheNodes(String running, String next, boolean narrows) {
    assertThat(NodeMapper.narrows(pod(next), pod(running))).isEqualTo(narrows);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          {requests: {cpu: 1}}                   | {requests: {cpu: 1001m}}               | true
          {requests: {cpu: 1}}                   | {requests: {cpu: 1000m}}               | false
          {requests: {cpu: 1}}                   | {requests: {cpu: 1, memory: 1Gi}}      | true
          {requests: {cpu: 1}}                   | {limits: {cpu: 2}}                     | true
          {requests: {cpu: 1}, limits: {cpu: 1}} | {requests: {cpu: 1}, limits: {cpu: 2}} | false
          """)
  void largerRequests_areSeenBesideAnInjectedContainer(String running, String next, boolean more) {
    String pod = "{containers: [{name: store, resources: %s}%s]}";
    String injected = ", {name: proxy, resources: {requests: {cpu: 8}}}";

    assertThat(
            NodeMapper.enlarges(
                pod(pod.formatted(next, "")), pod(pod.formatted(running, injected))))
        .isEqualTo(more);
  }

  /// Angle brackets hold the expressions of a required node affinity.
  private static PodSpec pod(String text) {
    String yaml =
        text.replace(
                "<",
                "{affinity: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: [{matchExpressions: [")
            .replace(">", "]}]}}}}");
    return Serialization.unmarshal("---\n" + yaml, PodSpec.class);
  }
}
