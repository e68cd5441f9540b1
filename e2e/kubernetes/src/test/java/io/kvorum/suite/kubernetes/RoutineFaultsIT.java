package io.kvorum.suite.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.proto.etcd.AlarmRequest;
import io.kvorum.node.proto.etcd.AlarmType;
import io.kvorum.node.proto.etcd.DefragmentRequest;
import io.kvorum.node.proto.etcd.MaintenanceGrpc;
import io.kvorum.suite.history.StoreClient;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Drains, damaged data and a new StorageClass need no person.
@Disruptive
@Tag("kubernetes")
final class RoutineFaultsIT {
  private static final String NAME = "days";
  private final LocalKubernetes kubernetes;

  RoutineFaultsIT(LocalKubernetes kubernetes) {
    this.kubernetes = kubernetes;
  }

  @AfterEach
  void deleteCluster() {
    kubernetes.kubectl("delete", "kvc", NAME, "--ignore-not-found", "--cascade=foreground");
    kubernetes.repairNodes();
  }

  private void apply(String fields, String storage) {
    kubernetes.applyCluster(
        NAME, "%s storage: {%s retention: {whenDeleted: Delete}}".formatted(fields, storage));
  }

  private StoreClient client(String member) {
    return new StoreClient(kubernetes.endpoint(kubernetes.pod(member)), ClusterFixture.SETTLES);
  }

  private void awaitReplacement(String member) {
    Kubernetes.await(
        member + " is replaced",
        ClusterFixture.SETTLES,
        () -> !kubernetes.members(NAME).contains(member));
    kubernetes.awaitEndpoints(NAME, 3);
  }

  @Test
  void members_moveApart_andWaitForTheirDrainedNode() {
    kubernetes.kubectl("cordon", "node-3", "node-4", "node-5", "node-6");
    apply("failurePolicy: {replaceAfter: 1s},", "");
    kubernetes.awaitCondition(NAME, "Ready", "3 of 3");
    assertThat(kubernetes.kubectl("get", "kvc", NAME)).containsPattern("Degraded +3 +3 +0 ");
    kubernetes.kubectl("uncordon", "node-3", "node-4", "node-5", "node-6");
    kubernetes.awaitCondition(NAME, "Spread", "no two voters share a node");
    kubernetes.awaitEndpoints(NAME, 3);

    List<String> members = kubernetes.members(NAME);
    String node = kubernetes.container(members.getLast()).node();
    kubernetes.kubectl(
        "drain", node, "--pod-selector=kvorum.io/cluster=" + NAME, "--delete-emptydir-data");
    kubernetes.awaitCondition(NAME, "Degraded", "unless it returns, the operator replaces it at");
    assertThat(
            Kubernetes.condition(kubernetes.storeCluster(NAME), "Stalled").path("status").asText())
        .isEqualTo("False");
    kubernetes.kubectl("uncordon", node);
    kubernetes.awaitEndpoints(NAME, 3);
    assertThat(kubernetes.members(NAME)).isEqualTo(members);
  }

  @Test
  void storageClass_isCorrected_andThenChangedWithTheSize() {
    kubernetes.apply(
        """
        apiVersion: storage.k8s.io/v1
        kind: StorageClass
        metadata: {name: other}
        provisioner: kvorum.io/local-path
        volumeBindingMode: WaitForFirstConsumer
        """);
    apply("", "storageClassName: typo,");
    kubernetes.awaitObstacle(NAME, "\"typo\" not found");
    apply("", "storageClassName: local,");
    try (var client = new StoreClient(kubernetes.awaitEndpoints(NAME, 3).getFirst())) {
      client.put("kept", "yes");
    }
    List<String> before = kubernetes.members(NAME);
    apply("", "storageClassName: other, size: 100Mi,");
    // The members move one after the other, and the timeout is meant for one change.
    for (int left : List.of(2, 1, 0)) {
      Kubernetes.await(
          left + " old members are left",
          ClusterFixture.SETTLES,
          () -> kubernetes.members(NAME).stream().filter(before::contains).count() <= left);
    }
    try (var client =
        new StoreClient(kubernetes.awaitEndpoints(NAME, 3).getFirst(), ClusterFixture.SETTLES)) {
      assertThat(client.get("kept", false).getCount()).isOne();
    }
    assertThat(kubernetes.members(NAME))
        .allSatisfy(member ->
            assertThat(kubernetes.kubectl("get", "pvc", member))
                .containsPattern("100Mi .* other "));
  }

  @Test
  void memberWithADamagedFile_isReplaced() throws Exception {
    apply("", "");
    kubernetes.awaitEndpoints(NAME, 3);
    try (StoreClient client = client("days-2")) {
      IntStream.range(0, 100)
          .forEach(i ->
              client.put(
                  "k" + i,
                  Stream.generate(() -> UUID.randomUUID().toString())
                      .limit(100)
                      .collect(Collectors.joining())));
      MaintenanceGrpc.newBlockingStub(client.channel())
          .defragment(DefragmentRequest.getDefaultInstance());
    }
    try (Stream<Path> files = Files.walk(kubernetes.dataDirectory("days-2"));
        var table =
            new RandomAccessFile(
                files
                    .filter(file -> file.toString().endsWith(".sst"))
                    .max(Comparator.comparingLong(file -> file.toFile().length()))
                    .orElseThrow()
                    .toFile(),
                "rw")) {
      table.seek(table.length() / 2);
      table.write(new byte[4096]);
    }
    // The member compares its data with the others' when it starts, and so reads all of it.
    kubernetes.signal(kubernetes.container("days-2"), "KILL");
    awaitReplacement("days-2");
    assertThat(kubernetes.kubectl("get", "events")).contains("its data is damaged");
  }

  @Test
  void upstreamMemberThatDiffers_isReplaced_althoughTheAlarmNamesAnother() throws Exception {
    kubernetes.needsUpstreamEtcd();
    apply(
        "engine: Etcd, version: v3.6.18, image: {repository: quay.io/coreos/etcd, command: [etcd]},",
        "");
    kubernetes.awaitEndpoints(NAME, 3);
    try (StoreClient wrong = client("days-2");
        StoreClient sound = client("days-1")) {
      wrong.put("key", "the true value");
      Path database = kubernetes.dataDirectory("days-2").resolve("member/snap/db");
      Kubernetes.await(
          "the value is in the file",
          ClusterFixture.SETTLES,
          () -> Files.readString(database, StandardCharsets.ISO_8859_1).contains("the true value"));
      Kubernetes.Container container = kubernetes.container("days-2");
      kubernetes.signal(container, "STOP");
      String bytes = Files.readString(database, StandardCharsets.ISO_8859_1);
      try (var file = new RandomAccessFile(database.toFile(), "rw")) {
        file.write(
            bytes
                .replace("the true value", "the fake value")
                .getBytes(StandardCharsets.ISO_8859_1));
      }
      kubernetes.signal(container, "CONT");
      MaintenanceGrpc.newBlockingStub(sound.channel())
          .alarm(
              AlarmRequest.newBuilder()
                  .setAction(AlarmRequest.AlarmAction.ACTIVATE)
                  .setAlarm(AlarmType.CORRUPT)
                  .setMemberID(sound.get("key", false).getHeader().getMemberId())
                  .build());
      awaitReplacement("days-2");
      sound.put("key", "writes go on");
    }
    assertThat(kubernetes.members(NAME)).containsExactly("days-1", "days-3", "days-4");
  }
}
