package io.kvorum.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.Node;
import io.fabric8.kubernetes.api.model.NodeBuilder;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.javaoperatorsdk.operator.Operator;
import io.javaoperatorsdk.operator.api.reconciler.Context;
import io.javaoperatorsdk.operator.api.reconciler.EventSourceContext;
import io.javaoperatorsdk.operator.api.reconciler.Reconciler;
import io.javaoperatorsdk.operator.api.reconciler.UpdateControl;
import io.javaoperatorsdk.operator.processing.event.source.EventSource;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreMember;
import io.kvorum.operator.CrudServer;
import io.kvorum.operator.Demo;
import io.kvorum.operator.objects.ClusterSettings;
import io.kvorum.testkit.Await;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/// The operator's own writes do not outlast what the watch knows, and changes trigger passes.
final class InformersTest {
  private static final Duration BOUND = Duration.ofMinutes(1);

  private final ClusterSettings settings = Demo.settings("");

  @AutoClose private final CrudServer server = new CrudServer();
  @AutoClose private final KubernetesClient client = server.createClient();

  /// A watch that has to list again never reports such a Pod, so nobody would create it again.
  @Test
  void podThatWasCreatedAndDeletedUnseen_isNotListed() {
    run(informers -> {
      Pod pod = Demo.pod(settings);
      pod.getMetadata().setResourceVersion("1000");
      informers.wrote(pod);
      assertThat(informers.get(Pod.class, "default", pod.getMetadata().getName())).isPresent();

      assertThat(pods(informers)).isEmpty();
    });
  }

  @Test
  void lateAnswerToAWrite_hidesNoLaterChange() {
    run(informers -> {
      Pod answer = client.resource(Demo.pod(settings)).create();
      Pod later = client.resource(answer).get();
      later.getSpec().setNodeName("a");
      client.resource(later).update();
      Await.until("the watch has the change", BOUND, () -> hasNode(informers));

      informers.wrote(answer);

      assertThat(hasNode(informers)).isTrue();
      assertThat(informers.get(Pod.class, "default", answer.getMetadata().getName()))
          .map(pod -> pod.getSpec().getNodeName())
          .contains("a");
    });
  }

  /// That happens just after the CRD has got the field.
  @Test
  void fieldThatTheWatchHasDropped_comesFromTheApiServersCopy_untilTheNextVersion() {
    run(informers -> {
      StoreMember watched = client.resource(member("serial: 1")).inNamespace("default").create();
      Await.until("the watch has the member", BOUND, () -> !members(informers).isEmpty());
      StoreMember stored = member("serial: 1, observed: {removalCause: ScaleDown}");
      stored.setMetadata(watched.getMetadata());

      informers.wrote(stored);

      assertThat(members(informers)).containsExactly(stored);
      assertThat(informers.get(StoreMember.class, "default", "demo-1")).contains(stored);
      StoreMember next = client.resource(member("serial: 2")).inNamespace("default").update();
      Await.until("the next version counts", BOUND, () -> members(informers).contains(next));
    });
  }

  @Test
  void cordon_triggersTheClusterOnThatNode() {
    Node node =
        client
            .resource(new NodeBuilder().withNewMetadata().withName("a").endMetadata().build())
            .create();
    Pod pod = Demo.pod(settings);
    pod.getSpec().setNodeName("a");
    client.resource(pod).create();
    client.resource(Demo.cluster("")).create();
    var informers = new Informers(true);
    var seen = new ConcurrentLinkedQueue<Node>();

    run(
        new Idle(informers, () -> seen.addAll(informers.nodes())),
        _ -> {
          Await.until("the first pass", BOUND, () -> !seen.isEmpty());
          client.resource(node.edit().withNewSpec().withUnschedulable().endSpec().build()).update();

          Await.until(
              "a pass sees the cordon",
              BOUND,
              () -> seen.stream().anyMatch(each -> each.getSpec() != null));
        });
  }

  private static StoreMember member(String fields) {
    return Serialization.unmarshal(
        "metadata: {name: demo-1}\nspec: {clusterRef: {name: demo}, %s}".formatted(fields),
        StoreMember.class);
  }

  private List<StoreMember> members(Informers informers) {
    return informers.list(StoreMember.class, settings.naming());
  }

  private boolean hasNode(Informers informers) {
    return pods(informers).stream().anyMatch(pod -> "a".equals(pod.getSpec().getNodeName()));
  }

  private List<Pod> pods(Informers informers) {
    return informers.list(Pod.class, settings.naming());
  }

  private void run(Consumer<Informers> test) {
    run(new Idle(new Informers(false), () -> {}), test);
  }

  private void run(Idle reconciler, Consumer<Informers> test) {
    var operator = new Operator(overrider -> overrider.withKubernetesClient(client));
    operator.register(reconciler);
    operator.start();
    try {
      test.accept(reconciler.informers());
    } finally {
      operator.stop();
    }
  }

  private record Idle(Informers informers, Runnable onPass) implements Reconciler<StoreCluster> {
    @Override
    public List<EventSource<?, StoreCluster>> prepareEventSources(
        EventSourceContext<StoreCluster> context) {
      return informers.start(context);
    }

    @Override
    public UpdateControl<StoreCluster> reconcile(
        StoreCluster cluster, Context<StoreCluster> context) {
      onPass.run();
      return UpdateControl.noUpdate();
    }
  }
}
