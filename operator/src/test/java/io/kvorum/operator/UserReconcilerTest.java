package io.kvorum.operator;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.fabric8.kubernetes.client.http.BasicBuilder;
import io.fabric8.kubernetes.client.http.HttpRequest;
import io.fabric8.kubernetes.client.http.Interceptor;
import io.fabric8.kubernetes.client.okhttp.OkHttpClientFactory;
import io.javaoperatorsdk.operator.Operator;
import io.kvorum.crds.Defaults;
import io.kvorum.crds.StoreUser;
import io.kvorum.crds.StoreUserSpec;
import io.kvorum.operator.cluster.status.OperatorMetrics;
import java.time.InstantSource;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/// The threads on which StoreUsers are reconciled.
final class UserReconcilerTest {
  @AutoClose private final CrudServer server = new CrudServer();
  @AutoClose private final KubernetesClient client = server.createClient();

  private void create(String namespace, String name) {
    var user = new StoreUser();
    user.getMetadata().setName(name);
    user.getMetadata().setNamespace(namespace);
    user.setSpec(
        Defaults.apply(Map.of("clusterRef", Map.of("name", namespace)), StoreUserSpec.class));
    client.resource(user).create();
  }

  @Test
  void tenantWhoseCallsHang_hasOnePassAtATime_andDelaysNoOtherTenant() throws Exception {
    var hanging = new LinkedBlockingQueue<Thread>();
    var released = new CompletableFuture<Boolean>();
    var served = new CompletableFuture<Boolean>();
    Interceptor calls =
        new Interceptor() {
          @Override
          public void before(BasicBuilder builder, HttpRequest request, RequestTags tags) {
            if (request.uri().getPath().endsWith("/storeclusters/slow")) {
              hanging.add(Thread.currentThread());
              released.join();
            } else if (request.uri().getPath().endsWith("/storeusers/app/status")) {
              served.complete(true);
            }
          }
        };
    IntStream.range(0, 20).forEach(i -> create("slow", "u" + i));
    try (KubernetesClient own =
        new KubernetesClientBuilder()
            .withConfig(client.getConfiguration())
            .withHttpClientFactory(new OkHttpClientFactory())
            .withHttpClientBuilderConsumer(http -> http.addOrReplaceInterceptor("test", calls))
            .build()) {
      Operator operator =
          ClusterReconcilerTest.start(own, new OperatorMetrics(InstantSource.system()));
      try {
        assertThat(Objects.requireNonNull(hanging.poll(1, TimeUnit.MINUTES)).isVirtual()).isTrue();
        create("other", "app");

        assertThat(served.get(1, TimeUnit.MINUTES)).isTrue();
        assertThat(hanging).isEmpty();
      } finally {
        released.complete(true);
        operator.stop();
      }
    }
  }
}
