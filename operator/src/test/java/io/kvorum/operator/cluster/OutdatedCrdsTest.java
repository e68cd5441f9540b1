package io.kvorum.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.crds.StoreCluster;
import io.kvorum.operator.cluster.InMemoryApi.Answer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// What the [RealLoops] do about the CRDs that the API server publishes.
final class OutdatedCrdsTest {
  private static final String CLUSTER = "storeclusters/demo";
  private static final Answer FORBIDDEN = Answer.failure(403, "forbidden");

  private static final List<Map<String, String>> KINDS =
      Stream.of(
              "clusters", "members", "states", "operations", "users", "backups", "backupschedules")
          .map(kind -> Map.of("name", "store" + kind))
          .toList();

  @AutoClose private final FakeMembers members = new FakeMembers();
  @AutoClose private final RealLoops loops = new RealLoops(members);

  @BeforeEach
  void form() {
    loops.api.create(
        StoreCluster.class,
        "metadata: {name: demo}\nspec: {replicas: 2, tls: {peer: {source: None}, client: {source: None}}}");
    loops.awaitReady(CLUSTER);
  }

  @Test
  void gapInTheRecords_keepsAMember_untilItIsSeenToBeClosed() {
    publish(schema("StoreMember", "{properties: {spec: {}}}"));
    loops.edit("replicas: 1");
    loops.runFor(Duration.ofMinutes(1));
    publish(FORBIDDEN);
    loops.runFor(Duration.ofMinutes(1));

    assertThat(loops.api.list(Pod.class)).hasSize(2);
    assertThat(loops.condition(CLUSTER, "Ready").toString())
        .contains("the CRD storemembers.kvorum.io lacks spec.clusterRef");

    publish(schema("StoreMember", "{x-kubernetes-preserve-unknown-fields: true}"));
    loops.awaitReady(CLUSTER);
    assertThat(loops.api.list(Pod.class)).hasSize(1);
    assertThat(warnings()).doesNotContain("CRD");
  }

  @Test
  void gapElsewhere_onlyWarns() {
    publish(schema("StoreUser", "{}"));
    loops.edit("replicas: 1");
    loops.awaitReady(CLUSTER);

    assertThat(warnings()).contains("OutdatedCRD", "storeusers.kvorum.io lacks spec, status");
  }

  @Test
  void unreadableSchemas_areNoGap() {
    publish(FORBIDDEN);
    loops.edit("replicas: 1");
    loops.awaitReady(CLUSTER);

    assertThat(warnings()).doesNotContain("CRD");
  }

  private String warnings() {
    return Serialization.asJson(loops.api.list(StoreCluster.class).getFirst().getStatus());
  }

  private static Answer schema(String kind, String yaml) {
    ObjectNode openApi =
        Serialization.unmarshal(
            "components: {schemas: {one: %s}}".formatted(yaml), ObjectNode.class);
    openApi
        .withArray("/components/schemas/one/x-kubernetes-group-version-kind")
        .addObject()
        .put("kind", kind);
    return new Answer(200, openApi);
  }

  private void publish(Answer openApi) {
    Map<String, Answer> documents =
        Map.of(
            "/apis/kvorum.io/v1beta1",
            new Answer(200, Map.of("resources", KINDS)),
            "/openapi/v3/apis/kvorum.io/v1beta1",
            openApi);
    loops.api.faults = request -> Optional.ofNullable(documents.get(request.uri().getPath()));
    loops.crds.refresh();
  }
}
