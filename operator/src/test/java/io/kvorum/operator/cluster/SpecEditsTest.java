package io.kvorum.operator.cluster;

import static io.kvorum.operator.cluster.ManifestSimulation.object;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.api.model.SecretBuilder;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.crds.ConditionType;
import io.kvorum.crds.Defaults;
import io.kvorum.crds.MetadataSpec;
import io.kvorum.crds.StoreBackup;
import io.kvorum.crds.StoreBackupSchedule;
import io.kvorum.crds.StoreClusterStatus;
import io.kvorum.crds.StoreOperation;
import io.kvorum.crds.StoreOperationSpec;
import io.kvorum.crds.StoreUser;
import io.kvorum.crds.StoreUserSpec;
import io.kvorum.operator.backup.BackupEdits;
import io.kvorum.operator.cluster.status.SpecWarnings;
import io.kvorum.operator.kubernetes.ConditionList;
import io.kvorum.operator.model.DesiredState;
import io.kvorum.operator.model.ObservedStandby;
import io.kvorum.operator.model.ObservedState;
import io.kvorum.operator.model.OperationRequest;
import io.kvorum.operator.model.Step;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Gives each field of the CRDs valid and wrong values, and puts it back.
///
/// A wrong value is reported, costs no data and no access, and delays no repair. A valid value has
/// the same result as in a new object. The end equals what was never edited.
final class SpecEditsTest {
  /// Longer than the operator waits for a member or a learner.
  private static final Duration UNNOTICED = Duration.ofMinutes(13);

  private static final Duration REPAIR = Duration.ofSeconds(30);

  private static final BackupEdits BACKUPS = new BackupEdits(FakeInfrastructure::succeeds);

  /// The edits that have found a bug, and some of each other kind.
  private static final String SAMPLE =
      "StoreCluster.(version|storage.storageClassName|inheritedMetadata.labels): .*(missing|forbidden)|StoreCluster.(storage.size|resources.requests): .*1(Mi|000)|tenants.prefix|StoreUser|Store(Backup|BackupSchedule|Operation.restore).destination.s3.cred";

  private FakeUsers.@Nullable Bug bugOfUsers;
  private BiFunction<DesiredState, ObservedState, Step> planner = PlannerSimulationTest::sound;

  private boolean hasCertificates;

  @TestFactory
  @Tag("slow")
  Stream<DynamicTest> someFields_areEditedAndPutBack() throws IOException {
    return tests(SAMPLE);
  }

  @TestFactory
  @Tag("slow")
  Stream<DynamicTest> everyField_isEditedAndPutBack() throws IOException {
    return tests(System.getProperty("field", ""));
  }

  @Test
  @Tag("slow")
  void plantedBugsAreFound() throws IOException {
    bugOfUsers = FakeUsers.Bug.INVALID_TENANT_IS_DROPPED;
    assertFound("tenants.prefix: ./b/a/", "a/demo is deleted");

    planner =
        (desired, o) ->
            PlannerSimulationTest.sound(
                desired,
                new ObservedState(
                    o.now(),
                    o.clusterRecord(),
                    o.supports(),
                    o.members(),
                    o.membership(),
                    o.clusterId(),
                    o.leftovers(),
                    ObservedState.Rejected.NOTHING,
                    o.requests(),
                    o.recovery(),
                    o.certificates(),
                    o.nodes(),
                    o.standby(),
                    o.generation(),
                    o.schedules()));
    assertFound("quotaBackendBytes: .1Mi", "clients cannot write");

    planner = BuggyPlanners.seeing(BuggyPlanners::withoutOutdatedVolumes);
    assertFound("storage.storageClassName: .fast", "ready");

    planner = BuggyPlanners::waitsForRestore;
    assertFound("StoreOperation.restore.*credentialsSecretRef.name: .missing", "the lost Pod");
  }

  private void assertFound(String pattern, String sign) throws IOException {
    SpecEdit edit = edits(pattern).findFirst().orElseThrow();
    assertThatThrownBy(() -> check(edit)).hasMessageContaining(sign);
  }

  private Stream<DynamicTest> tests(String pattern) throws IOException {
    return edits(pattern).map(edit -> DynamicTest.dynamicTest(edit.toString(), () -> check(edit)));
  }

  @Test
  void newField_needsValues() throws IOException {
    Map<String, JsonNode> schemas = SpecEdit.schemas();
    assertThat(SpecEdit.of(schemas)).isNotEmpty();

    Objects.requireNonNull(schemas.get("StoreUser"))
        .withObject("/properties/colour")
        .put("type", "string");

    assertThatThrownBy(() -> SpecEdit.of(schemas)).hasMessageContaining("StoreUser.colour");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{type: integer, minimum: 1, maximum: 2147483647}",
        "{type: integer, maximum: 9}",
        "{type: string, format: duration}",
        "{x-kubernetes-int-or-string: true, minimum: 1}"
      })
  void newAmount_needsBoundsOrReasons(String schema) throws IOException {
    Map<String, JsonNode> schemas = SpecEdit.schemas();
    Objects.requireNonNull(schemas.get("StoreUser"))
        .withObjectProperty("properties")
        .set("weight", Serialization.unmarshal("---\n" + schema, JsonNode.class));

    assertThatThrownBy(() -> SpecEdit.of(schemas))
        .hasMessageContaining("StoreUser.weight has a bound");
  }

  private static Stream<SpecEdit> edits(String pattern) throws IOException {
    Predicate<String> wanted = Pattern.compile(pattern).asPredicate();
    return SpecEdit.of(SpecEdit.schemas()).stream().filter(edit -> wanted.test(edit.toString()));
  }

  private void check(SpecEdit edit) {
    hasCertificates = edit.path().contains("tls");
    switch (edit.kind()) {
      case "StoreCluster" -> checkCluster(edit);
      case "StoreUser" -> checkUser(edit);
      case "StoreBackupSchedule" ->
          BACKUPS.check(
              object(StoreBackupSchedule.class, edit.before()),
              object(StoreBackupSchedule.class, edit.after()),
              edit.wrong());
      case "StoreBackup" ->
          BACKUPS.check(
              object(StoreBackup.class, edit.before()),
              object(StoreBackup.class, edit.after()),
              edit.wrong(),
              edit.immutable());
      case "StoreOperation" -> checkOperation(edit);
      default -> throw new AssertionError("nothing simulates " + edit.kind());
    }
  }

  private ManifestSimulation running(JsonNode spec) {
    var sim = new ManifestSimulation(spec, planner, hasCertificates);
    sim.settle();
    return sim;
  }

  private void checkCluster(SpecEdit edit) {
    if (edit.path().contains("auth")) {
      checkAccounts(edit, (users, spec) -> users.apply(ManifestSimulation.settings(spec)));
      checkValid(edit);
    } else if (edit.immutable()) {
      assertThat(running(edit.after()).serves()).isTrue();
    } else if (edit.wrong()) {
      checkWrong(edit);
    } else {
      checkValid(edit);
    }
  }

  private void checkValid(SpecEdit edit) {
    ManifestSimulation sim = running(edit.before());
    Map<String, Object> unedited = sim.state();
    String authorities = sim.authorities();

    sim.apply(edit.after());
    sim.mustServe = sim.settings.replicas() > 0;
    sim.settle();
    compare("a new cluster", sim.state(), running(edit.after()).state(), edit.exceptions("lags"));

    sim.apply(edit.before());
    sim.settle();
    compare("the unedited cluster", sim.state(), unedited, edit.exceptions("stays"));
    assertThat(sim.authorities()).isEqualTo(authorities);
  }

  private void checkWrong(SpecEdit edit) {
    ManifestSimulation sim = running(edit.before());
    Map<String, Object> unedited = sim.state();
    String authorities = sim.authorities();

    sim.mustServe = true;
    sim.apply(edit.after());
    sim.run(REPAIR);
    loseAPod(sim);
    sim.run(UNNOTICED);
    loseAPod(sim);
    boolean reported = complains(sim);

    sim.apply(edit.before());
    sim.settle();
    compare("the unedited cluster", sim.state(), unedited, edit.exceptions("stays"));
    assertThat(sim.authorities()).isEqualTo(authorities);

    var created = new ManifestSimulation(edit.after(), planner, hasCertificates);
    created.run(Duration.ofMinutes(1));
    assertThat(reported || complains(created)).as("the status reports it").isTrue();
    if (edit.before().has("bootstrap") == edit.after().has("bootstrap")) {
      created.apply(edit.before());
      created.settle();
      compare(
          "a cluster that was created right", created.state(), unedited, MissingNode.getInstance());
    }
  }

  /// A warning that follows from the spec alone does not show that the operator has noticed.
  private static boolean complains(ManifestSimulation sim) {
    StoreClusterStatus status = sim.status();
    return !ConditionList.holds(status.conditions(), ConditionType.READY)
        || (status.warnings() != null
            && !SpecWarnings.of(sim.settings).containsAll(status.warnings()));
  }

  /// The quorum may be lost until the Pod is back, because another member may be trying the value.
  private static void loseAPod(ManifestSimulation sim) {
    String member = sim.world.members().stream().filter(sim.world::runs).findFirst().orElseThrow();
    sim.mustServe = false;
    sim.world.kubernetes.pods.remove(member);
    sim.world.tick(Duration.ofSeconds(1));
    sim.run(REPAIR);
    assertThat(sim.world.runs(member)).as("the lost Pod of %s is back", member).isTrue();
    sim.mustServe = true;
  }

  private static void compare(
      String other, Map<String, Object> actual, Map<String, Object> expected, JsonNode exceptions) {
    expected.forEach((part, value) -> {
      if (!exceptions.has(part) && !exceptions.has("all")) {
        assertThat(actual.get(part)).as("%s, compared with %s", part, other).isEqualTo(value);
      }
    });
  }

  /// An immutable field is put back by creating the user again.
  private void checkUser(SpecEdit edit) {
    checkAccounts(
        edit,
        (users, spec) -> {
          StoreUser user = user("default", spec);
          if (edit.immutable()) {
            users.delete("default/demo");
            settle(users);
          }
          MetadataSpec metadata = MetadataSpec.NONE.and(user.getSpec().secretMetadata());
          Secret secret =
              new SecretBuilder()
                  .withNewMetadata()
                  .withName(user.getSpec().secretName())
                  .withLabels(metadata.allLabels())
                  .withAnnotations(metadata.allAnnotations())
                  .endMetadata()
                  .build();
          users.rejectedSecret = FakeInfrastructure.admits(secret) ? "" : "default/demo";
          if (FakeInfrastructure.isMissing(user.getSpec().clusterRef())) {
            // No cluster sees it.
            users.complained = true;
          } else {
            users.apply(user);
          }
        });
  }

  private static StoreUser user(String namespace, JsonNode spec) {
    StoreUser user = object(StoreUser.class, spec);
    user.getMetadata().setNamespace(namespace);
    user.setSpec(Defaults.apply(user.getSpec(), StoreUserSpec.class));
    return user;
  }

  private void checkAccounts(SpecEdit edit, BiConsumer<FakeUsers, JsonNode> apply) {
    var users = new FakeUsers(new ClusterSimulation(3, false));
    Optional.ofNullable(bugOfUsers).ifPresent(users::plant);
    List.of("password", "given").forEach(key -> users.putSecret("default", "given", key, "chosen"));
    if (edit.kind().equals("StoreUser") || edit.path().contains("tenants")) {
      ObjectNode spec = SpecEdit.base("StoreUser").without("permissions");
      spec.withObjectProperty("clusterRef").put("namespace", "default");
      List.of("a", "b").forEach(tenant -> users.apply(user(tenant, spec)));
    }
    apply.accept(users, edit.before());
    settle(users);
    Map<String, String> unedited = users.view();
    var passwords = new TreeMap<>(users.save().passwords());
    passwords.keySet().removeIf(name -> edit.immutable() && name.equals("demo"));
    assertThat(users.complained).isFalse();

    apply.accept(users, edit.after());
    settle(users);
    if (edit.wrong()) {
      passwords
          .keySet()
          .forEach(name ->
              assertThat(users.view().get(name))
                  .as("the accounts during the edit")
                  .isEqualTo(unedited.get(name)));
      assertThat(users.save().passwords()).containsAllEntriesOf(passwords);
      assertThat(users.complained).as("the status reports it").isTrue();
    }

    apply.accept(users, edit.before());
    settle(users);
    assertThat(users.settled() && users.servesClients()).isTrue();
    if (!edit.exceptions("stays").has("accounts")) {
      assertThat(users.view()).isEqualTo(unedited);
      assertThat(users.save().passwords()).containsAllEntriesOf(passwords);
    }
  }

  private static void settle(FakeUsers users) {
    IntStream.range(0, 20).forEach(step -> users.step(Instant.EPOCH.plusSeconds(step), true));
  }

  /// An operation is put back by deleting it.
  private void checkOperation(SpecEdit edit) {
    assertThat(edit.immutable()).isTrue();
    StoreOperation operation = object(StoreOperation.class, edit.after());
    StoreOperationSpec spec = Defaults.apply(operation.getSpec(), StoreOperationSpec.class);
    if (spec.cutOver() != null) {
      checkCutOver(spec.cutOver(), edit.wrong());
      return;
    }
    ManifestSimulation sim = running(SpecEdit.base("StoreCluster"));
    FakeKubernetes kubernetes = sim.world.kubernetes;
    Map<String, Object> unedited = sim.state();
    if (spec.recoverQuorum() != null) {
      List.of("demo-2", "demo-3").forEach(sim.world::loseNodeOf);
      sim.world.tick(Duration.ofMinutes(1));
    }

    sim.mustServe = edit.wrong() && spec.recoverQuorum() == null;
    sim.create(operation);
    sim.run(Duration.ofMinutes(5));
    assertThat(kubernetes.requests.values())
        .filteredOn(each -> each.progress().phase() == OperationRequest.Phase.SUCCEEDED)
        .as("succeeded of %s", kubernetes.requests)
        .hasSize(edit.wrong() ? 0 : 1);
    if (sim.mustServe) {
      loseAPod(sim);
    }

    kubernetes.requests.clear();
    kubernetes.deadNodes.clear();
    sim.settle();
    if (edit.wrong()) {
      compare("the unedited cluster", sim.state(), unedited, MissingNode.getInstance());
    }
  }

  private static void checkCutOver(StoreOperationSpec.CutOver spec, boolean wrong) {
    var sim = new CutOverSimulation();
    String name = sim.cutOver(spec.fence(), false);
    sim.operations.computeIfPresent(
        name, (_, each) -> new ObservedStandby.CutOver(each.request(), spec, each.source()));
    sim.damage = FakeInfrastructure.isMissing(spec) ? List.of("it does not exist") : List.of();

    assertThat(sim.awaitEnd(name).startsWith("Succeeded")).isEqualTo(!wrong);
    assertThat(sim.sourceRuns && !sim.fenced).as("the source takes writes").isEqualTo(wrong);
  }
}
