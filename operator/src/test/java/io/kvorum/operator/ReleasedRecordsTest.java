package io.kvorum.operator;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.client.CustomResource;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.crds.Api;
import io.kvorum.crds.MemberPhase;
import io.kvorum.crds.RemovalCause;
import io.kvorum.crds.StoreBackup;
import io.kvorum.crds.StoreBackupStatus;
import io.kvorum.crds.StoreMember;
import io.kvorum.crds.StoreOperation;
import io.kvorum.crds.StoreOperationStatus;
import io.kvorum.crds.StoreState;
import io.kvorum.operator.backup.ScheduleState;
import io.kvorum.operator.kubernetes.SavedStatus;
import io.kvorum.operator.kubernetes.StoreStates;
import io.kvorum.operator.members.MemberMapper;
import io.kvorum.operator.model.ClusterRecord;
import io.kvorum.operator.model.StoreMemberRecord;
import io.kvorum.operator.objects.Labels;
import io.kvorum.testkit.Releases;
import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Today's operator reads the records of every release, and loses no field when it writes them
/// again.
final class ReleasedRecordsTest {

  private static final String RECORDS = "records.json";
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final Instant TIME = Instant.parse("2026-01-01T00:00:00Z");

  private static final String OPERATION =
      """
      phase: Succeeded
      startTime: '2026-01-01T00:00:00Z'
      completionTime: '2026-01-01T00:01:00Z'
      member: demo-2
      preflightWarnings: [a warning]
      """;

  private static final String BACKUP =
      """
      phase: Succeeded
      startTime: '2026-01-01T00:00:00Z'
      completionTime: '2026-01-01T00:01:00Z'
      clusterID: c1
      timeline: c1-2
      backupName: 7-a
      uri: s3://safe/7-a.db
      revision: 7
      """;

  @ParameterizedTest
  @MethodSource("io.kvorum.testkit.Releases#published")
  void recordsOfARelease_areReadWhole(Path release) throws Exception {
    assertReadWhole(release);
  }

  /// This makes the file that the next release keeps.
  @Test
  void recordsOfThisVersion_areReadWhole(@TempDir Path directory) throws Exception {
    Path next = Releases.next(directory);
    ObjectNode kept = JSON.createObjectNode();
    kept.set("cluster", tree(state("cluster", ClusterRecord.class)));
    kept.set("schedule", tree(state("schedule", ScheduleState.class)));
    kept.set("member", tree(member()));
    try (var server = new CrudServer();
        KubernetesClient client = server.createClient()) {
      StoreOperationStatus operation =
          Serialization.unmarshal(OPERATION, StoreOperationStatus.class);
      kept.set("operation", savedStatus(client, new StoreOperation(), operation));
      StoreBackupStatus backup = Serialization.unmarshal(BACKUP, StoreBackupStatus.class);
      kept.set("backup", savedStatus(client, new StoreBackup(), backup));
    }
    kept.set("labels", tree(labels()));
    Files.writeString(next.resolve(RECORDS), kept.toPrettyString() + "\n");

    assertReadWhole(next);
  }

  private static void assertReadWhole(Path release) throws Exception {
    JsonNode kept = JSON.readTree(release.resolve(RECORDS).toFile());
    assertRewrittenWhole(kept.required("cluster"), ClusterRecord.class);
    assertRewrittenWhole(kept.required("schedule"), ScheduleState.class);

    StoreMember member = object(kept.required("member"), StoreMember.class);
    assertHasAll(
        MemberMapper.spec(member, MemberMapper.record(member)), kept.requiredAt("/member/spec"));

    StoreOperation operation = object(kept.required("operation"), StoreOperation.class);
    assertHasAll(SavedStatus.of(operation), copyIn(kept.required("operation")));
    StoreBackup backup = object(kept.required("backup"), StoreBackup.class);
    assertHasAll(SavedStatus.of(backup), copyIn(kept.required("backup")));

    assertThat(labels())
        .as("the labels, annotations and finalizers that are on the users' objects")
        .contains(object(kept.required("labels"), String[].class));
  }

  private static void assertRewrittenWhole(JsonNode kept, Class<?> type) {
    Object record = StoreStates.read(object(kept, StoreState.class), Demo.UID, type).orElseThrow();
    assertHasAll(StoreStates.spec(Demo.UID, record), kept.required("spec"));
  }

  /// Today's object may have more fields.
  private static void assertHasAll(Object today, JsonNode kept) {
    assertThat(leaves("", tree(today))).containsAll(leaves("", kept));
  }

  private static List<String> leaves(String path, JsonNode node) {
    return node.isObject()
        ? node.propertyStream()
            .flatMap(field -> leaves(path + "." + field.getKey(), field.getValue()).stream())
            .toList()
        : List.of(path + " = " + node);
  }

  /// The golden files of `StoreStatesTest` fill nearly every field.
  private static StoreState state(String name, Class<?> type) throws IOException {
    String data = Files.readString(Path.of("src/test/resources/state/" + name + ".json"));
    String golden = "{\"spec\": {\"ownerUID\": \"u\", \"data\": %s}}".formatted(data);
    StoreState state = Serialization.unmarshal(golden, StoreState.class);
    state.setSpec(StoreStates.spec(Demo.UID, StoreStates.read(state, "u", type).orElseThrow()));
    return state;
  }

  private static StoreMember member() {
    StoreMember member = Demo.member(Demo.settings(""));
    member.getMetadata().setUid("member-uid");
    var outage = new StoreMemberRecord.Outage(TIME, TIME.plusSeconds(60), true);
    member.setSpec(
        MemberMapper.spec(
            member,
            new StoreMemberRecord(
                MemberPhase.UNREACHABLE,
                "https://b",
                "a1",
                "volume-uid",
                "node-1",
                outage,
                "it is down",
                true,
                RemovalCause.REPLACED)));
    return member;
  }

  /// The object as a backup tool restores it: with the copy, and without its status.
  private static <S, T extends CustomResource<?, S>> JsonNode savedStatus(
      KubernetesClient client, T object, S status) {
    object.getMetadata().setName("kept");
    T written = SavedStatus.write(client, client.resource(object).create(), status, true);
    return tree(Demo.restored(written, "kept"));
  }

  private static JsonNode copyIn(JsonNode object) throws IOException {
    String copy = object.requiredAt("/metadata/annotations").required(Api.SAVED_STATUS).asText();
    return JSON.readTree(copy).required("kept");
  }

  private static SortedSet<String> labels() throws IllegalAccessException {
    var names = new TreeSet<String>();
    for (Field field : Labels.class.getDeclaredFields()) {
      field.setAccessible(true);
      if (field.get(null) instanceof String name && name.startsWith(Api.GROUP + "/")) {
        names.add(name);
      }
    }
    return names;
  }

  private static JsonNode tree(Object object) {
    return Serialization.unmarshal(Serialization.asJson(object), JsonNode.class);
  }

  private static <T> T object(JsonNode json, Class<T> type) {
    return Serialization.unmarshal(json.toString(), type);
  }
}
