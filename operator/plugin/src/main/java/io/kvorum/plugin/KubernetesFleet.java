package io.kvorum.plugin;

import com.fasterxml.jackson.databind.JsonNode;
import io.fabric8.kubernetes.api.model.Event;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.NamedContext;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.kvorum.console.Fleet;
import io.kvorum.console.Rejection;
import io.kvorum.crds.BackupType;
import io.kvorum.crds.MemberStatus;
import io.kvorum.crds.StoreBackup;
import io.kvorum.crds.StoreBackupSchedule;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreOperation;
import io.kvorum.operator.backup.ScheduleSettings;
import io.kvorum.operator.cluster.OperationMapper;
import io.kvorum.operator.model.Naming;
import io.kvorum.operator.model.Plane;
import io.kvorum.operator.objects.ClusterSettings;
import io.kvorum.operator.objects.PodPolicy;
import java.net.HttpURLConnection;
import java.net.URI;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The StoreClusters for the console, each named `NAMESPACE/NAME`. It has the caller's permissions,
/// and changes the same resources as the other commands.
final class KubernetesFleet implements Fleet {
  private static final int MAX_EVENTS = 40;

  record Described(
      StatusView view,
      StoreCluster cluster,
      ClientAccess access,
      Map<String, String> zones,
      List<Event> events,
      List<StoreBackupSchedule> schedules,
      List<StoreBackup> backups) {}

  /// How applications connect.
  record ClientAccess(String endpoint, boolean tls, boolean needsCertificate, boolean auth) {
    static ClientAccess of(StoreCluster cluster) {
      var settings = ClusterSettings.of(cluster, PodPolicy.DEFAULT);
      return new ClientAccess(
          settings.clientUrl(),
          settings.encrypts(Plane.CLIENT),
          settings.requiresClientCertificates(),
          settings.wantsAuth());
    }
  }

  private final PluginClient api;
  private final MemberAccess access;
  private final Map<String, String> zones = new ConcurrentHashMap<>();

  KubernetesFleet(PluginClient api) {
    this.api = api;
    access = new MemberAccess(api);
    // A mistake in the kubeconfig shows now, and not in the browser.
    api.client().getConfiguration().setRequestTimeout(4_000);
  }

  @Override
  public boolean isOperated() {
    return true;
  }

  @Override
  public String caller() {
    NamedContext context = api.client().getConfiguration().getCurrentContext();
    return context == null ? "" : String.valueOf(context.getContext().getUser());
  }

  @Override
  public Object clusters() {
    return json(() -> {
      var all = api.client().resources(StoreCluster.class);
      Supplier<List<StoreCluster>> own = () -> all.inNamespace(api.namespace()).list().getItems();
      return api.namespace != null
          ? own.get()
          : ifAllowed(() -> all.inAnyNamespace().list().getItems()).orElseGet(own);
    });
  }

  @Override
  public Object describe(String id) {
    return json(() -> {
      StoreCluster cluster = cluster(id);
      var placed = new HashMap<String, String>();
      StatusView.members(cluster.getStatus()).stream()
          .map(MemberStatus::nodeName)
          .filter(Objects::nonNull)
          .forEach(node -> placed.put(node, zones.computeIfAbsent(node, this::zone)));
      var related = new RelatedObjects(api, cluster.getMetadata().getNamespace());
      List<StoreBackupSchedule> schedules = related.schedules(cluster).orElse(List.of());
      return new Described(
          StatusView.of(cluster, OperationMapper.requests(related.operations(cluster)))
              .withWarningsOf(schedules, related.users(cluster))
              .asOf(cluster, Instant.now()),
          cluster,
          ClientAccess.of(cluster),
          placed,
          ifAllowed(() -> events(cluster)).orElse(List.of()),
          schedules,
          ifAllowed(() -> api.backups(cluster)).orElse(List.of()));
    });
  }

  private String zone(String node) {
    return ifAllowed(() -> api.client().nodes().withName(node).get())
        .map(found -> found.getMetadata().getLabels().get("topology.kubernetes.io/zone"))
        .orElse("");
  }

  private List<Event> events(StoreCluster cluster) {
    return api
        .client()
        .v1()
        .events()
        .inNamespace(cluster.getMetadata().getNamespace())
        .withField("involvedObject.uid", cluster.getMetadata().getUid())
        .list()
        .getItems()
        .stream()
        .sorted(
            Comparator.comparingLong(
                event -> -Long.parseLong(event.getMetadata().getResourceVersion())))
        .limit(MAX_EVENTS)
        .toList();
  }

  @Override
  public Object plan(String id, JsonNode action) {
    return json(() -> {
      StoreCluster live = cluster(id);
      return switch (wanted(live, action)) {
        case StoreBackup _ ->
            Map.of(
                "destination",
                new ScheduleSettings(
                        BackupCommand.schedule(api, live, action.path("schedule").textValue()))
                    .location());
        case StoreOperation operation -> {
          // The dry run also shows whether the caller may create it.
          StoreOperation stored = api.client().resource(operation).dryRun(true).create();
          yield PlanCommand.plan(new ApiSnapshot(api, live, List.of(stored)), live, live);
        }
        default ->
            PlanCommand.plan(
                new ApiSnapshot(api, live, List.of()), live, scale(live, action, List.of("All")));
      };
    });
  }

  @Override
  public Object perform(String id, JsonNode action) {
    return json(() -> {
      StoreCluster live = cluster(id);
      if (live.getMetadata().getGeneration() != action.path("generation").asLong()) {
        throw new PluginException("the spec has changed since the plan was made; plan again");
      }
      HasMetadata wanted = wanted(live, action);
      HasMetadata made =
          wanted instanceof StoreCluster
              ? scale(live, action, List.of())
              : api.client().resource(wanted).create();
      return made.getKind() + " " + PluginClient.name(made);
    });
  }

  /// The object to create, or the cluster if it is to be scaled.
  private HasMetadata wanted(StoreCluster cluster, JsonNode action) {
    String member = action.path("member").asText();
    return switch (action.path("action").asText()) {
      case "scale" -> cluster;
      case "move-leader" -> OperationCommand.moveLeader(cluster, member);
      case "replace" -> OperationCommand.replace(cluster, member);
      case "backup" ->
          BackupCommand.backup(
              cluster,
              BackupCommand.schedule(api, cluster, action.path("schedule").textValue()),
              BackupType.FULL);
      default -> throw new Rejection(Rejection.Kind.BAD_REQUEST, "there is no such action");
    };
  }

  private StoreCluster scale(StoreCluster cluster, JsonNode action, List<String> dryRun) {
    if (!action.path("replicas").isInt()) {
      throw new Rejection(Rejection.Kind.BAD_REQUEST, "replicas is missing");
    }
    return api.client()
        .resource(cluster)
        .patch(
            new PatchContext.Builder()
                .withPatchType(PatchType.JSON_MERGE)
                .withDryRun(dryRun)
                .build(),
            "{\"spec\":{\"replicas\":%d}}".formatted(action.path("replicas").asInt()));
  }

  /// A caller who may not read root's Secret logs in as a user of the store.
  @Override
  public Address address(String id) {
    return asCaller(() -> {
      StoreCluster cluster = cluster(id);
      String namespace = cluster.getMetadata().getNamespace();
      Map<String, String> secret =
          MemberAccess.secrets(cluster).stream()
              .flatMap(name -> ifAllowed(() -> access.read(cluster, name)).stream())
              .findFirst()
              .orElse(Map.of());
      if (ClientAccess.of(cluster).tls() && !secret.containsKey("ca.crt")) {
        throw new Rejection(
            Rejection.Kind.DENIED,
            "to see the keys, you need permission to read Secret "
                + MemberAccess.secrets(cluster).getLast());
      }
      List<Pod> pods = access.members(new Naming(PluginClient.name(cluster), namespace));
      return new Address(
          access.clientConfig(pods, secret),
          pods.stream()
              .map(pod -> access.hostAndPort(pod, Naming.METRICS_PORT))
              .map(address -> URI.create("http://" + address + "/metrics"))
              .toList());
    });
  }

  private StoreCluster cluster(String id) {
    String[] parts = id.split("/", -1);
    StoreCluster found =
        id.matches("[a-z0-9-]+/[a-z0-9-]+")
            ? api.client()
                .resources(StoreCluster.class)
                .inNamespace(parts[0])
                .withName(parts[1])
                .get()
            : null;
    if (found == null) {
      throw new PluginException("there is no StoreCluster " + id);
    }
    return found;
  }

  private static <T> Optional<T> ifAllowed(Supplier<@Nullable T> read) {
    try {
      return Optional.ofNullable(read.get());
    } catch (KubernetesClientException e) {
      if (e.getCode() == HttpURLConnection.HTTP_FORBIDDEN) {
        return Optional.empty();
      }
      throw e;
    }
  }

  private JsonNode json(Callable<Object> work) {
    return api.client().getKubernetesSerialization().convertValue(asCaller(work), JsonNode.class);
  }

  private <T> T asCaller(Callable<T> work) {
    try {
      return work.call();
    } catch (Rejection e) {
      throw e;
    } catch (Exception e) {
      int code =
          e instanceof KubernetesClientException answer
              ? answer.getCode()
              : HttpURLConnection.HTTP_BAD_REQUEST;
      throw new Rejection(
          code <= 0 || code >= HttpURLConnection.HTTP_INTERNAL_ERROR
              ? Rejection.Kind.KUBERNETES
              : code == HttpURLConnection.HTTP_FORBIDDEN
                  ? Rejection.Kind.DENIED
                  : Rejection.Kind.REJECTED,
          api.explain(e));
    }
  }
}
