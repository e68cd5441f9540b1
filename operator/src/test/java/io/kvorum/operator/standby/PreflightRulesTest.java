package io.kvorum.operator.standby;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.kvorum.crds.CutOverRisk;
import io.kvorum.crds.ObjectRef;
import io.kvorum.crds.StoreClusterStatus;
import io.kvorum.crds.StoreOperationSpec;
import io.kvorum.node.net.tls.CertificateIssuer;
import io.kvorum.operator.Demo;
import io.kvorum.operator.model.ObservedStandby;
import io.kvorum.operator.objects.ClusterSettings;
import io.kvorum.operator.objects.Labels;
import io.kvorum.operator.objects.PodTemplate;
import io.kvorum.testkit.Golden;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.security.auth.x500.X500Principal;
import org.junit.jupiter.api.Test;

/// Each case edits a plain StatefulSet of etcd, in lines of `JSON pointer = YAML`. It shows the
/// messages that the plain one does not get.
final class PreflightRulesTest {
  private static final KubernetesSerialization YAML = new KubernetesSerialization();
  private static final String PLAIN =
      """
      spec: {bootstrap: {importFrom: {endpoints: ['http://etcd-0.peers:2379', 'http://etcd-1.peers.default.svc:2379']}}}
      cutOver: {fence: Alarm, maxPause: 10s, serviceRef: {name: etcd}, statefulSetRef: {name: etcd}}
      status: {sourceVersion: 3.6.18, sourceDatabaseBytes: 1000000}
      nodes: [a, b, c]
      service: {metadata: {name: etcd}, spec: {selector: {app: etcd}, ports: [{port: 2379}]}}
      peers: {metadata: {name: peers}, spec: {selector: {app: etcd}, publishNotReadyAddresses: true}}
      set: {metadata: {name: etcd, uid: u}, spec: {serviceName: peers, volumeClaimTemplates: [{metadata: {name: data}}], template: {metadata: {labels: {app: etcd}}}}}
      etcd: {name: etcd, image: etcd, args: [--data-dir=/data/etcd], envFrom: [{configMapRef: {name: config}}], volumeMounts: [{name: data, mountPath: /data}]}
      config: {}
      claim: {metadata: {name: data-etcd-0}}
      pod: {metadata: {name: app}, spec: {containers: [{name: app}]}}
      """;

  /// The Pod of Bitnami's chart, with its init container for permissions.
  private static final String BITNAMI =
      """
      /etcd/image = bitnami/etcd:3
      /etcd/args = []
      /etcd/envFrom = []
      /etcd/env = [{name: MY_POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}, {name: ETCD_NAME, value: '$(MY_POD_NAME)'}, {name: ETCD_DATA_DIR, value: /bitnami/etcd/data}, {name: ETCD_ROOT_PASSWORD, valueFrom: {secretKeyRef: {name: etcd, key: a}}}, {name: ETCD_AUTH_TOKEN, value: jwt}]
      /etcd/livenessProbe = {exec: {command: [/opt/bitnami/scripts/etcd/healthcheck.sh]}, periodSeconds: 30, failureThreshold: 5}
      /etcd/readinessProbe/exec/command = [/opt/bitnami/scripts/etcd/healthcheck.sh]
      /etcd/volumeMounts = [{name: data, mountPath: /bitnami/etcd}, {name: e, mountPath: /opt/bitnami/etcd/conf/, subPath: conf}, {name: e, mountPath: /tmp, subPath: tmp}, {name: s, mountPath: /opt/bitnami/etcd/certs/token/, readOnly: true}]
      /set/spec/template/spec/volumes = [{name: e, emptyDir: {}}, {name: s, secret: {secretName: jwt}}]
      /set/spec/template/spec/initContainers = [{name: volume-permissions, command: [/bin/bash, -ec, "chown -R 1001:1001 /bitnami/etcd\\n"], volumeMounts: [{name: data, mountPath: /bitnami/etcd}]}]
      /service/spec/ports = [{name: client, port: 2379}, {name: peer, port: 2380}]
      /status/sourceAuthEnabled = true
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
  void bitnamisChart_needsNoConsent() {
    for (String version : List.of("3.5.21", "3.6.4")) {
      String chart = BITNAMI + "/status/sourceVersion = " + version + "\n";
      assertThat(source(chart).preflight().rejections()).isEmpty();
      assertThat(
              source(chart + "/voters = 1\n/nodes = [a]\n/spec/replicas = 1")
                  .preflight()
                  .rejections())
          .isEmpty();
    }
  }

  @Test
  void plainStatefulSet_needsNoConsent() {
    for (String version : List.of("3.5.21", "3.6.4")) {
      String edits =
          "/etcd/livenessProbe/httpGet/path = /health\n/status/sourceVersion = " + version;
      assertThat(source(edits).preflight().rejections()).isEmpty();
    }
  }

  @Test
  void variablesThatDouble_areNotExpandedWithoutEnd() {
    String variables =
        "/etcd/env = [{name: A, value: /a}%s]\n/etcd/args = ['--data-dir=$(A)']"
            .formatted(", {name: A, value: '$(A)$(A)'}".repeat(40));
    assertThat(check(variables)).anyMatch(line -> line.contains("(the data directory)"));
  }

  @Test
  void secretWithRootsPassword_hidesNoLimit() {
    String edits = "/etcd/envFrom = [{prefix: %s, secretRef: {name: etcd}}]";
    assertThat(check(edits.formatted("ETCD_ROOT_"))).noneMatch(line -> line.contains("is unknown"));
    assertThat(check(edits.formatted("ETCD_"))).anyMatch(line -> line.contains("is unknown"));
  }

  @Test
  void certificateThatClientsAreNotKnownToTrust_isRejected() {
    String edits =
        """
        /spec/bootstrap/importFrom/endpoints = ['https://etcd-0.peers:2379']
        /spec/tls/client = {source: Operator, clientAuth: None, extraDNSNames: [etcd]}
        """;
    assertThat(check(edits))
        .anyMatch(line -> line.matches("rejected.*caSecretRef.*ClientImpact.*"));
  }

  @Test
  void certificates_passOnlyIfBothSidesWouldAcceptThem() throws GeneralSecurityException {
    String[] hosts = {"etcd", "etcd.default", "*.default.svc", "etcd.default.svc.cluster.local"};
    KeyPair old = CertificateIssuer.newKeys();
    KeyPair other = CertificateIssuer.newKeys();
    String shown = "/demo-client-bundle/tls.crt = ";
    String correct =
        String.join(
            "\n",
            "/spec/bootstrap/importFrom = {endpoints: ['https://etcd-0.peers:2379'], caSecretRef: {name: old, key: roots}, certSecretRef: {name: old}}",
            "/spec/tls/client = {source: Secret, secretRef: {name: new}}",
            "/config = {ETCD_CERT_FILE: /a, ETCD_KEY_FILE: /b}",
            "/old = {roots: %s, tls.crt: %s}".formatted(authority(old), leaf(old)),
            "/new = {ca.crt: %s, tls.crt: %s}".formatted(authority(old), leaf(old, hosts)),
            "/demo-client-bundle/client-ca.crt = " + authority(old),
            shown + leaf(old, hosts) + "\n");
    assertThat(source(correct).preflight().rejections()).isEmpty();
    assertThat(check(correct)).anyMatch(line -> line.contains("the name that they use"));
    Map.of(
            shown + leaf(other, hosts),
            "caSecretRef",
            "/new/tls.crt = " + leaf(other, hosts),
            "caSecretRef",
            "/new/ca.crt = " + authority(other),
            "certSecretRef",
            "/old/roots = damaged",
            "caSecretRef",
            shown + leaf(old, "etcd"),
            "(etcd.default, etcd.default.svc, etcd.default.svc.cluster.local)",
            "/old/tls.crt = " + leaf(other),
            "certSecretRef")
        .forEach((edit, fault) ->
            assertThat(source(correct + edit).preflight().rejections())
                .singleElement()
                .asString()
                .contains(fault, "ClientImpact"));

    String separate =
        correct
            + "/old/tls.crt = %s\n/demo-client-bundle/client-ca.crt = %s\n/clients/ca.crt = %2$s\n"
                .formatted(leaf(other), authority(other));
    assertThat(source(separate).preflight().rejections()).hasSize(1);
    assertThat(
            source(separate + "/spec/tls/client/clientCASecretRef/name = clients")
                .preflight()
                .rejections())
        .isEmpty();
  }

  @Test
  void commonNameThatWouldBecomeAUser_isRejected() {
    String edits =
        """
        /spec/bootstrap/importFrom/endpoints = ['https://etcd-0.peers:2379']
        /spec/tls/client = {source: Operator}
        /status/sourceAuthEnabled = true
        /etcd/args = [--data-dir=/data/etcd, %s]
        """;
    assertThat(check(edits.formatted("--trusted-ca-file=/ca")))
        .anyMatch(line -> line.matches("rejected.*common name.*ClientImpact.*"));
    assertThat(check(edits.formatted("--client-cert-auth")))
        .noneMatch(line -> line.contains("common name"));
  }

  private static String authority(KeyPair ca) throws GeneralSecurityException {
    return YAML.asJson(issuer(ca).authority(subject("CN=ca", ca)));
  }

  private static String leaf(KeyPair ca, String... hosts) throws GeneralSecurityException {
    return YAML.asJson(
        issuer(ca).leaf(subject("CN=leaf", CertificateIssuer.newKeys()), List.of(hosts)));
  }

  private static CertificateIssuer issuer(KeyPair ca) {
    return new CertificateIssuer(new X500Principal("CN=ca"), ca.getPrivate());
  }

  private static CertificateIssuer.Subject subject(String name, KeyPair keys) {
    return new CertificateIssuer.Subject(
        new X500Principal(name), keys.getPublic(), Instant.EPOCH, Instant.now().plusSeconds(3_600));
  }

  @Test
  void hookThatOnlyEndsInASleep_isRejected() {
    for (String hook : List.of("sh, -c, '/leave;/bin/sleep 5'", "/leave.sh, -c, sleep 5")) {
      assertThat(check("/etcd/lifecycle/preStop/exec/command = [" + hook + "]"))
          .anyMatch(line -> line.startsWith("damage") && line.contains("UncheckedSource"));
    }
  }

  @Test
  void hookThatRunsAtEachRestart_isRejected() {
    assertThat(check("/etcd/lifecycle/postStart/exec/command = [etcdctl, alarm, disarm]"))
        .anyMatch(line -> line.matches("damage.*postStart.*UncheckedSource.*"));
  }

  @Test
  void initContainer_needsConsent_onlyIfItMayReplaceTheData() {
    String init =
        "/set/spec/template/spec/initContainers = [{name: seed, command: [%s], volumeMounts: [{%s}]}]";
    for (String command : List.of("etcdutl, snapshot, restore", "sh, -c, 'chown 1 /d;/seed'", "")) {
      assertThat(check(init.formatted(command, "name: data")))
          .anyMatch(line -> line.matches("damage.*the container seed.*UncheckedSource.*"));
    }
    for (String edits :
        List.of(
            init.formatted("/seed", "name: other"),
            init.formatted("/seed", "name: data, readOnly: true"),
            init.formatted("chown, -R, '1:1', /data", "name: data"))) {
      assertThat(source(edits).preflight().rejections()).isEmpty();
    }
  }

  @Test
  void probe_needsConsent_onlyIfItRunsMoreThanAHealthCheck() {
    for (String kind : List.of("startup", "liveness", "readiness")) {
      String probe = "/etcd/" + kind + "Probe/exec/command = [%s]";
      for (String command :
          List.of("/heal.sh", "etcdctl, alarm, disarm", "sh, -c, 'etcdctl endpoint health||/a'")) {
        assertThat(check(probe.formatted(command)))
            .anyMatch(line -> line.matches("damage.*a " + kind + " probe.*UncheckedSource.*"));
      }
      for (String command :
          List.of(
              "/usr/local/bin/etcdctl, endpoint, status, --cluster",
              "/bin/sh, -ec, 'ETCDCTL_API=3 etcdctl --endpoints=http://[::1]:2379 endpoint health'")) {
        assertThat(source(probe.formatted(command)).preflight().rejections()).isEmpty();
      }
    }
  }

  @Test
  void sourceThatRunsOn_needsConsentForWhatMayLiftItsFence() {
    String edits =
        """
        /cutOver/statefulSetRef = null
        /pod/metadata = {name: etcd-0, labels: {app: etcd}}
        /pod/spec/containers = [{image: etcd, name: etcd, args: [--data-dir=/data], volumeMounts: [{name: data, mountPath: /data}]}]
        """;
    assertThat(source(edits).preflight().rejections()).isEmpty();
    for (String script :
        List.of(
            "/pod/spec/initContainers = [{name: seed, volumeMounts: [{name: data}]}]",
            "/pod/spec/containers/0/readinessProbe/exec/command = [/heal.sh]",
            "/pod/spec/containers/0/lifecycle/postStart/exec/command = [/heal.sh]")) {
      assertThat(source(edits + script).preflight().rejections())
          .singleElement()
          .asString()
          .contains("lift the fence", "UncheckedSource");
    }
  }

  @Test
  void emptyDirOverTheData_isFoundInAnySpelling() {
    for (String path : List.of("/data//etcd", "data/etcd", "/data/./etcd/", "/tmp/../data/etcd")) {
      String edits =
          """
          /etcd/volumeMounts = [{name: data, mountPath: /data}, {name: t, mountPath: %s}]
          /set/spec/template/spec/volumes = [{name: t, emptyDir: {}}]
          """
              .formatted(path);
      assertThat(check(edits)).anyMatch(line -> line.matches("damage.*delete the data.*"));
    }
  }

  @Test
  void deletedClaim_thatOnlyItsPodKeeps_isRejected() {
    String deleted = "/claim/metadata/deletionTimestamp = '2026-01-01T00:00:00Z'";
    String member =
        """
        /pod/metadata/ownerReferences = [{uid: u}]
        /pod/spec/containers = [{name: etcd, image: etcd, args: [--data-dir=/data], volumeMounts: [{name: data, mountPath: /data}]}]
        /pod/spec/volumes = [{name: data, persistentVolumeClaim: {claimName: data-etcd-0}}, {name: t, emptyDir: {}}]
        """;
    assertThat(check(member)).noneMatch(line -> line.startsWith("damage"));
    assertThat(check(deleted)).noneMatch(line -> line.startsWith("damage"));
    assertThat(check(member + deleted)).anyMatch(line -> line.matches("damage.*data-etcd-0.*"));
  }

  @Test
  void podThatHasLeftItsStatefulSet_isRejected() {
    assertThat(check("/pod/metadata/name = etcd-0"))
        .anyMatch(line -> line.matches("rejected.*left the StatefulSet .etcd-0.*"));
  }

  @Test
  void podThatHasLeftItsStatefulSet_keepsTheLeasesPinned() {
    String scaledDown = "/set/spec/replicas = 0\n";
    assertThat(source(scaledDown).stopped()).isTrue();
    assertThat(source(scaledDown + "/pod/metadata/name = etcd-0").stopped()).isFalse();
    String ofFormerSet =
        "/pod/metadata/name = etcd-0\n/pod/metadata/ownerReferences = [{uid: former}]";
    assertThat(source(scaledDown + ofFormerSet).stopped()).isFalse();
  }

  @Test
  void twoMountsAtOnePlace_makeTheDataDirectoryUnknown() {
    String edits =
        """
        /etcd/volumeMounts = [{name: data, mountPath: /data}, {name: t, mountPath: /data/}]
        /set/spec/template/spec/volumes = [{name: t, emptyDir: {}}]
        """;
    assertThat(check(edits)).anyMatch(line -> line.matches("damage.*delete the data.*"));
  }

  @Test
  void configurationFile_doesNotHideDisasterRecovery() {
    String edits =
        """
        /cutOver/statefulSetRef = null
        /pod/metadata = {name: etcd-0, labels: {app: etcd}}
        /pod/spec/containers = [{name: etcd, env: [{name: ETCD_CONFIG_FILE, value: /a}, {name: ETCD_DISASTER_RECOVERY, value: 'yes'}]}]
        """;
    assertThat(check(edits)).anyMatch(line -> line.matches("rejected.*unfenced backup.*"));
  }

  @Test
  void lateRestart_thatMayDeleteTheData_isRejected() {
    String edits =
        """
        /cutOver/statefulSetRef = null
        /pod/metadata = {name: etcd-0, labels: {app: etcd}}
        /pod/spec/containers = [{image: etcd, name: etcd, livenessProbe: {httpGet: {path: /health}, failureThreshold: 8}, %s}]
        """;
    String mount = "volumeMounts: [{name: data, mountPath: /data}]";
    String flag = "args: [--data-dir=/data]";
    for (String fields : List.of(flag, mount, mount + ", command: [sh, -c, 'rm -r /data; etcd']")) {
      assertThat(check(edits.formatted(fields)))
          .anyMatch(line -> line.matches("rejected.*/livez.*UncheckedSource.*"));
    }
    assertThat(check(edits.formatted(mount + ", " + flag)))
        .noneMatch(line -> line.startsWith("rejected"));
  }

  @Test
  void acceptedRisks_releaseNoLeaseOfAMemberElsewhere() {
    String all = "/cutOver/accept = " + List.of(CutOverRisk.values()) + "\n";
    assertThat(source(all + "/set/spec/replicas = 1\n/voters = 3").preflight().rejections())
        .singleElement()
        .asString()
        .contains("voters outside");
    assertThat(source(all + "/set/spec/replicas = 0").stopped()).isTrue();
  }

  @Test
  void oneNode_needsConsent_onlyIfTheSourceSurvivesTheLossOfAny() {
    String edits =
        """
        /nodes = [a, a, a]
        /voters = 3
        /set/spec/replicas = 3
        /member = {metadata: {name: etcd-0, %1$s: a}}
        /second = {metadata: {name: etcd-1, %1$s: b}}
        /third = {metadata: {name: etcd-2, %1$s: NODE}}
        """
            .formatted(
                "ownerReferences: [{uid: u}]}, spec: {containers: [{name: etcd, image: etcd, args: [--data-dir=/data], volumeMounts: [{name: data, mountPath: /data}]}], nodeName");
    assertThat(source(edits.replace("NODE", "a")).preflight().rejections()).isEmpty();
    assertThat(source(edits.replace("NODE", "c")).preflight().rejections())
        .singleElement()
        .asString()
        .contains("SingleNode");
  }

  @Test
  void promotion_warnsOfOtherWriters() {
    assertThat(check("/cutOver/fence = None")).anyMatch(line -> line.contains("itself a standby"));
  }

  @Test
  void portThatIsNotRedirected_isNamed() {
    assertThat(check("/service/spec/ports = [{port: 2379}, {port: 4001}]"))
        .anyMatch(line -> line.contains("Port 4001"));
  }

  @Test
  void kvorum_staysInItsClientService_unlikeEtcd() {
    assertThat(checkMember("")).noneMatch(line -> line.startsWith("rejected"));
    assertThat(checkMember("engine: Etcd, version: 3.6.18"))
        .anyMatch(line -> line.contains("may drop fenced Pods"));
  }

  @Test
  void sidecarWithTheNameOfEtcd_hidesNoLimit() {
    assertThat(
            checkMember(
                "config: {maxTxnOps: 500}, podTemplate: {spec: {containers: [{name: etcd-exporter, image: a}]}}"))
        .anyMatch(line -> line.contains("max-txn-ops is 500"));
  }

  /// The source is a member of a StoreCluster with this spec, behind a plain Service.
  private static List<String> checkMember(String spec) {
    return check(
        """
        /cutOver = {fence: Alarm, maxPause: 10s}
        /spec/bootstrap/importFrom/endpoints = ['http://etcd:2379']
        /pod/metadata/labels/app = etcd
        /pod/spec = %s
        """
            .formatted(YAML.asJson(Demo.pod(Demo.settings(spec)).getSpec())));
  }

  @Test
  void prefixes_doNotMultiplyVariablesWithoutEnd() {
    Map<String, String> data =
        IntStream.range(0, 1000).boxed().collect(Collectors.toMap(i -> "K" + i, _ -> "v"));
    String sources =
        IntStream.range(0, 100)
            .mapToObj(i -> "{prefix: P" + i + ", configMapRef: {name: big}}")
            .collect(Collectors.joining(","));
    SourceSettings etcd =
        new SourceObjects("default", null, List.of(), List.of(), List.of(), Map.of("big", data))
            .settings(
                YAML.unmarshal("spec: {containers: [{envFrom: [" + sources + "]}]}", Pod.class));
    int variables = etcd.names().size();
    assertThat(variables).isLessThan(50_000);
    assertThat(etcd.unread()).contains("the variables in the ConfigMap big");
  }

  @Test
  void clientPorts_areFoundByTheirTarget() {
    for (String target : List.of("2379", "client")) {
      String service =
          "spec: {ports: [{name: peer, port: 2380}, {name: grpc, port: 80, targetPort: %s}, {port: 2379}]}"
              .formatted(target);
      assertThat(SourceObjects.clientPorts(YAML.unmarshal(service, Service.class)))
          .containsExactly(1, 2);
    }
  }

  @Test
  void redirection_recordsOnlyTheSelectorOfEtcd() {
    assertThat(redirection("{name: etcd}", "app"))
        .contains("\"value\":{}", "former-selector", "{\\\"app\\\":\\\"a\\\"}");
    assertThat(redirection("{annotations: {a: b}}", "app"))
        .contains("former-selector")
        .doesNotContain("{}");
    assertThat(redirection("{name: etcd}", Labels.CLUSTER)).doesNotContain("annotations");
  }

  @Test
  void redirection_recordsTheTargetOfEachPort() {
    assertThat(redirection("{name: etcd}", "app"))
        .contains("former-ports", "{\\\"80\\\":\\\"client\\\",\\\"2379\\\":4001}");
  }

  private static String redirection(String metadata, String label) {
    String service =
        "metadata: %s\nspec: {selector: {%s: a}, ports: [{port: 80, targetPort: client}, {port: 2379, targetPort: 4001}]}"
            .formatted(metadata, label);
    return YAML.asJson(
        StandbySteps.redirection(
            YAML.unmarshal(service, Service.class), Demo.settings("replicas: 3")));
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

  static List<String> check(String edits) {
    ObservedStandby.Preflight found = source(edits).preflight();
    return Stream.concat(
            found.rejections().stream()
                .map(each -> (found.damage().contains(each) ? "damage: " : "rejected: ") + each),
            found.warnings().stream().map(each -> "warning: " + each))
        .toList();
  }

  private static ObservedStandby.Source source(String edits) {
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
            List.of(YAML.convertValue(all.get("claim"), PersistentVolumeClaim.class)),
            Stream.of("service", "peers")
                .map(name -> YAML.convertValue(all.get(name), Service.class))
                .toList(),
            Stream.of("pod", "member", "second", "third")
                .filter(all::has)
                .map(name -> YAML.convertValue(all.get(name), Pod.class))
                .toList(),
            Map.of(
                "config",
                all.path("config")
                    .propertyStream()
                    .collect(
                        Collectors.toMap(Map.Entry::getKey, each -> each.getValue().asText()))));
    List<String> nodes = all.path("nodes").valueStream().map(JsonNode::asText).toList();
    ClusterSettings settings = Demo.settings(all.path("spec").toString().replaceAll("^.|.$", ""));
    return new PreflightRules(settings, asked, objects)
        .check(
            new PreflightRules.Target(
                YAML.convertValue(all.get("status"), StoreClusterStatus.StandbyStatus.class),
                all.path("voters").asInt(),
                nodes,
                nodes),
            null,
            ClientTrust.read(settings, (name, key) -> all.path(name).path(key).asText()));
  }
}
