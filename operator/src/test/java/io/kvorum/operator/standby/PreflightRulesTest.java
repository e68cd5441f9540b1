package io.kvorum.operator.standby;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.kvorum.crds.ObjectRef;
import io.kvorum.crds.StoreClusterStatus;
import io.kvorum.crds.StoreOperationSpec;
import io.kvorum.operator.Demo;
import io.kvorum.operator.model.ObservedStandby;
import io.kvorum.operator.objects.Labels;
import io.kvorum.operator.objects.PodTemplate;
import io.kvorum.testkit.Golden;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// Each case edits a plain StatefulSet of etcd, in lines of `JSON pointer = YAML`. It shows the
/// messages that the plain one does not get.
final class PreflightRulesTest {
  private static final KubernetesSerialization YAML = new KubernetesSerialization();
  private static final String PLAIN =
      """
      spec: {bootstrap: {importFrom: {endpoints: ['http://etcd-0.peers:2379', 'http://etcd-1.peers.default.svc:2379']}}}
      cutOver: {fence: Alarm, maxPause: 10s, serviceRef: {name: etcd}, statefulSetRef: {name: etcd}}
      status: {sourceVersion: 3.6.18}
      nodes: [a, b, c]
      service: {metadata: {name: etcd}, spec: {selector: {app: etcd}, ports: [{port: 2379}]}}
      peers: {metadata: {name: peers}, spec: {selector: {app: etcd}, publishNotReadyAddresses: true}}
      set: {metadata: {name: etcd, uid: u}, spec: {serviceName: peers, volumeClaimTemplates: [{metadata: {name: data}}], template: {metadata: {labels: {app: etcd}}}}}
      etcd: {name: etcd, args: [--data-dir=/data/etcd], envFrom: [{configMapRef: {name: config}}], volumeMounts: [{name: data, mountPath: /data}]}
      config: {}
      pod: {metadata: {name: app}, spec: {containers: [{name: app, args: ['--store=etcd.default.svc:2379', peers, 'peers.other.svc:2379']}]}}
      """;

  @Test
  void cases() throws Exception {
    List<String> plain = check("");
    Golden.script(
        Path.of("src/test/resources/standby/preflight.txt"),
        each ->
            check(each.input()).stream()
                    .filter(line -> each.input().isBlank() || !plain.contains(line))
                    .reduce((a, b) -> a + "\n" + b)
                    .orElse("nothing more")
                + "\n");
  }

  @Test
  void variablesThatDouble_areNotExpandedWithoutEnd() {
    String variables =
        "/etcd/env = [{name: A, value: /a}%s]\n/etcd/args = ['--data-dir=$(A)']"
            .formatted(", {name: A, value: '$(A)$(A)'}".repeat(40));
    String script =
        "/etcd/command = [sh, -c, 'A=/a; %s etcd --data-dir=$A']".formatted("A=$A$A; ".repeat(40));
    for (String edits : List.of(variables, script)) {
      assertThat(check(edits)).anyMatch(line -> line.contains("data directory is unknown"));
    }
  }

  @Test
  void agent_hasItsOwnPassword_andIsNoMember() {
    Pod pod =
        AgentPods.pod(
            Demo.settings("bootstrap: {importFrom: {endpoints: ['http://etcd:2379']}}"),
            List.of("demo-1"),
            "");
    assertThat(pod.getMetadata().getLabels())
        .containsKey(Labels.JOB_OF)
        .doesNotContainKey(Labels.CLUSTER);
    assertThat(YAML.asJson(pod))
        .contains(PodTemplate.IMPORT_PASSWORD)
        .doesNotContain(PodTemplate.BACKUP_PASSWORD, "tls.key");
  }

  private static List<String> check(String edits) {
    ObjectNode all = YAML.unmarshal(PLAIN, ObjectNode.class);
    edits
        .lines()
        .forEach(line -> {
          String[] parts = line.split(" = ", 2);
          int slash = parts[0].lastIndexOf('/');
          all.withObject(parts[0].substring(0, slash))
              .set(
                  parts[0].substring(slash + 1),
                  YAML.unmarshal("value: " + parts[1], ObjectNode.class).get("value"));
        });
    all.withArray("/set/spec/template/spec/containers").add(all.get("etcd"));
    var asked = YAML.convertValue(all.get("cutOver"), StoreOperationSpec.CutOver.class);
    var objects =
        new SourceObjects(
            "default",
            new ObjectRef("etcd").equals(asked.statefulSetRef())
                ? YAML.convertValue(all.get("set"), StatefulSet.class)
                : null,
            Stream.of("service", "peers")
                .map(name -> YAML.convertValue(all.get(name), Service.class))
                .toList(),
            List.of(YAML.convertValue(all.get("pod"), Pod.class)),
            Map.of(
                "config",
                all.path("config")
                    .propertyStream()
                    .collect(
                        Collectors.toMap(Map.Entry::getKey, each -> each.getValue().asText()))));
    List<String> nodes = all.path("nodes").valueStream().map(JsonNode::asText).toList();
    ObservedStandby.Preflight found =
        new PreflightRules(
                Demo.settings(all.path("spec").toString().replaceAll("^.|.$", "")), asked, objects)
            .check(
                new PreflightRules.Target(
                    YAML.convertValue(all.get("status"), StoreClusterStatus.StandbyStatus.class),
                    nodes,
                    nodes),
                null)
            .preflight();
    return Stream.concat(
            found.rejections().stream()
                .map(each -> (found.damage().contains(each) ? "damage: " : "rejected: ") + each),
            found.warnings().stream().map(each -> "warning: " + each))
        .toList();
  }
}
