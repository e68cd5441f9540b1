package io.kvorum.operator.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.crds.Finding;
import io.kvorum.crds.MemberStatus;
import io.kvorum.crds.Reason;
import io.kvorum.crds.StoreClusterStatus;
import io.kvorum.testkit.ProjectRoot;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// The chart's CRDs, with a change, as the API server publishes them.
final class CrdGapsTest {
  private final ObjectNode openApi = JsonNodeFactory.instance.objectNode();
  private final ObjectNode schemas = openApi.withObject("/components/schemas");

  CrdGapsTest() throws IOException {
    try (Stream<Path> files =
        Files.list(ProjectRoot.find().resolve("manifests/charts/kvorum/files/crds"))) {
      for (Path file : files.toList()) {
        JsonNode crd = Serialization.unmarshal(Files.readString(file), JsonNode.class);
        String kind = crd.at("/spec/names/kind").asText();
        ObjectNode schema = crd.withObject("/spec/versions/0/schema/openAPIV3Schema");
        schema.putArray("x-kubernetes-group-version-kind").addObject().put("kind", kind);
        schemas.set(kind, schema);
      }
    }
  }

  private CrdGaps gaps() {
    return new CrdGaps(CrdGaps.ofSchemas(openApi));
  }

  private ObjectNode field(String path) {
    return (ObjectNode)
        schemas.requiredAt("/" + path.replace(".", "/properties/").replace("[]", "/items"));
  }

  private void remove(String parent, String name) {
    field(parent).withObject("/properties").remove(name);
  }

  private void removeValue(String path, String value) {
    field(path).withArray("/enum").removeIf(each -> each.asText().equals(value));
  }

  @Test
  void chartsCrds_areThoseOfAllKinds_andHaveNoGap() {
    assertThat(CrdGaps.KINDS.stream().map(HasMetadata::getKind))
        .containsExactlyInAnyOrderElementsOf(schemas::fieldNames);
    assertThat(gaps().finding()).isEmpty();
  }

  @Test
  void everyFieldAndValue_isMissed_exceptWithinKubernetesOwnTypes() {
    var unnoticed = new ArrayList<String>();
    for (var kind : List.copyOf(schemas.properties())) {
      schemas.removeAll().set(kind.getKey(), kind.getValue());
      removeEach(kind.getKey(), kind.getValue(), unnoticed);
    }
    assertThat(unnoticed).allMatch(path -> path.matches(".*\\.(conditions|resources)\\..*"));
  }

  private void removeEach(String path, JsonNode schema, List<String> unnoticed) {
    if (schema.has("items")) {
      removeEach(path, schema.path("items"), unnoticed);
    }
    if (schema.path("additionalProperties").isObject()) {
      removeEach(path, schema.path("additionalProperties"), unnoticed);
    }
    if (schema.path("enum") instanceof ArrayNode values) {
      JsonNode first = values.remove(0);
      if (gaps().all().size() != 1) {
        unnoticed.add(path + "=" + first);
      }
      values.add(first);
    }
    if (schema.path("properties") instanceof ObjectNode fields) {
      for (String name : fields.propertyStream().map(each -> each.getKey()).toList()) {
        JsonNode field = fields.remove(name);
        if (gaps().all().size() != 1) {
          unnoticed.add(path + "." + name);
        }
        fields.set(name, field);
        removeEach(path + "." + name, field, unnoticed);
      }
    }
  }

  @Test
  void otherDifferences_areNoGaps() {
    field("StoreCluster.spec.version").put("default", "9.9.9").put("description", "Other words.");
    field("StoreCluster.spec").remove("x-kubernetes-validations");
    field("StoreMember.spec").withObject("/properties/later").put("type", "string");
    field("StoreMember.spec.observed.removalCause").withArray("/enum").add("Later");
    field("StoreOperation.spec.type").remove("enum");
    field("StoreUser.status")
        .put("x-kubernetes-preserve-unknown-fields", true)
        .remove("properties");
    schemas.remove("StoreState");

    assertThat(gaps()).isEqualTo(CrdGaps.NONE);
  }

  @Test
  void finding_namesTheCrdsTheFieldsAndTheCommand() {
    remove("StoreMember.spec.observed", "removalCause");
    removeValue("StoreOperation.spec.type", "Rollout");
    field("StoreUser.status").remove("properties");

    assertThat(gaps().finding().orElseThrow().message())
        .startsWith(
            "the CRD storemembers.kvorum.io lacks spec.observed.removalCause;"
                + " the CRD storeoperations.kvorum.io lacks the value Rollout of spec.type;"
                + " the CRD storeusers.kvorum.io lacks status.observedGeneration, ")
        .containsPattern(
            " and \\d+ more; run kubectl apply -f manifests/charts/kvorum/files/crds ");
  }

  @Test
  void kindThatIsNotServed_isNamed() {
    var gaps = new CrdGaps(CrdGaps.ofKinds(Set.of("storeclusters", "storestates")));

    assertThat(gaps.lackAKind()).isTrue();
    assertThat(gaps.finding().orElseThrow().message())
        .startsWith("the CRD storemembers.kvorum.io is not installed; the CRD storeoperations");
  }

  @Test
  void onlyAGapInTheRecords_holdsDeletionsBack() {
    remove("StoreCluster.status", "nextMaintenanceTime");
    remove("StoreBackup.spec.destination", "gcs");
    assertThat(gaps().objectionToDeletions()).isEmpty();

    remove("StoreMember.spec.observed", "otherData");
    assertThat(gaps().objectionToDeletions().orElseThrow())
        .startsWith("the CRD storemembers.kvorum.io lacks spec.observed.otherData; run ");
  }

  @Test
  void status_getsOneWarning_andLosesWhatWouldBeDropped() {
    remove("StoreCluster.status.members[]", "version");
    StoreClusterStatus status =
        Serialization.unmarshal(
            """
            warnings: [{reason: Throttled, message: slow}]
            members: [{name: demo-1, version: 0.1.0}]
            """,
            StoreClusterStatus.class);

    StoreClusterStatus reported = gaps().reportIn(status);

    assertThat(reported.warnings())
        .extracting(Finding::reason)
        .containsExactly(Reason.THROTTLED, Reason.OUTDATED_CRD);
    assertThat(Serialization.asJson(reported.members())).contains("demo-1").doesNotContain("0.1.0");
    assertThat(gaps().reportIn(reported)).isEqualTo(reported);
  }

  /// A rejected status would fail each pass, and so slow every repair down.
  @Test
  void status_losesWhatWouldBeRejected() {
    removeValue("StoreCluster.status.health", "Degraded");
    removeValue("StoreCluster.status.change.type", "ReplaceMember");
    removeValue("StoreCluster.status.members[].role", "Learner");
    StoreClusterStatus status =
        Serialization.unmarshal(
            """
            health: Degraded
            change: {type: ReplaceMember, member: demo-2}
            members: [{name: demo-1, role: Leader}, {name: demo-4, role: Learner}]
            """,
            StoreClusterStatus.class);

    StoreClusterStatus reported = gaps().reportIn(status);

    assertThat(reported.health()).isNull();
    assertThat(reported.change()).isNull();
    assertThat(reported.members())
        .extracting(MemberStatus::role)
        .containsExactly(MemberStatus.Role.LEADER, MemberStatus.Role.NONE);
  }
}
