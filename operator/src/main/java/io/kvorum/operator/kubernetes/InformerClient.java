package io.kvorum.operator.kubernetes;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.deser.BeanDeserializerModifier;
import com.fasterxml.jackson.databind.deser.std.DelegatingDeserializer;
import com.fasterxml.jackson.databind.deser.std.StringDeserializer;
import com.fasterxml.jackson.databind.module.SimpleModule;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.http.HttpRequest;
import io.fabric8.kubernetes.client.http.HttpResponse;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.kvorum.operator.workarounds.CheckedHttpClient;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The client of the SDK, and so of all informers. It [trims][Trimming] each object as it parses
/// it, so no cache, queue of events or page of a list holds a whole one.
///
/// An informer's item store could not do that. The SDK shares one among the informers of several
/// namespaces, and the list of each would delete the objects of the others.
public final class InformerClient {
  private static final KubernetesSerialization TRIMMING =
      KubernetesClients.serialization(
          new SimpleModule()
              .setDeserializerModifier(new TrimsObjects())
              .addDeserializer(String.class, new SharedStrings()));

  private InformerClient() {}

  /// A client with the connections and the checks of `whole`.
  public static KubernetesClient of(KubernetesClient whole) {
    return CheckedHttpClient.wrap(whole, new OnePageAtATime(), TRIMMING);
  }

  /// A page is in memory whole until it is parsed, and at a start all informers list at once.
  private static final class OnePageAtATime implements CheckedHttpClient.Check {
    private CompletableFuture<?> last = CompletableFuture.completedFuture(true);

    @Override
    public <T> CompletableFuture<HttpResponse<T>> send(
        HttpRequest request, Supplier<CompletableFuture<HttpResponse<T>>> sender) {
      String query = String.valueOf(request.uri().getQuery());
      if (!query.contains("limit=") || query.contains("watch=true")) {
        return sender.get();
      }
      var page = new CompletableFuture<HttpResponse<T>>();
      synchronized (this) {
        // The caller parses the page within `complete`, so the next request follows after that.
        last =
            last.thenCompose(_ -> sender.get())
                .handle((response, failure) ->
                    failure == null
                        ? page.complete(response)
                        : page.completeExceptionally(failure));
      }
      return page;
    }
  }

  /// The members' Pods repeat nearly all their text.
  private static final class SharedStrings extends StringDeserializer {
    private static final long serialVersionUID = 1L;

    /// A longer text is hardly repeated, and is not worth hashing.
    private static final int MAX_LENGTH = 256;

    @Override
    public @Nullable String deserialize(JsonParser parser, DeserializationContext context)
        throws IOException {
      String text = super.deserialize(parser, context);
      return text == null || text.length() > MAX_LENGTH ? text : text.intern();
    }
  }

  private static final class TrimsObjects extends BeanDeserializerModifier {
    private static final long serialVersionUID = 1L;

    @Override
    public JsonDeserializer<?> modifyDeserializer(
        DeserializationConfig config, BeanDescription type, JsonDeserializer<?> whole) {
      return HasMetadata.class.isAssignableFrom(type.getBeanClass()) ? new Trimmed(whole) : whole;
    }
  }

  private static final class Trimmed extends DelegatingDeserializer {
    private static final long serialVersionUID = 1L;

    Trimmed(JsonDeserializer<?> whole) {
      super(whole);
    }

    @Override
    protected JsonDeserializer<?> newDelegatingInstance(JsonDeserializer<?> whole) {
      return new Trimmed(whole);
    }

    @Override
    public Object deserialize(JsonParser parser, DeserializationContext context)
        throws IOException {
      return Trimming.trim((HasMetadata) super.deserialize(parser, context));
    }
  }
}
