package io.kvorum.operator.kubernetes;

import com.fasterxml.jackson.databind.module.SimpleModule;
import com.google.common.reflect.Reflection;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.KubernetesResourceList;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.dsl.MixedOperation;
import io.fabric8.kubernetes.client.dsl.Resource;
import io.fabric8.kubernetes.client.dsl.internal.HasMetadataOperation;
import io.fabric8.kubernetes.client.http.HttpClient;
import io.fabric8.kubernetes.client.http.HttpRequest;
import io.fabric8.kubernetes.client.http.HttpResponse;
import io.fabric8.kubernetes.client.impl.BaseClient;
import io.fabric8.kubernetes.client.impl.KubernetesClientImpl;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Lets the operator write only while its caches are synced and it holds the Lease.
///
/// It sits below the one Kubernetes client that all reconcilers share, and the store's client asks
/// it before each call. A check at the start of a pass would not do: a stop empties the caches
/// under the passes that still run.
public final class WriteGuard {
  /// Ends the pass that tried to write.
  public static final class ClosedException extends IllegalStateException {
    private static final long serialVersionUID = 1L;

    ClosedException(String why) {
      super("the operator may not write: " + why);
    }
  }

  private final KubernetesClient client;
  private final @Nullable Duration lease;
  private final LongSupplier nanos;
  private volatile BooleanSupplier synced = () -> false;
  private volatile long leaseEndNanos;

  /// `lease` is how long a write of the Lease counts. It is null without leader election.
  public WriteGuard(KubernetesClient unguarded, @Nullable Duration lease, LongSupplier nanos) {
    this.lease = lease;
    this.nanos = nanos;
    this.leaseEndNanos = nanos.getAsLong();
    // An interceptor cannot reject a request: if it throws during a retry, the call never ends.
    HttpClient http = unguarded.getHttpClient();
    this.client =
        new KubernetesClientImpl(
            Reflection.newProxy(
                HttpClient.class,
                (_, method, arguments) ->
                    method.getName().equals("sendAsync")
                        ? send(http, (HttpRequest) arguments[0], (Class<?>) arguments[1])
                        : method.invoke(http, arguments)),
            unguarded.getConfiguration(),
            BaseClient.DEFAULT_EXECUTOR_SUPPLIER,
            unguarded.getKubernetesSerialization());
  }

  /// The client whose writes are guarded.
  public KubernetesClient client() {
    return client;
  }

  /// A client for the SDK, whose informers get large objects as [Stubs], and share a [CacheBudget].
  public KubernetesClient newInformerClient() {
    var budget = new CacheBudget(client.getKubernetesSerialization());
    return new KubernetesClientImpl(
        client.getHttpClient(),
        client.getConfiguration(),
        BaseClient.DEFAULT_EXECUTOR_SUPPLIER,
        KubernetesClients.serialization(new SimpleModule().setDeserializerModifier(new Stubs()))) {
      @Override
      public <T extends HasMetadata>
          MixedOperation<T, KubernetesResourceList<T>, Resource<T>> resources(Class<T> type) {
        var plain =
            (HasMetadataOperation<T, KubernetesResourceList<T>, Resource<T>>) super.resources(type);
        return budget.new Resources<>(plain.getOperationContext(), type, plain.getListType());
      }
    };
  }

  public void openWhile(BooleanSupplier cachesAreSynced) {
    synced = cachesAreSynced;
  }

  public void close() {
    synced = () -> false;
  }

  /// Throws [ClosedException] unless the operator may write now.
  public void check() {
    if (!synced.getAsBoolean()) {
      throw new ClosedException("its caches are not synced");
    }
    // A process that was frozen runs on for a moment before it learns that the Lease is lost.
    if (lease != null && nanos.getAsLong() - leaseEndNanos >= 0) {
      throw new ClosedException("its Lease was not renewed");
    }
  }

  private <V> CompletableFuture<HttpResponse<V>> send(
      HttpClient http, HttpRequest request, Class<V> type) {
    String path = request.uri().getPath();
    if (request.method().equals("GET") || path.contains("/apis/authorization.k8s.io/")) {
      return http.sendAsync(request, type);
    }
    if (lease == null || !path.contains("/apis/coordination.k8s.io/")) {
      check();
      return http.sendAsync(request, type);
    }
    long endNanos = nanos.getAsLong() + lease.toNanos();
    return http.sendAsync(request, type)
        .thenApply(response -> {
          if (response.isSuccessful()) {
            leaseEndNanos = endNanos;
          }
          return response;
        });
  }
}
