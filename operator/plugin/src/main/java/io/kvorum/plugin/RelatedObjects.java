package io.kvorum.plugin;

import com.google.common.base.Suppliers;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.javaoperatorsdk.operator.processing.event.ResourceID;
import io.kvorum.crds.StoreBackup;
import io.kvorum.crds.StoreBackupSchedule;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreOperation;
import io.kvorum.crds.StoreUser;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// The objects that refer to clusters. Each kind is listed once, when it is first needed, however
/// many clusters there are. A result is empty if the caller may not list that kind.
final class RelatedObjects {
  private final PluginClient api;
  private final @Nullable String namespace;
  private final Index<StoreOperation> operations;
  private final Index<StoreBackupSchedule> schedules;
  private final Index<StoreBackup> backups;
  private final Index<StoreUser> users;

  private interface Index<T> {
    Optional<List<T>> of(StoreCluster cluster);
  }

  /// Reads one namespace, or all if that is null.
  RelatedObjects(PluginClient api, @Nullable String namespace) {
    this.api = api;
    this.namespace = namespace;
    operations = index(StoreOperation.class, each -> each.getSpec().clusterRef().name());
    schedules = index(StoreBackupSchedule.class, each -> each.getSpec().clusterRef().name());
    backups = index(StoreBackup.class, each -> each.getSpec().clusterRef().name());
    users = index(StoreUser.class, each -> each.getSpec().clusterRef().name());
  }

  List<StoreOperation> operations(StoreCluster cluster) {
    return operations.of(cluster).orElse(List.of());
  }

  Optional<List<StoreBackupSchedule>> schedules(StoreCluster cluster) {
    return schedules.of(cluster);
  }

  Optional<List<StoreBackup>> backups(StoreCluster cluster) {
    return backups.of(cluster);
  }

  /// The users in the cluster's own namespace.
  List<StoreUser> users(StoreCluster cluster) {
    return users.of(cluster).orElse(List.of()).stream()
        .filter(user -> user.clusterNamespace().equals(cluster.getMetadata().getNamespace()))
        .toList();
  }

  private <T extends HasMetadata> Index<T> index(Class<T> type, Function<T, String> clusterName) {
    Function<T, ResourceID> clusterOf =
        each -> new ResourceID(clusterName.apply(each), each.getMetadata().getNamespace());
    var byCluster =
        Suppliers.memoize(() ->
            PluginClient.ifVisible(() -> list(type))
                .map(all -> all.stream().collect(Collectors.groupingBy(clusterOf))));
    return cluster ->
        byCluster.get().map(all -> all.getOrDefault(ResourceID.fromResource(cluster), List.of()));
  }

  private <T extends HasMetadata> List<T> list(Class<T> type) {
    var all = api.client().resources(type);
    return (namespace == null ? all.inAnyNamespace() : all.inNamespace(namespace))
        .list()
        .getItems();
  }
}
