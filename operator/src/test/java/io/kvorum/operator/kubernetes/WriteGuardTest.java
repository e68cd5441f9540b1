package io.kvorum.operator.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.coordination.v1.LeaseBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.fabric8.kubernetes.client.http.HttpClient;
import io.fabric8.kubernetes.client.http.HttpRequest;
import io.fabric8.kubernetes.client.server.mock.EnableKubernetesMockClient;
import io.kvorum.crds.Reason;
import io.kvorum.operator.Demo;
import io.kvorum.operator.store.AdminClient;
import io.kvorum.operator.store.MemberEndpoint;
import io.kvorum.operator.store.SeenRevisions;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

@EnableKubernetesMockClient(https = false, crud = true)
final class WriteGuardTest {
  @SuppressWarnings("NullAway.Init") // The extension fills it in.
  private KubernetesClient client;

  @Test
  void write_needsSyncedCachesAndARecentRenewal() {
    var nanos = new AtomicLong();
    var guard = new WriteGuard(client, Duration.ofNanos(15), nanos::get);
    var lease =
        guard
            .client()
            .resource(new LeaseBuilder().withNewMetadata().withName("lease").endMetadata().build());
    Pod pod = client.resource(Demo.pod(Demo.settings(""))).create();
    guard.openWhile(() -> true);
    requireClosed(guard, pod);

    lease.create();
    guard.client().resource(pod).update();

    nanos.set(15);
    assertThatThrownBy(lease::create).isInstanceOf(KubernetesClientException.class);
    requireClosed(guard, pod);

    lease.update();
    guard.check();
    guard.close();
    requireClosed(guard, pod);
  }

  private static void requireClosed(WriteGuard guard, Pod pod) {
    var resource = guard.client().pods().inNamespace("default").resource(pod);
    assertThat(resource.get()).isNotNull();
    HttpClient http = guard.client().getHttpClient();
    HttpRequest post =
        http.newHttpRequestBuilder()
            .uri(guard.client().getMasterUrl() + "api/v1/namespaces/default/pods")
            .post("application/json", guard.client().getKubernetesSerialization().asJson(pod))
            .build();
    try (var stores = new AdminClient(new SeenRevisions(), guard::check)) {
      for (Runnable write :
          List.<Runnable>of(
              resource::create,
              resource::update,
              resource::updateStatus,
              resource::delete,
              () -> resource.withGracePeriod(1).delete(),
              () -> resource.patch(KubernetesClients.patch(PatchType.SERVER_SIDE_APPLY)),
              () ->
                  new EventRecorder(guard.client(), "test").record(pod, true, Reason.DATA_LOST, ""),
              () -> http.sendAsync(post, String.class).join(),
              () -> http.consumeBytes(post, (_, body) -> body.consume()).join(),
              () -> http.newBuilder().tag("derived").build().sendAsync(post, String.class).join(),
              () -> stores.remove(new MemberEndpoint("127.0.0.1", 1, "", null), "1"))) {
        assertThatThrownBy(write::run).isInstanceOf(WriteGuard.ClosedException.class);
      }
    }
  }
}
