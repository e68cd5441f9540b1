package io.kvorum.operator;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.HasMetadata;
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
import io.kvorum.operator.model.ObservedState.BootstrapState;
import io.kvorum.operator.objects.ClusterObjects;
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

/// The whole operator beside objects that are too large for its caches.
final class LargeObjectsTest {
  private static final Duration BOUND = Duration.ofMinutes(1);
  private static final Map<String, String> LARGE = Map.of("a", "x".repeat(70_000));

  @AutoClose private final CrudServer server = new CrudServer();
  @AutoClose private final KubernetesClient client = server.createClient();

  @Test
  void largeObjects_areServed_butNotKept() throws InterruptedException {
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
    ConfigMap map = ClusterObjects.bootstrapState(settings, BootstrapState.NEW);
    map.setData(LARGE);
    client.resource(map).create();
    var user = new StoreUser();
    user.getMetadata().setName("app");
    user.setSpec(
        Defaults.apply(
            Map.of(
                "clusterRef",
                Map.of("name", "other"),
                "secretMetadata",
                Map.of("annotations", LARGE)),
            StoreUserSpec.class));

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

      assertThat(cached(operator)).hasSizeGreaterThan(3).allMatch(length -> length < 1000);
      assertThat(client.resource(user).get().getSpec()).isEqualTo(user.getSpec());
      assertThat(client.resource(cluster).get().getMetadata().getAnnotations()).isEqualTo(LARGE);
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

  private List<Integer> cached(Operator operator) {
    var lengths = new ArrayList<Integer>();
    for (Object each : operator.getRegisteredControllers()) {
      for (Object source : ((Controller<?>) each).getEventSourceManager().allEventSources()) {
        if (source instanceof ManagedInformerEventSource<?, ?, ?> informer) {
          informer.list().forEach(object -> lengths.add(json(object).length()));
        }
      }
    }
    return lengths;
  }

  private String json(HasMetadata object) {
    return client.getKubernetesSerialization().asJson(object);
  }
}
