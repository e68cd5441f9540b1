package io.kvorum.plugin;

import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.kvorum.crds.CutOverRisk;
import io.kvorum.crds.Health;
import io.kvorum.crds.StoreCluster;
import io.kvorum.operator.objects.Labels;
import io.kvorum.operator.standby.SourceObjects;
import java.io.PrintWriter;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `kubectl kvorum rollback`. [RollbackRules] decides, and [Rollback] has the order of the calls.
@Command(
    name = "rollback",
    description = {
      "Move a cluster's data and clients back to the etcd that it was imported from.",
      "Clients cannot write until etcd is up. No data is deleted. After a failure, run it again."
    })
final class RollbackCommand implements Callable<Integer>, Rollback.Calls {
  @Parameters(paramLabel = "CLUSTER", description = "Name of the StoreCluster.")
  String name = "";

  @Option(
      names = "--statefulset",
      required = true,
      paramLabel = "NAME",
      description = "etcd's StatefulSet, which must be scaled to 0.")
  String statefulSet = "";

  @Option(
      names = "--service",
      required = true,
      paramLabel = "NAME",
      description = "The Service that the clients use.")
  String service = "";

  @Option(names = "--accept", paramLabel = "RISK", split = ",", description = "Risks to accept.")
  Set<CutOverRisk> accept = new HashSet<>();

  @Option(
      names = "--data-dir",
      paramLabel = "PATH",
      description = "etcd's data directory, if a script or file sets it.")
  @Nullable String dataDir;

  @Option(
      names = "--peer-url",
      paramLabel = "URL",
      description =
          "The URL that etcd advertises to peers, if a script or file sets it. POD stands for a Pod's name.")
  @Nullable String peerUrl;

  @Option(names = "--quota-bytes", paramLabel = "BYTES", description = "Likewise its quota.")
  @Nullable Long quotaBytes;

  @Option(
      names = "--etcdutl",
      paramLabel = "PROGRAM",
      description = "The program in etcd's image that restores. Use etcdctl for etcd 3.4.")
  String etcdutl = "etcdutl";

  @Option(
      names = "--timeout",
      paramLabel = "DURATION",
      converter = OperationCommand.Span.class,
      description = "How long to wait for each step. Default: 30m.")
  Duration timeout = Duration.ofMinutes(30);

  private final PluginClient api;
  private final PrintWriter out;

  RollbackCommand(PluginClient api, PrintWriter out) {
    this.api = api;
    this.out = out;
  }

  @Override
  public Integer call() throws InterruptedException {
    var rules =
        new RollbackRules(
            new RollbackRules.Request(service, accept, etcdutl, dataDir, peerUrl, quotaBytes),
            api.cluster(name),
            objects());
    RollbackPlan plan = rules.plan(Instant.now());
    rules.warnings().forEach(each -> out.println("Warning: " + each));
    new Rollback(this, out).perform(plan);
    return 0;
  }

  private SourceObjects objects() {
    var objects =
        new SourceObjects(
            api.namespace(),
            existing(StatefulSet.class, statefulSet),
            list(PersistentVolumeClaim.class, Map.of()),
            list(Service.class, Map.of()),
            list(Pod.class, Map.of()),
            Map.of());
    return objects.withConfigMaps(
        SourceObjects.configMapsOf(objects.template(0).stream().toList())
            .flatMap(each -> find(ConfigMap.class, each).stream())
            .collect(Collectors.toMap(PluginClient::name, ConfigMap::getData)));
  }

  @Override
  public void patch(RollbackPlan.Patch patch, boolean isDryRun) {
    api.client()
        .resource(patch.object())
        .patch(
            new PatchContext.Builder()
                .withPatchType(PatchType.JSON)
                .withDryRun(isDryRun ? List.of("All") : List.of())
                .build(),
            api.client().getKubernetesSerialization().asJson(patch.edits()));
  }

  @Override
  public void run(List<Pod> pods) throws InterruptedException {
    pods.forEach(pod -> api.client().resource(pod).create());
    for (Pod pod : pods) {
      String podName = PluginClient.name(pod);
      await("Pod %s has not succeeded".formatted(podName), () -> hasSucceeded(podName));
    }
  }

  private boolean hasSucceeded(String pod) {
    String phase = existing(Pod.class, pod).getStatus().getPhase();
    if ("Failed".equals(phase)) {
      throw new PluginException(
          "Pod %s has failed; see kubectl logs %1$s -n %s --all-containers --ignore-errors"
              .formatted(pod, api.namespace()));
    }
    return "Succeeded".equals(phase);
  }

  @Override
  public String log(Pod pod, String container) {
    return api.client().pods().resource(pod).inContainer(container).getLog();
  }

  @Override
  public void deletePods() throws InterruptedException {
    Map<String, String> labels = Map.of(RollbackPods.LABEL, name);
    list(Pod.class, labels).forEach(pod -> api.client().resource(pod).delete());
    await("the rollback's Pods have not stopped", () -> list(Pod.class, labels).isEmpty());
  }

  @Override
  public void awaitStoreStopped() throws InterruptedException {
    await(
        name + " has not stopped",
        () -> {
          StoreCluster store = existing(StoreCluster.class, name);
          return store.getStatus() != null
              && store.getStatus().health() == Health.HIBERNATED
              && api.objects(Pod.class, store).stream()
                  .noneMatch(pod -> pod.getMetadata().getLabels().containsKey(Labels.MEMBER));
        });
  }

  @Override
  public void awaitEtcdReady(int replicas) throws InterruptedException {
    await(
        "etcd is not ready",
        () ->
            Objects.equals(
                existing(StatefulSet.class, statefulSet).getStatus().getReadyReplicas(), replicas));
  }

  private void await(String otherwise, BooleanSupplier condition) throws InterruptedException {
    Instant limit = Instant.now().plus(timeout);
    while (!condition.getAsBoolean()) {
      if (Instant.now().isAfter(limit)) {
        throw new PluginException(otherwise + " in time; see kubectl get pods, and run this again");
      }
      Polling.pause();
    }
  }

  private <T extends HasMetadata> List<T> list(Class<T> type, Map<String, String> labels) {
    return api.client()
        .resources(type)
        .inNamespace(api.namespace())
        .withLabels(labels)
        .list()
        .getItems();
  }

  private <T extends HasMetadata> Optional<T> find(Class<T> type, String object) {
    return Optional.ofNullable(
        api.client().resources(type).inNamespace(api.namespace()).withName(object).get());
  }

  private <T extends HasMetadata> T existing(Class<T> type, String object) {
    return find(type, object)
        .orElseThrow(() ->
            new PluginException(
                "there is no %s %s in namespace %s"
                    .formatted(type.getSimpleName(), object, api.namespace())));
  }
}
