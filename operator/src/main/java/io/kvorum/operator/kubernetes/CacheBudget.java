package io.kvorum.operator.kubernetes;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.KubernetesResourceList;
import io.fabric8.kubernetes.client.dsl.base.ResourceDefinitionContext;
import io.fabric8.kubernetes.client.dsl.internal.HasMetadataOperationsImpl;
import io.fabric8.kubernetes.client.dsl.internal.OperationContext;
import io.fabric8.kubernetes.client.informers.SharedIndexInformer;
import io.fabric8.kubernetes.client.informers.cache.BasicItemStore;
import io.fabric8.kubernetes.client.informers.cache.Cache;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Bounds the whole objects that all informers together keep of one namespace. Further objects are
/// kept as [Stubs], until they change and there is room.
///
/// None is dropped. The operator would miss an edit that takes a permission from such a user, and
/// only a new list would bring the object back.
final class CacheBudget {
  private static final Logger LOG = LoggerFactory.getLogger(CacheBudget.class);

  /// A quarter of the default heap.
  private static final int MAX_BYTES = 64 << 20;

  /// Makes a flood of small objects turn into stubs early.
  private static final int MIN_BYTES_PER_OBJECT = 8 << 10;

  private final KubernetesSerialization json;
  private final Multiset<String> usedBytes = HashMultiset.create();
  private final Set<String> warned = new HashSet<>();

  CacheBudget(KubernetesSerialization json) {
    this.json = json;
  }

  /// Replaces an object's charge. Returns the new one, which is 0 if there is no room.
  private synchronized int charge(String namespace, int oldBytes, int newBytes) {
    usedBytes.remove(namespace, oldBytes);
    if (usedBytes.count(namespace) < MAX_BYTES / 2) {
      warned.remove(namespace);
    }
    if (usedBytes.count(namespace) + newBytes <= MAX_BYTES) {
      usedBytes.add(namespace, newBytes);
      return newBytes;
    }
    if (warned.add(namespace)) {
      LOG.warn(
          "namespace {} has too many objects to cache, so the rest is read on demand; give it a ResourceQuota",
          namespace);
    }
    return 0;
  }

  /// Gives each informer its own store. The SDK's `withItemStore` shares one among the informers of
  /// all named namespaces, and then the list of each deletes the objects of the others.
  final class Resources<T extends HasMetadata, L extends KubernetesResourceList<T>>
      extends HasMetadataOperationsImpl<T, L> {
    Resources(OperationContext context, Class<T> type, Class<L> listType) {
      super(context, ResourceDefinitionContext.fromResourceType(type), type, listType);
    }

    @Override
    public HasMetadataOperationsImpl<T, L> newInstance(OperationContext context) {
      return new Resources<>(context, type, listType);
    }

    /// The SDK does not use the index by namespace.
    @Override
    public SharedIndexInformer<T> runnableInformer(long resyncMillis) {
      SharedIndexInformer<T> informer = super.runnableInformer(resyncMillis);
      return isResourceNamespaced()
          ? informer.removeNamespaceIndex().itemStore(new Store<>())
          : informer;
    }
  }

  /// The informer makes one change at a time.
  private final class Store<T extends HasMetadata> extends BasicItemStore<T> {
    private final Map<String, Integer> charges = new HashMap<>();

    Store() {
      super(Cache::metaNamespaceKeyFunc);
    }

    @Override
    public @Nullable T put(String key, T object) {
      JsonNode tree = json.convertValue(object, JsonNode.class);
      int bytes =
          Stubs.isStub(object) ? 0 : Math.clamp(Stubs.bytes(tree), MIN_BYTES_PER_OBJECT, MAX_BYTES);
      return super.put(
          key, reserve(key, object, bytes) ? object : Stubs.compact(json, object, tree));
    }

    @Override
    public @Nullable T remove(String key) {
      T removed = super.remove(key);
      if (removed != null) {
        reserve(key, removed, 0);
      }
      return removed;
    }

    private boolean reserve(String key, T object, int bytes) {
      int charged =
          charge(object.getMetadata().getNamespace(), charges.getOrDefault(key, 0), bytes);
      charges.compute(key, (_, _) -> charged == 0 ? null : charged);
      return charged > 0;
    }
  }
}
