package io.kvorum.operator.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.Condition;
import io.fabric8.kubernetes.api.model.ContainerState;
import io.fabric8.kubernetes.api.model.ContainerStateBuilder;
import io.fabric8.kubernetes.api.model.Event;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.PodBuilder;
import io.fabric8.kubernetes.api.model.PodStatus;
import io.fabric8.kubernetes.api.model.PodStatusBuilder;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.fabric8.kubernetes.api.model.storage.StorageClass;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.dsl.base.CustomResourceDefinitionContext;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.fabric8.kubernetes.client.server.mock.KubernetesCrudDispatcher;
import io.fabric8.kubernetes.client.server.mock.KubernetesMockServer;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.fabric8.mockwebserver.Context;
import io.fabric8.mockwebserver.MockWebServer;
import io.fabric8.mockwebserver.http.MockResponse;
import io.fabric8.mockwebserver.http.RecordedRequest;
import io.kvorum.crds.Api;
import io.kvorum.crds.ConditionType;
import io.kvorum.crds.Finding;
import io.kvorum.crds.StoreBackup;
import io.kvorum.crds.StoreBackupSchedule;
import io.kvorum.crds.StoreCluster;
import io.kvorum.operator.SharedJson;
import io.kvorum.operator.cluster.status.OperatorMetrics;
import io.kvorum.operator.jobs.CtlJob;
import io.kvorum.operator.kubernetes.ConditionList;
import io.kvorum.operator.kubernetes.EventRecorder;
import io.kvorum.operator.objects.PodPolicy;
import io.kvorum.operator.store.SeenRevisions;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The two reconcilers on a mock API server. The test plays the Job controller and the kubelet.
final class BackupWorld implements AutoCloseable {

  static final String RESULT =
      """
      {"kind": "Full", "name": "7-a", "uri": "s3://safe/c1/full/7-a.db", "clusterID": "00c1", "timeline": "c1-2", "revision": 7, "sizeBytes": 4096}
      """;

  final SeenRevisions revisions = new SeenRevisions();
  final KubernetesClient client;
  PodPolicy policy = PodPolicy.DEFAULT;
  Duration later = Duration.ZERO;

  /// The API server forbids the requests that match.
  volatile String forbidden = "";

  /// Runs in the middle of a pass, when it reads the clock.
  Runnable meanwhile = () -> {};

  private final InstantSource clock =
      () -> {
        meanwhile.run();
        return Instant.now().plus(later);
      };
  final OperatorMetrics metrics = new OperatorMetrics(clock);
  private final BackupMetrics backupMetrics = new BackupMetrics(metrics.registry());
  private final KubernetesMockServer server =
      new KubernetesMockServer(
          new Context(), new MockWebServer(), new HashMap<>(), new Forbidding(), false);

  private final class Forbidding extends KubernetesCrudDispatcher {
    Forbidding() {
      super(
          Stream.of(StoreBackup.class, StoreBackupSchedule.class)
              .map(CustomResourceDefinitionContext::fromCustomResourceType)
              .toList());
    }

    @Override
    public MockResponse dispatch(RecordedRequest request) {
      return (request.getMethod() + " " + request.getPath()).matches(forbidden)
          ? new MockResponse()
              .setResponseCode(403)
              .setBody(
                  "{\"kind\":\"Status\",\"apiVersion\":\"v1\",\"code\":403,\"message\":\"no room\"}")
          : super.dispatch(request);
    }
  }

  BackupWorld() {
    server.init();
    client = server.createClient(new SharedJson());
  }

  StoreCluster cluster(String spec) {
    return create(
        StoreCluster.class,
        """
        metadata: {name: demo}
        spec: {version: '1', %s}
        status:
          clusterID: c1
          failuresTolerated: 0
          members:
            - {name: demo-1, role: Leader, healthy: true}
            - {name: demo-2, role: Voter, healthy: true}
            - {name: demo-3, role: Voter, healthy: false}
            - {name: demo-4, role: Learner, healthy: true}
        """
            .formatted(spec));
  }

  /// Creates the class `fast`.
  void storageClass(String provisioner, String reclaimPolicy, String bindingMode) {
    create(
        StorageClass.class,
        "metadata: {name: fast}\nprovisioner: %s\nreclaimPolicy: %s\nvolumeBindingMode: %s"
            .formatted(provisioner, reclaimPolicy, bindingMode));
  }

  /// The size and class of the only Job's work volume, or `emptyDir`.
  String workVolume() {
    return job().getSpec().getTemplate().getSpec().getVolumes().stream()
        .flatMap(volume -> Stream.ofNullable(volume.getEphemeral()))
        .map(volume -> volume.getVolumeClaimTemplate().getSpec())
        .map(claim ->
            claim.getResources().getRequests().get("storage")
                + " of "
                + claim.getStorageClassName())
        .findFirst()
        .orElse("emptyDir");
  }

  StoreBackup backup(String name, String spec) {
    return create(
        StoreBackup.class,
        "metadata: {name: %s}\nspec: {clusterRef: {name: demo}, %s}".formatted(name, spec));
  }

  StoreBackupSchedule schedule(String name, String spec) {
    return create(
        StoreBackupSchedule.class,
        "metadata: {name: %s}\nspec: {clusterRef: {name: demo}, schedule: '0 0 29 2 *', firstBackup: Immediate, %s}"
            .formatted(name, spec));
  }

  private <T extends HasMetadata> T create(Class<T> type, String yaml) {
    return client.resource(Serialization.unmarshal(yaml, type)).create();
  }

  /// Reconciles everything once, each time with new reconcilers, as if the operator had restarted.
  void reconcile() {
    list(StoreBackup.class).forEach(backups()::pass);
    list(StoreBackupSchedule.class).forEach(schedules()::pass);
    list(StoreBackup.class).forEach(backups()::pass);
  }

  BackupReconciler backups() {
    return new BackupReconciler(
        client,
        new BackupClusters(client, policy, revisions, () -> Optional.of("here")),
        new EventRecorder(client, "test"),
        clock);
  }

  ScheduleReconciler schedules() {
    return new ScheduleReconciler(
        client,
        new BackupClusters(client, policy, revisions, () -> Optional.of("here")),
        new EventRecorder(client, "test"),
        backupMetrics,
        clock);
  }

  <T extends HasMetadata> List<T> list(Class<T> type) {
    return client.resources(type).list().getItems();
  }

  void replace(HasMetadata object, String path, String json) {
    patch(object, "replace", path, json);
  }

  void add(HasMetadata object, String path, String json) {
    patch(object, "add", path, json);
  }

  private void patch(HasMetadata object, String op, String path, String json) {
    client
        .resource(object)
        .patch(
            PatchContext.of(PatchType.JSON),
            "[{\"op\": \"%s\", \"path\": \"%s\", \"value\": %s}]".formatted(op, path, json));
  }

  /// Writes the copy of a status as the backup's author can.
  void forgeSuccess(StoreBackup backup) {
    String copy =
        """
        {"%s": {"phase": "Succeeded", "type": "Full", "clusterID": "c1", "timeline": "c1-2", "revision": 99, "time": "2020-01-01T00:00:00Z"}}
        """
            .formatted(backup.getMetadata().getName());
    client
        .resource(client.resource(backup).get())
        .edit(each -> {
          each.getMetadata().getAnnotations().put(Api.SAVED_STATUS, copy);
          return each;
        });
  }

  /// The only Job.
  Job job() {
    List<Job> jobs = list(Job.class);
    assertThat(jobs).hasSize(1);
    return jobs.getFirst();
  }

  List<String> arguments() {
    return job().getSpec().getTemplate().getSpec().getContainers().getFirst().getArgs();
  }

  /// Ends the only Job, and reconciles.
  void end(int exitCode, String message) {
    showPod(
        new ContainerStateBuilder()
            .withNewTerminated()
            .withExitCode(exitCode)
            .withMessage(message)
            .endTerminated()
            .build());
  }

  void showPod(ContainerState state) {
    showPod(
        new PodStatusBuilder()
            .addNewContainerStatus()
            .withName("store")
            .withState(state)
            .endContainerStatus()
            .build());
  }

  /// Gives the only Job a Pod that no node takes, and reconciles.
  void showUnscheduledPod(String why) {
    showPod(
        new PodStatusBuilder()
            .addNewCondition()
            .withType("PodScheduled")
            .withStatus("False")
            .withMessage(why)
            .endCondition()
            .build());
  }

  private void showPod(PodStatus status) {
    Job job = job();
    client
        .resource(
            new PodBuilder()
                .withNewMetadata()
                .withGenerateName("pod-")
                .addToLabels("job-name", job.getMetadata().getName())
                .withOwnerReferences(CtlJob.reference(job))
                .endMetadata()
                .withStatus(status)
                .build())
        .create();
    reconcile();
  }

  /// The condition Ready of an object, as its reason and message.
  String ready(StoreBackup backup) {
    return text(client.resource(backup).get().getStatus().conditions());
  }

  String ready(StoreBackupSchedule schedule) {
    return text(client.resource(schedule).get().getStatus().conditions());
  }

  private static String text(@Nullable List<Condition> conditions) {
    Finding ready = ConditionList.finding(conditions, ConditionType.READY).orElseThrow();
    return ready.reason().text() + ": " + ready.message();
  }

  List<String> warnings() {
    return list(Event.class).stream()
        .filter(event -> event.getType().equals("Warning"))
        .map(event -> event.getReason() + ": " + event.getMessage())
        .toList();
  }

  @Override
  public void close() {
    client.close();
    server.destroy();
  }
}
