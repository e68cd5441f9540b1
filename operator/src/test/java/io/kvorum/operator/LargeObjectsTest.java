package io.kvorum.operator;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.Node;
import io.fabric8.kubernetes.api.model.NodeBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.dsl.base.CustomResourceDefinitionContext;
import io.javaoperatorsdk.operator.Operator;
import io.javaoperatorsdk.operator.processing.Controller;
import io.javaoperatorsdk.operator.processing.event.source.informer.ManagedInformerEventSource;
import io.kvorum.crds.Defaults;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreMember;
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
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/// The whole operator beside objects with large parts that it does not read.
final class LargeObjectsTest {
  private static final Duration BOUND = Duration.ofMinutes(1);
  private static final Map<String, String> LARGE = Map.of("a", "x".repeat(70_000));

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
      Await.until(
          "the member is reported",
          BOUND,
          () -> json(client.resource(cluster).get()).contains("\"demo-1\""));
      Await.until(
          "the user is reported",
          BOUND,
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
        .filteredOn(path -> path.matches(".*/v1(beta1)?/(?!nodes)\\w+\\?(?!.*watch=true).*"))
        .isNotEmpty()
        .allMatch(path -> path.contains("limit="));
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
    var lengths = new ArrayList<Integer>();
    for (Object each : operator.getRegisteredControllers()) {
      for (Object source : ((Controller<?>) each).getEventSourceManager().allEventSources()) {
        if (source instanceof ManagedInformerEventSource<?, ?, ?> informer) {
          informer
              .list()
              .filter(object -> object instanceof StoreUser || object instanceof Node)
              .forEach(object -> lengths.add(json(object).length()));
        }
      }
    }
    return lengths;
  }

  private String json(HasMetadata object) {
    return client.getKubernetesSerialization().asJson(object);
  }
}
