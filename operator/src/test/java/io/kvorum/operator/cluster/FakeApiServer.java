package io.kvorum.operator.cluster;

import io.fabric8.kubernetes.api.model.DefaultKubernetesResourceList;
import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.api.model.StatusBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.dsl.MixedOperation;
import io.fabric8.kubernetes.client.dsl.NamespaceableResource;
import io.fabric8.kubernetes.client.dsl.Resource;
import java.lang.reflect.Proxy;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// The objects of one namespace behind a [KubernetesClient], without HTTP. It can get, list, create
/// and update, and admits what [FakeInfrastructure] does.
final class FakeApiServer {
  private final Map<Class<?>, SortedMap<String, HasMetadata>> objects = new HashMap<>();

  final KubernetesClient client =
      view(KubernetesClient.class, new Selection(HasMetadata.class, "", null));

  private record Selection(Class<?> type, String name, @Nullable HasMetadata item) {}

  private SortedMap<String, HasMetadata> named(Class<?> type) {
    return objects.computeIfAbsent(type, _ -> new TreeMap<>());
  }

  <T> List<T> list(Class<T> type) {
    return named(type).values().stream().map(type::cast).toList();
  }

  <T> Optional<T> get(Class<T> type, String name) {
    return Optional.ofNullable(named(type).get(name)).map(type::cast);
  }

  void put(HasMetadata object) {
    if (!FakeInfrastructure.admits(object)) {
      throw new KubernetesClientException(
          new StatusBuilder().withCode(422).withMessage("it is not admitted").build());
    }
    named(object.getClass()).put(object.getMetadata().getName(), object);
  }

  void delete(Class<?> type, Predicate<String> names) {
    named(type).keySet().removeIf(names);
  }

  private <T> T view(Class<T> face, Selection selected) {
    return face.cast(
        Proxy.newProxyInstance(
            face.getClassLoader(),
            new Class<?>[] {face},
            (self, method, arguments) ->
                switch (method.getName()) {
                  case "inNamespace", "lockResourceVersion", "fieldValidation" -> self;
                  case "dryRun" -> new FakeApiServer().one(Objects.requireNonNull(selected.item()));
                  case "secrets" -> all(Secret.class);
                  case "persistentVolumeClaims" -> all(PersistentVolumeClaim.class);
                  case "genericKubernetesResources" -> all(GenericKubernetesResource.class);
                  case "resources" -> all((Class<?>) arguments[0]);
                  case "withName" ->
                      view(
                          Resource.class,
                          new Selection(selected.type(), (String) arguments[0], null));
                  case "resource" -> one((HasMetadata) arguments[0]);
                  case "get" -> named(selected.type()).get(selected.name());
                  case "list" -> {
                    var list = new DefaultKubernetesResourceList<HasMetadata>();
                    list.setItems(List.copyOf(named(selected.type()).values()));
                    yield list;
                  }
                  case "create", "update" -> {
                    put(Objects.requireNonNull(selected.item()));
                    yield selected.item();
                  }
                  default -> throw new UnsupportedOperationException(method.toString());
                }));
  }

  private Object all(Class<?> type) {
    return view(MixedOperation.class, new Selection(type, "", null));
  }

  private Object one(HasMetadata item) {
    return view(
        NamespaceableResource.class,
        new Selection(item.getClass(), item.getMetadata().getName(), item));
  }
}
