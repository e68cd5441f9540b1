package io.kvorum.suite.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.kvorum.node.proto.etcd.DeleteRangeRequest;
import io.kvorum.node.proto.etcd.KVGrpc;
import io.kvorum.suite.history.StoreClient;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/// A store with a quota of 16Mi, which follows from its volume, is filled in several ways. Nobody
/// runs etcdctl.
@ExtendWith(SharedKubernetes.class)
@Tag("kubernetes")
final class FullStoreIT {
  private static final String NAME = "full";
  private static final Duration BOUND = Duration.ofMinutes(5);
  private static final String VALUE = "v".repeat(50_000);

  /// So many values are more than the quota.
  private static final int OVERFLOW = 400;

  private final Kubernetes kubernetes;

  FullStoreIT(Kubernetes kubernetes) {
    this.kubernetes = kubernetes;
  }

  @AfterEach
  void deleteCluster() {
    kubernetes.kubectl("delete", "kvc", NAME, "--ignore-not-found", "--cascade=foreground");
  }

  @Test
  void kvorum_freesItsSpace() {
    fill("", "32Mi");
  }

  @Test
  void upstreamEtcd_isCompactedAndDefragmented() {
    kubernetes.needsUpstreamEtcd();
    fill(
        "engine: Etcd, version: v3.6.18, image: {repository: quay.io/coreos/etcd, command: [etcd]},",
        "64Mi");
  }

  private void fill(String engine, String size) {
    kubernetes.applyCluster(
        NAME,
        "%s storage: {size: %s, retention: {whenDeleted: Delete}}, config: {autoCompaction: {retention: 2s}}"
            .formatted(engine, size));
    try (var client = connect()) {
      var writes = new AtomicInteger();
      Kubernetes.await(
          "a key is overwritten beyond the quota",
          BOUND,
          () -> client.put("same", VALUE) > 0 && writes.incrementAndGet() > OVERFLOW);

      fillWithKeys(client);
      KVGrpc.newBlockingStub(client.channel())
          .deleteRange(
              DeleteRangeRequest.newBuilder()
                  .setKey(ByteString.copyFromUtf8("k"))
                  .setRangeEnd(ByteString.copyFromUtf8("l"))
                  .build());
      kubernetes.awaitCondition(NAME, "Available", "serving reads and writes");

      fillWithKeys(client);
    }
    kubernetes.patch(NAME, "{\"storage\":{\"size\":\"1Gi\"}}");
    kubernetes.awaitCondition(NAME, "Ready", "3 of 3");
    List<String> pods = podUids();
    try (var client = connect()) {
      IntStream.range(0, OVERFLOW).forEach(i -> client.put("more" + i, VALUE));
    }

    kubernetes.patch(NAME, "{\"config\":{\"quotaBackendBytes\":\"16Mi\"}}");
    kubernetes.awaitCondition(NAME, "Stalled", "too much for a quota of 16Mi");
    assertThat(podUids()).isEqualTo(pods);
  }

  /// Uses the Service, because a member that lacks CPU time sends its clients to the others.
  private StoreClient connect() {
    kubernetes.awaitEndpoints(NAME, 3);
    return new StoreClient(kubernetes.service(NAME), BOUND);
  }

  /// A compaction may still make room, so it goes on until the status tells of the alarm.
  private void fillWithKeys(StoreClient client) {
    var keys = new AtomicInteger();
    Kubernetes.await(
        "the status names the quota",
        BOUND,
        () -> {
          assertThatThrownBy(() ->
                  IntStream.range(0, OVERFLOW)
                      .forEach(_ -> client.put("k" + keys.incrementAndGet(), VALUE)))
              .hasMessageContaining("database space exceeded");
          return Kubernetes.condition(kubernetes.storeCluster(NAME), "Available")
              .path("message")
              .asText()
              .contains("it has reached its quota of 16Mi");
        });
    assertThat(client.get("same", false).getCount()).isOne();
  }

  private List<String> podUids() {
    return kubernetes.members(NAME).stream()
        .map(name -> kubernetes.pod(name).at("/metadata/uid").asText())
        .toList();
  }
}
