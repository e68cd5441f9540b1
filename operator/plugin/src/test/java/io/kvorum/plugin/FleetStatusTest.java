package io.kvorum.plugin;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.client.server.mock.EnableKubernetesMockClient;
import io.fabric8.kubernetes.client.server.mock.KubernetesMockServer;
import io.fabric8.kubernetes.client.utils.Serialization;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// `status` for many clusters, each in a namespace of its own name.
@EnableKubernetesMockClient(https = false)
final class FleetStatusTest {
  private static final String API = "/apis/kvorum.io/v1beta1/";
  private static final String UNWANTED = "annotations: {kvorum.io/no-backups: 'true'}";

  @SuppressWarnings("NullAway.Init") // The extensions fill both in.
  private KubernetesMockServer server;

  @SuppressWarnings("NullAway.Init")
  @TempDir
  private Path directory;

  @Test
  void table_hasARowForEachCluster_withTheWorstFirst() throws IOException {
    answer(
        "storeclusters",
        cluster("a-fine", "", "health: Healthy, quotaUsedPercent: 5"),
        cluster("b-cache", UNWANTED, "health: Healthy"),
        cluster("c-unsaved", "", "health: Healthy"),
        cluster("d-manual", UNWANTED, "health: Healthy"),
        cluster("e-failing", "", "health: Healthy"),
        cluster(
            "f-expiring",
            "",
            "health: Healthy, certificateExpirationTime: '%s', warnings: [{reason: CertificateExpiring, message: m}]"
                .formatted(inHours(80))),
        cluster(
            "g-full",
            UNWANTED,
            "health: Healthy, quotaUsedPercent: 90, " + unmet("SpaceAvailable", "LowSpace")),
        cluster("h-stale", UNWANTED, "health: Healthy, observedTime: '%s'".formatted(inHours(-1))),
        cluster("i-down", UNWANTED, "health: Unavailable, " + unmet("Available", "NoQuorum")));
    answer(
        "storebackupschedules",
        related("StoreBackupSchedule", "a-fine", "lastBackup: {time: '%s'}".formatted(inHours(-3))),
        related("StoreBackupSchedule", "e-failing", unmet("Ready", "AccessDenied")));
    answer(
        "storebackups",
        related("StoreBackup", "d-manual", "phase: Succeeded, time: '%s'".formatted(inHours(-50))),
        related("StoreBackup", "d-manual", "phase: Failed, time: '%s'".formatted(inHours(-4))));

    assertThat(status("-A"))
        .isEqualTo(
            """
            NAMESPACE    NAME   HEALTH        VERSION   QUOTA   BACKUP   CERTIFICATE   WARNINGS
            i-down       demo   Unavailable   0.2.0     -       none     -             NoQuorum
            h-stale      demo   Unknown       0.2.0     -       none     -
            f-expiring   demo   Healthy       0.2.0     -       none     3d            CertificateExpiring,NoBackup
            g-full       demo   Healthy       0.2.0     90%     none     -             LowSpace
            c-unsaved    demo   Healthy       0.2.0     -       none     -             NoBackup
            e-failing    demo   Healthy       0.2.0     -       none     -             AccessDenied
            a-fine       demo   Healthy       0.2.0     5%      3h       -
            b-cache      demo   Healthy       0.2.0     -       none     -
            d-manual     demo   Healthy       0.2.0     -       2d       -
            """);
    assertThat(status("-A", "-o", "json")).contains("\"next\" : \"read the warnings\"");
  }

  @Test
  void manyClusters_takeOneRequestForEachKind() throws IOException {
    answer(
        "storeclusters",
        IntStream.range(0, 200)
            .mapToObj(number -> cluster("n" + number, "", "health: Healthy"))
            .toArray(String[]::new));
    answer("storebackupschedules");

    assertThat(status("-A").lines()).hasSize(201);
    assertThat(server.getRequestCount()).isEqualTo(4);
  }

  @Test
  void backupsThatTheCallerMayNotList_areUnknown_andNoWarning() throws IOException {
    answer("storeclusters", cluster("shop", "", "health: Healthy"));

    assertThat(status("-A")).contains("unknown").doesNotContain("NoBackup");
  }

  @Test
  void clusterWithoutASchedule_hasSomethingToDo_untilItsOwnerWantsNone() throws IOException {
    answer("namespaces/shop/storeclusters", cluster("shop", "", "health: Healthy"));
    answer("namespaces/shop/storebackupschedules");
    answer("namespaces/cache/storeclusters", cluster("cache", UNWANTED, "health: Healthy"));
    answer("namespaces/cache/storebackupschedules");

    assertThat(status("-n", "shop"))
        .contains("Next: read the warnings\nNoBackup: no StoreBackupSchedule saves this cluster")
        .endsWith("kubectl annotate kvc/demo -n shop kvorum.io/no-backups=true\n");
    assertThat(status("-n", "cache")).endsWith("Next: nothing to do\n");
  }

  @Test
  void clusterNearItsQuota_hasSomethingToDo() throws IOException {
    answer(
        "namespaces/shop/storeclusters",
        cluster("shop", UNWANTED, "health: Healthy, " + unmet("SpaceAvailable", "LowSpace")));

    assertThat(status("-n", "shop")).endsWith("Next: read the warnings\nLowSpace: m\n");
  }

  private static Instant inHours(int hours) {
    return Instant.now().plus(Duration.ofHours(hours));
  }

  private static String unmet(String type, String reason) {
    return "conditions: [{type: %s, status: 'False', reason: %s, message: m}]"
        .formatted(type, reason);
  }

  private static String cluster(String namespace, String metadata, String status) {
    return """
    kind: StoreCluster
    metadata: {name: demo, namespace: %s, %s}
    spec: {}
    status: {version: 0.2.0, %s}
    """
        .formatted(namespace, metadata, status);
  }

  private static String related(String kind, String namespace, String status) {
    return """
    kind: %s
    metadata: {name: other, namespace: %s}
    spec: {clusterRef: {name: demo}}
    status: {%s}
    """
        .formatted(kind, namespace, status);
  }

  private void answer(String path, String... objects) {
    var items =
        Stream.of(objects)
            .map(object -> "apiVersion: kvorum.io/v1beta1\n" + object)
            .map(object -> Serialization.unmarshal(object, Map.class))
            .toList();
    server
        .expect()
        .get()
        .withPath(API + path)
        .andReturn(200, Serialization.asJson(Map.of("items", items)))
        .always();
  }

  private String status(String... flags) throws IOException {
    Path config =
        Files.writeString(
            directory.resolve("config"),
            """
            current-context: c
            contexts: [{name: c, context: {cluster: c}}]
            clusters: [{name: c, cluster: {server: '%s'}}]
            """
                .formatted(server.url("/")));
    var words = new ArrayList<>(List.of("status", "--kubeconfig=" + config));
    words.addAll(List.of(flags));
    var out = new StringWriter();
    var both = new PrintWriter(out, true);
    assertThat(Main.run(words, both, both, new Shell(directory, null))).as("%s", out).isZero();
    return out.toString();
  }
}
