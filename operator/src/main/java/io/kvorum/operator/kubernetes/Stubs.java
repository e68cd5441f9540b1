package io.kvorum.operator.kubernetes;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonPointer;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.deser.BeanDeserializerModifier;
import com.fasterxml.jackson.databind.deser.std.DelegatingDeserializer;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.collect.Interner;
import com.google.common.collect.Interners;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.KubernetesResourceList;
import io.fabric8.kubernetes.api.model.ListMeta;
import io.fabric8.kubernetes.api.model.ListOptionsBuilder;
import io.fabric8.kubernetes.api.model.Namespaced;
import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.api.model.coordination.v1.Lease;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.dsl.Listable;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.kvorum.crds.StoreUser;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/// Bounds what the informers keep of an object. They get a large one as a stub, which tells only
/// that it exists and whose it is. Whoever needs more, or writes, asks for the [#whole] object.
public final class Stubs extends BeanDeserializerModifier {
  /// The objects in a page of a list. A page is in memory as text.
  public static final long PAGE_SIZE = 10;

  private static final long serialVersionUID = 1L;
  private static final int MAX_BYTES = 128 * 1024;
  private static final int BYTES_PER_VALUE = 100;

  /// A field of the metadata. The API server stores no such field, so nobody can forge it.
  private static final String MARK = "stub";

  /// What the informers' filters and indexes read, and the rules on which users are declared.
  private static final List<String> KEPT =
      List.of(
          "/metadata/name",
          "/metadata/namespace",
          "/metadata/uid",
          "/metadata/resourceVersion",
          "/metadata/generation",
          "/metadata/creationTimestamp",
          "/metadata/deletionTimestamp",
          "/metadata/labels/kvorum.io~1cluster",
          "/spec/clusterRef",
          "/spec/username",
          "/status/username",
          "/status/observedGeneration");

  private static final Interner<Object> SHARED = Interners.newWeakInterner();

  Stubs() {}

  public static boolean isStub(HasMetadata cached) {
    return cached.getMetadata().getAdditionalProperties().containsKey(MARK);
  }

  /// Empty only if the API server says that the object is gone.
  public static <T extends HasMetadata> Optional<T> whole(KubernetesClient client, T cached) {
    return Optional.ofNullable(isStub(cached) ? client.resource(cached).get() : cached);
  }

  /// Lists whole objects, and reads each page only when the stream reaches it.
  public static <T extends HasMetadata> Stream<T> paged(
      Listable<KubernetesResourceList<T>> objects) {
    var options = new ListOptionsBuilder().withLimit(PAGE_SIZE);
    return Stream.iterate(
            Optional.of(objects.list(options.build())),
            Optional::isPresent,
            page ->
                page.map(KubernetesResourceList::getMetadata)
                    .map(ListMeta::getContinue)
                    .filter(token -> !token.isEmpty())
                    .map(token -> objects.list(options.withContinue(token).build())))
        .flatMap(page -> page.orElseThrow().getItems().stream());
  }

  /// The SDK's client also writes the Lease.
  @Override
  public JsonDeserializer<?> modifyDeserializer(
      DeserializationConfig config, BeanDescription bean, JsonDeserializer<?> plain) {
    Class<?> type = bean.getBeanClass();
    return Namespaced.class.isAssignableFrom(type) && type != Lease.class
        ? new Bounded(plain)
        : plain;
  }

  /// Estimates the memory that a value takes.
  static long bytes(JsonNode value) {
    return BYTES_PER_VALUE
        + 2L * value.asText().length()
        + value.propertyStream().mapToLong(field -> 2L * field.getKey().length()).sum()
        + value.valueStream().mapToLong(Stubs::bytes).sum();
  }

  /// Makes a stub that shares all it can with others, so it must not be changed.
  @SuppressWarnings("unchecked") // The stub has the class of the object.
  static <T extends HasMetadata> T compact(KubernetesSerialization json, T object, JsonNode tree) {
    T stub = (T) json.convertValue(stub(tree), object.getClass());
    ObjectMeta metadata = stub.getMetadata();
    metadata.setNamespace(shared(metadata.getNamespace()));
    metadata.setLabels(shared(Map.copyOf(metadata.getLabels())));
    metadata.setAdditionalProperties(shared(Map.of(MARK, true)));
    metadata.setAnnotations(Map.of());
    metadata.setFinalizers(List.of());
    metadata.setManagedFields(List.of());
    metadata.setOwnerReferences(List.of());
    if (stub instanceof StoreUser user) {
      user.setSpec(shared(user.getSpec()));
    }
    return shared(stub);
  }

  @SuppressWarnings("unchecked") // Equal values have the same type.
  private static <V> V shared(V value) {
    return (V) SHARED.intern(value);
  }

  private static JsonNode stub(JsonNode object) {
    ObjectNode stub = JsonNodeFactory.instance.objectNode();
    stub.putObject("metadata").put(MARK, true);
    KEPT.stream()
        .map(JsonPointer::compile)
        .filter(path -> !object.at(path).isMissingNode())
        .forEach(path ->
            stub.withObject(path.head()).set(path.last().getMatchingProperty(), object.at(path)));
    return stub;
  }

  private static final class Bounded extends DelegatingDeserializer {
    private static final long serialVersionUID = 1L;

    Bounded(JsonDeserializer<?> plain) {
      super(plain);
    }

    @Override
    protected JsonDeserializer<?> newDelegatingInstance(JsonDeserializer<?> plain) {
      return new Bounded(plain);
    }

    @Override
    public Object deserialize(JsonParser in, DeserializationContext context) throws IOException {
      JsonNode object = context.readTree(in);
      object.withObjectProperty("metadata").remove("managedFields");
      try (JsonParser kept =
          (bytes(object) > MAX_BYTES ? stub(object) : object).traverse(in.getCodec())) {
        kept.nextToken();
        return super.deserialize(kept, context);
      }
    }
  }
}
