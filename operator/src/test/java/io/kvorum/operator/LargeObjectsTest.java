package io.kvorum.operator;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.Node;
import io.fabric8.kubernetes.api.model.NodeBuilder;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.fabric8.kubernetes.api.model.policy.v1.PodDisruptionBudget;
import io.fabric8.kubernetes.client.CustomResource;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.dsl.base.CustomResourceDefinitionContext;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.javaoperatorsdk.operator.Operator;
import io.javaoperatorsdk.operator.processing.Controller;
import io.javaoperatorsdk.operator.processing.event.source.informer.ManagedInformerEventSource;
import io.kvorum.crds.Api;
import io.kvorum.crds.Defaults;
import io.kvorum.crds.StoreBackup;
import io.kvorum.crds.StoreBackupSchedule;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreMember;
import io.kvorum.crds.StoreOperation;
import io.kvorum.crds.StoreState;
import io.kvorum.crds.StoreUser;
import io.kvorum.crds.StoreUserSpec;
import io.kvorum.operator.cluster.status.OperatorMetrics;
import io.kvorum.operator.objects.ClusterSettings;
import io.kvorum.operator.objects.PodPolicy;
import io.kvorum.testkit.Await;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// The whole operator beside objects with large parts that it does not read.
final class LargeObjectsTest {
  private static final Duration BOUND = Duration.ofMinutes(1);
  private static final Map<String, String> LARGE = Map.of("a", "x".repeat(70_000));

  private static final String JOB = "job: {podTemplate: {metadata: {annotations: {a: LARGE}}}}";
  private static final String BACKUP =
      "clusterRef: {name: none}, destination: {volume: {claimName: a}}, " + JOB;

  /// What can be large in each kind, besides the metadata. A StoreCluster's spec is kept whole.
  private static final Map<Class<? extends HasMetadata>, String> LARGE_PARTS =
      Map.ofEntries(
          Map.entry(ConfigMap.class, "data: {a: LARGE, MANY: a}\nbinaryData: {b: LARGE}"),
          Map.entry(Pod.class, "spec: {containers: [{args: [LARGE]}]}\nstatus: {message: LARGE}"),
          Map.entry(PersistentVolumeClaim.class, "spec: {selector: {matchLabels: {MANY: a}}}"),
          Map.entry(Service.class, "spec: {selector: {MANY: a}}"),
          Map.entry(PodDisruptionBudget.class, "spec: {selector: {matchLabels: {MANY: a}}}"),
          Map.entry(Job.class, "spec: {template: {spec: {containers: [{args: [LARGE]}]}}}"),
          Map.entry(Node.class, "status: {images: [{names: [LARGE]}]}"),
          Map.entry(StoreCluster.class, "spec: {paused: true}"),
          Map.entry(StoreMember.class, "spec: {clusterRef: {name: none}, peerURL: LARGE}"),
          Map.entry(StoreState.class, "spec: {ownerUID: u, data: {a: LARGE}}"),
          Map.entry(
              StoreOperation.class,
              "spec: {clusterRef: {name: none}, type: Restore, restore: {%s}}".formatted(JOB)),
          Map.entry(
              StoreUser.class,
              "spec: {clusterRef: {name: none}, permissions: [{prefix: LARGE}], credentials: {type: Password, rotation: 0, overlap: 1h}}"),
          Map.entry(StoreBackup.class, "spec: {%s}".formatted(BACKUP)),
          Map.entry(
              StoreBackupSchedule.class, "spec: {schedule: '0 0 29 2 *', %s}".formatted(BACKUP)));

  @AutoClose private final CrudServer server = new CrudServer();
  @AutoClose private final KubernetesClient client = server.createClient();

  @Test
  void unreadParts_areNotCached_andSurviveTheOperatorsWrites() throws InterruptedException {
    server.expectCustomResource(
        CustomResourceDefinitionContext.fromCustomResourceType(StoreCluster.class));
    server.expectCustomResource(
        CustomResourceDefinitionContext.fromCustomResourceType(StoreUser.class));
    StoreCluster cluster = Demo.cluster("paused: true");
    cluster.getMetadata().setAnnotations(LARGE);
    var settings = ClusterSettings.of(client.resource(cluster).create(), PodPolicy.DEFAULT);
    StoreMember member = Demo.member(settings);
    member.getMetadata().setAnnotations(LARGE);
    client.resource(member).create();
    client
        .resource(
            new NodeBuilder()
                .withNewMetadata()
                .withName("a")
                .withAnnotations(LARGE)
                .endMetadata()
                .withNewStatus()
                .addNewImage()
                .withNames("x".repeat(70_000))
                .endImage()
                .endStatus()
                .build())
        .create();
    var user = new StoreUser();
    user.getMetadata().setName("app");
    user.getMetadata().setAnnotations(LARGE);
    user.getMetadata().setLabels(LARGE);
    user.setSpec(
        Defaults.apply(Map.of("clusterRef", Map.of("name", "other")), StoreUserSpec.class));

    Operator operator =
        ClusterReconcilerTest.start(client, new OperatorMetrics(InstantSource.system()));
    try {
      client.resource(user).create();
      SdkTimers.skipUntil(
          operator,
          "the member is reported",
          () -> json(client.resource(cluster).get()).contains("\"demo-1\""));
      SdkTimers.skipUntil(
          operator,
          "the user is reported",
          () -> json(client.resource(user).get()).contains("ClusterNotFound"));

      assertThat(cachedUsersAndNodes(operator)).hasSize(3).allMatch(length -> length < 5_000);
      for (HasMetadata each : List.<HasMetadata>of(cluster, member, user)) {
        assertThat(client.resource(each).get().getMetadata().getAnnotations())
            .containsAllEntriesOf(LARGE);
      }
    } finally {
      operator.stop();
    }
    var paths = new ArrayList<String>();
    for (int left = server.getRequestCount(); left > 0; left--) {
      paths.add(server.takeRequest().getPath());
    }
    assertThat(paths)
        .filteredOn(path -> path.matches(".*/v1(beta1)?/\\w+\\?(?!.*watch=true).*"))
        .isNotEmpty()
        .allMatch(path -> path.contains("limit="));
  }

  /// Every kind that an informer watches has a large object, first in a list and then in an event.
  @ParameterizedTest
  @ValueSource(strings = {"", "a", "a,b"})
  @Tag("slow")
  void largeObjectsOfEveryKind_areCachedSmall(String namespaces) {
    LARGE_PARTS.keySet().stream()
        .filter(CustomResource.class::isAssignableFrom)
        .forEach(type ->
            server.expectCustomResource(
                new CustomResourceDefinitionContext.Builder()
                    .withGroup(Api.GROUP)
                    .withVersion(Api.VERSION)
                    .withKind(HasMetadata.getKind(type))
                    .withPlural(HasMetadata.getPlural(type))
                    .withScope("Namespaced")
                    .withStatusSubresource(true)
                    .build()));
    createLargeObjects("listed");
    Operator operator =
        ClusterReconcilerTest.start(
            client,
            new OperatorMetrics(InstantSource.system()),
            namespaces.isEmpty() ? new String[0] : new String[] {"--namespaces=" + namespaces});
    try {
      createLargeObjects("watched");
      for (ManagedInformerEventSource<?, ?, ?> informer : informers(operator)) {
        Class<?> type = informer.resourceType();
        assertThat(LARGE_PARTS.keySet()).anyMatch(type::equals);
        Supplier<List<String>> cached =
            () ->
                informer
                    .list(each -> each.getMetadata().getName().matches("listed|watched"))
                    .map(this::json)
                    .toList();
        Await.until(type + " is cached", BOUND, () -> cached.get().size() == 2);
        assertThat(cached.get()).map(String::length).as("%s", type).allMatch(size -> size < 10_000);
      }
    } finally {
      operator.stop();
    }
  }

  private void createLargeObjects(String name) {
    String many =
        IntStream.range(0, 250)
            .mapToObj(number -> "\"kvorum.io/many-%0150d\":\"a\"".formatted(number))
            .collect(Collectors.joining(","));
    LARGE_PARTS.forEach((type, parts) -> {
      String yaml =
          """
          metadata:
            name: %s
            labels: {kvorum.io/cluster: none, kvorum.io/job-of: none, kvorum.io/schedule: none, MANY: a}
            annotations: {a: LARGE, kvorum.io/saved-status: '{"%1$s": {"phase": "Failed", "member": "LARGE"}}'}
            ownerReferences: [{apiVersion: v1, kind: Pod, uid: u, name: LARGE}]
            finalizers: [LARGE]
          %s
          """
              .formatted(name, parts);
      // YAML's parser would take seconds for the large parts.
      String json =
          Serialization.asJson(Serialization.unmarshal(yaml, JsonNode.class))
              .replace("\"MANY\":\"a\"", many)
              .replace("LARGE", "x".repeat(100_000));
      HasMetadata object = client.getKubernetesSerialization().unmarshal(json, type);
      object.getMetadata().setNamespace(type == Node.class ? null : "a");
      if (type == Node.class) {
        // Only administrators and kubelets write Nodes, and the scheduling rules read any label.
        object.getMetadata().setLabels(Map.of());
      }
      client.resource(object).create();
    });
  }

  @Test
  void largePodOfAMember_isReadWhole() {
    server.expectCustomResource(
        CustomResourceDefinitionContext.fromCustomResourceType(StoreCluster.class));
    StoreCluster cluster = client.resource(Demo.cluster("paused: true")).create();
    var settings = ClusterSettings.of(cluster, PodPolicy.DEFAULT);
    client.resource(Demo.member(settings)).create();
    Pod pod = Demo.pod(settings);
    // No node has so long a name. It shows in the status what the operator has read.
    pod.getSpec().setNodeName("n".repeat(100_000));
    client.resource(pod).create();

    Operator operator =
        ClusterReconcilerTest.start(client, new OperatorMetrics(InstantSource.system()));
    try {
      SdkTimers.skipUntil(
          operator,
          "the member's node is reported",
          () -> json(client.resource(cluster).get()).contains(pod.getSpec().getNodeName()));
    } finally {
      operator.stop();
    }
  }

  /// With one store for both, each informer's list would delete the other's objects.
  @Test
  void severalNamespaces_keepEachOthersObjects() {
    server.expectCustomResource(
        CustomResourceDefinitionContext.fromCustomResourceType(StoreUser.class));
    for (String namespace : List.of("a", "b")) {
      var user = new StoreUser();
      user.getMetadata().setName("app");
      user.setSpec(
          Defaults.apply(Map.of("clusterRef", Map.of("name", "other")), StoreUserSpec.class));
      client.resource(user).inNamespace(namespace).create();
    }
    Operator operator =
        ClusterReconcilerTest.start(
            client, new OperatorMetrics(InstantSource.system()), "--namespaces=a,b");
    try {
      assertThat(cachedUsersAndNodes(operator)).hasSize(4);
    } finally {
      operator.stop();
    }
  }

  private List<Integer> cachedUsersAndNodes(Operator operator) {
    return informers(operator).stream()
        .<HasMetadata>flatMap(informer -> informer.list())
        .filter(object -> object instanceof StoreUser || object instanceof Node)
        .map(object -> json(object).length())
        .toList();
  }

  private static List<ManagedInformerEventSource<?, ?, ?>> informers(Operator operator) {
    var informers = new ArrayList<ManagedInformerEventSource<?, ?, ?>>();
    for (Object each : operator.getRegisteredControllers()) {
      for (Object source : ((Controller<?>) each).getEventSourceManager().allEventSources()) {
        if (source instanceof ManagedInformerEventSource<?, ?, ?> informer) {
          informers.add(informer);
        }
      }
    }
    return informers;
  }

  private String json(HasMetadata object) {
    return client.getKubernetesSerialization().asJson(object);
  }
}
