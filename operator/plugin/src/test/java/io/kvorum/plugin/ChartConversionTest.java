package io.kvorum.plugin;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.plugin.GeneratedSource.Way;
import io.kvorum.testkit.Golden;
import io.kvorum.testkit.Seeds;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

final class ChartConversionTest {
  private static final Path GOLDEN = Path.of("src/test/resources/convert");

  /// The line that each flag becomes. It is empty if a StoreCluster has no such field.
  private static final Map<String, String> LINES =
      Map.of(
          "max-request-bytes", "maxRequestBytes: VALUE",
          "max-txn-ops", "maxTxnOps: VALUE",
          "quota-backend-bytes", "quotaBackendBytes: \"VALUE\"",
          "heartbeat-interval", "heartbeatInterval: VALUEms",
          "election-timeout", "electionTimeout: VALUEms",
          "auto-compaction-retention", "retention: VALUEh",
          "auth-token", "",
          "enable-v2", "",
          "listen-metrics-urls", "",
          "peer-cert-allowed-cn", "");

  @Test
  void everySetting_isCarriedOver_orNamedWithoutItsValue() {
    Seeds.forEach(
        300,
        random -> {
          var source = new GeneratedSource();
          var present = new ArrayList<>(List.of("kind: StoreCluster"));
          var absent = new ArrayList<>(List.of("\0"));
          var chosen = new TreeMap<>(LINES);
          chosen.keySet().removeIf(_ -> random.nextBoolean());
          chosen.forEach((flag, line) -> {
            String value = Integer.toString(random.nextInt(100_000_000, 1_000_000_000));
            Way way = List.of(Way.values()).get(random.nextInt(Way.values().length));
            source.add(flag, value, way);
            boolean isCarried = !line.isEmpty() && way.isReadable();
            present.add(isCarried ? line.replace("VALUE", value) : GeneratedSource.variable(flag));
            absent.add(isCarried ? GeneratedSource.variable(flag) : value);
          });
          assertThat(source.convertStatefulSet()).contains(present).doesNotContain(absent);
          assertThat(source.convertRelease()).contains(present).doesNotContain(absent);
        });
  }

  @Test
  void configurationFile_isNamed_andNothingThatEtcdIgnoresIsCarriedOver() throws IOException {
    assertThat(
            convertRelease(
                "{configuration: 'max-txn-ops: 5', extraEnvVars: [{name: ETCD_MAX_TXN_OPS, value: '7'}]}"))
        .contains("missing: the configuration file")
        .doesNotContain("maxTxnOps");
  }

  @Test
  void values_becomeManifests_andTheRestIsListed() throws IOException {
    String values =
        """
        replicaCount: 3
        image: {repository: bitnamilegacy/etcd}
        auth:
          rbac: {rootPassword: hunter2}
          token: {type: jwt}
          client: {secureTransport: true, enableAuthentication: true, existingSecret: etcd-tls}
        persistence: {size: 20Gi, storageClass: fast}
        autoCompactionMode: revision
        autoCompactionRetention: "1000"
        podLabels: {team: "1"}
        nodeSelector: {}
        extraEnvVars: [{name: ETCD_QUOTA_BACKEND_BYTES, value: "4294967296"}, {name: ETCD_LOG_LEVEL, value: debug}]
        disasterRecovery: {enabled: true, cronjob: {snapshotHistoryLimit: 5}}
        """;
    String manifests =
        new ChartConversion(
                ChartValues.ofRelease(
                    (ObjectNode) ChartConversion.YAML.readTree(values), new GeneratedSource()),
                "apisix",
                "store")
            .manifests("prod");
    assertThat(manifests).doesNotContain("hunter2");
    Golden.file(GOLDEN.resolve("values.txt"), manifests);
  }

  @Test
  void copiedLabels_getANoteAboutServices() throws IOException {
    for (String field : List.of("podLabels", "commonLabels")) {
      ObjectNode values = ChartConversion.YAML.createObjectNode();
      values.putObject(field).put("app", "etcd");
      ChartValues release = ChartValues.ofRelease(values, new GeneratedSource());
      assertThat(new ChartConversion(release, "etcd", "store").manifests("prod"))
          .contains("# labels:");
    }
  }

  @Test
  void dash_meansNoStorageClass() throws IOException {
    for (String values :
        List.of(
            "persistence: {storageClass: '-'}",
            "disasterRecovery: {enabled: true, pvc: {storageClassName: '-'}}")) {
      assertThat(convertRelease(values)).contains("storageClassName: \"\"");
    }
  }

  @Test
  void globalStorageClass_winsAsInTheChart() throws IOException {
    assertThat(convertRelease("{global: {storageClass: a}, persistence: {storageClass: b}}"))
        .contains("storageClassName: a");
  }

  @Test
  void claimWithoutAClass_doesNotGetTheDefault() throws IOException {
    assertThat(convertStatefulSet("")).contains("storageClassName: \"\"");
  }

  @Test
  void clusterDomain_isTakenFromItsVariable() throws IOException {
    String domain = "{name: ETCD_CLUSTER_DOMAIN, value: etcd-headless.prod.svc.corp.example}";
    for (String env : List.of(domain, domain + ", {name: ETCD_CONFIG_FILE, value: /a}")) {
      assertThat(convertStatefulSet(env)).contains("etcd-0.etcd-headless.prod.svc.corp.example:");
    }
  }

  @Test
  void endpoints_haveTheNamesThatEtcdAdvertises() throws IOException {
    String env =
        "{name: ETCD_ADVERTISE_CLIENT_URLS, value: 'http://etcd:2379,http://$(POD)%s:2379'}";
    for (String rest : List.of("", ".prod", ".prod.svc", ".$(NS).svc", ".prod.svc.corp.example")) {
      assertThat(convertStatefulSet(env.formatted(".etcd-headless" + rest)))
          .contains("//etcd-0.etcd-headless" + rest.replace("$(NS)", "prod") + ":2379");
    }
    for (String unknown : List.of("", ".$(DOMAIN)", ".etcd-headless.$(DOMAIN)")) {
      assertThat(convertStatefulSet(env.formatted(unknown)))
          .contains("//etcd-0.etcd-headless.prod.svc.cluster.local:2379");
    }
  }

  @Test
  void fieldOfThePod_isNotListed_unlessEtcdReadsIt() throws IOException {
    String variable = "{name: %s, valueFrom: {fieldRef: {fieldPath: metadata.name}}}";
    assertThat(convertStatefulSet(variable.formatted("POD"))).doesNotContain("POD");
    assertThat(convertStatefulSet(variable.formatted("ETCD_LOG_OUTPUTS")))
        .contains("the setting ETCD_LOG_OUTPUTS");
  }

  @Test
  void ca_isTakenFromTheSecret_orCalledAGuess() throws IOException {
    String values = "auth: {client: {secureTransport: true, existingSecret: %s}}";
    assertThat(convertRelease(values.formatted("with-ca")))
        .contains("key: ca.crt")
        .doesNotContain("guess");
    assertThat(convertRelease(values.formatted("other"))).contains("key: cert.pem", "guess");
  }

  private static String convertRelease(String yaml) throws IOException {
    var values = (ObjectNode) ChartConversion.YAML.readTree(yaml);
    return new ChartConversion(
            ChartValues.ofRelease(values, new GeneratedSource()), "etcd", "store")
        .manifests("prod");
  }

  private static String convertStatefulSet(String env) throws IOException {
    String yaml =
        """
        spec:
          volumeClaimTemplates: [{spec: {storageClassName: ''}}]
          template: {spec: {containers: [{env: [%s]}]}}
        """
            .formatted(env);
    var set = (ObjectNode) ChartConversion.YAML.readTree(yaml);
    return new ChartConversion(
            ChartValues.ofStatefulSet(set, new GeneratedSource()), "etcd", "store")
        .manifests("prod");
  }

  @Test
  void retentionPolicy_isListedUnlessItIsTheDefault() {
    for (String policy : List.of("Retain", "Delete")) {
      ObjectNode set = ChartConversion.YAML.createObjectNode();
      set.withArray("/spec/template/spec/containers").addObject();
      set.withObject("/spec/persistentVolumeClaimRetentionPolicy")
          .put("whenDeleted", "Retain")
          .put("whenScaled", policy);
      String values = ChartValues.ofStatefulSet(set, new GeneratedSource()).values().toString();
      assertThat(values.contains("RetentionPolicy")).isEqualTo(policy.equals("Delete"));
    }
  }

  @Test
  void statefulSet_isReadLikeValues() throws IOException {
    String set =
        """
        metadata: {name: etcd}
        spec:
          replicas: 5
          volumeClaimTemplates: [{spec: {resources: {requests: {storage: 4Gi}}}}]
          template:
            spec:
              tolerations: [{key: storage, operator: Exists}]
              containers:
                - name: etcd
                  args: [--name, $(NAME), --auto-compaction-retention=1, --max-txn-ops, "512", --snapshot-count=100]
                  env: [{name: ETCD_ROOT_PASSWORD, valueFrom: {secretKeyRef: {name: root, key: secret}}}]
        """;
    Golden.file(
        GOLDEN.resolve("statefulset.txt"),
        new ChartConversion(
                ChartValues.ofStatefulSet(
                    (ObjectNode) ChartConversion.YAML.readTree(set), new GeneratedSource()),
                "etcd",
                "store")
            .manifests("prod"));
  }

  @Test
  void whatCannotBeRead_isListed() throws IOException {
    String set =
        """
        metadata: {name: etcd}
        spec:
          template:
            metadata: {labels: {app: etcd}}
            spec:
              hostNetwork: true
              dnsPolicy: ClusterFirst
              volumes:
                - {name: tls, secret: {secretName: server, items: [{key: tls.crt, path: cert}]}}
                - {name: root, secret: {secretName: root}}
              containers:
                - {name: etcd-backup, image: etcd, args: [--max-txn-ops=1]}
                - name: etcd
                  lifecycle: {preStop: {exec: {command: [leave]}}}
                  volumeMounts: [{name: tls, mountPath: /tls/}, {name: root, mountPath: /tls/root, subPath: password}]
                  envFrom: [{configMapRef: {name: gone}}, {secretRef: {name: forbidden}}]
                  env:
                    - {name: ETCD_ROOT_PASSWORD_FILE, value: /tls/root}
                    - {name: ETCD_CERT_FILE, value: /tls/cert}
                    - {name: ETCD_CLIENT_CERT_AUTH, value: "false"}
                    - {name: ETCD_LISTEN_CLIENT_URLS, value: "https://$(IP):4001"}
                    - {name: ETCD_AUTO_COMPACTION_MODE, valueFrom: {secretKeyRef: {name: tuning, key: mode}}}
                    - {name: ETCD_AUTO_COMPACTION_RETENTION, value: "1000"}
                    - {name: ETCD_ELECTION_TIMEOUT, value: "5000"}
                  command:
                    - bash
                    - -c
                    - |
                      unset ETCD_ELECTION_TIMEOUT
                      if etcdctl --user root:hunter2 member list; then
                        exec etcd --max-txn-ops 256 --max-request-bytes 2000000
                      fi
                      exec etcd --max-txn-ops 512 --max-request-bytes 2000000 $(cat /more)
        """;
    Golden.file(
        GOLDEN.resolve("unreadable.txt"),
        new ChartConversion(
                ChartValues.ofStatefulSet(
                    (ObjectNode) ChartConversion.YAML.readTree(set), new GeneratedSource()),
                "etcd",
                "store")
            .manifests("prod"));
  }
}
