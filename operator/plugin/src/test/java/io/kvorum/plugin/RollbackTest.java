package io.kvorum.plugin;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.core.JsonPointer;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaimBuilder;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodSpec;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.kvorum.crds.Api;
import io.kvorum.crds.StoreCluster;
import io.kvorum.operator.standby.SourceObjects;
import io.kvorum.testkit.Golden;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Runs rollbacks in a model of Kubernetes, which fails the test if etcd starts beside a member of
/// the StoreCluster, or without its last write, or if its Pod template changes. Edits are lines of
/// `JSON pointer = YAML`.
final class RollbackTest {
  private static final KubernetesSerialization YAML = new KubernetesSerialization();
  private static final String ETCD = "/set/spec/template/spec/containers/0";
  private static final String AFTER_CUT_OVER =
      """
      flags: {service: etcd, accept: [], etcdutl: etcdutl}
      claims: [data-etcd-0, data-etcd-1, data-etcd-2]
      size: 1000
      directory: etcd
      store: {metadata: {name: store, namespace: prod, generation: 1}, spec: {replicas: 3, version: '1'}, status: {leader: store-1}}
      leader: {metadata: {name: store-1, namespace: prod}, spec: {containers: [{name: store, image: kvorum, args: [--listen-admin-urls=https://0.0.0.0:2382]}]}}
      service:
        metadata: {name: etcd, annotations: {kvorum.io/former-selector: '{"tier":"db"}', kvorum.io/former-ports: '{"2379":"client"}'}}
        spec: {selector: {kvorum.io/cluster: store}, ports: [{port: 2380, targetPort: peer}, {port: 2379, targetPort: 2379}]}
      peers: {metadata: {name: peers}, spec: {selector: {app: etcd}, publishNotReadyAddresses: true}}
      set:
        metadata: {name: etcd, generation: 1}
        spec:
          replicas: 0
          serviceName: peers
          podManagementPolicy: Parallel
          selector: {matchLabels: {app: etcd}}
          volumeClaimTemplates: [{metadata: {name: data}}]
          template:
            metadata: {labels: {app: etcd, tier: db}}
            spec:
              containers:
                - name: etcd
                  image: bitnami/etcd:3.5.21
                  readinessProbe: {exec: {command: [/opt/bitnami/scripts/etcd/healthcheck.sh]}}
                  volumeMounts: [{name: data, mountPath: /data/}]
                  env:
                    - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
                    - {name: ETCD_DATA_DIR, value: /data/etcd}
                    - {name: ETCD_INITIAL_ADVERTISE_PEER_URLS, value: 'http://$(POD).peers:2380'}
      """;

  @Test
  void cases() throws Exception {
    Golden.script(
        Path.of("src/test/resources/rollback.txt"),
        each -> {
          var world = new World(each.input().replaceAll("(?m)^/etcd", ETCD));
          String error = world.run();
          if (error.isEmpty()) {
            return world.describe();
          }
          assertThat(world.isFenced).as("fenced before: %s", error).isFalse();
          return "error: " + error + "\n";
        });
  }

  @Test
  void pods_runWhereAndAsEtcdDoes() throws Exception {
    var world =
        new World(
            """
            /set/spec/template/spec/securityContext/fsGroup = 1001
            /set/spec/template/spec/nodeName = a
            /set/spec/template/spec/nodeSelector/disk = fast
            /set/spec/template/spec/tolerations = [{key: storage}]
            /set/spec/template/spec/imagePullSecrets = [{name: registry}]
            /set/spec/template/spec/affinity = {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {}}, podAntiAffinity: {}}
            %1$s/securityContext/runAsUser = 1001
            %1$s/volumeMounts/0/subPath = restored-19690101-000000
            """
                .formatted(ETCD));
    assertThat(world.run()).isEmpty();
    Golden.file(
        Path.of("src/test/resources/rollback-pod.yaml"),
        YAML.asYaml(world.restorePods.getLast()) + YAML.asYaml(world.lastPods.getLast()));
  }

  /// A sync scales etcd up, and drops a `subPath` that is not in its chart.
  @ParameterizedTest
  @ValueSource(strings = {"", "restored-19690101-000000"})
  void syncAtAnyCall_neverLetsClientsReachOldData(String subPath) throws Exception {
    for (int call = 1; call <= callsOfARun() + 1; call++) {
      var world = new World(ETCD + "/volumeMounts/0/subPath = '%s'".formatted(subPath));
      world.syncingCall = call;
      String error = world.run();
      if (error.isEmpty()) {
        world.sync();
      } else if (world.all.at("/store/spec/replicas").asInt() > 0) {
        assertThat(world.run()).contains("must be scaled to 0");
        world.edit("/set/spec/replicas = 0");
      }

      assertThat(world.run()).as("after call %d", call).isEmpty();

      assertThat(world.dataOfEtcd()).isEqualTo(world.revision);
    }
  }

  /// That version has stopped the cluster. It may have started etcd, and a sync may have followed.
  @ParameterizedTest
  @CsvSource({"0,'',''", "3,restored-19690101-000000,''", "3,'',must be scaled to 0"})
  void rollbackOfVersion010_isFinishedSoThatASyncIsSafe(int replicas, String subPath, String error)
      throws Exception {
    var world =
        new World(
            """
            /store/metadata/annotations = {kvorum.io/rollback: restored-19690101-000000@1/etcd}
            /store/spec/replicas = 0
            /set/spec/replicas = %d
            %s/volumeMounts/0/subPath = '%s'
            """
                .formatted(replicas, ETCD, subPath));
    world.isRunning = false;
    world.copies.put("/data/restored-19690101-000000/etcd", world.revision);
    if (!error.isEmpty()) {
      assertThat(world.run()).contains(error);
      world.edit("/set/spec/replicas = 0");
    }

    assertThat(world.run()).isEmpty();
    world.sync();

    assertThat(world.dataOfEtcd()).isEqualTo(world.revision);
  }

  /// The members' image may be too old to have the commands.
  @Test
  void ctl_isAsNewAsThePlugin_andRunsAsRootIfEtcdsUserIsUnknown() throws Exception {
    var world =
        new World(
            "/leader/spec/containers = [{image: 'mirror:5000/kvorum:0.1.0', args: [--listen-admin-urls=https://0.0.0.0:2382]}]");
    world.failingCall = callsOfARun() - 8;
    assertThat(world.run()).isEqualTo("killed");
    assertThat(world.isRunning).isFalse();

    assertThat(world.run()).isEmpty();

    Container replace = world.lastPods.getFirst().getSpec().getContainers().getFirst();
    assertThat(replace.getImage()).isEqualTo("mirror:5000/kvorum:" + Api.STORE_VERSION);
    assertThat(replace.getSecurityContext().getRunAsUser()).isZero();
  }

  @Test
  void killedAtAnyCall_finishesWhenItIsRunAgain() throws Exception {
    for (int call = 1; call <= callsOfARun(); call++) {
      World world = killedAt(call);
      assertThat(world.run()).as("after call %d", call).isEmpty();
      assertThat(world.all.at("/set/spec/replicas").asInt()).isEqualTo(3);
      assertThat(world.all.at("/service/spec/selector/tier").asText()).isEqualTo("db");
    }
  }

  /// A run that was only suspended would take them for its own, and start etcd from a directory
  /// that was never filled.
  @Test
  void podsThatRestore_haveOtherNamesInEachRun() throws Exception {
    var world = new World("");
    world.editBehindFence = "/users = 2";
    assertThat(world.run()).isNotEmpty();
    List<String> first = world.restorePods.stream().map(PluginClient::name).toList();

    assertThat(world.run()).isEmpty();

    assertThat(world.restorePods.stream().map(PluginClient::name))
        .doesNotContainAnyElementsOf(first);
  }

  /// The owner gives up, and the cluster takes a write. Later it runs or hibernates.
  @Test
  void copyThatIsOutdated_isNeverStarted() throws Exception {
    for (int call = 1; call <= callsOfARun(); call++) {
      for (int replicas : List.of(0, 3)) {
        World world = killedAt(call);
        if (world.all.at("/set/spec/replicas").asInt() == 0) {
          boolean etcdMayHaveRun =
              world.all.at("/store/metadata/annotations").has("kvorum.io/rollback-replacing");
          world.isFenced = false;
          world.revision++;
          world.isRunning = replicas > 0;
          world.edit(
              "/store/spec/replicas = %d\n/store/metadata/generation = 9".formatted(replicas));
          assertThat(world.run().isEmpty()).isEqualTo(replicas > 0 && !etcdMayHaveRun);
        }
      }
    }
  }

  @Test
  void afterASuccess_etcdIsNeverSetBack() throws Exception {
    Map<String, String> errors =
        Map.of(
            "/set/spec/replicas = 0",
            "has stopped since",
            "/set/spec/replicas = 0\n/store/metadata/generation = 9",
            "may be back already");
    for (var each : errors.entrySet()) {
      var world = new World("");
      assertThat(world.run()).isEmpty();
      world.edit(each.getKey());
      assertThat(world.run()).contains(each.getValue());
    }
  }

  @Test
  void changeDuringTheRestore_leavesTheClusterRunning() throws Exception {
    for (String edit :
        List.of("/users = 2", "/set/metadata/generation = 2", "/store/metadata/generation = 2")) {
      var world = new World("");
      world.editBehindFence = edit;
      assertThat(world.run()).isNotEmpty();
      assertThat(world.output.toString()).contains("may be fenced");
      assertThat(world.all.at("/store/spec/replicas").asInt()).isEqualTo(3);
      assertThat(world.all.at("/service/spec/selector").has("tier")).isFalse();
    }
  }

  private static int callsOfARun() throws InterruptedException {
    var world = new World("");
    assertThat(world.run()).isEmpty();
    return world.calls;
  }

  private static World killedAt(int call) throws InterruptedException {
    var world = new World("");
    world.failingCall = call;
    assertThat(world.run()).isEqualTo("killed");
    return world;
  }

  private static final class World implements Rollback.Calls {
    final ObjectNode all = YAML.unmarshal(AFTER_CUT_OVER, ObjectNode.class);
    final StringWriter output = new StringWriter();

    /// The revision of the data in each restored directory. Any other has old data.
    final Map<String, Integer> copies = new HashMap<>();

    final Set<String> blocked = new HashSet<>();
    final Set<String> pods = new HashSet<>();

    Instant now = Instant.EPOCH;
    List<Pod> lastPods = List.of();
    List<Pod> restorePods = List.of();
    String editBehindFence = "";
    boolean isFenced;
    boolean isRunning = true;
    int revision;
    int calls;
    int failingCall;
    int syncingCall;

    World(String edits) {
      edit(edits);
    }

    void edit(String edits) {
      edits
          .lines()
          .map(line -> line.split(" = ", 2))
          .forEach(parts ->
              set(all, parts[0], YAML.unmarshal("v: " + parts[1], ObjectNode.class).get("v")));
    }

    private static void set(ObjectNode root, String path, JsonNode value) {
      JsonPointer pointer = JsonPointer.compile(path);
      root.withObject(pointer.head()).set(pointer.last().getMatchingProperty(), value);
    }

    /// Returns the error, or nothing.
    String run() throws InterruptedException {
      now = now.plusSeconds(1);
      var objects =
          new SourceObjects(
              "prod",
              read("set", StatefulSet.class),
              all.path("claims")
                  .valueStream()
                  .map(name ->
                      new PersistentVolumeClaimBuilder()
                          .withNewMetadata()
                          .withName(name.asText())
                          .endMetadata()
                          .build())
                  .toList(),
              List.of(read("service", Service.class), read("peers", Service.class)),
              Stream.of("leader", "pod")
                  .filter(name -> isRunning && all.has(name))
                  .map(name -> read(name, Pod.class))
                  .toList(),
              Map.of());
      try {
        var rules =
            new RollbackRules(
                read("flags", RollbackRules.Request.class),
                read("store", StoreCluster.class),
                objects);
        new Rollback(this, new PrintWriter(output)).perform(rules.plan(now));
        return "";
      } catch (PluginException e) {
        return String.valueOf(e.getMessage());
      }
    }

    private <T> T read(String name, Class<T> type) {
      return YAML.convertValue(all.get(name), type);
    }

    String describe() {
      return "%d members, data in %s\n%s"
          .formatted(
              all.at("/set/spec/replicas").asInt(),
              new TreeSet<>(copies.keySet()),
              Stream.of("service", "peers")
                  .map(name ->
                      "%s: %s %s\n"
                          .formatted(
                              name,
                              all.get(name).at("/spec/selector"),
                              all.get(name).findValuesAsText("targetPort")))
                  .collect(Collectors.joining()));
    }

    /// Clients write whenever they can.
    private void call() {
      revision += isRunning && !isFenced ? 1 : 0;
      if (++calls == failingCall) {
        throw new PluginException("killed");
      }
      if (calls == syncingCall) {
        sync();
      }
    }

    void sync() {
      edit(
          "/set/spec/replicas = 3\n%s/volumeMounts/0/subPath = ''\n/set/metadata/generation = %d"
              .formatted(ETCD, all.at("/set/metadata/generation").asInt() + 1));
      checkEtcd();
    }

    /// Null if it is the old data.
    @Nullable Integer dataOfEtcd() {
      assertThat(blocked).doesNotContain(dataDirectory());
      return copies.get(dataDirectory());
    }

    private String dataDirectory() {
      String subPath = all.at(ETCD + "/volumeMounts/0/subPath").asText();
      return Path.of("/data", subPath, all.path("directory").asText()).toString();
    }

    /// Until the clients are handed over, etcd may run on its old data, behind its fence.
    private void checkEtcd() {
      boolean hasClients = !all.at("/service/spec/selector").has("kvorum.io/cluster");
      if (all.at("/set/spec/replicas").asInt() > 0
          && !blocked.contains(dataDirectory())
          && (hasClients || copies.containsKey(dataDirectory()))) {
        assertThat(isRunning).as("both sides run").isFalse();
        assertThat(dataOfEtcd()).isEqualTo(revision);
      }
    }

    @Override
    public void patch(RollbackPlan.Patch patch, boolean isDryRun) {
      call();
      String name =
          switch (patch.object()) {
            case StatefulSet _ -> "set";
            case StoreCluster _ -> "store";
            default -> PluginClient.name(patch.object()).replace("etcd", "service");
          };
      var before = (ObjectNode) all.get(name);
      ObjectNode after = before.deepCopy();
      for (JsonNode edit : YAML.convertValue(patch.edits(), JsonNode.class)) {
        String path = edit.path("path").asText();
        if (edit.path("op").asText().equals("add")) {
          assertThat(after.at(JsonPointer.compile(path).head()).isObject()).as(path).isTrue();
          set(after, path, edit.path("value"));
        } else if (!after.at(path).asText().equals(edit.path("value").asText())) {
          throw new PluginException("the object has changed");
        }
      }
      if (!isDryRun && !after.equals(before)) {
        if (!after.get("spec").equals(before.get("spec"))) {
          after
              .withObject("/metadata")
              .put("generation", before.at("/metadata/generation").asInt() + 1);
        }
        all.set(name, after);
        assertThat(after.at("/spec/template")).isEqualTo(before.at("/spec/template"));
        checkEtcd();
      }
      call();
    }

    @Override
    public void run(List<Pod> next) {
      call();
      assertThat(pods.add(PluginClient.name(next.getFirst()))).as("the name is free").isTrue();
      lastPods = next;
      PodSpec spec = next.getFirst().getSpec();
      Stream.concat(spec.getInitContainers().stream(), spec.getContainers().stream())
          .forEach(each -> execute(each.getCommand()));
      call();
    }

    private void execute(List<String> words) {
      switch (words.get(2)) {
        case "fence" -> {
          isFenced = true;
          restorePods = lastPods;
          edit(editBehindFence);
        }
        case "block-data" -> {
          if (!words.contains("--dry-run")) {
            blocked.add(words.get(3));
          }
        }
        case "restore" -> {
          if (!words.get(4).contains("/tmp/")) {
            assertThat(copies.put(words.get(4).replace("--data-dir=", ""), revision)).isNull();
          }
        }
        case "replace-data" -> {
          Integer data =
              words.contains("--link") ? copies.get(words.get(4)) : copies.remove(words.get(4));
          if (data != null) {
            copies.put(words.get(3), data);
          } else if (!copies.containsKey(words.get(3))) {
            throw new PluginException("there is no restored data");
          }
          blocked.remove(words.get(3));
          checkEtcd();
        }
        default -> {}
      }
    }

    @Override
    public String log(Pod pod, String container) {
      call();
      return container.equals(RollbackPods.SIZE)
          ? "{\"totalSize\":%s}".formatted(all.get("size"))
          : "AuthRevision: " + all.path("users").asInt();
    }

    @Override
    public void deletePods() {
      call();
      pods.clear();
    }

    @Override
    public void awaitStoreStopped() {
      call();
      assertThat(all.at("/store/spec/replicas").asInt()).isZero();
      isRunning = false;
    }

    @Override
    public void awaitEtcdReady(int replicas) {
      call();
      assertThat(all.at("/set/spec/replicas").asInt()).isEqualTo(replicas);
    }
  }
}
